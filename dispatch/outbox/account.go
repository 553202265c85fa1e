package outbox

import (
	"cmp"
	"slices"

	"example.com/belfry/dispatch/internal/timeline"
)

// accountState is everything the outbox holds for one account.
type accountState struct {
	pending int
	lanes   map[*lane]struct{}
	events  eventList // with a pending or dead delivery, in acceptance order
	dead    graveList // dead letters
	kept    graveList // those with that flag, which are in acceptance order too

	dated timeline.Dates // the dates of events that were resent, caught up on, made up for or backdated

	deadLanes map[string]*deadLane // by destination
	load      Load                 // of dead
	oldest    int64                // DeadAt of its first
	places    [rankings]int        // in deadLetters.ranks, from 1; 0: no dead letters
}

func (st *state) account(name string) *accountState {
	a := st.accounts[name]
	if a == nil {
		a = &accountState{lanes: map[*lane]struct{}{}, deadLanes: map[string]*deadLane{}}
		st.accounts[name] = a
	}
	return a
}

// eventList holds the sequence numbers of an account's events, oldest first.
// Removed ones have the bit wentBit set. It holds no pointers, because a
// backlog makes it millions long.
type eventList struct{ ageList[uint64] }

const wentBit = 1 << 63

func went(seq uint64) bool { return seq&wentBit != 0 }

// drop removes an event. It searches from the end, since most events that go
// are young. Readers of elements hold the lock.
func (q *eventList) drop(seq uint64) {
	rest := q.rest()
	from := len(rest) - 1
	for step := 1; from > 0 && rest[from]&^wentBit > seq; step *= 2 {
		from = max(0, from-step)
	}
	i, ok := slices.BinarySearchFunc(rest[max(0, from):], seq, func(e, seq uint64) int { return cmp.Compare(e&^wentBit, seq) })
	if !ok || went(rest[from+i]) {
		return
	}
	rest[from+i] |= wentBit
	q.dropped(went)
}

// tidyAccount forgets an account that has nothing left in the outbox.
func (st *state) tidyAccount(name string) {
	if a := st.accounts[name]; a != nil && a.pending == 0 && a.events.live == 0 && a.dead.live == 0 {
		delete(st.accounts, name)
	}
}

// laneOf returns the lane of a key, and creates it if needed.
func (st *state) laneOf(k LaneKey) *lane {
	name := laneName{k.Account, k.Destination}
	l := st.lanes[k.Partition][name]
	if l == nil {
		l = &lane{key: k}
		st.lanes[k.Partition][name] = l
		st.account(k.Account).lanes[l] = struct{}{}
	}
	return l
}

func (st *state) dropLane(l *lane) {
	delete(st.lanes[l.key.Partition], laneName{l.key.Account, l.key.Destination})
	delete(st.account(l.key.Account).lanes, l)
	delete(st.depot.lanes, l.parked.no)
}

// count adds n deliveries like r to the pending totals.
func (st *state) count(r *row, n int) {
	st.pending += n
	a := st.account(r.lane.key.Account)
	st.spread.Move(a.pending, a.pending+n)
	a.pending += n
}

// ageSlack is how many stale elements a list may keep beyond the number of its
// live ones.
const ageSlack = 16

// ageList is a queue, oldest first, whose elements can become stale anywhere.
// Stale ones are dropped from the front at once and from the middle when there
// are many. Its methods never overwrite an element, so what rest returned can
// be read without the lock. They call stale once for each element that they drop.
type ageList[T any] struct {
	items []T
	head  int
	live  int
}

func (q *ageList[T]) push(v T) {
	q.items = append(q.items, v)
	q.live++
}

// first is the oldest live element, or the zero T.
func (q *ageList[T]) first() (v T) {
	if q.head < len(q.items) {
		v = q.items[q.head]
	}
	return v
}

// dropped records that one element became stale.
func (q *ageList[T]) dropped(stale func(T) bool) {
	q.live--
	for q.head < len(q.items) && stale(q.items[q.head]) {
		q.head++
	}
	if len(q.items)-q.live <= q.live+ageSlack {
		return
	}
	var kept []T
	if q.live > 0 {
		kept = make([]T, 0, q.live+q.live/4)
	}
	for _, v := range q.items[q.head:] {
		if !stale(v) {
			kept = append(kept, v)
		}
	}
	q.items, q.head = kept, 0
}

// rest returns the elements from the oldest live one on; stale ones may be
// among them.
func (q *ageList[T]) rest() []T { return q.items[q.head:len(q.items):len(q.items)] }
