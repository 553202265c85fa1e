package intake

import (
	"container/list"

	"example.com/belfry/dispatch/internal/flow"
)

// quantum is the cost that an account is given in each turn.
const quantum = 16

// queue has the posts that wait, in deficit round robin.
//
// INV intake-fair: accounts that wait are admitted equal costs, however many posts each has sent,
// and some room is left for one that comes now.
type queue struct {
	accounts map[string]*account // those with posts
	turns    list.List           // of the same
	len      int
}

type account struct {
	name   string
	posts  list.List // of *waiter, oldest first
	credit int
	turn   *list.Element
}

type waiter struct {
	cost     int
	admitted chan struct{}
	account  *account
	place    *list.Element // nil: it has left the queue
}

// add returns nil if the account has no room.
func (q *queue) add(name string, cost int) *waiter {
	a := q.accounts[name]
	if a == nil {
		a = &account{name: name}
	}
	if flow.Room(a.posts.Len(), q.len, MaxWaiting) == 0 {
		return nil
	}
	if a.turn == nil {
		q.accounts[name], a.turn = a, q.turns.PushBack(a)
	}
	w := &waiter{cost: cost, admitted: make(chan struct{}), account: a}
	w.place = a.posts.PushBack(w)
	q.len++
	return w
}

// remove reports whether w was still waiting.
func (q *queue) remove(w *waiter) bool {
	if w.place == nil {
		return false
	}
	a := w.account
	a.posts.Remove(w.place)
	w.place = nil
	q.len--
	if a.posts.Len() == 0 {
		q.turns.Remove(a.turn)
		delete(q.accounts, a.name)
	}
	return true
}

// next removes the post whose turn it is. There must be one.
func (q *queue) next() *waiter {
	for {
		a := q.turns.Front().Value.(*account) //nolint:forcetypeassert // the list has nothing else
		w := a.posts.Front().Value.(*waiter)  //nolint:forcetypeassert // the list has nothing else
		if w.cost <= a.credit {
			a.credit -= w.cost
			q.remove(w)
			return w
		}
		a.credit += quantum
		q.turns.MoveToBack(a.turn)
	}
}
