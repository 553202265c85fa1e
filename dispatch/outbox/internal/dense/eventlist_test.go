package dense

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// The list of events has what was put in and not taken out, wherever that was.
func TestEventList(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		r := rand.New(rand.NewPCG(seed, 2))
		var q EventList
		var want []uint64
		next := uint64(1)
		for range 5000 {
			if len(want) == 0 || r.IntN(10) < 5+int(seed)/2 {
				next += 1 + r.Uint64N(3)
				q.Push(Event(next))
				want = append(want, next)
				continue
			}
			i := r.IntN(len(want))
			if r.IntN(2) == 0 {
				i = max(0, len(want)-1-r.IntN(3)) // the young ones go first
			}
			q.Drop(want[i])
			q.Drop(want[i])  // once more, which changes nothing
			q.Drop(next + 1) // and one that was never there
			want = slices.Delete(want, i, i+1)
		}
		var got []uint64
		for _, e := range q.Rest() {
			if !e.Went() {
				got = append(got, e.Seq())
			}
		}
		if !slices.Equal(got, want) || q.live != len(want) {
			t.Errorf("seed %d: %d of %d events, want %d", seed, len(got), q.live, len(want))
		}
		if n := len(q.items); n > 2*q.live+ageSlack+1 {
			t.Errorf("seed %d: %d places for %d events", seed, n, q.live)
		}
	}
}

// An event has a status until its last delivery leaves it. Beyond manyDeliveries it may always have it.
func TestEventList_Count(t *testing.T) {
	t.Parallel()
	const seq = 1<<seqBits - 1
	for deliveries, stays := range map[int]bool{1: false, manyDeliveries - 1: false, manyDeliveries: true, manyDeliveries + 1: true} {
		for status := range 3 {
			var q EventList
			q.Push(seq)
			for range deliveries {
				q.Count(seq, status, 1)
			}
			for range deliveries {
				e := q.First()
				if e.Seq() != seq || e.Went() || !e.MayHave(status) || e.MayHave((status+1)%3) || e.MayHave((status+2)%3) {
					t.Fatalf("%d deliveries with status %d: %x", deliveries, status, e)
				}
				q.Count(seq, status, -1)
			}
			if got := q.First().MayHave(status); got != stays {
				t.Errorf("%d deliveries have left status %d: MayHave is %t", deliveries, status, got)
			}
		}
	}
}
