package egress

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"
)

// fullManners are what a proxy does with a connection for which it has no place.
var fullManners = []string{"wait", "close", "403 No", "503 No", "429 No", "503 No\r\nRetry-After: 1"}

// rush is more requests at once than a proxy with 10 places takes.
type rush struct {
	nodes, hosts int
	each         time.Duration // that a request keeps its tunnel
	filled       bool          // by the idle tunnels of one node
	canary       string
}

// INV egress-full-no-attempt.
func TestSaturation_rush(t *testing.T) {
	t.Parallel()
	const quick = 5 * time.Millisecond
	for name, r := range map[string]rush{
		"one node":      {1, 30, quick, false, unresolved},
		"three nodes":   {3, 30, quick, false, unresolved},
		"filled":        {3, 30, quick, true, unresolved},
		"few hosts":     {3, 3, quick, true, unresolved},
		"many hosts":    {3, 90, 200 * time.Millisecond, false, unresolved},
		"slow hosts":    {3, 30, 2 * time.Second, false, unresolved},
		"allowed hosts": {3, 30, quick, false, "403 No"},
	} {
		for _, manner := range fullManners {
			for _, lag := range []time.Duration{time.Millisecond, 30 * time.Millisecond} {
				inWorld(t, fmt.Sprint(name, "/", manner, "/", lag), func(t *testing.T, w *world) {
					t.Helper()
					w.places, w.whenFull, w.lag = 10, manner, upTo(lag)
					w.replies = map[string]string{"a0": "403 No", canaryHost: r.canary}
					for len(w.nodes) < r.nodes {
						w.join(t)
					}
					if r.filled {
						w.wave(10, 0)
					}
					for range 2 {
						pass(proofAge)
						r.run(w)
					}
				})
			}
		}
	}
}

// run wants a tunnel for every host but the first, which is denied.
func (r rush) run(w *world) {
	var all sync.WaitGroup
	for i := range r.hosts + 1 {
		all.Go(func() {
			time.Sleep(5 * w.lag())
			n := w.nodes[i%r.nodes]
			t, got := n.insist(fmt.Sprint("a", i))
			if got == pending || (got == attempt) != (i == 0) {
				w.t.Errorf("host %d: %s; log:\n%s", i, got, n.log.String())
			}
			if t != nil {
				time.Sleep(r.each)
				n.keep(t)
			}
		})
	}
	all.Wait()
}

// upTo returns a seeded source of times below d.
func upTo(d time.Duration) func() time.Duration {
	var mu sync.Mutex
	source := rand.New(rand.NewPCG(1, uint64(d)))
	return func() time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return time.Duration(source.Int64N(int64(d)))
	}
}

func TestSaturation_strikes(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		before func(*world)
		after  time.Duration
		dials  int
	}{
		"alone":              {func(*world) {}, 0, minStrikes},
		"just after another": {func(w *world) { w.get("b") }, 0, maxStrikes},
		"slow examinations":  {func(w *world) { w.get("b"); w.reply("good", "hang") }, 0, minStrikes},
		"long after another": {func(w *world) { w.get("b") }, proofAge, minStrikes},
		"known to be small":  {func(w *world) { w.health.noteFull() }, limitLife - proofAge, maxStrikes},
		"no longer known":    {func(w *world) { w.health.noteFull() }, limitLife, minStrikes},
		"settled":            {func(w *world) { w.health.noteFull(); w.get("a") }, 0, 1},
		"settled long ago":   {func(w *world) { w.health.noteFull(); w.get("a") }, verdictAge, minStrikes},
	} {
		inWorld(t, name, func(t *testing.T, w *world) {
			t.Helper()
			w.want("good", sent, false)
			w.with(func() { w.replies = map[string]string{"a": "403 No", "b": "403 No"} })
			tt.before(w)
			pass(tt.after)
			w.dials = 0
			w.want("a", attempt, false)
			if w.dials != tt.dials {
				t.Errorf("%d dials, want %d", w.dials, tt.dials)
			}
		})
	}
}

// A proxy that is full again and again hides a denied host for a minute at most.
func TestSaturation_lasting(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		w.want("good", sent, false)
		w.reply("a", "403 No")
		w.health.permits = func(Destination) bool { w.health.noteFull(); return true } // in every health check
		w.want("a", pending, false)
		pass(maxOverload - 2*proofAge)
		w.want("a", pending, false)
		pass(2 * proofAge)
		w.want("a", attempt, false)
	})
}

// INV egress-full-no-attempt: an excuse ends a row of strikes, and does not begin the next.
func TestSaturation_excused(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, _ *world) {
		t.Helper()
		var c saturation
		var last refusal
		for i, step := range []struct{ excused, out bool }{{}, {excused: true}, {}, {out: true}, {excused: true}} {
			pass(freePause)
			if out := c.strike(&last, &RefusalError{at: time.Now()}, step.excused); out != step.out {
				t.Errorf("refusal %d: out is %t after %d strikes", i, out, last.strikes.count)
			}
		}
	})
}
