package event_test

import (
	"encoding/json"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// INV event-derived-goes-along.
func TestSelection_notices(t *testing.T) {
	t.Parallel()
	const transform = `the transform of the profile failed: no such key: Ana`
	byID, err := event.NewErasure("acme", erasedBefore, "e", "")
	if err != nil {
		t.Fatal(err)
	}
	byTerm, early := erasureOf(t, "+385911234567"), erasedBefore.Add(-time.Second)
	for name, c := range map[string]struct {
		x                   *event.Erasure
		eventID, url, error string
		held                string // the payload of the dead letter
		acceptedAt          time.Time
		want                bool
	}{
		"its event has the term":        {byTerm, "e", "", transform, `{"to":"385911234567"}`, early, true},
		"its event has not":             {byTerm, "e", "https://example.org/ana", transform, `{"to":"385917654321"}`, early, false},
		"its event is gone":             {byTerm, "e", "https://example.org/ana", "", "", early, true},
		"its event came later":          {byTerm, "e", "", transform, "", erasedBefore, false},
		"it quotes nothing":             {byTerm, "e", "", "TLS: the server certificate is not valid", "", early, false},
		"its event is named":            {byID, "e", "", "the computed header X-Name failed: no such key: Ana", "", early, true},
		"another event is named":        {byID, "other", "", transform, "", early, false},
		"its event is named, and still": {byID, "e", "", transform, `{}`, early, true},
	} {
		payload, err := json.Marshal(map[string]any{"deliveryId": "d", "eventId": c.eventID, "acceptedAt": c.acceptedAt, "url": c.url, "error": c.error})
		if err != nil {
			t.Fatal(err)
		}
		s := event.NewSelection([]*event.Erasure{c.x}, func(account, deliveryID string) (event.Event, bool) {
			return event.Event{Account: account, ID: c.eventID, Payload: []byte(c.held)}, c.held != "" && deliveryID == "d"
		})
		notice := &event.Event{Account: "acme", ID: "dead-d-1", Channel: event.ChannelOperator, Name: event.NoticeDead, Payload: payload}
		if by, got := s.Selects(notice, erasedBefore.Add(time.Hour)); got != c.want || by != nil {
			t.Errorf("%s: selected %v, by %v", name, got, by)
		}
		notice.Account = "bank"
		if _, got := s.Selects(notice, early); got {
			t.Errorf("%s: the notice of another account is selected", name)
		}
	}
}
