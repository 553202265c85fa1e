package dispatch

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

const proxyPause = 10 * time.Second

// withProxy has requests succeed, or be cut off by the egress proxy while down is set.
func withProxy(w *world) (down *atomic.Bool) {
	down = new(atomic.Bool)
	down.Store(true)
	w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
		if r.Permit() && down.Load() {
			return webhook.Result{Class: webhook.ClassTemporary, ErrorClass: webhook.ErrorProxy, Unsent: true, Pause: proxyPause}
		}
		return webhook.Result{Class: webhook.ClassOK, StatusCode: 200}
	})
	return down
}

// INV dispatch-webhook-id-stable: the receiver may have a request that the proxy cut off.
func TestDispatcher_proxyDown(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.profile("p", func(p *model.Profile) { p.Retry = &model.Retry{MaxAttempts: 1} })
		w.partition = partition.Of("acme", outbox.Target{ProfileID: "p"}.Destination())
		down := withProxy(w)
		first := w.accept("p", batching(`1`))[0]
		w.start()
		pass(time.Second)
		w.accept("p", batching(`2`), batching(`3`))
		pass(time.Hour)
		w.wantPending(3)
		if st := w.state(); st.Blocked.Reason != event.BlockedProxy || st.HeldUntil != nil || st.Failed != 0 || st.Incident != nil {
			t.Errorf("%+v", st)
		}
		down.Store(false)
		pass(proxyPause)
		w.wantPending(0)
		ids, requests := map[string]bool{}, w.sender.requests()
		for _, r := range requests {
			ids[r.id] = true
		}
		if most := 2 * int(time.Hour/proxyPause+2); len(ids) != 2 || !ids[first] || len(requests) > most {
			t.Errorf("%d requests with the ids %v, want at most %d with %s and one more", len(requests), ids, most, first)
		}
	})
}

// An open breaker is not probed while the proxy is down, so that time ends no delivery.
func TestDispatcher_proxyDownAfterBreakerOpened(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", func(p *model.Profile) {
			p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: []int64{60, 60, 60}}
		})
		w.sender.script(always(webhook.ClassTemporary, 0))
		for range 8 {
			w.accept("p", flatEvent(`1`))
		}
		w.start()
		pass(time.Second)
		down := withProxy(w)
		pass(time.Hour)
		w.wantPending(8)
		down.Store(false)
		pass(time.Minute)
		w.wantPending(0)
		if w.store.Stats().DeadLetters != 0 {
			w.t.Errorf("%d dead letters", w.store.Stats().DeadLetters)
		}
	})
}
