package outbox

import (
	"cmp"
	"container/heap"
)

// Accounts with dead letters are in three rankings, so that finding the one
// that has to lose a dead letter takes O(log accounts). Only byAge matters from feature level 6 on.
const (
	byAge   = iota // who has the oldest one
	byCount        // who has most
	byBytes        // whose take the most room
	rankings
)

// ranking is a heap of the accounts that have dead letters. DeadAt is unique,
// so the order is total and the first account is the same on every replica,
// whatever the order of insertion.
type ranking struct {
	by       int
	accounts []*accountState
}

// Len implements heap.Interface.
func (h *ranking) Len() int { return len(h.accounts) }

// Less implements heap.Interface.
func (h *ranking) Less(i, j int) bool {
	a, b := h.accounts[i], h.accounts[j]
	more := 0
	switch h.by {
	case byCount:
		more = cmp.Compare(b.dead.Len(), a.dead.Len())
	case byBytes:
		more = cmp.Compare(b.load.Bytes, a.load.Bytes)
	}
	return cmp.Or(more, cmp.Compare(a.oldest, b.oldest)) < 0
}

// Swap implements heap.Interface.
func (h *ranking) Swap(i, j int) {
	a := h.accounts
	a[i], a[j] = a[j], a[i]
	a[i].places[h.by], a[j].places[h.by] = i+1, j+1
}

// Push implements heap.Interface.
func (h *ranking) Push(x any) {
	a := x.(*accountState)
	h.accounts = append(h.accounts, a)
	a.places[h.by] = len(h.accounts)
}

// Pop implements heap.Interface.
func (h *ranking) Pop() any {
	n := len(h.accounts) - 1
	a := h.accounts[n]
	h.accounts[n], a.places[h.by] = nil, 0
	h.accounts = h.accounts[:n]
	return a
}

// rank updates the rankings after the dead letters of an account changed.
func (st *state) rank(a *accountState) {
	if a.dead.Len() > 0 {
		a.oldest = st.graves.At(a.dead.First()).at
	}
	for by := range st.dead.ranks {
		h := &st.dead.ranks[by]
		h.by = by
		switch place := a.places[by]; {
		case place == 0 && a.dead.Len() > 0:
			heap.Push(h, a)
		case place > 0 && a.dead.Len() > 0:
			heap.Fix(h, place-1)
		case place > 0:
			heap.Remove(h, place-1)
		}
	}
}

// first returns the first account of a ranking; nil: none has dead letters.
func (d *deadLetters) first(by int) *accountState {
	if h := &d.ranks[by]; len(h.accounts) > 0 {
		return h.accounts[0]
	}
	return nil
}
