package flow

import (
	"slices"
)

// Kind identifies a pool.
type Kind int

// The kinds of pools.
const (
	All        Kind = iota
	Retries         // and all requests to failing destinations
	Large           // requests with large bodies
	Deliveries      // deliveries in flight
	Bytes           // their payloads
	kinds
)

// Cost is how many slots of each pool a request takes.
type Cost [kinds]int

// Account is the state of one account in all pools. T is what waits for slots.
type Account[T any] struct {
	used    [kinds]int
	waiting [kinds]Queue[waiter[T]]
}

// Idle reports whether the account has no request in flight.
func (a *Account[T]) Idle() bool { return a.used[All] == 0 }

// Ticket is the state of one waiter in all pools.
type Ticket struct {
	// Needs is the cost of its next request, as far as it is known; at least one slot.
	Needs  Cost
	queued [kinds]bool
}

// Queued reports whether the ticket waits in any pool.
func (t *Ticket) Queued() bool { return t.queued != [kinds]bool{} }

type waiter[T any] struct {
	value  T
	ticket *Ticket
}

// Pool is a number of slots that accounts share. It is not safe for concurrent use.
//
// INV dispatch-fair-slots: an account gets a slot only while it holds less than
// ShareFactor times the free ones, so no account takes the last ones.
type Pool[T any] struct {
	Kind Kind
	Size int

	used int
	ring Queue[*Account[T]] // the accounts that have waiters
	// saving is a waiter for Bytes whose account had none; others leave what it needs. An event
	// cannot be split, and busy accounts would never leave enough for a large one.
	saving *Ticket
}

// Used returns the number of slots in use.
func (p *Pool[T]) Used() int { return p.used }

// Waiting reports whether anything waits for a slot.
func (p *Pool[T]) Waiting() bool { return p.ring.Len() > 0 }

// Exhausted reports whether something waits for a slot, and nothing that waits may have one.
func (p *Pool[T]) Exhausted() bool {
	return p.Waiting() && !slices.ContainsFunc(p.ring.items[p.ring.head:], func(a *Account[T]) bool {
		return p.Admits(a, a.waiting[p.Kind].First().ticket)
	})
}

// Room returns how many more slots the account may take.
func (p *Pool[T]) Room(a *Account[T]) int {
	used := p.used
	if p.saving != nil {
		used += p.saving.Needs[p.Kind]
	}
	return Room(a.used[p.Kind], used, p.Size)
}

// Served ends the saving for a ticket that has had its turn or is given up, unless it still waits.
func (p *Pool[T]) Served(t *Ticket) {
	if t == p.saving && !t.queued[p.Kind] {
		p.saving = nil
	}
}

// Admits reports whether the account may start the request of a ticket. An unused
// pool admits a request of any size.
func (p *Pool[T]) Admits(a *Account[T], t *Ticket) bool {
	return max(1, t.Needs[p.Kind]) <= p.Room(a) || p.used == 0 || t == p.saving && p.used+t.Needs[p.Kind] <= p.Size
}

// Acquire takes the slots for a request.
func (p *Pool[T]) Acquire(a *Account[T], c *Cost) {
	p.used += c[p.Kind]
	a.used[p.Kind] += c[p.Kind]
}

// Release returns the slots that Acquire took.
func (p *Pool[T]) Release(a *Account[T], c *Cost) {
	p.used -= c[p.Kind]
	a.used[p.Kind] -= c[p.Kind]
}

// Enqueue adds v to its account's queue, unless its ticket is queued already.
func (p *Pool[T]) Enqueue(a *Account[T], t *Ticket, v T) {
	if t.queued[p.Kind] {
		return
	}
	t.queued[p.Kind] = true
	if a.waiting[p.Kind].Len() == 0 {
		p.ring.Push(a)
	}
	a.waiting[p.Kind].Push(waiter[T]{v, t})
}

// Next dequeues the next waiter, round-robin over accounts and in FIFO order within
// each. It skips accounts above their share; there are few, since each holds slots.
// It returns the zero T if no waiter may have a slot.
func (p *Pool[T]) Next() (v T) {
	for range p.ring.Len() {
		a := p.ring.Pop()
		q := &a.waiting[p.Kind]
		if t := q.First().ticket; !p.Admits(a, t) {
			if p.Kind == Bytes && p.saving == nil && a.used[Bytes] == 0 {
				p.saving = t
			}
			p.ring.Push(a)
			continue
		}
		w := q.Pop()
		w.ticket.queued[p.Kind] = false
		if q.Len() > 0 {
			p.ring.Push(a)
		}
		return w.value
	}
	return v
}

// Queue is a FIFO queue that releases memory as it drains.
type Queue[T any] struct {
	items []T
	head  int
}

// Len returns the number of items.
func (q *Queue[T]) Len() int { return len(q.items) - q.head }

// First returns the oldest item.
func (q *Queue[T]) First() T { return q.items[q.head] }

// Push appends an item.
func (q *Queue[T]) Push(v T) { q.items = append(q.items, v) }

// Pop removes and returns the oldest item.
func (q *Queue[T]) Pop() T {
	var zero T
	v := q.items[q.head]
	q.items[q.head] = zero
	q.head++
	switch {
	case q.head == len(q.items):
		q.items, q.head = q.items[:0], 0
	case q.head > 64 && q.head > len(q.items)/2:
		q.items, q.head = append(make([]T, 0, q.Len()), q.items[q.head:]...), 0
	}
	return v
}
