package dispatch

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

func many(n int, e event.Event) []event.Event { return slices.Repeat([]event.Event{e}, n) }

var ok200 = webhook.Result{Class: webhook.ClassOK, StatusCode: 200}

// hangs is what a receiver that never answers comes to.
func hangs(ctx context.Context, d time.Duration) webhook.Result {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return webhook.Result{Class: webhook.ClassTemporary, Error: "no answer"}
}

// INV dispatch-fair-slots: one account with a thousand destinations that hang
// does not delay the events of others.
func TestDispatcher_hangingDestinationsOfOneAccount(t *testing.T) {
	const healthy, hanging = 10, 1000
	run := func(t *testing.T, hog bool) (late []time.Duration) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.opts.MaxInFlight = 512
			arrived := make([][]time.Time, healthy)
			w.sender.script(func(ctx context.Context, _ int, r *webhook.Request) webhook.Result {
				if strings.HasPrefix(r.Destination.ProfileID, "hang") {
					return hangs(ctx, 10*time.Second)
				}
				var n int
				_, _ = fmt.Sscanf(r.Destination.ProfileID, "fine%d", &n)
				w.sender.mu.Lock()
				arrived[n] = append(arrived[n], time.Now())
				w.sender.mu.Unlock()
				time.Sleep(20 * time.Millisecond)
				return ok200
			})
			for i := range hanging {
				w.profileOf("hog", fmt.Sprintf("hang%d", i), nil)
			}
			for i := range healthy {
				w.profileOf(fmt.Sprintf("a%d", i), fmt.Sprintf("fine%d", i), nil)
			}
			if hog {
				for i := range hanging {
					w.acceptFor("hog", fmt.Sprintf("hang%d", i), many(20, flatEvent(`{}`))...)
				}
			}
			w.start()
			defer w.stop()
			synctest.Wait()
			for range 200 {
				accepted := time.Now()
				for i := range healthy {
					w.acceptFor(fmt.Sprintf("a%d", i), fmt.Sprintf("fine%d", i), flatEvent(`{}`))
				}
				pass(100 * time.Millisecond)
				for i := range healthy {
					if len(arrived[i]) == 0 {
						t.Fatalf("an event of account a%d did not start within 100 ms", i)
					}
					late = append(late, arrived[i][0].Sub(accepted))
					arrived[i] = nil
				}
			}
		})
		return late
	}
	alone, beside := run(t, false), run(t, true)
	slices.Sort(alone)
	slices.Sort(beside)
	p99 := func(ds []time.Duration) time.Duration { return ds[len(ds)*99/100] }
	if a, b := p99(alone), p99(beside); b > a+a/10 {
		t.Errorf("p99 from acceptance to arrival: %v alone, %v beside an account whose destinations hang; want at most a tenth more", a, b)
	}
}

// INV dispatch-fair-slots, for deliveries: an account whose requests carry many
// of them, to destinations that hang, leaves some of what may be under way to
// others, whose own requests may carry many too.
func TestDispatcher_hangingBatches(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.opts.MaxUnsettled = 100
		w.sender.script(func(ctx context.Context, _ int, r *webhook.Request) webhook.Result {
			if strings.HasPrefix(r.Destination.ProfileID, "hang") {
				return hangs(ctx, 10*time.Second)
			}
			return ok200
		})
		for i := range 20 {
			p := fmt.Sprint("hang", i)
			w.profileOf("hog", p, func(p *model.Profile) { p.MaxBucketSize = 20 })
			w.acceptFor("hog", p, many(200, batching(`{}`))...)
		}
		w.profileOf("quiet", "fine", nil)
		w.start()
		synctest.Wait()
		for range 300 {
			before := w.store.Backlog("quiet")
			w.acceptFor("quiet", "fine", many(30, batching(`{}`))...)
			pass(100 * time.Millisecond)
			if n := w.store.Backlog("quiet"); n > before {
				t.Fatalf("of 30 events of another account %d wait after 100 ms", n)
			}
		}
	})
}

// What no answer comes to must not take more than a fifth of the slots once it
// is known to be so.
func TestDispatcher_retriesGetAFifthOfTheSlots(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.opts.MaxInFlight = 100
		retry := &model.Retry{Policy: model.RetryCustom, Schedule: slices.Repeat([]int64{30}, 20)}
		for i := range 50 {
			w.profile(fmt.Sprintf("p%d", i), func(p *model.Profile) { p.Retry = retry })
		}
		first := map[string]bool{}
		now, most := 0, 0
		w.sender.script(func(ctx context.Context, _ int, r *webhook.Request) webhook.Result {
			w.sender.mu.Lock()
			repeated := first[r.WebhookID]
			first[r.WebhookID] = true
			if repeated {
				now++
				most = max(most, now)
			}
			w.sender.mu.Unlock()
			defer func() {
				w.sender.mu.Lock()
				defer w.sender.mu.Unlock()
				if repeated {
					now--
				}
			}()
			if repeated {
				return hangs(ctx, 5*time.Second)
			}
			return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 404}
		})
		for i := range 50 {
			w.accept(fmt.Sprintf("p%d", i), many(4, flatEvent(`{}`))...)
		}
		w.start()
		pass(31 * time.Second)
		w.sender.mu.Lock()
		if most != 20*flow.ShareFactor/(flow.ShareFactor+1) {
			t.Errorf("retries in flight: got %d at most, want four fifths of 20 for one account", most)
		}
		w.sender.mu.Unlock()
		// First attempts of others go on meanwhile, those of the same account too.
		began := time.Now()
		w.profile("fresh", nil)
		w.sender.script(nil)
		w.accept("fresh", many(30, flatEvent(`{}`))...)
		synctest.Wait()
		n := 0
		for _, s := range w.sender.requests() {
			if s.profile == "fresh" && s.at.Equal(began) {
				n++
			}
		}
		if n != 30 {
			t.Errorf("of 30 first attempts, %d started at once beside waiting retries", n)
		}
	})
}

func TestDispatcher_largeRequestsGetAnEighthOfTheSlots(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.opts.MaxInFlight = 80
		large := flatEvent(`{"a":"` + strings.Repeat("x", LargeRequest) + `"}`)
		w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			time.Sleep(time.Second)
			return ok200
		})
		for i := range 30 {
			p := fmt.Sprint("p", i)
			w.profile(p, nil)
			w.accept(p, many(flow.InitialWindow, large)...)
		}
		for _, p := range []string{"r", "s"} {
			w.profile(p, nil)
			w.accept(p, large, flatEvent(`{}`))
		}
		w.start()
		synctest.Wait()
		sizes := map[bool]int{}
		for _, s := range w.sender.requests() {
			sizes[len(s.body) > LargeRequest]++
		}
		// One account holds four fifths of the ten slots for large ones; small
		// ones pass them, in the same lane too.
		if sizes[true] != 8 || sizes[false] != 2 {
			t.Errorf("at once: got %d large and %d small requests, want 8 large and the 2 small", sizes[true], sizes[false])
		}
		pass(time.Minute)
		w.wantPending(0)
	})
}

// A lane between two large ones: at the limit a body is not large.
func TestRequest_largeLimit(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]bool{LargeRequest: false, LargeRequest + 1: true} {
		e := flatEvent(strings.Repeat("1", size-len(`{"results":[]}`)-1))
		q := request{deliveries: deliveriesOf(e)}
		if got := q.size() > LargeRequest; got != want {
			t.Errorf("%d bytes: large %v, want %v", size, got, want)
		}
	}
}

// hangingAccounts gives n accounts a destination that never answers, with these events each.
func hangingAccounts(w *world, n int, es []event.Event) {
	w.sender.script(func(ctx context.Context, _ int, r *webhook.Request) webhook.Result {
		if r.Destination.ProfileID == "hang" {
			return hangs(ctx, 10*time.Second)
		}
		return ok200
	})
	for i := range n {
		w.profileOf(fmt.Sprint("h", i), "hang", nil)
		w.acceptFor(fmt.Sprint("h", i), "hang", es...)
	}
	w.profileOf("quiet", "fine", nil)
}

// INV dispatch-bytes-bounded: with slots for all, large batches to destinations that hang are
// limited by their bytes, and small requests pass them.
func TestDispatcher_bytesInFlight(t *testing.T) {
	bubble(t, func(w *world) {
		const accounts, limit = 100, 4 << 20
		w.opts.MaxInFlight, w.opts.MaxInFlightBytes = 4096, limit
		hangingAccounts(w, accounts, many(20, batching(`{"a":"`+strings.Repeat("x", 30<<10)+`"}`)))
		w.start()
		pass(time.Second)
		sent := 0
		for _, r := range w.sender.requests() {
			sent += len(r.body)
		}
		if sent > limit || sent < limit*9/10 {
			w.t.Errorf("%d bytes are in flight, want nearly %d", sent, limit)
		}
		_ = w.d.ask(w.t.Context(), func(s *scheduler) {
			if s.queued > MaxShelf {
				w.t.Errorf("%d bytes are queued", s.queued)
			}
		})
		w.acceptFor("quiet", "fine", many(5, flatEvent(`{"a":"`+strings.Repeat("x", SmallRequest-100)+`"}`))...)
		pass(SettleSpacing)
		if w.store.Backlog("quiet") > 0 {
			w.t.Error("small requests wait for the bytes of large ones")
		}
	})
}

// INV dispatch-bytes-bounded: lanes that have had their bundle recorded and wait for their next
// turn do not all keep it in memory, nor take it again and again.
func TestDispatcher_bytesQueued(t *testing.T) {
	bubble(t, func(w *world) {
		w.opts.MaxInFlight = 8
		hangingAccounts(w, 60, many(2, batching(`{"a":"`+strings.Repeat("x", 500<<10)+`"}`)))
		w.start()
		for range 10 {
			pass(5 * time.Second)
			_ = w.d.ask(w.t.Context(), func(s *scheduler) {
				if s.queued > maxQueued {
					w.t.Errorf("%d bytes are queued, want %d at most", s.queued, maxQueued)
				}
			})
		}
	})
}

// INV dispatch-retries-bounded: a fifth of many slots would hold all deliveries in flight.
func TestDispatcher_retriesLeaveHalfOfTheDeliveries(t *testing.T) {
	bubble(t, func(w *world) {
		const accounts, batch = 40, 10
		w.opts.MaxInFlight, w.opts.MaxUnsettled = 1000, accounts*batch
		hangingAccounts(w, accounts, many(batch, batching(`{}`)))
		// Counted at the sender: the dispatcher's own count includes outcomes that wait to be settled.
		var mu sync.Mutex
		now, most := 0, 0
		add := func(n int) {
			mu.Lock()
			defer mu.Unlock()
			now += n
			most = max(most, now)
		}
		retries := time.Now().Add(25 * time.Second) // all first attempts are over
		w.sender.script(func(ctx context.Context, _ int, r *webhook.Request) webhook.Result {
			if time.Now().After(retries) {
				n := bytes.Count(r.Body, []byte("{}"))
				add(n)
				defer add(-n)
			}
			return hangs(ctx, 10*time.Second)
		})
		w.start()
		pass(325 * time.Second)
		mu.Lock()
		defer mu.Unlock()
		if half := accounts * batch / 2; most > half+batch || most < half-batch {
			w.t.Errorf("retries had %d deliveries in flight at most, want about %d", most, half)
		}
	})
}

// Accounts with backlogs keep the free bytes below the size of a large event, and it cannot be split.
func TestDispatcher_largeEventBesideBacklogs(t *testing.T) {
	bubble(t, func(w *world) {
		w.opts.MaxInFlightBytes = 1 << 20
		w.sender.script(func(_ context.Context, n int, _ *webhook.Request) webhook.Result {
			<-time.After(time.Second + time.Duration(n%17)*10*time.Millisecond)
			return ok200
		})
		for i := range 8 {
			w.profileOf(fmt.Sprint("busy", i), "p", nil)
			w.acceptFor(fmt.Sprint("busy", i), "p", many(100, flatEvent(`{"a":"`+strings.Repeat("x", 20<<10)+`"}`))...)
		}
		w.profileOf("quiet", "p", nil)
		w.start()
		pass(4 * time.Second)
		w.acceptFor("quiet", "p", flatEvent(`{"a":"`+strings.Repeat("x", 250<<10)+`"}`))
		pass(3 * time.Second)
		if w.store.Backlog("quiet") > 0 || w.store.Backlog("busy0") == 0 {
			w.t.Errorf("%d are pending beside a backlog of %d, want the event to pass it", w.store.Backlog("quiet"), w.store.Backlog("busy0"))
		}
	})
}
