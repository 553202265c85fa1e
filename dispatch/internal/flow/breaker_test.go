package flow

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestBreaker_opens(t *testing.T) {
	t.Parallel()
	type step struct {
		n          int // times
		ok, silent bool
	}
	for _, tc := range []struct {
		name  string
		steps []step
		gap   time.Duration
		want  bool
	}{
		{"four unanswered in a row", []step{{4, false, true}}, 0, false},
		{"five unanswered in a row", []step{{5, false, true}}, 0, true},
		{"a success between", []step{{4, false, true}, {1, true, false}, {4, false, true}}, 0, false},
		{"an answer between", []step{{4, false, true}, {1, false, false}, {4, false, true}}, 0, false},
		{"19 failures of 19", []step{{19, false, false}}, 0, false},
		{"20 failures of 20", []step{{20, false, false}}, 0, true},
		{"9 of 20", []step{{11, true, false}, {9, false, false}}, 0, false},
		{"10 of 20", []step{{10, true, false}, {10, false, false}}, 0, true},
		{"20 failures in more than a minute and a half", []step{{20, false, false}}, 5 * time.Second, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			var b Breaker
			now := time.Unix(1000, 0)
			for _, s := range tc.steps {
				for range s.n {
					now = now.Add(tc.gap)
					if s.ok {
						b.Success(now)
					} else {
						b.Failure(now, now, s.silent)
					}
				}
			}
			if b.Open != tc.want {
				t.Errorf("open: got %v, want %v", b.Open, tc.want)
			}
		})
	}
}

func TestBreaker_openTimeDoublesUpToItsLimit(t *testing.T) {
	t.Parallel()
	var b Breaker
	now := time.Unix(1000, 0)
	for range MaxUnanswered {
		b.Failure(now, now, true)
	}
	var got []time.Duration
	for range 8 {
		if !b.Blocked(b.ProbeAt.Add(-1)) || b.Blocked(b.ProbeAt) {
			t.Fatalf("blocked until %v: not exactly", b.ProbeAt)
		}
		got = append(got, b.ProbeAt.Sub(now))
		b.Failure(now, now, true) // began before: says nothing new
		now = b.ProbeAt
		b.Failure(now, now, true)
	}
	const s = time.Second
	want := []time.Duration{5 * s, 10 * s, 20 * s, 40 * s, 80 * s, 160 * s, 300 * s, 300 * s}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("open times (-want +got):\n%s", diff)
	}
	if !b.Success(now) || b.Open || b.Failing() {
		t.Error("a success did not close it")
	}
}

func TestBreaker_Retarget(t *testing.T) {
	t.Parallel()
	var b Breaker
	now := time.Unix(1000, 0)
	for range MaxUnanswered - 1 {
		b.Failure(now, now, true)
	}
	b.Retarget(now)
	if b.Failing() || b.Failure(now, now, true) {
		t.Error("failures of another URL count")
	}
	for range MaxUnanswered {
		b.Failure(now, now, true)
	}
	b.Retarget(now)
	if b.Blocked(now) || !b.Open {
		t.Error("after it was retargeted an open breaker does not let one probe go")
	}
	b.Failure(now, now, true)
	if !b.Blocked(now.Add(2*MinOpen-1)) || b.Blocked(now.Add(2*MinOpen)) {
		t.Errorf("after the first probe failed it is closed until %v", b.ProbeAt)
	}
}
