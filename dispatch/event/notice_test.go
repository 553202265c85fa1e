package event

import (
	"testing"
	"time"
)

// INV event-derived-goes-along, for the notices about webhooks.
func TestSelection_noticesOfWebhooks(t *testing.T) {
	t.Parallel()
	at := time.Unix(100, 0)
	s := NewSelection([]*Erasure{{Account: "a", Before: at.Add(1), EventID: "e"}}, nil)
	for payload, want := range map[string]bool{
		`{"url":"https://own/x","eventId":"e"}`:               true,
		`{"url":"https://own/x","eventId":"other"}`:           false,
		`{"url":"https://own/x"}`:                             true,
		`{"profileId":"p","error":"the server returned 500"}`: false,
	} {
		for _, name := range []string{NoticeFailing, NoticeRecovered} {
			if _, got := s.Selects(&Event{Account: "a", Channel: ChannelOperator, Name: name, Payload: []byte(payload)}, at); got != want {
				t.Errorf("%s %s is selected: %v", name, payload, got)
			}
		}
	}
}
