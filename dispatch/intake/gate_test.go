package intake

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/fsm/model"
)

// node is a Gate with one processor, in virtual time.
type node struct {
	*Gate
	t        *testing.T
	reg      *prometheus.Registry
	stop     context.CancelFunc
	busy     atomic.Bool
	pass     atomic.Int64 // duration of a pass through the run queue
	finished atomic.Uint64
	pending  atomic.Int64
	clients  sync.WaitGroup
}

// start runs a node that finishes up to perSecond deliveries.
func start(t *testing.T, perSecond int64) *node {
	t.Helper()
	n := &node{t: t, reg: prometheus.NewRegistry()}
	n.Gate = newGate(Options{Outcomes: n.finished.Load, Registerer: n.reg}, processors{
		count: func() int { return 1 }, busy: n.busy.Load, pass: func() { time.Sleep(time.Duration(n.pass.Load())) },
	})
	ctx, stop := context.WithCancel(t.Context())
	n.stop = stop
	var parts sync.WaitGroup
	parts.Go(func() {
		if err := n.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	parts.Go(func() {
		for ctx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
			k := min(n.pending.Load(), perSecond/100)
			n.pending.Add(-k)
			n.finished.Add(uint64(k))
		}
	})
	t.Cleanup(parts.Wait)
	return n
}

// tally is what became of the posts of one client, in events.
type tally struct{ accepted, refused, longest atomic.Int64 }

// post sends events of 1 KiB with one delivery each.
func (n *node) post(account string, events int, c *tally) {
	began := time.Now()
	if err := n.Enter(n.t.Context(), account, events<<10); err != nil {
		if e, ok := errors.AsType[*model.Error](err); !ok || e.Code != model.CodeLimit || e.RetryAfter < 1 {
			n.t.Errorf("the refusal is %#v", err)
		}
		c.refused.Add(int64(events))
		return
	}
	for waited, was := int64(time.Since(began)), c.longest.Load(); waited > was && !c.longest.CompareAndSwap(was, waited); {
		was = c.longest.Load()
	}
	time.Sleep(5 * time.Millisecond) // the commit
	n.pending.Add(int64(events))
	c.accepted.Add(int64(events))
	n.Leave(account, events<<10, events)
}

// flood posts at a rate, without waiting for answers.
func (n *node) flood(account string, perSecond, batch int, d time.Duration) *tally {
	c := &tally{}
	n.clients.Go(func() {
		for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second * time.Duration(batch) / time.Duration(perSecond)) {
			n.clients.Go(func() { n.post(account, batch, c) })
		}
	})
	return c
}

// INV intake-fair: at more than twice the rate, the node goes on at its own, and accounts share it.
func TestGate_overload(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t, 2000)
		n.busy.Store(true)
		n.post("earlier", burstDeliveries, &tally{})
		many, large, small := n.flood("many", 3000, 20, time.Minute), n.flood("large", 1500, 200, time.Minute), n.flood("small", 50, 1, time.Minute)
		time.Sleep(time.Minute)
		if finished, pending := n.finished.Load(), n.pending.Load(); finished < 119_000 || pending > burstDeliveries/standingPart+roundCost {
			t.Errorf("%d deliveries are finished and %d pending", finished, pending)
		}
		if err := testutil.GatherAndCompare(n.reg, strings.NewReader(`
# HELP belfry_intake_overloaded 1 if this node rejected events in the last 10 seconds because its processors did not keep up.
# TYPE belfry_intake_overloaded gauge
belfry_intake_overloaded 1
`), "belfry_intake_overloaded"); err != nil {
			t.Error(err)
		}
		n.clients.Wait()
		if a, b := many.accepted.Load(), large.accepted.Load(); 10*a > 12*b || 10*b > 12*a {
			t.Errorf("of two accounts that send too much, one had %d events accepted and the other %d", a, b)
		}
		if small.refused.Load() > 0 || small.longest.Load() > int64(OverloadedPatience/2) {
			t.Errorf("an account that sends little had %d events refused, and waited up to %s", small.refused.Load(), time.Duration(small.longest.Load()))
		}
		time.Sleep(overloadedFor)
		if n.Overloaded() || n.pending.Load() > 0 {
			t.Errorf("afterwards: overloaded %t, %d pending", n.Overloaded(), n.pending.Load())
		}
		burst := n.flood("many", 7000, 100, time.Second)
		n.clients.Wait()
		if burst.longest.Load() > int64(2*sampleEvery) {
			t.Errorf("the next burst waited for %s", time.Duration(burst.longest.Load()))
		}
	})
}

// INV intake-only-processors: nothing but lasting overload is refused.
func TestGate_refusesNothingElse(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		finishes int64
		busy     bool
		load     func(n *node) *tally
		waits    time.Duration
	}{
		"slow receivers":                {100, false, func(n *node) *tally { return n.flood("a", 20_000, 100, 10*time.Second) }, 0},
		"dead receivers on a busy node": {0, true, func(n *node) *tally { return n.flood("a", 10_000, 100, 10*time.Second) }, time.Second},
		"a burst":                       {2000, true, func(n *node) *tally { return n.flood("a", 160_000, 100, 100*time.Millisecond) }, Patience},
		"a backlog that drains": {2000, true, func(n *node) *tally {
			n.pending.Store(1_000_000)
			return n.flood("a", 1900, 10, 30*time.Second)
		}, 0},
		"64 connections that wait for their answers": {2000, true, func(n *node) *tally {
			c, end := &tally{}, time.Now().Add(30*time.Second)
			for range 64 {
				n.clients.Go(func() {
					for time.Now().Before(end) {
						n.post("a", 10, c)
					}
				})
			}
			return c
		}, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				n := start(t, c.finishes)
				n.busy.Store(c.busy)
				got := c.load(n)
				n.clients.Wait()
				if waited := time.Duration(got.longest.Load()); got.refused.Load() > 0 || got.accepted.Load() < 16_000 || waited > c.waits {
					t.Errorf("%d events were accepted and %d refused, with waits of up to %s", got.accepted.Load(), got.refused.Load(), waited)
				}
			})
		})
	}
}

// Posts that come at once start a round at a time, whatever the debt.
func TestGate_rounds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t, 0)
		synctest.Wait()
		n.pass.Store(int64(100 * time.Millisecond))
		var c tally
		for range 3 * roundCost {
			n.clients.Go(func() { n.post("a", 1, &c) })
		}
		time.Sleep(50 * time.Millisecond)
		for round := int64(1); round <= 6; round++ {
			if got := c.accepted.Load(); got != round*roundCost/2 {
				t.Errorf("%d posts have started in %d rounds", got, round)
			}
			time.Sleep(100 * time.Millisecond)
		}
		n.pass.Store(0)
		time.Sleep(time.Second)
	})
}

// closed returns a node whose round does not end for an hour, and has no room.
func closed(t *testing.T) *node {
	t.Helper()
	n := start(t, 0)
	synctest.Wait()
	n.pass.Store(int64(time.Hour))
	n.post("a", roundCost, &tally{})
	return n
}

func TestGate_patience(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := closed(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := n.Enter(ctx, "a", 1); model.CodeOf(err) != model.CodeUnavailable || n.Overloaded() {
			t.Errorf("a client that left: %v, overloaded %t", err, n.Overloaded())
		}
		for _, want := range []time.Duration{Patience, OverloadedPatience} {
			var c tally
			began := time.Now()
			n.post("a", 1, &c)
			if c.refused.Load() != 1 || time.Since(began) != want {
				t.Errorf("%d refused after %s, want one after %s", c.refused.Load(), time.Since(began), want)
			}
		}
		if got := testutil.ToFloat64(n.refused); got != 2 {
			t.Errorf("%v refusals are counted", got)
		}
	})
}

// The queue takes four fifths of MaxWaiting from one account, and others after that up to the limit.
func TestQueue_limit(t *testing.T) {
	t.Parallel()
	q := queue{accounts: map[string]*account{}}
	fill := func(name string) (n int) {
		for q.add(name, 1) != nil {
			n++
		}
		return n
	}
	if n := fill("a"); n != MaxWaiting*4/5+1 {
		t.Errorf("one account has %d posts waiting", n)
	}
	for name := "b"; fill(name) > 0; {
		name += "b"
	}
	if q.len != MaxWaiting {
		t.Errorf("%d posts wait", q.len)
	}
	for range MaxWaiting {
		q.next()
	}
	if len(q.accounts) > 0 || q.turns.Len() > 0 {
		t.Errorf("%d accounts are left", len(q.accounts))
	}
}

// The API outlives Run by a moment.
func TestGate_stopped(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t, 100)
		n.busy.Store(true)
		var c tally
		n.post("a", 2*burstDeliveries, &c)
		n.clients.Go(func() { n.post("a", 1, &c) })
		time.Sleep(time.Second)
		n.stop()
		n.clients.Wait()
		n.post("a", 1, &c)
		if c.refused.Load() > 0 {
			t.Errorf("%d refused", c.refused.Load())
		}
	})
}

// The runtime has the metric, and it rises with goroutines that wait.
func TestRuntimeProcessors_busy(t *testing.T) {
	t.Parallel()
	cpu := runtimeProcessors()
	var done atomic.Bool
	var spinners sync.WaitGroup
	for range 4 * runtime.GOMAXPROCS(0) {
		spinners.Go(func() {
			for !done.Load() {
			}
		})
	}
	if !cpu.busy() {
		t.Error("the processors are not busy")
	}
	done.Store(true)
	spinners.Wait()
}

// Posts that are not committed keep others out only while the processors are busy.
func TestGate_crowded(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		inside        int
		busy, refused bool
	}{{burstDeliveries/standingPart - 1, true, false}, {burstDeliveries / standingPart, true, true}, {burstDeliveries, false, false}} {
		synctest.Test(t, func(t *testing.T) {
			n := start(t, 0)
			n.busy.Store(c.busy)
			if err := n.Enter(t.Context(), "a", (c.inside-1)<<10); err != nil {
				t.Fatal(err)
			}
			if err := n.Enter(t.Context(), "a", 1); (err != nil) != c.refused {
				t.Errorf("%+v: %v", c, err)
			}
		})
	}
}
