package stepdown

import (
	"slices"
	"testing"
	"time"
)

// TestCommitTracker: INV cluster-transfer-when-slow, an entry that is committed at the last moment is not
// late, and one that is not is, whatever is committed before it.
func TestCommitTracker(t *testing.T) {
	t.Parallel()
	checks := int(maxCommitWait / CheckInterval)
	for name, c := range map[string]struct {
		committed func(check int) uint64
		late      int // the check that tells; -1: none does
	}{
		"in time":           {func(check int) uint64 { return uint64(max(0, check-checks)) + 1 }, -1},
		"one late":          {func(check int) uint64 { return uint64(max(0, check-checks)) }, checks},
		"the first is late": {func(int) uint64 { return 0 }, checks},
		"all at once":       {func(check int) uint64 { return uint64(check + 1) }, -1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var w commitTracker
			got := -1
			for check := range 3 * checks {
				if w.check(uint64(check+1), c.committed(check)) && got < 0 {
					got = check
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
	var d Detector
	start := time.Now()
	for elapsed := CheckInterval; elapsed <= time.Duration(seconds)*time.Second; elapsed += CheckInterval {
		second := int(elapsed / time.Second)
		s := at(second)
		s.Term = uint64(len(got)) + 1
		if d.Check(start.Add(elapsed), s) != "" {
			got = append(got, second)
		}
	}
	return got
}

func TestDetector(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		seconds int
		at      func(second int) Symptoms
		want    []int
	}{
		"a write just in time":      {9, func(int) Symptoms { return Symptoms{Writing: slowWrite - 1} }, nil},
		"a write too slow":          {9, func(int) Symptoms { return Symptoms{Writing: slowWrite} }, []int{0}},
		"late commits":              {9, func(int) Symptoms { return Symptoms{LastIndex: 1} }, []int{2}},
		"outpaced one look too few": {9, func(s int) Symptoms { return Symptoms{FasterPeer: s == 0} }, nil},
		"outpaced":                  {12, func(int) Symptoms { return Symptoms{FasterPeer: true} }, []int{1, 6, 11}},
		"nobody does better":        {700, func(int) Symptoms { return Symptoms{SlowInbound: true} }, []int{1, 31, 91, 211, 451, 691}},
		"a voter is back":           {30, func(s int) Symptoms { return Symptoms{SlowInbound: true, Responding: 1 + s/10%2} }, []int{1, 10}},
		"recovered in between":      {20, func(s int) Symptoms { return Symptoms{SlowInbound: s < 2 || s >= 7} }, []int{1, 7}},
		"a new fault": {20, func(s int) Symptoms {
			if s == 8 {
				return Symptoms{Trip: SlowLatency - 1}
			}
			return Symptoms{SlowInbound: true, Trip: SlowLatency}
		}, []int{1, 9}},
		"fast heartbeats but no commit": {20, func(s int) Symptoms { return Symptoms{LastIndex: 1, Trip: time.Duration(s/10) * SlowLatency} }, []int{2}},
		"not quite recovered":           {20, func(s int) Symptoms { return Symptoms{SlowInbound: s < 2 || s >= 6} }, []int{1}},
	} {
		if got := resignations(c.seconds, c.at); !slices.Equal(got, c.want) {
			t.Errorf("%s: resigns at seconds %v, want %v", name, got, c.want)
		}
	}
}

func TestDetector_outpacedNowAndThen(t *testing.T) {
	t.Parallel()
	check := 0
	got := resignations(30, func(int) Symptoms {
		check++
		return Symptoms{SlowInbound: true, FasterPeer: check%slowChecks != 1}
	})
	if !slices.Equal(got, []int{1}) {
		t.Errorf("resigns at seconds %v, want only 1", got)
	}
}

func TestDetector_busyProcess(t *testing.T) {
	t.Parallel()
	for gap, want := range map[time.Duration]Reason{2*CheckInterval - 1: SlowInbound, 2 * CheckInterval: ""} {
		var d Detector
		var got Reason
		now := time.Now()
		for range slowChecks {
			now = now.Add(gap)
			got = d.Check(now, Symptoms{Term: 1, SlowInbound: true})
		}
		if got != want {
			t.Errorf("a look every %s: %q, want %q", gap, got, want)
		}
	}
}

// TestLeaderState: INV cluster-abstention-bounded.
func TestLeaderState(t *testing.T) {
	t.Parallel()
	var s LeaderState
	now := time.Now()
	abstains := func(when string, after, trip time.Duration, want bool) {
		t.Helper()
		if got := s.Abstains(now.Add(after), trip, time.Second); got != want {
			t.Errorf("%s: abstains %v, want %v", when, got, want)
		}
	}
	abstains("never led", 0, SlowLatency, false)
	s.RecordLeading(now, 3)
	abstains("deposed with fast links", 0, SlowLatency-1, false)
	abstains("deposed with slow links", 0, SlowLatency, true)
	s.Resign(now, 3, "b")
	abstains("resigned", abstainTimeouts*time.Second-1, 0, true)
	abstains("nobody was elected", abstainTimeouts*time.Second, SlowLatency, false)
	s.RecordNewLeader()
	abstains("succeeded", 0, SlowLatency, false)
	if !s.Resigned(3) || s.Resigned(4) {
		t.Error("the resignation must cover its term and no later one")
	}
	if s.TakeSuccessor("a") || !s.TakeSuccessor("b") || s.TakeSuccessor("b") {
		t.Error("only the successor must be nominated, and once")
	}
}
