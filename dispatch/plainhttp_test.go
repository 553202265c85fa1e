package dispatch

import (
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// The wait is far longer than the policy. It uses no attempt, and does not count when the new URL is down at first.
func TestDispatcher_plainHTTPWaits(t *testing.T) {
	t.Parallel()
	for name, downAtFirst := range map[string]bool{"works": false, "down at first": true} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				var plain atomic.Bool
				plain.Store(true)
				w.opts.PlainHTTP = func(_, profileID string) bool { return profileID == "p" && plain.Load() }
				w.partition = profileLane("acme", "p").Partition
				w.profile("p", func(p *model.Profile) { p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: []int64{600, 600}} })
				w.accept("p", many(100, flatEvent(`{}`))...)
				w.start()
				pass(3*time.Hour + time.Second)
				st, err := w.d.Destinations(w.t.Context(), "acme", []string{"p"})
				if err != nil || len(st) != 1 || st[0].Blocked.Reason != event.BlockedPlainHTTP || len(w.sender.requests()) != 0 {
					w.t.Fatalf("%+v, %v, %d requests", st, err, len(w.sender.requests()))
				}
				if rec, _ := w.d.Lookup("acme", "e0001"); rec.Deliveries[0].WaitReason != waitsHTTPS {
					w.t.Errorf("the event shows %+v", rec.Deliveries)
				}
				w.wantPending(100)
				if downAtFirst {
					w.sender.script(always(webhook.ClassTemporary, 503))
				}
				w.config.edit(func() { plain.Store(false) })
				w.d.Committed(model.ChangeSet{})
				pass(time.Second)
				if downAtFirst {
					pass(2 * time.Minute)
					w.sender.script(nil)
					pass(20 * time.Minute)
				}
				if n := w.store.Stats(); n.Pending != 0 || n.DeadLetters != 0 {
					w.t.Errorf("%d are pending and %d dead", n.Pending, n.DeadLetters)
				}
			})
		})
	}
}
