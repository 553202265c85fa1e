package stepdown

import (
	"slices"
	"testing"
	"time"
)

// TestWaiting: INV cluster-transfer-when-slow, an entry that is committed at the last moment is not
// late, and one that is not is, whatever is committed before it.
func TestWaiting(t *testing.T) {
	t.Parallel()
	looks := int(stalled / Every)
	for name, c := range map[string]struct {
		committed func(look int) uint64
		late      int // the look that tells; -1: none does
	}{
		"in time":           {func(look int) uint64 { return uint64(max(0, look-looks)) + 1 }, -1},
		"one late":          {func(look int) uint64 { return uint64(max(0, look-looks)) }, looks},
		"the first is late": {func(int) uint64 { return 0 }, looks},
		"all at once":       {func(look int) uint64 { return uint64(look + 1) }, -1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var w waiting
			got := -1
			for look := range 3 * looks {
				if w.look(uint64(look+1), c.committed(look)) && got < 0 {
					got = look
				}
			}
			if got != c.late {
				t.Errorf("late at look %d, want %d", got, c.late)
			}
		})
	}
}

// resignations returns the seconds at which a node that is always elected again gives up.
func resignations(seconds int, at func(second int) Symptoms) (got []int) {
	var j Judge
	start := time.Now()
	for d := Every; d <= time.Duration(seconds)*time.Second; d += Every {
		second := int(d / time.Second)
		s := at(second)
		s.Term = uint64(len(got)) + 1
		if j.Look(start.Add(d), s) != "" {
			got = append(got, second)
		}
	}
	return got
}

func TestJudge(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		seconds int
		at      func(second int) Symptoms
		want    []int
	}{
		"a write just in time":      {9, func(int) Symptoms { return Symptoms{Writing: slowWrite - 1} }, nil},
		"a write too slow":          {9, func(int) Symptoms { return Symptoms{Writing: slowWrite} }, []int{0}},
		"late commits":              {9, func(int) Symptoms { return Symptoms{LastIndex: 1} }, []int{2}},
		"outpaced one look too few": {9, func(s int) Symptoms { return Symptoms{Outpaced: s == 0} }, nil},
		"outpaced":                  {12, func(int) Symptoms { return Symptoms{Outpaced: true} }, []int{1, 6, 11}},
		"nobody does better":        {700, func(int) Symptoms { return Symptoms{Starved: true} }, []int{1, 31, 91, 211, 451, 691}},
		"a voter is back":           {30, func(s int) Symptoms { return Symptoms{Starved: true, Responding: 1 + s/10%2} }, []int{1, 10}},
		"recovered in between":      {20, func(s int) Symptoms { return Symptoms{Starved: s < 2 || s >= 7} }, []int{1, 7}},
		"a new fault": {20, func(s int) Symptoms {
			if s == 8 {
				return Symptoms{Trip: Sluggish - 1}
			}
			return Symptoms{Starved: true, Trip: Sluggish}
		}, []int{1, 9}},
		"fast heartbeats but no commit": {20, func(s int) Symptoms { return Symptoms{LastIndex: 1, Trip: time.Duration(s/10) * Sluggish} }, []int{2}},
		"not quite recovered":           {20, func(s int) Symptoms { return Symptoms{Starved: s < 2 || s >= 6} }, []int{1}},
	} {
		if got := resignations(c.seconds, c.at); !slices.Equal(got, c.want) {
			t.Errorf("%s: resigns at seconds %v, want %v", name, got, c.want)
		}
	}
}

func TestJudge_outpacedNowAndThen(t *testing.T) {
	t.Parallel()
	look := 0
	got := resignations(30, func(int) Symptoms {
		look++
		return Symptoms{Starved: true, Outpaced: look%lastingLooks != 1}
	})
	if !slices.Equal(got, []int{1}) {
		t.Errorf("resigns at seconds %v, want only 1", got)
	}
}

func TestJudge_busyProcess(t *testing.T) {
	t.Parallel()
	for gap, want := range map[time.Duration]Reason{2*Every - 1: Starved, 2 * Every: ""} {
		var j Judge
		var got Reason
		now := time.Now()
		for range lastingLooks {
			now = now.Add(gap)
			got = j.Look(now, Symptoms{Term: 1, Starved: true})
		}
		if got != want {
			t.Errorf("a look every %s: %q, want %q", gap, got, want)
		}
	}
}

// TestOffice: INV cluster-abstention-bounded.
func TestOffice(t *testing.T) {
	t.Parallel()
	var o Office
	now := time.Now()
	abstains := func(when string, after, trip time.Duration, want bool) {
		t.Helper()
		if got := o.Abstains(now.Add(after), trip, time.Second); got != want {
			t.Errorf("%s: abstains %v, want %v", when, got, want)
		}
	}
	abstains("never led", 0, Sluggish, false)
	o.Hold(now, 3)
	abstains("deposed with fast links", 0, Sluggish-1, false)
	abstains("deposed with slow links", 0, Sluggish, true)
	o.Resign(now, 3, "b")
	abstains("resigned", abstainTimeouts*time.Second-1, 0, true)
	abstains("nobody was elected", abstainTimeouts*time.Second, Sluggish, false)
	o.Succeeded()
	abstains("succeeded", 0, Sluggish, false)
	if !o.Resigned(3) || o.Resigned(4) {
		t.Error("the resignation must cover its term and no later one")
	}
	if o.Nominate("a") || !o.Nominate("b") || o.Nominate("b") {
		t.Error("only the successor must be nominated, and once")
	}
}
