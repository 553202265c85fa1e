package dispatch

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/webhook"
)

// INV dispatch-silent-get-spare-slots: 20 webhooks with wide windows get an event a second each, for
// less than their timeout. Another account's events never wait.
func TestSilence(t *testing.T) {
	t.Parallel()
	const hosts, seconds, quick = 20, 9, 100 * time.Millisecond
	for name, tt := range map[string]struct {
		slots       int
		usual, then time.Duration
		requests    int64
	}{
		"they hang":                  {100, quick, 10 * time.Second, 50},
		"there are slots to spare":   {2 * hosts * seconds, quick, 10 * time.Second, hosts * seconds},
		"they have always been slow": {100, 3500 * time.Millisecond, 3500 * time.Millisecond, hosts * seconds},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.opts.MaxInFlight = tt.slots
				var takes, requests, healthy atomic.Int64
				takes.Store(int64(tt.usual))
				w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
					res := ok200
					if strings.HasPrefix(r.Destination.ProfileID, "fine") {
						healthy.Add(1)
						return res
					}
					requests.Add(1)
					res.Duration = time.Duration(takes.Load())
					time.Sleep(res.Duration)
					return res
				})
				w.profileOf("other", "fine", nil)
				each := func(f func(name string)) {
					for i := range hosts {
						f(fmt.Sprint("h", i))
					}
				}
				each(func(name string) { w.profileOf(name, name, nil) })
				w.start()
				each(func(name string) { w.acceptFor(name, name, many(20, flatEvent(`{}`))...) })
				pass(time.Minute)
				takes.Store(int64(tt.then))
				requests.Store(0)
				for second := range int64(seconds) {
					each(func(name string) { w.acceptFor(name, name, flatEvent(`{}`)) })
					pass(time.Millisecond)
					w.acceptFor("other", "fine", flatEvent(`{}`))
					pass(time.Millisecond)
					if healthy.Load() != second+1 {
						t.Errorf("after %d s, the healthy webhook waits", second)
					}
					pass(time.Second - 2*time.Millisecond)
				}
				if requests.Load() != tt.requests {
					t.Errorf("%d requests, want %d", requests.Load(), tt.requests)
				}
				pass(2 * time.Minute)
				w.wantPending(0)
			})
		})
	}
}
