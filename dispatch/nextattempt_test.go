package dispatch

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// wantRequestAtUntil checks that the destination is blocked for a reason, and that its next request
// starts exactly at the time that it names.
func (w *world) wantRequestAtUntil(reason event.BlockReason) {
	w.t.Helper()
	b, sent := w.state().Blocked, len(w.sender.requests())
	if b == nil || b.Reason != reason || b.Until == nil {
		w.t.Fatalf("blocked: %+v, want %s with a time", b, reason)
	}
	pass(time.Until(*b.Until) - time.Millisecond)
	if len(w.sender.requests()) != sent {
		w.t.Fatalf("a request started before %s", b.Until)
	}
	pass(2 * time.Millisecond)
	if len(w.sender.requests()) == sent {
		w.t.Errorf("no request started at %s", b.Until)
	}
}

func TestDispatcher_untilWithOpenBreaker(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		delay    int64
		attempts int
		fresh    bool
	}{
		"the retries are due later":   {delay: 600},
		"the retries are due earlier": {delay: 2},
		"a new event is due":          {delay: 600, fresh: true},
		"nothing is pending":          {delay: 600, attempts: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.sender.script(always(webhook.ClassTemporary, 0))
				w.profile("p", func(p *model.Profile) {
					p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: []int64{tt.delay}, MaxAttempts: tt.attempts}
				})
				w.start()
				defer w.stop()
				pass(time.Second)
				w.acceptInPlace(flow.MaxUnanswered)
				pass(time.Second)
				if tt.fresh {
					w.acceptInPlace(1)
				}
				if tt.attempts == 0 {
					w.wantRequestAtUntil(event.BlockedCircuitOpen)
				} else if st := w.state(); st.Breaker != event.BreakerOpen || st.Blocked != nil && st.Blocked.Until != nil {
					t.Errorf("the state is %+v, blocked %+v", st, st.Blocked)
				}
			})
		})
	}
}

// Deliveries behind a retry are not due, however new they are.
func TestDispatcher_untilInStrictOrder(t *testing.T) {
	bubble(t, func(w *world) {
		w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 401, Pause: 30 * time.Second, Started: time.Now()}
		})
		w.profile("p", func(p *model.Profile) {
			p.Ordering, p.Retry = model.OrderingStrict, &model.Retry{Policy: model.RetryCustom, Schedule: []int64{600}}
		})
		w.start()
		pass(time.Second)
		w.acceptInPlace(1)
		pass(time.Second)
		w.acceptInPlace(2)
		w.wantRequestAtUntil(event.BlockedUnauthorized)
	})
}

// The URL that came with an event is held back like a profile's, and is asked for by that URL.
func TestDispatcher_untilOfOwnURL(t *testing.T) {
	bubble(t, func(w *world) {
		const url = "https://shop.example/in"
		w.partition = partition.Of("acme", outbox.Target{URL: url}.Destination())
		w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			return webhook.Result{Class: webhook.ClassThrottled, StatusCode: 429, RetryAfter: time.Hour, Pause: time.Hour, Started: time.Now()}
		})
		w.start()
		pass(time.Second)
		w.accept(url, flatEvent(`{}`))
		pass(time.Second)
		got, err := w.d.Destinations(w.t.Context(), "acme", []string{url})
		if err != nil || len(got) != 1 || got[0].ProfileID != url || got[0].Blocked == nil || got[0].Blocked.Until == nil {
			w.t.Fatalf("the states are %+v, %v", got, err)
		}
		if wait := time.Until(*got[0].Blocked.Until); wait < time.Hour-time.Second {
			w.t.Errorf("the next request is said to start in %s", wait)
		}
	})
}
