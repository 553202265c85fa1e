package flow

import (
	"slices"
	"testing"
)

func TestPool_turns(t *testing.T) {
	t.Parallel()
	p := &Pool[int]{Size: 100}
	var a, b Account[int]
	for i := range 3 {
		p.Enqueue(&a, &Ticket{}, i+1)
	}
	var one Ticket
	p.Enqueue(&b, &one, 10)
	p.Enqueue(&b, &one, 10) // is there already
	var got []int
	for v := p.Next(); v != 0; v = p.Next() {
		got = append(got, v)
	}
	if want := []int{1, 10, 2, 3}; !slices.Equal(got, want) {
		t.Errorf("turns: got %v, want %v", got, want)
	}
}

// INV dispatch-fair-slots: at the limit of its share an account waits, and
// others go on.
func TestPool_share(t *testing.T) {
	t.Parallel()
	p := &Pool[int]{Size: 10}
	var hog, other Account[int]
	n := 0
	for p.Admits(&hog, &Ticket{}) {
		p.Acquire(&hog, &Cost{All: 1})
		n++
	}
	if n != 8 {
		t.Errorf("one account alone: got %d of 10 slots, want 8", n)
	}
	if !p.Admits(&other, &Ticket{}) {
		t.Error("another account gets no slot")
	}
	p.Enqueue(&hog, &Ticket{}, 1)
	if p.Next() != 0 {
		t.Error("the account over its share got a turn")
	}
	p.Release(&hog, &Cost{All: 1})
	if p.Next() == 0 {
		t.Error("after a slot came free the account got none")
	}
}

// Bytes are saved up for an account that holds none, until it has had its turn.
func TestPool_saving(t *testing.T) {
	t.Parallel()
	p := &Pool[int]{Kind: Bytes, Size: 100}
	var busy, quiet Account[int]
	large := &Ticket{Needs: Cost{Bytes: 50}}
	p.Acquire(&busy, &Cost{Bytes: 80})
	p.Enqueue(&quiet, large, 1)
	if p.Next() != 0 {
		t.Error("a request exceeds the size")
	}
	p.Release(&busy, &Cost{Bytes: 30})
	p.Served(large)
	if p.Room(&busy) != 0 || p.Next() != 1 || p.Room(&busy) != 0 {
		t.Error("what came free is not left for the request that waits")
	}
	p.Served(large)
	if p.Room(&busy) == 0 {
		t.Error("bytes are saved after its turn")
	}
}
