package outbox

import (
	"container/heap"
	"slices"
	"time"
)

// Batch is the result of Take.
type Batch struct {
	Deliveries []Delivery
	// More: another delivery is due that Take would hand out with the same
	// options.
	More bool
	// Held: retries are due that were left out because of FreshOnly.
	Held bool
	// NextAt is when the next delivery of the lane falls due, if More is false;
	// with Held, the next that was not tried before. Zero: none has a time to
	// wait for. Fresh announces those that wait for another one of their chain.
	NextAt time.Time
	// Waits: deliveries wait for their turn behind those of another event group.
	// Fresh does not announce when that ends.
	Waits bool
}

// Take hands out deliveries of a lane that are due and whose turn it is in
// o.Order: first bundles and retries by due time, then deliveries never handed
// out, in the order of their turn. It takes about o.Limit deliveries and
// o.MaxBytes of payload, but at least one, and never splits a request:
// deliveries with the same mark. A taken delivery is not handed out again until
// a settlement postpones it, or Release or Unwatch gives it back.
//
// With OrderStrict it takes a run from the front of the lane: deliveries never
// tried, or those of one request.
//
// A Take in another order than the one before rebuilds the lane's queues.
func (s *Store) Take(k LaneKey, now time.Time, o TakeOptions) (Batch, error) {
	t := taking{now: unixNano(now), o: o}
	s.mu.Lock()
	b := t.from(s.st, k)
	copies := t.copies(make([]rowCopy, 0, 1)) // on the stack, and mostly enough
	s.mu.Unlock()
	return s.handOut(b, t.rows, copies)
}

// laneFor returns a lane organised for an order; nil: nothing is pending in it.
func (st *state) laneFor(k LaneKey, o Order) *lane {
	l := st.lanes[k.Partition][laneName{k.Account, k.Destination}]
	if l != nil && l.order != o {
		st.organise(l, o)
	}
	return l
}

// from is the part of a Take that needs the lock.
func (t *taking) from(st *state, k LaneKey) (b Batch) {
	switch t.st, t.lane = st, st.laneFor(k, t.o.Order); {
	case t.lane == nil:
	case t.o.Order != OrderStrict:
		t.resume()
		t.loose(&b)
		b.Waits = len(t.lane.deferred) > 0
	case t.others.holdLane():
		b.Waits = true
	default:
		t.strict(&b)
	}
	return b
}

// copies appends a copy of each taken row to dst.
func (t *taking) copies(dst []rowCopy) []rowCopy {
	dst = slices.Grow(dst, len(t.rows))
	for _, r := range t.rows {
		dst = append(dst, t.st.copyRow(r))
	}
	return dst
}

// handOut completes a Take, from disk if needed.
func (s *Store) handOut(b Batch, rows []*row, copies []rowCopy) (Batch, error) {
	if len(copies) == 0 {
		return b, nil
	}
	var err error
	if b.Deliveries, err = s.fill(copies); err != nil {
		s.mu.Lock()
		for _, r := range rows {
			if !r.stale() {
				s.st.giveBack(r)
			}
		}
		s.mu.Unlock()
		return Batch{}, err
	}
	return b, nil
}

// taking is one Take under way.
type taking struct {
	st     *state
	lane   *lane
	now    int64
	o      TakeOptions
	others otherGroups
	rows   []*row
	size   int
}

func (t *taking) full() bool {
	return len(t.rows) > 0 && (len(t.rows) >= t.o.Limit || t.size >= t.o.MaxBytes)
}

func (t *taking) add(r *row) {
	if t.o.Order == OrderKey && t.others.holdKey(r.slot) {
		t.lane.deferKey(r.slot)
		return
	}
	r.flags |= taken
	t.lane.out++
	t.st.out[r] = struct{}{}
	t.rows = append(t.rows, r)
	t.size += r.ev.size.int()
}

// earliest returns the heap with the delivery that is due first; nil: none is
// due.
func (t *taking) earliest() *retryHeap {
	fresh, tried := &t.lane.retry[0], &t.lane.retry[1]
	switch {
	case t.o.FreshOnly || !tried.due(t.now):
		if fresh.due(t.now) {
			return fresh
		}
		return nil
	case fresh.due(t.now) && (*fresh)[0].at < (*tried)[0].at:
		return fresh
	}
	return tried
}

// loose takes from the lane's queues.
//
// INV outbox-key-order: with OrderKey a delivery is handed out only when all
// older ones of its key are resolved. Only the front of a chain is ever in the
// queues.
func (t *taking) loose(b *Batch) {
	l := t.lane
	l.tidy()
	for last := int64(-1); ; l.tidy() {
		h := t.earliest()
		if h == nil || t.full() && ((*h)[0].at != last || last == 0) {
			break
		}
		e := heap.Pop(h).(retryEntry)
		last = e.at
		t.add(e.row)
	}
	for !t.full() {
		p, place := t.st.firstParked(l)
		if p == nil {
			break
		}
		t.add(t.st.unpark(place))
	}
	for l.head < len(l.fifo) && !t.full() {
		r := l.fifo[l.head]
		l.fifo[l.head] = nil
		l.head++
		t.add(r)
		l.tidy()
	}
	b.More = l.parked.live > 0 || l.head < len(l.fifo) || t.earliest() != nil
	b.Held = t.o.FreshOnly && l.retry[1].due(t.now)
	if b.More {
		return
	}
	for i := range l.retry {
		if h := l.retry[i]; len(h) > 0 && h[0].at > t.now && (b.NextAt.IsZero() || h[0].at < unixNano(b.NextAt)) {
			b.NextAt = fromNano(h[0].at)
		}
	}
}

// strict takes a run from the front of the lane.
//
// INV outbox-strict-order: with OrderStrict a delivery is handed out only when
// all older ones of its lane are resolved or in the same run.
func (t *taking) strict(b *Batch) {
	all := &t.lane.all
	t.surface(t.o.Limit)
	first := all.First()
	switch {
	case first == nil || t.lane.out > 0:
		return
	case first.when.dueAt() > t.now:
		b.NextAt = fromNano(first.when.dueAt())
		return
	case t.o.FreshOnly && first.tried() == 1:
		b.Held = true
		return
	}
	rest, i := all.Rest(), 0
	for ; i < len(rest); i++ {
		r := rest[i]
		if r.stale() {
			continue
		}
		if t.behindParked(r) {
			break
		}
		if r.status != first.status || r.when.mark() != first.when.mark() || t.full() && first.when == unassigned ||
			t.o.FreshOnly && r.tried() == 1 {
			break
		}
		t.add(r)
	}
	all.Gather(i, t.rows) // so that stale rows are not walked again
}

// behindParked reports whether a parked delivery of the lane comes before r.
func (t *taking) behindParked(r *row) bool {
	p, _ := t.st.firstParked(t.lane)
	return p != nil && p.seq() < t.st.place(r)
}

// surface makes rows of the parked deliveries among the first n of the lane.
func (t *taking) surface(n int) {
	l := t.lane
	t.st.sortLane(l)
	p, _ := t.st.firstParked(l)
	if p == nil {
		return
	}
	before := 0
	for _, r := range l.all.Rest() {
		if before >= n || !r.stale() && t.st.place(r) > p.seq() {
			break
		}
		if !r.stale() {
			before++
		}
	}
	t.st.surface(l, n-before)
	t.st.sortLane(l)
}

func (st *state) giveBack(r *row) {
	if r.flags&taken != 0 {
		st.untake(r)
		st.offer(r, false)
	}
}

// Release returns taken deliveries to their lanes.
func (s *Store) Release(ids ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range ids {
		if r := s.st.row(deliveryKey(id)); r != nil && r.status <= retryingNo {
			s.st.giveBack(r)
		}
	}
	if len(s.st.freshList) > 0 {
		signal(s.work)
	}
}

// ReadMarks updates the marks of taken deliveries, which a Bundle since the
// Take has changed.
func (s *Store) ReadMarks(ds []Delivery) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range ds {
		if r := s.st.row(deliveryKey(ds[i].ID)); r != nil && !r.stale() {
			ds[i].Mark = r.when.mark()
		}
	}
}
