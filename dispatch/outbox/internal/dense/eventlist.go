package dense

import (
	"cmp"
	"slices"
)

// EventList holds the sequence numbers of an account's events, oldest first.
// Removed ones have the bit WentBit set. It holds no pointers, because a
// backlog makes it millions long.
type EventList struct{ AgeList[uint64] }

// WentBit marks a removed event.
const WentBit = 1 << 63

// Went reports whether an element is that of a removed event.
func Went(seq uint64) bool { return seq&WentBit != 0 }

// Drop removes an event. It searches from the end, since most events that go
// are young. Readers of elements hold the lock.
func (q *EventList) Drop(seq uint64) {
	rest := q.Rest()
	from := len(rest) - 1
	for step := 1; from > 0 && rest[from]&^WentBit > seq; step *= 2 {
		from = max(0, from-step)
	}
	i, ok := slices.BinarySearchFunc(rest[max(0, from):], seq, func(e, seq uint64) int { return cmp.Compare(e&^WentBit, seq) })
	if !ok || Went(rest[from+i]) {
		return
	}
	rest[from+i] |= WentBit
	q.Dropped(Went)
}
