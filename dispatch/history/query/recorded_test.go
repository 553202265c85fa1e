package query

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// Another end of a resent delivery does not stand for the one that is looked for.
func TestHasEnd(t *testing.T) {
	t.Parallel()
	end := &outbox.Delivery{Status: event.StatusDelivered, Attempt: 2, NextAt: time.UnixMilli(2000)}
	for i, c := range []struct {
		endedAt int64
		attempt int
		has     bool
	}{{1000, 2, false}, {2000, 1, true}, {3000, 2, true}, {3000, 3, false}} {
		d := &event.Delivery{Status: event.StatusDelivered, EndedAt: time.UnixMilli(c.endedAt), Attempts: []event.Attempt{{Attempt: c.attempt}}}
		if hasEnd(d, end) != c.has {
			t.Errorf("case %d: want %t", i, c.has)
		}
	}
}

// An earlier event with the same id does not stand for an unmatched one.
func TestService_Recorded_unmatched(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.logs[1].record = tried(event.StatusDelivered)
	for after, want := range map[time.Duration]bool{0: true, time.Hour: false} {
		d := outbox.Delivery{ID: "a/e1", Event: event.Event{Account: "a", ID: "e1"}, Status: event.OnlyUnmatched, AcceptedAt: c.logs[1].record.AcceptedAt.Add(after)}
		if found, err := c.Recorded(t.Context(), []outbox.Delivery{d}, nil); err != nil || found.Has[d.ID] != want {
			t.Errorf("%s after the recorded event: %+v, %v", after, found, err)
		}
	}
}
