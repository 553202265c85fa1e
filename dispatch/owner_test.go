package dispatch

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/outbox"
)

// TestDispatcher_movedBeforeSending: a node with a lease sends nothing of a partition that
// has moved, also before its scheduler has seen the new table.
func TestDispatcher_movedBeforeSending(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", nil)
		d, err := NewDispatcher(w.opts)
		if err != nil {
			w.t.Fatal(err)
		}
		w.accept("p", flatEvent(`1`))
		b, err := w.store.Take(outbox.LaneKey{Partition: 5, Account: "acme", Destination: "p:p"}, time.Now(), outbox.TakeOptions{Limit: 1, MaxBytes: 1})
		if err != nil {
			w.t.Fatal(err)
		}
		for _, owner := range []string{"n2", w.opts.NodeID} { // or has come back since
			w.config.assign(owner, 2)
			a := &attempt{lane: &lane{}, epoch: 1, request: request{deliveries: b.Deliveries, webhookID: "w"}}
			if d.perform(w.t.Context(), a); !a.unsent || len(w.sender.requests()) != 0 {
				w.t.Errorf("owner %s: unsent %v, %d requests", owner, a.unsent, len(w.sender.requests()))
			}
		}
	})
}
