package stats

import (
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
)

func TestEvict_pairs(t *testing.T) {
	t.Parallel()
	c := newClock()
	r := New(Options{MaxPairs: 3, Now: c.Now})
	has := func(profile string) bool { return r.Snapshot("a", time.Minute).Profiles[profile] != nil }
	for _, p := range []string{"1", "2", "3", "1"} {
		r.Attempt("a", p, "ok", 0)
		c.pass(time.Second)
	}
	if !has("1") || !has("2") || !has("3") || testutil.ToFloat64(r.t.evicted) != 0 {
		t.Error("at the limit: a profile is missing")
	}
	r.Attempt("a", "4", "ok", 0)
	if !has("1") || has("2") || !has("3") || !has("4") || testutil.ToFloat64(r.t.evicted) != 1 || r.IncompleteBefore("a", Window).IsZero() {
		t.Error("one above: not the least recently used one went")
	}
}

// An account with many profiles loses detail first, never its usage, and takes nothing from
// a small one. A node that fetches from there knows it too. INV stats-fair-share, stats-gaps-named.
func TestEvict_greedyAccount(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		profiles int
		dayWhole bool
	}{{100, true}, {1000, false}} {
		const limit, minutes = 64 << 10, 60
		c := newClock()
		r, peer := New(Options{MaxBytes: limit, Now: c.Now}), c.recorder()
		for range minutes {
			c.pass(time.Minute)
			r.Attempt("small", "p", "ok", 0)
			for i := range tt.profiles {
				r.Attempt("greedy", strconv.Itoa(i), "ok", 0)
			}
			r.t.fold()
			if r.t.bytes > limit {
				t.Fatalf("%d bytes", r.t.bytes)
			}
		}
		follow(t, peer, r, &Position{})
		all := int64(tt.profiles * minutes)
		for _, r := range []*Recorder{r, peer} {
			if attempts(r, "small", Window) != minutes || !r.IncompleteBefore("small", Window).IsZero() {
				t.Errorf("the small account has %d attempts", attempts(r, "small", Window))
			}
			if n := attempts(r, "greedy", Window); n >= all || r.IncompleteBefore("greedy", Window).IsZero() || used(r, "greedy").Attempts != all {
				t.Errorf("the greedy one has %d attempts, and a usage of %+v", n, used(r, "greedy"))
			}
			if (attempts(r, "greedy", day) == all) != tt.dayWhole || r.IncompleteBefore("greedy", day).IsZero() != tt.dayWhole {
				t.Errorf("%d profiles: %d attempts in the day", tt.profiles, attempts(r, "greedy", day))
			}
		}
	}
}

func TestEvict_tooManyAccounts(t *testing.T) {
	t.Parallel()
	c := newClock()
	r := New(Options{MaxBytes: 64 << 10, Now: c.Now})
	for i := range 200 {
		c.pass(time.Second)
		countOldUsage(r, strconv.Itoa(i), atAccepted, 1)
		r.t.fold()
	}
	if r.t.bytes > 64<<10 || used(r, "199").Accepted != 1 || used(r, "0").Accepted != 0 || r.UsageIncompleteBefore(c.now.Truncate(day)).IsZero() {
		t.Errorf("%d bytes, %+v", r.t.bytes, used(r, "*"))
	}
}

func TestEvict_runs(t *testing.T) {
	t.Parallel()
	c := newClock()
	r := c.recorder()
	keep := func(run int, version uint64) {
		id := strconv.Itoa(run)
		figures := (&sum{atOutcomes: 1}).append(nil)
		p, place, minute := r.t.pairOf(Webhook{"a", id}, 0), r.t.runOf(id), byMinute.period(c.now)
		_, at := p.cells[byMinute].find(0, minute, place)
		r.t.put(p, byMinute, at, cell{minute, place, version, figures})
		r.t.tidy()
		r.t.know(Page{Versions: Versions{id: version}})
	}
	keep(1, 100)
	for run := 2; run < maxRuns; run++ {
		keep(run, 1)
	}
	if attempts(r, "a", Window) != maxRuns-1 || !r.IncompleteBefore("a", Window).IsZero() {
		t.Errorf("at the limit: %d attempts", attempts(r, "a", Window))
	}
	keep(maxRuns, 1)
	if left := r.Without().Snapshot("a", Window).Profiles; len(left) != maxRuns-maxRuns/headroom || left["1"] == nil || r.IncompleteBefore("a", Window).IsZero() {
		t.Errorf("one above: %d runs", len(left))
	}
}

func TestInbox_bounded(t *testing.T) {
	t.Parallel()
	r := newClock().recorder()
	for i := range maxDeltas - 1 {
		r.Attempt("a", strconv.Itoa(i), "ok", 0)
	}
	waiting := len(r.t.inbox.deltas)
	r.Accepted("a", 1)
	if waiting != maxDeltas-1 || len(r.t.inbox.deltas) > 0 || attempts(r, "a", day) != maxDeltas-1 {
		t.Errorf("%d deltas waited, and then %d", waiting, len(r.t.inbox.deltas))
	}
}
