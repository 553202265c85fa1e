package dispatch

import (
	"context"
	"fmt"
	"testing"
	"time"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// Outcomes gather, but for those that the next request of an ordered lane waits for.
func TestSettle_spacing(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		order           model.Ordering
		events, pending int
	}{
		{model.OrderingNone, maxLingering - 1, maxLingering - 1},
		{model.OrderingNone, maxLingering, 0},
		{model.OrderingStrict, 5, 0},
	} {
		t.Run(fmt.Sprint(tt.order, tt.events), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.profile("p", func(p *model.Profile) { p.Ordering = tt.order })
				w.start()
				w.accept("p", flatEvent(`{}`))
				pass(time.Millisecond)
				w.wantPending(0) // the first after a quiet time does not wait
				w.accept("p", many(tt.events, flatEvent(`{}`))...)
				pass(time.Millisecond)
				w.wantPending(tt.pending)
				pass(SettleSpacing)
				w.wantPending(0)
			})
		})
	}
}

// The outcomes of slow webhooks gather for longer.
func TestSettle_spacingOfSlowWebhooks(t *testing.T) {
	t.Parallel()
	for took, want := range map[time.Duration]time.Duration{
		SettleSpacing: SettleSpacing, spacingShare * (maxSpacing - time.Millisecond): maxSpacing - time.Millisecond, 5 * time.Second: maxSpacing,
	} {
		t.Run(took.String(), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.profile("p", nil)
				w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
					time.Sleep(took)
					return webhook.Result{Class: webhook.ClassOK, StatusCode: 200, Duration: took}
				})
				w.start()
				w.accept("p", flatEvent(`{}`))
				pass(time.Millisecond)
				w.accept("p", flatEvent(`{}`))
				pass(took + want - time.Millisecond - 1)
				w.wantPending(1)
				pass(1)
				w.wantPending(0)
			})
		})
	}
}
