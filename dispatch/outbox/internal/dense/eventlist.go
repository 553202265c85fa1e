package dense

import (
	"cmp"
	"slices"
)

// Event is an element of an EventList: a sequence number of 48 bits, how many of the event's deliveries have
// each of three statuses, and whether the event was removed.
type Event uint64

const (
	seqBits   = 48
	countBits = 5
	// manyDeliveries is the highest count. It stays, since the true one is no longer known.
	manyDeliveries = 1<<countBits - 1
	wentBit        = 1 << 63
)

// Seq returns the event's sequence number.
func (e Event) Seq() uint64 { return uint64(e) & (1<<seqBits - 1) }

// Went reports whether the event was removed.
func (e Event) Went() bool { return e&wentBit != 0 }

// MayHave reports whether a delivery of the event may have a status, from 0 to 2.
func (e Event) MayHave(status int) bool { return e.count(status) > 0 }

func (e Event) count(status int) Event { return e >> (seqBits + status*countBits) & manyDeliveries }

// EventList holds an account's events, oldest first. It holds no pointers, because a backlog makes it
// millions long. Its elements change in place, so their readers hold the writer's lock.
type EventList struct{ AgeList[Event] }

// Search returns the index of the first of the events whose sequence number is at least seq. It searches from
// the end, since most events that change are young.
func Search(events []Event, seq uint64) (i int, found bool) {
	from := max(0, len(events)-1)
	for step := 1; from > 0 && events[from].Seq() > seq; step *= 2 {
		from = max(0, from-step)
	}
	i, found = slices.BinarySearchFunc(events[from:], seq, func(e Event, seq uint64) int { return cmp.Compare(e.Seq(), seq) })
	return from + i, found
}

// find returns the element of an event, or nil if that was removed.
func (q *EventList) find(seq uint64) *Event {
	rest := q.Rest()
	if i, ok := Search(rest, seq); ok && !rest[i].Went() {
		return &rest[i]
	}
	return nil
}

// Count adds 1 or -1 to the deliveries of an event that have a status.
func (q *EventList) Count(seq uint64, status, n int) {
	if e := q.find(seq); e != nil && e.count(status) < manyDeliveries {
		*e += Event(n) << (seqBits + status*countBits) //nolint:gosec // -1 wraps around
	}
}

// Drop removes an event.
func (q *EventList) Drop(seq uint64) {
	if e := q.find(seq); e != nil {
		*e |= wentBit
		q.Dropped(Event.Went)
	}
}
