package history

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// INV history-body-exact.
func TestLog_Body(t *testing.T) {
	t.Parallel()
	l := open(t, Options{Path: filepath.Join(t.TempDir(), "a.db"), MaxBytes: 4 << 20})
	var es []*event.Event
	var payloads []string
	for i := range 100 { // more than a segment has room for
		payloads = append(payloads, fmt.Sprintf(`{"n":%d,"text":"salt&pepper <%s>"}`, i, strings.Repeat("ä", 500)))
		es = append(es, &event.Event{Account: "acme", ID: fmt.Sprint("e", i), Payload: []byte(payloads[i])})
	}
	at := time.Unix(1e9, 0).UTC()
	send := func(body string, members []*event.Event, lost int) (size int) {
		at = at.Add(time.Second)
		sent, others := Describe([]byte(body), members)
		size = len(sent)
		for i, e := range members {
			if i != lost {
				l.Record(e, Entry{DeliveryID: "d-" + e.ID, Attempt: &event.Attempt{At: at, WebhookID: "w"}, Sent: sent})
			}
			sent = others
		}
		return size
	}
	batch := `{"results":[` + strings.Join(payloads, ",") + `],"messageCount":100}`
	reused := []*event.Event{{Account: "acme", ID: "e99", Payload: []byte(`{"another":1}`)}}
	for _, tt := range []struct {
		name, body string
		members    []*event.Event
		lost, most int
		kept       bool
	}{
		{"alone", payloads[0], es[:1], -1, 12, true},
		{"a batch", batch, es, -1, 700, true},
		{"XML", "<a>&amp;</a>", es[:2], -1, 24, true},
		{"a transform that copies one", `{"results":[` + payloads[0] + `,{}]}`, es[:2], -1, 32, true},
		{"a member was dropped", batch, es, 50, 700, false},
		{"the first was dropped", batch, es, 0, 700, false},
		{"an id that the segment has for another payload", `{"another":1}`, reused, -1, 12, false},
	} {
		size := send(tt.body, tt.members, tt.lost)
		for _, e := range []*event.Event{tt.members[0], tt.members[len(tt.members)-1]} {
			body, kept, err := l.Body(event.RequestRef{Account: "acme", EventID: e.ID, WebhookID: "w", At: at})
			if err != nil || kept != tt.kept || kept && string(body) != tt.body || size > tt.most {
				t.Errorf("%s, by %s: kept %t in %d bytes: %.60s, %v", tt.name, e.ID, kept, size, body, err)
			}
			if _, kept, _ := l.Body(event.RequestRef{Account: "other", EventID: e.ID, WebhookID: "w", At: at}); kept {
				t.Errorf("%s is shown to another account", tt.name)
			}
		}
	}
}
