package query

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// A retry is shown for when its destination lets it go, which another node knows.
func TestService_Event_nextAttempt(t *testing.T) {
	t.Parallel()
	due := time.Date(2026, 11, 26, 12, 0, 0, 0, time.UTC)
	early, late := due.Add(-time.Minute), due.Add(time.Hour)
	for name, tt := range map[string]struct {
		blocked *event.Blocked
		waits   string
		ownURL  bool
		want    time.Time
	}{
		"not blocked":             {want: due},
		"the breaker ends later":  {blocked: &event.Blocked{Reason: event.BlockedCircuitOpen, Until: &late}, want: late},
		"the breaker ends before": {blocked: &event.Blocked{Reason: event.BlockedCircuitOpen, Until: &early}, want: due},
		"a probe is under way":    {blocked: &event.Blocked{Reason: event.BlockedCircuitOpen}, want: due},
		"Retry-After":             {blocked: &event.Blocked{Reason: event.BlockedRetryAfter, Until: &late}, want: late},
		"the event's own URL":     {blocked: &event.Blocked{Reason: event.BlockedRetryAfter, Until: &late}, ownURL: true, want: late},
		"just made due":           {blocked: &event.Blocked{Reason: event.BlockedRetryLater, Until: &late}, want: due},
		"paused":                  {waits: "its profile is paused"},
	} {
		own := dispatcher{
			destinations: func(string, []string) ([]event.DestinationState, error) { return nil, nil },
			record: event.Record{
				Event:      event.Event{Account: "a", ID: "e1", Channel: "SMS"},
				Deliveries: []event.Delivery{{DeliveryID: "d1", ProfileID: "p", Status: event.StatusRetrying, Held: true, NextAttemptAt: &due, WaitReason: tt.waits}},
			},
		}
		if tt.ownURL {
			d := &own.record.Deliveries[0]
			d.ProfileID, d.URL = "", "https://shop.example/in"
		}
		owner := dispatcher{destinations: func(_ string, ids []string) ([]event.DestinationState, error) {
			return []event.DestinationState{{ProfileID: ids[0], Blocked: tt.blocked}}, nil
		}}
		s := newService(t, Options{NodeID: "n1", Deliveries: own, Caller: peers{"n2": newService(t, Options{Deliveries: owner})}, Peers: func() []string { return []string{"n2"} }})
		rec, err := s.Event(t.Context(), "a", "e1")
		if err != nil {
			t.Fatal(err)
		}
		var got time.Time
		if at := rec.Deliveries[0].NextAttemptAt; at != nil {
			got = *at
		}
		if !got.Equal(tt.want) {
			t.Errorf("%s: the next attempt is at %s, want %s", name, got, tt.want)
		}
	}
}
