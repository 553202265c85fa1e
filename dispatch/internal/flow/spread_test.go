package flow

import (
	"math/rand/v2"
	"testing"
)

// The share is at least an equal one, at least half of what it could be at most,
// and comes to no more than there is.
func TestSpread_share(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name        string
		pending     []int
		total, want int
	}{
		{"nobody", nil, 10, 0},
		{"nothing", []int{5}, 0, 0},
		{"less than nothing", []int{5}, -1, 0},
		{"one has all", []int{10}, 10, 10},
		{"equal ones", []int{8, 8, 8}, 24, 8},
		{"who needs little leaves it", []int{1000, 1, 1, 1, 1}, 1004, 1000},
		{"less than all have", []int{1000, 1, 1, 1, 1}, 504, 500},
		{"more accounts than there is", []int{1, 1, 1, 1}, 3, 0},
	} {
		var s Spread
		for _, n := range tc.pending {
			s.Move(0, n)
		}
		if got := s.Share(tc.total); got != tc.want {
			t.Errorf("%s: %d, want %d", tc.name, got, tc.want)
		}
	}

	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		var s Spread
		pending := make([]int, 1+r.IntN(30))
		sum := 0
		for i := range pending {
			before := r.IntN(1 << r.IntN(20))
			pending[i] = 1 + r.IntN(1<<r.IntN(20))
			s.Move(0, before)
			s.Move(before, pending[i])
			sum += pending[i]
		}
		total := 1 + r.IntN(sum)
		level := func(n int) (all int) {
			for _, has := range pending {
				all += min(has, n)
			}
			return all
		}
		got := s.Share(total)
		if got < total/len(pending) || level(got) > total || level(2*got+2) < total {
			t.Fatalf("of %d among %v: %d", total, pending, got)
		}
	}
}
