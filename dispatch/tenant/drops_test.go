package tenant

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Another node has accepted an event, which reaches this node's replica late.
func TestDrops_replicaLags(t *testing.T) {
	t.Parallel()
	for lag, want := range map[time.Duration]int{maxDropWait - 1: 1, maxDropWait + 1: 0} {
		synctest.Test(t, func(t *testing.T) {
			groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
			drops := Drops{Config: accountsOf{}, Outboxes: groups.Set, CatchUp: func(ctx context.Context, group int) error {
				select {
				case <-ctx.Done():
					return ctx.Err()
				case <-time.After(lag):
				}
				groups.Must(group, &outbox.Accept{At: time.Now(), Events: []outbox.AcceptedEvent{{
					Event:   event.Event{Account: "a", ID: "e", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)},
					Targets: []outbox.Target{{DeliveryID: "d", ProfileID: "p"}},
				}}})
				return nil
			}}
			if each, all := drops.Drops(t.Context(), "a", []model.ObjectOutcome{{Before: model.Profile{ID: "p"}}}); each[0] != want || !all {
				t.Errorf("%v behind: %v (all: %t), want %d", lag, each, all, want)
			}
		})
	}
}
