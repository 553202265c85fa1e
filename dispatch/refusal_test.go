package dispatch

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// picky is a receiver that refuses requests by their content, and remembers what it has taken.
type picky struct {
	w      *world
	status int
	bad    func(xs []numbered) bool
	fails  func() bool // nil, or whether it answers 404
	taken  []numbered
}

func newPicky(w *world, status int, bad func(xs []numbered) bool) *picky {
	p := &picky{w: w, status: status, bad: bad}
	w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
		time.Sleep(time.Millisecond)
		w.sender.mu.Lock()
		defer w.sender.mu.Unlock()
		xs := arrivals(w.t, string(r.Body))
		if p.fails != nil && p.fails() {
			return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 404}
		}
		if p.bad(xs) {
			return webhook.Result{Class: webhook.ClassTemporary, StatusCode: p.status}
		}
		p.taken = append(p.taken, xs...)
		return ok200
	})
	return p
}

// arrived is what it has taken so far.
func (p *picky) arrived() []numbered {
	p.w.sender.mu.Lock()
	defer p.w.sender.mu.Unlock()
	return slices.Clone(p.taken)
}

// bodiesByID checks INV dispatch-webhook-id-stable.
func bodiesByID(t *testing.T, log []sent) {
	t.Helper()
	bodies := map[string]string{}
	for _, s := range log {
		if before, seen := bodies[s.id]; seen && before != s.body {
			t.Errorf("%s stands for %s and for %s", s.id, before, s.body)
		}
		bodies[s.id] = s.body
	}
}

func containing(ns ...int) func([]numbered) bool {
	return func(xs []numbered) bool {
		return slices.ContainsFunc(xs, func(x numbered) bool { return slices.Contains(ns, x.N) })
	}
}

func longerThan(n int) func([]numbered) bool { return func(xs []numbered) bool { return len(xs) > n } }

// INV dispatch-refused-batch-parted: of a batch of 100 only those events die
// that are refused alone.
func TestRefusal_parts(t *testing.T) {
	t.Parallel()
	all := func([]numbered) bool { return true }
	for _, tc := range []struct {
		name     string
		status   int
		bad      func([]numbered) bool
		attempts int // of the retry policy
		dead     int
		requests int // at most
	}{
		{"one at the front", 400, containing(0), 1, 1, 15},
		{"one in the middle", 422, containing(57), 1, 1, 15},
		{"one at the end, retried", 400, containing(99), 3, 1, 17},
		{"two", 422, containing(3, 80), 1, 2, 28},
		{"ten in a row", 400, containing(40, 41, 42, 43, 44, 45, 46, 47, 48, 49), 3, 10, 80},
		{"size limit", 413, longerThan(10), 1, 0, 31},
		{"one event at a time", 413, longerThan(1), 1, 0, 199},
		{"all, last attempt", 400, all, 1, 100, 199},
		{"another URL is needed", 404, all, 1, 100, 1},
		{"credentials", 403, all, 2, 100, 2 * maxFailedRow},
		{"unavailable", 503, all, 2, 100, 2 * maxFailedRow},
	} {
		t.Run(tc.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				p := newPicky(w, tc.status, tc.bad)
				w.profile("p", func(x *model.Profile) {
					x.MaxBucketSize, x.Retry = 100, &model.Retry{Policy: model.RetryCustom, Schedule: slices.Repeat([]int64{60}, 5), MaxAttempts: tc.attempts}
				})
				ids := w.accept("p", orderly(100, batching)...)
				w.start()
				pass(time.Hour)
				w.wantPending(0)
				dead := 0
				for i, id := range ids {
					d, found, err := w.store.Delivery(id)
					if err != nil {
						t.Fatal(err)
					}
					if found && d.Status == event.StatusDead {
						dead++
						if d.Attempt != tc.attempts {
							t.Errorf("event %d died after %d attempts, want %d", i, d.Attempt, tc.attempts)
						}
					}
				}
				log := w.sender.requests()
				if dead != tc.dead || len(p.arrived()) != 100-tc.dead || len(log) > tc.requests {
					t.Errorf("%d dead, %d taken, in %d requests; want %d, %d, at most %d", dead, len(p.arrived()), len(log), tc.dead, 100-tc.dead, tc.requests)
				}
				bodiesByID(t, log)
			})
		})
	}
}

// After eight events in a row that are refused alone, the rest waits for its
// next attempt instead of being split.
func TestRefusal_everythingRefused(t *testing.T) {
	bubble(t, func(w *world) {
		p := newPicky(w, 400, func([]numbered) bool { return true })
		w.profile("p", func(x *model.Profile) { x.MaxBucketSize = 100 })
		w.accept("p", orderly(100, batching)...)
		w.start()
		pass(50 * time.Second)
		single := 0
		log := w.sender.requests()
		for _, s := range log {
			if len(arrivals(w.t, s.body)) == 1 {
				single++
			}
		}
		if single < maxSingleRefusals || single > maxSingleRefusals+2 || len(log) > 30 {
			w.t.Errorf("%d requests, %d with one event; want 30 at most, and about %d", len(log), single, maxSingleRefusals)
		}
		w.wantPending(100)
		w.sender.mu.Lock()
		p.bad = containing(5)
		w.sender.mu.Unlock()
		pass(3 * time.Minute)
		w.wantPending(1)
		bodiesByID(w.t, w.sender.requests())
	})
}

// What is behind a refused event waits for its end: of its key with KEY, all
// with STRICT.
func TestRefusal_order(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		order model.Ordering
		keys  []string
		early int // events taken before the refused one has ended
	}{
		{model.OrderingNone, nil, 99},
		{model.OrderingStrict, nil, 30},
		{model.OrderingKey, []string{"a", "b", "c"}, 76}, // 10 of its key, all others
	} {
		t.Run(string(tc.order), func(t *testing.T) {
			bubble(t, func(w *world) {
				p := newPicky(w, 422, containing(30))
				w.profile("p", func(x *model.Profile) {
					x.Ordering, x.MaxBucketSize, x.Retry = tc.order, 100, &model.Retry{Policy: model.RetryCustom, Schedule: []int64{600}}
				})
				w.accept("p", orderly(100, batching, tc.keys...)...)
				w.start()
				pass(time.Minute)
				if len(p.arrived()) != tc.early {
					t.Errorf("%d events were taken while one is retried, want %d", len(p.arrived()), tc.early)
				}
				pass(time.Hour)
				w.wantPending(0)
				if len(p.arrived()) != 99 {
					t.Errorf("%d events were taken in the end, want 99", len(p.arrived()))
				}
				last := map[string]int{}
				for _, x := range p.arrived() {
					if prev, seen := last[x.Key]; tc.order != model.OrderingNone && seen && x.N <= prev {
						t.Fatalf("event %d was taken after event %d", x.N, prev)
					}
					last[x.Key] = x.N
				}
				bodiesByID(t, w.sender.requests())
			})
		})
	}
}

// Owners fail while batches are split, and receivers fail, too: a webhook-id still stands for one body,
// and only the refused events die.
func TestRefusal_nextOwner(t *testing.T) {
	t.Parallel()
	for _, order := range []model.Ordering{model.OrderingNone, model.OrderingKey, model.OrderingStrict} {
		for seed := range uint64(6) {
			t.Run(fmt.Sprint(order, seed), func(t *testing.T) {
				bubble(t, func(w *world) {
					rnd := rand.New(rand.NewPCG(seed, 3))
					pair := newPair(w, func(x *model.Profile) {
						x.Ordering, x.MaxBucketSize = order, 20
						x.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: slices.Repeat([]int64{1}, 30)}
					})
					status := 400 // with 500 some die with their neighbours: it may as well be down
					if seed >= 4 {
						status = 500
					}
					p := newPicky(w, status, containing(3, 17, 18, 64, 99))
					luck := rand.New(rand.NewPCG(seed, 4))
					p.fails = func() bool { return luck.IntN(4) == 0 }
					pair.start()
					defer pair.nodes[1].stop()
					for i := range 10 {
						w.accept("p", numberedFrom(10*i, 10)...)
						pass(time.Duration(rnd.IntN(12)) * time.Millisecond)
						if rnd.IntN(2) == 0 {
							pair.fail()
						}
					}
					pass(5 * 31 * flow.MaxOpen) // with 500 every attempt of the five may be a probe
					w.wantPending(0)
					got := map[int]bool{}
					for _, x := range p.arrived() {
						got[x.N] = true
					}
					if len(got) != 95 && status == 400 {
						t.Errorf("%d events were taken, want 95", len(got))
					}
					bodiesByID(t, w.sender.requests())
					for i := range pair.nodes {
						if n := pair.nodes[i].store.Taken(); n != 0 {
							t.Errorf("%d deliveries are held in the end", n)
						}
					}
				})
			})
		}
	}
}

// Dead letters that once were one batch arrive when they are replayed, and so
// do retries after maxBucketSize was lowered.
func TestRefusal_largeBatches(t *testing.T) {
	t.Parallel()
	for _, replayed := range []bool{true, false} {
		t.Run(fmt.Sprint("replayed ", replayed), func(t *testing.T) {
			bubble(t, func(w *world) {
				newPicky(w, 404, func([]numbered) bool { return true })
				retry := &model.Retry{Policy: model.RetryCustom, Schedule: []int64{60}}
				if replayed {
					retry.MaxAttempts = 1
				}
				w.profile("p", func(x *model.Profile) { x.MaxBucketSize, x.Retry = 100, retry })
				ids := w.accept("p", orderly(20, batching)...)
				w.start()
				pass(time.Second)
				p := newPicky(w, 413, longerThan(1))
				w.profile("p", func(x *model.Profile) { x.MaxBucketSize, x.Retry = 1, retry })
				if replayed {
					w.wantPending(0)
					if _, _, err := w.group.Propose(t.Context(), outbox.Encode(&outbox.Revive{At: time.Now(), Account: "acme", IDs: ids})); err != nil {
						t.Fatal(err)
					}
				}
				pass(2 * time.Minute)
				w.wantPending(0)
				log := w.sender.requests()
				if len(p.arrived()) != 20 || len(log) != 22 {
					t.Errorf("%d events were taken in %d requests, want 20 in 22: the batch twice, then each alone", len(p.arrived()), len(log))
				}
				bodiesByID(t, log)
			})
		})
	}
}

// A receiver that refuses everything for good is no bottleneck: once that is
// clear, its events die in parallel.
//
//test:long
func TestRefusal_hopeless(t *testing.T) {
	bubble(t, func(w *world) {
		w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			time.Sleep(50 * time.Millisecond)
			return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 400}
		})
		w.profile("p", func(x *model.Profile) { x.MaxBucketSize, x.Retry = 100, &model.Retry{MaxAttempts: 1} })
		const events = 3000
		w.accept("p", orderly(events, batching)...)
		w.start()
		pass(20 * time.Second)
		w.wantPending(0)
		if n := len(w.sender.requests()); n > 2*events {
			w.t.Errorf("%d requests for %d events, want 2 for each at most", n, events)
		}
	})
}
