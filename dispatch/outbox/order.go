package outbox

import (
	"container/heap"
	"hash/fnv"
	"slices"

	"example.com/belfry/dispatch/outbox/internal/dense"
)

// lane holds the unresolved deliveries of one destination. How it is organised
// and what is taken is local: neither replicated nor on disk.
//
// fifo and retry hold the rows that may be handed out in the lane's order;
// stale entries are skipped when they come up. With OrderStrict both are empty:
// the front of all says enough.
type lane struct {
	key   LaneKey
	order Order // the lane is organised for
	// all rows in acceptance order; replayed ones are at the end.
	all    dense.AgeList[*row]
	fifo   []*row // never handed out, from head on
	head   int
	retry  [2]retryHeap                    // [0]: not tried in their series (given back, bundled, replayed); [1]: tried
	chains map[uint16]*dense.AgeList[*row] // OrderKey: by slot, in acceptance order
	out    int                             // rows with the flag taken
	parked parkQueue
	// deferred are the chains whose front is in no queue, because it waits for
	// another event group.
	deferred map[uint16]struct{}
	// unsorted: rows that came back from parking are at the end of all,
	// whatever their age.
	unsorted bool
	fresh    bool
}

// slotOf maps an ordering key to a chain. Keys that share a slot are delivered
// as one: slower, but never out of order. Slots are on disk: the function is
// part of the format.
func slotOf(orderingKey string) uint16 {
	if orderingKey == "" {
		return 0
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(orderingKey))
	return uint16(h.Sum32()%(1<<16-1) + 1)
}

type retryEntry struct {
	at  int64
	row *row
}

// retryHeap is ordered by dueAt, then acceptance.
type retryHeap []retryEntry

func (h *retryHeap) Len() int { return len(*h) }
func (h *retryHeap) Less(i, j int) bool {
	a, b := (*h)[i], (*h)[j]
	if a.at != b.at {
		return a.at < b.at
	}
	return a.row.seq < b.row.seq
}
func (h *retryHeap) Swap(i, j int) { (*h)[i], (*h)[j] = (*h)[j], (*h)[i] }

// Push implements heap.Interface.
func (h *retryHeap) Push(x any) { *h = append(*h, x.(retryEntry)) }

// Pop implements heap.Interface.
func (h *retryHeap) Pop() any {
	old := *h
	e := old[len(old)-1]
	old[len(old)-1] = retryEntry{}
	*h = old[:len(old)-1]
	return e
}

// due reports whether the first entry is due.
func (h *retryHeap) due(now int64) bool { return len(*h) > 0 && (*h)[0].at <= now }

func inFifo(r *row) bool { return r.unassigned() && r.flags&(gone|taken) == 0 }

func (e retryEntry) stale(tried int) bool {
	return e.row.stale() || e.row.flags&taken != 0 || e.row.when.dueAt() != e.at || e.row.tried() != tried
}

// tidy drops stale entries from the ends, and from everywhere when there are
// many.
func (l *lane) tidy() {
	for l.head < len(l.fifo) && !inFifo(l.fifo[l.head]) {
		l.fifo[l.head] = nil
		l.head++
	}
	if n := len(l.fifo) - l.head; n > 2*l.all.Len()+64 || l.head > 64 && l.head > n {
		l.fifo = slices.DeleteFunc(append(make([]*row, 0, n), l.fifo[l.head:]...), func(r *row) bool { return !inFifo(r) })
		l.head = 0
	}
	for tried := range l.retry {
		h := &l.retry[tried]
		for len(*h) > 0 && (*h)[0].stale(tried) {
			heap.Pop(h)
		}
		if len(*h) > 2*l.all.Len()+64 {
			*h = slices.DeleteFunc(*h, func(e retryEntry) bool { return e.stale(tried) })
			heap.Init(h)
		}
	}
}

// join appends a pending row to its lane.
func (st *state) join(r *row) {
	l := r.lane
	l.all.Push(r)
	st.count(r, 1)
	st.countStatus(r, 1)
	st.wakeAwaiting(l)
	if st.watched[l.key.Partition] && r.matchedBefore(st.doubts.before) {
		st.doubt(l)
	}
	if l.order == OrderKey && r.slot != 0 {
		l.chain(r.slot).Push(r)
	}
	if l.order != OrderStrict || l.all.First() == r {
		st.offer(r, true)
	}
}

func (l *lane) chain(slot uint16) *dense.AgeList[*row] {
	c := l.chains[slot]
	if c == nil {
		c = &dense.AgeList[*row]{}
		l.chains[slot] = c
	}
	return c
}

// leave removes a resolved row from its lane and offers the next one of its
// chain. wasFirst: the row was at the front of that chain.
func (st *state) leave(r *row, wasFirst bool) {
	l := r.lane
	l.all.Dropped((*row).stale)
	st.count(r, -1)
	switch {
	case l.order == OrderStrict && l.out == 0 && l.live() > 0:
		st.announce(l)
	case l.order == OrderKey && r.slot != 0:
		c := l.chain(r.slot)
		c.Dropped((*row).stale)
		if next := c.First(); next == nil {
			delete(l.chains, r.slot)
		} else if wasFirst && next.flags&taken == 0 {
			st.offer(next, true)
		}
	}
	l.tidy()
	if l.live() == 0 {
		st.dropLane(l)
	}
}

// leads reports whether the row is at the front of its chain; rows without a
// key always are.
func (l *lane) leads(r *row) bool {
	return l.order != OrderKey || r.slot == 0 || l.chain(r.slot).First() == r
}

// offer makes a pending row available, if its order allows, and announces the
// lane. first: the row was never handed out, so it goes behind those that are
// waiting.
func (st *state) offer(r *row, first bool) {
	l := r.lane
	switch {
	case l.order == OrderStrict:
		if l.out > 0 {
			return // announced when the last one comes back
		}
	case !l.leads(r):
		return
	case first && r.unassigned():
		l.fifo = append(l.fifo, r)
	default:
		heap.Push(&l.retry[r.tried()], retryEntry{r.when.dueAt(), r})
	}
	st.announce(l)
}

func (st *state) announce(l *lane) {
	if st.watched[l.key.Partition] && !l.fresh {
		l.fresh = true
		st.freshList = append(st.freshList, l)
	}
}

// live is how many deliveries are pending in the lane.
func (l *lane) live() int { return l.all.Len() + l.parked.live }

// organise rebuilds the queues of the lane for another order.
func (st *state) organise(l *lane, o Order) {
	st.sortLane(l)
	l.order, l.fifo, l.head, l.retry, l.chains = o, nil, 0, [2]retryHeap{}, nil
	l.deferred = nil
	if o == OrderStrict {
		return
	}
	if o == OrderKey {
		l.chains = map[uint16]*dense.AgeList[*row]{}
	}
	for _, r := range l.all.Rest() {
		if r.stale() {
			continue
		}
		if o == OrderKey && r.slot != 0 {
			l.chain(r.slot).Push(r)
		}
		switch {
		case r.flags&taken != 0 || !l.leads(r):
		case r.unassigned():
			l.fifo = append(l.fifo, r)
		default:
			l.retry[r.tried()] = append(l.retry[r.tried()], retryEntry{r.when.dueAt(), r})
		}
	}
	for i := range l.retry {
		heap.Init(&l.retry[i])
	}
}
