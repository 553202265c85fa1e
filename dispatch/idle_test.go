package dispatch

import (
	"context"
	"fmt"
	"testing"
	"time"
	"unsafe"

	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

func TestLane_keepsItsWindowBetweenBursts(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		idle      time.Duration
		meanwhile func(w *world)
		want      int
	}{
		"minutes":        {idleMemory - 1, func(*world) {}, 20},
		"too long":       {idleMemory, func(*world) {}, flow.InitialWindow},
		"another change": {time.Minute, func(w *world) { w.profile("q", nil) }, 20},
		"smaller window": {time.Minute, func(w *world) { w.profile("p", func(p *model.Profile) { p.WindowSize = 10 }) }, 10},
		"another URL": {time.Minute, func(w *world) {
			w.profile("p", func(p *model.Profile) { p.URL = "https://other.example/in" })
		}, flow.InitialWindow},
		"another profile": {time.Minute, func(w *world) { w.profile("p", func(p *model.Profile) { p.CreatedIndex = 1 }) }, flow.InitialWindow},
		"paused":          {time.Minute, func(w *world) { w.profile("p", func(p *model.Profile) { p.Paused = true }) }, 0},
		"account deleted": {time.Minute, func(w *world) {
			w.config.edit(func() { w.config.closed = map[string]bool{"acme": true} })
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.profile("p", func(p *model.Profile) { p.WindowSize = 20 })
				w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
					<-time.After(time.Second)
					return ok200
				})
				w.accept("p", many(30, flatEvent(`{}`))...)
				w.start()
				pass(4 * time.Second) // 2, 4, 8 and 16 are answered
				_ = w.d.ask(w.t.Context(), func(s *scheduler) {
					if len(s.lanes)+len(s.accounts)+len(s.wakes) > 0 {
						w.t.Errorf("%d lanes, %d accounts and %d timers are left", len(s.lanes), len(s.accounts), len(s.wakes))
					}
				})
				tt.meanwhile(w)
				pass(tt.idle)
				w.accept("p", many(20, flatEvent(`{}`))...)
				pass(0)
				if got := len(w.sender.requests()) - 30; got != tt.want {
					w.t.Errorf("%d requests at once, want %d", got, tt.want)
				}
			})
		})
	}
}

// INV dispatch-idle-bounded.
func TestIdleLanes_bounded(t *testing.T) {
	t.Parallel()
	// The cache has the key twice, and links.
	if n := unsafe.Sizeof(lane{}) + 2*unsafe.Sizeof(outbox.LaneKey{}) + 128; n > idleLaneBytes {
		t.Errorf("an idle lane takes %d bytes, and counts as %d", n, idleLaneBytes)
	}
	now := time.Now()
	x := newIdleLanes(3 * (idleLaneBytes + 1))
	key := func(i int) outbox.LaneKey { return outbox.LaneKey{Destination: fmt.Sprint(i)} }
	for i, want := range []int{1, 2, 3, 3} {
		x.keep(&lane{key: key(i), answered: now}, now)
		if x.lanes.Len() != want {
			t.Errorf("%d of %d are kept, want %d", x.lanes.Len(), i+1, want)
		}
	}
	x.keep(&lane{key: key(4)}, now)
	if x.lanes.Contains(key(0)) || x.lanes.Contains(key(4)) {
		t.Errorf("kept %v, want neither the oldest nor one that has never answered", x.lanes.Keys())
	}
	later := now.Add(idleMemory)
	x.keep(&lane{key: key(5), answered: later}, later)
	if x.lanes.Len() != 1 {
		t.Errorf("kept %v, want none that has expired", x.lanes.Keys())
	}
	x.restore(key(5), time.Now)
	if x.bytes != 0 {
		t.Errorf("%d bytes are counted for nothing", x.bytes)
	}
}

// An idle lane is used again without what was pending, unless something still counts on it as it is.
func TestIdleLanes_reuse(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*lane){
		"":                     func(*lane) {},
		"waits for a slot":     func(l *lane) { l.await(&slotPool{}) },
		"waits for a trial":    func(l *lane) { l.trial.waits = true },
		"has retries underway": func(l *lane) { l.recovery.postponed++ },
	} {
		x, l := newIdleLanes(1<<20), &lane{account: &account{}, answered: time.Now(), queue: make([]outbox.Delivery, 1)[1:]}
		change(l)
		x.keep(l, l.answered)
		got := x.restore(l.key, time.Now)
		if reused := name == ""; (got == l) != reused || (l.account == nil) != reused || got.queue != nil || got.ticket.Queued() || got.answered.IsZero() {
			t.Errorf("%q: %+v became %+v", name, l, got)
		}
	}
}
