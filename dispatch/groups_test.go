package dispatch

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// withGroups lets the world have several event groups. Call it before start.
func (w *world) withGroups() *dispatchtest.Groups {
	gs := dispatchtest.NewGroups(w.t, w.group)
	w.opts.Groups = gs.Set
	return gs
}

// grow changes to count groups; the world's helpers then use the home of acme.
func (w *world) grow(gs *dispatchtest.Groups, count int) {
	gs.Grow(count)
	home := gs.Home("acme")
	w.group, w.store = gs.Logs[home], gs.Store(home)
}

// spread accepts a third of the events with one group, with two, and with four.
func (w *world) spread(gs *dispatchtest.Groups, es []event.Event) {
	for i, part := range slices.Collect(slices.Chunk(es, len(es)/3)) {
		if i > 0 {
			w.grow(gs, 2*i)
		}
		w.accept("p", part...)
		synctest.Wait()
	}
}

// INV outbox-order-across-groups as a receiver sees it, with retries and a new owner.
func TestDispatcher_orderAcrossGroups(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		order model.Ordering
		es    []event.Event
	}{
		"strict":            {model.OrderingStrict, orderly(30, flatEvent)},
		"strict in batches": {model.OrderingStrict, orderly(30, batching)},
		"keys":              {model.OrderingKey, orderly(30, flatEvent, "a", "b", "c")},
		"keys in batches":   {model.OrderingKey, orderly(30, batching, "a", "b", "c")},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				gs := w.withGroups()
				w.profile("p", func(p *model.Profile) { p.Ordering, p.MaxBucketSize = tc.order, 4 })
				fails := func(n int) bool { return n%7 == 0 }
				w.sender.script(func(_ context.Context, n int, _ *webhook.Request) webhook.Result {
					time.Sleep(time.Millisecond)
					if fails(n) {
						return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 500}
					}
					return webhook.Result{Class: webhook.ClassOK, StatusCode: 200}
				})
				w.start()
				w.spread(gs, tc.es)
				pass(time.Second)
				w.config.assign("n1", 2)
				pass(15 * time.Minute)
				next, total := map[string]int{}, 0
				for n, r := range w.sender.requests() {
					if fails(n) {
						continue
					}
					for _, a := range arrivals(w.t, r.body) {
						total++
						if a.N < next[a.Key] {
							w.t.Fatalf("event %d arrives after event %d", a.N, next[a.Key]-1)
						}
						next[a.Key] = a.N + 1
					}
				}
				if _, pending := gs.Backlog("acme"); total != len(tc.es) || pending > 0 {
					w.t.Errorf("%d events arrived, %d are pending", total, pending)
				}
			})
		})
	}
}

// Three groups with a backlog for one destination take as long as one would.
func TestDispatcher_limitsAcrossGroups(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		limit func(*model.Profile)
		took  time.Duration // from the first of 30 requests of a second to the last
	}{
		"window":     {func(p *model.Profile) { p.WindowSize = 2 }, 14 * time.Second},
		"rate limit": {func(p *model.Profile) { p.RateLimit = 1 }, 29 * time.Second},
		"strict":     {func(p *model.Profile) { p.Ordering = model.OrderingStrict }, 29 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				gs := w.withGroups()
				w.profile("p", tc.limit)
				w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
					time.Sleep(time.Second)
					return webhook.Result{Class: webhook.ClassOK, StatusCode: 200}
				})
				w.start()
				w.spread(gs, orderly(30, flatEvent))
				pass(time.Minute)
				rs := w.sender.requests()
				if took := rs[len(rs)-1].at.Sub(rs[0].at).Round(time.Millisecond); len(rs) != 30 || took != tc.took {
					w.t.Errorf("%d requests in %v, want 30 in %v", len(rs), took, tc.took)
				}
			})
		})
	}
}

// The rate of a replay is for all groups together.
func TestUpkeep_severalGroups(t *testing.T) {
	bubble(t, func(w *world) {
		gs := w.withGroups()
		w.start()
		w.bury("p", 70)
		w.grow(gs, 2)
		for g := range 2 {
			u, err := w.newUpkeep(UpkeepOptions{Groups: gs.Set, Group: g, DeadAge: time.Hour})
			if err != nil {
				w.t.Fatal(err)
			}
			go u.Run(w.t.Context(), 1)
		}
		dead := func(after time.Duration) [2]int {
			pass(after)
			return [2]int{gs.Store(0).Stats().DeadLetters, gs.Store(1).Stats().DeadLetters}
		}
		w.bury("p", 30)
		if got := dead(2 * time.Second); got != [2]int{70, 30} {
			w.t.Errorf("dead letters before the replay: %v", got)
		}
		w.sender.script(nil)
		for g := range 2 {
			gs.Must(g, &outbox.StartReplay{At: time.Now(), Job: event.ReplayJob{ID: "r", Account: "acme", Rate: 10}})
		}
		if got := dead(6 * time.Second); got[0] > 20 || got[1] != 30 {
			w.t.Errorf("dead letters while the older ones are replayed: %v", got)
		}
		if got := dead(6 * time.Second); got != [2]int{} {
			w.t.Errorf("dead letters after the replay: %v", got)
		}
	})
}

func TestAdvanceFence(t *testing.T) {
	bubble(t, func(w *world) {
		gs := w.withGroups()
		for _, step := range []struct{ open, group, count, want int }{
			{1, 0, 1, 0}, {2, 0, 3, 0}, {3, 0, 3, 0}, {3, 1, 3, 3}, {3, 0, 3, 0}, {3, 2, 3, 3}, {3, 0, 3, 3}, {4, 1, 4, 3}, {4, 3, 4, 4}, {4, 1, 4, 4},
		} {
			gs.Open(step.open)
			if err := AdvanceFence(w.t.Context(), gs.Set, step.group, step.count); err != nil || gs.Store(step.group).Fenced() != step.want {
				w.t.Errorf("%+v: fenced at %d, %v", step, gs.Store(step.group).Fenced(), err)
			}
		}
	})
}

// After the clocks have gone back, a leader would refuse a command that is stamped with an erasure's cutoff.
func TestReach_hasNoStamp(t *testing.T) {
	bubble(t, func(w *world) {
		gs, cutoff := w.withGroups(), time.Now().Add(time.Hour)
		gs.Logs[0].Set(func(c outbox.Command) (bool, error) {
			if at, stamped := outbox.Stamp(outbox.Encode(c)); stamped {
				w.t.Errorf("%T is stamped %s ahead", c, time.Until(at))
			}
			return false, nil
		})
		if err := gs.Reach(w.t.Context(), "acme", cutoff); err != nil || !gs.LogTime().Equal(cutoff) {
			w.t.Errorf("log time is %s: %v", gs.LogTime(), err)
		}
	})
}

// INV dispatch-move-keeps-log-time: an erasure whose cutoff is ahead of the clocks covers no later event,
// whether the groups were added after it had reached the first, or while it was doing so.
func TestAdvanceFence_afterErasure(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]bool{"added later": false, "added meanwhile": true} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				gs, cutoff := w.withGroups(), time.Now().Add(time.Minute)
				if meanwhile {
					gs.Logs[0].Set(func(outbox.Command) (bool, error) { gs.Open(2); return false, nil })
				}
				if err := gs.Reach(w.t.Context(), "acme", cutoff); err != nil {
					w.t.Fatal(err)
				}
				gs.Logs[0].Set(nil)
				gs.Open(2)
				if meanwhile {
					gs.Grow(2)
				}
				for _, group := range []int{1, 0} {
					if err := AdvanceFence(w.t.Context(), gs.Set, group, 2); err != nil {
						w.t.Fatal(err)
					}
				}
				e := outbox.AcceptedEvent{Event: event.Event{Account: "acme", ID: "e", Channel: "SMS"}, Targets: []outbox.Target{{DeliveryID: "d", ProfileID: "p"}}}
				gs.Must(gs.Home("acme"), &outbox.Accept{At: time.Now(), Events: []outbox.AcceptedEvent{e}})
				if d, ok, err := gs.Delivery("acme", "d"); !ok || d.Group != 1 || d.AcceptedAt.Before(cutoff) {
					w.t.Errorf("accepted in group %d at %s, with the cutoff %s; error: %v", d.Group, d.AcceptedAt, cutoff, err)
				}
			})
		})
	}
}
