package query

import (
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// A delivery may die, or be replayed, while a slow node delays its look-up.
func TestResend_previousStatus(t *testing.T) {
	t.Parallel()
	for read, want := range map[event.Status]event.Status{event.StatusRetrying: event.StatusDead, event.StatusDead: event.StatusRetrying} {
		synctest.Test(t, func(t *testing.T) {
			r, now := newResender(t, "a"), time.Now()
			rec := r.add(0, now, read)
			rec.Deliveries[0].Held = true
			r.groups.Must(0, &outbox.Claim{Owner: "n1", Epoch: 1})
			r.groups.Must(0, &outbox.Accept{At: now, Events: []outbox.AcceptedEvent{{
				Event: rec.Event, Targets: []outbox.Target{{DeliveryID: deliveryID(0), ProfileID: "p"}},
			}}})
			r.groups.Must(0, &outbox.Settle{At: now, Settlements: []outbox.Settlement{{
				DeliveryID: deliveryID(0), Epoch: 1, Status: want, Attempt: 1, NextAt: now.Add(time.Hour),
			}}})
			if got, err := r.Resend(t.Context(), "a", deliveryID(0), rec.ID); err != nil || got.PreviousStatus != want {
				t.Errorf("read as %s: got %+v, %v, want %s", read, got, err, want)
			}
		})
	}
}
