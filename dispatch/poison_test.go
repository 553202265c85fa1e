package dispatch

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// poisoned has a batch of 100 events that a receiver with other traffic answers by
// status whenever the bad ones are in it. It returns how many of them died.
func poisoned(w *world, status, attempts int, bad func([]numbered) bool) (dead int, p *picky) {
	p = newPicky(w, status, bad)
	w.profile("p", func(x *model.Profile) {
		x.MaxBucketSize, x.Retry = 100, &model.Retry{Policy: model.RetryCustom, Schedule: slices.Repeat([]int64{60}, 9), MaxAttempts: attempts}
	})
	w.accept("p", numberedFrom(1000, 1)...)
	w.start()
	pass(time.Second)
	ids := w.accept("p", orderly(100, batching)...)
	for i := range 30 {
		w.accept("p", numberedFrom(2000+i, 1)...)
		pass(time.Minute)
	}
	w.wantPending(0)
	for _, id := range ids {
		if d, found, err := w.store.Delivery(id); err != nil {
			w.t.Fatal(err)
		} else if found && d.Status == event.StatusDead {
			dead++
		}
	}
	return dead, p
}

// An event that makes a receiver fail each time does not take its neighbours along,
// while the receiver accepts other requests.
func TestPoison(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		status, attempts int
		bad              func([]numbered) bool
		dead             int
		requests         int // at most, with those of the 31 other events
	}{
		{500, 5, containing(0), 1, 31 + 2 + 15 + 2},
		{502, 3, containing(99), 1, 31 + 2 + 15},
		{403, 2, containing(50), 1, 31 + 1 + 15},
		{500, 4, containing(3, 80), 2, 31 + 2 + 28 + 2},
		{500, 1, containing(50), 1, 31 + 15},
		{503, 1, containing(0), 1, 31 + 15},
		{404, 5, containing(50), 100, 31 + 5},
	} {
		t.Run(fmt.Sprint(tc.status, tc.attempts), func(t *testing.T) {
			bubble(t, func(w *world) {
				dead, _ := poisoned(w, tc.status, tc.attempts, tc.bad)
				log := w.sender.requests()
				if dead != tc.dead || len(log) > tc.requests {
					t.Errorf("%d dead in %d requests, want %d in %d at most", dead, len(log), tc.dead, tc.requests)
				}
				bodiesByID(t, log)
			})
		})
	}
}

// With STRICT nothing else can show that the receiver works: the batch is split at
// its last attempt.
func TestPoison_strict(t *testing.T) {
	bubble(t, func(w *world) {
		p := newPicky(w, 500, containing(7))
		w.profile("p", func(x *model.Profile) {
			x.Ordering, x.MaxBucketSize, x.Retry = model.OrderingStrict, 100, &model.Retry{Policy: model.RetryCustom, Schedule: slices.Repeat([]int64{60}, 19)}
		})
		w.accept("p", orderly(300, batching)...)
		w.start()
		pass(time.Hour)
		w.wantPending(0)
		if n := len(p.arrived()); n != 299 {
			t.Errorf("%d events were taken, want 299", n)
		}
		bodiesByID(t, w.sender.requests())
	})
}

// An outage costs a few requests more at most, however many batches wait, and
// nothing is split once it is clear.
func TestPoison_outage(t *testing.T) {
	t.Parallel()
	for _, batches := range []int{1, 4, 30} {
		t.Run(fmt.Sprint(batches), func(t *testing.T) {
			bubble(t, func(w *world) {
				var accepts atomic.Bool
				accepts.Store(true)
				w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
					time.Sleep(10 * time.Millisecond)
					if accepts.Load() && len(arrivals(w.t, string(r.Body))) == 1 {
						return ok200
					}
					return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 500}
				})
				const attempts = 10
				w.profile("p", func(x *model.Profile) {
					x.MaxBucketSize, x.Retry = 100, &model.Retry{Policy: model.RetryCustom, Schedule: slices.Repeat([]int64{20}, attempts-1)}
				})
				w.accept("p", orderly(100*batches, batching)...)
				w.start()
				pass(time.Second)
				w.accept("p", numberedFrom(5000, 1)...) // it works, it seems
				pass(time.Second)
				accepts.Store(false)
				pass(6 * time.Hour)
				w.wantPending(0)
				if n := len(w.sender.requests()); n > 1+attempts*(batches+maxFailedRow) {
					t.Errorf("%d requests for %d batches with %d attempts each", n, batches, attempts)
				} else {
					t.Logf("%d requests", n)
				}
				bodiesByID(t, w.sender.requests())
			})
		})
	}
}

// INV dispatch-splitting-opens-no-breaker: most requests of these searches fail, and the
// good events arrive at once all the same.
func TestPoison_opensNoBreaker(t *testing.T) {
	t.Parallel()
	for _, every := range []int{2, 7, 33} {
		t.Run(fmt.Sprint(every), func(t *testing.T) {
			bubble(t, func(w *world) {
				p := newPicky(w, 500, func(xs []numbered) bool {
					return slices.ContainsFunc(xs, func(x numbered) bool { return x.N%every == 0 })
				})
				w.profile("p", func(x *model.Profile) {
					x.MaxBucketSize, x.Retry = 100, &model.Retry{Policy: model.RetryStandard, MaxAttempts: 1}
				})
				w.accept("p", orderly(10*every, batching)...)
				w.start()
				pass(flow.MinOpen - time.Second)
				w.wantPending(0)
				if got, want := len(p.arrived()), 10*every-10; got != want {
					t.Errorf("%d events arrived, want %d", got, want)
				}
			})
		})
	}
}

// An outage still opens the breaker of a profile whose every attempt is a last one.
func TestPoison_outageWithOneAttempt(t *testing.T) {
	bubble(t, func(w *world) {
		newPicky(w, 500, longerThan(0))
		w.profile("p", func(x *model.Profile) {
			x.MaxBucketSize, x.Retry = 10, &model.Retry{Policy: model.RetryStandard, MaxAttempts: 1}
		})
		w.accept("p", orderly(1000, batching)...)
		w.start()
		pass(flow.MinOpen - time.Second)
		if n := len(w.sender.requests()); n > maxFailedRow+flow.MinSample+2 || w.pending() == 0 {
			t.Errorf("%d requests, and %d deliveries wait", n, w.pending())
		}
	})
}
