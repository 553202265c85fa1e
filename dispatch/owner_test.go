package dispatch

import (
	"context"
	"testing"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/webhook"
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
			d.perform(w.t.Context(), a)
			if !a.unsent || len(w.sender.requests()) != 0 {
				w.t.Errorf("owner %s: unsent %v, %d requests", owner, a.unsent, len(w.sender.requests()))
			}
		}
	})
}

func TestDispatcher_revokedWhileItConnects(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", nil)
		w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
			w.config.assign("", 1)
			if r.Permit() {
				w.t.Error("a request of a revoked partition may be written")
			}
			return webhook.Result{Class: webhook.ClassTemporary}
		})
		w.accept("p", flatEvent(`1`))
		w.start()
		pass(time.Minute)
		if n, h := len(w.sender.requests()), w.d.Holding(time.Hour); n != 1 || h != (partition.Holding{}) {
			w.t.Errorf("%d requests, %+v", n, h)
		}
	})
}

// slowCommits takes a second for each.
type slowCommits struct{ outbox.Proposer }

func (p slowCommits) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	time.Sleep(time.Second)
	return p.Proposer.Propose(ctx, cmd)
}

// TestDispatcher_holding: a revoked partition is held until its outcomes are committed.
func TestDispatcher_holding(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", nil)
		w.proposeThrough(slowCommits{w.group})
		w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			time.Sleep(2 * time.Second)
			return ok200
		})
		want := func(patience time.Duration, sending, settling uint64) {
			w.t.Helper()
			if got := w.d.Holding(patience); got != (partition.Holding{Version: 7, Sending: sending << w.partition, Settling: settling << w.partition}) {
				w.t.Errorf("%+v with a patience of %v", got, patience)
			}
		}
		w.accept("p", flatEvent(`1`))
		w.start()
		pass(2 * time.Second) // the claim, and half of the request
		w.config.assign("", 1)
		w.config.edit(func() { w.config.table.Version = 7 })
		want(time.Second+1, 1, 0)
		want(time.Second, 0, 0)
		pass(time.Second)
		want(time.Hour, 0, 1)
		pass(time.Second)
		w.wantPending(0)
		w.stop()
		want(time.Hour, 0, 0)
	})
}
