package outbox

import (
	"cmp"
	"slices"

	"example.com/belfry/dispatch/outbox/internal/dense"
)

// Parking: a delivery that was never tried and whose heavy part is on disk may
// be put into a table without pointers, from which its row can be made again
// without a look at the disk. It takes half of the memory and no time of the
// garbage collector, which a backlog of millions would else keep busy.
//
// INV outbox-parked-in-order: the parked deliveries of a lane are in acceptance
// order, and have neither progress nor anything that is not on disk. They are
// handed out before what is in the lane's fifo.

// parkedRow is a parked delivery: 36 bytes.
type parkedRow struct {
	id              key
	seqHigh, seqLow uint32 // 0: it left; its place in the lane's queue is still there
	lane            uint32
	receipt         receiptRef // of the event
	size            uint24     // of the payload
	back            uint8      // seq minus that of the event
}

// Name returns the key by which a dense.Table finds the value.
func (p *parkedRow) Name() key { return p.id }

func (p *parkedRow) seq() uint64 { return uint64(p.seqHigh)<<32 | uint64(p.seqLow) }

// depot is what is parked.
type depot struct {
	dense.Table[parkedRow, *parkedRow]
	lanes    map[uint32]*lane
	lastLane uint32
	// events are those of parked deliveries that must stay in memory: other
	// deliveries share them.
	events map[uint32]*eventRow
}

func newDepot() depot { return depot{lanes: map[uint32]*lane{}, events: map[uint32]*eventRow{}} }

// parkQueue are the parked deliveries of a lane, oldest first. Those that left
// out of turn keep their place until it comes up.
type parkQueue struct {
	no     uint32 // of the lane in depot.lanes; 0: none so far
	places []uint32
	head   int
	live   int
	last   uint64 // seq of the youngest that was put in
}

// firstParked gives the oldest parked delivery of the lane.
func (st *state) firstParked(l *lane) (p *parkedRow, place uint32) {
	q := &l.parked
	for q.head < len(q.places) {
		place = q.places[q.head]
		if p = st.depot.At(place); p.seq() != 0 {
			return p, place
		}
		q.head++
		st.depot.Release(place)
	}
	q.places, q.head, q.last = nil, 0, 0
	return nil, 0
}

// parkLane parks what is at the front of the lane's fifo, until something comes
// that has to stay.
func (st *state) parkLane(l *lane) {
	for l.head < len(l.fifo) {
		r := l.fifo[l.head]
		if inFifo(r) && !st.parkable(r) {
			break
		}
		l.fifo[l.head] = nil
		l.head++
		if inFifo(r) {
			st.park(r)
			l.all.Dropped((*row).stale)
		}
	}
	l.tidy()
}

// parkable: memory has nothing of the row that the table or the file would not
// have. Rows with an ordering key stay, for their chains are made of rows.
func (st *state) parkable(r *row) bool {
	return r.flags == onDisk && r.hot == nil && r.unassigned() && r.attempt == 0 && r.slot == 0 &&
		st.rows[r.id.Half()] == r && r.seq > r.lane.parked.last // what was parked before may have come back, and is older
}

// park puts a row into the table. The row itself is stale from here on.
func (st *state) park(r *row) {
	ev := r.ev
	p := parkedRow{
		id: r.id, seqHigh: uint32(r.seq >> 32), seqLow: uint32(r.seq), //nolint:gosec // its halves
		lane: st.laneNumber(r.lane), receipt: ev.receipt, size: ev.size,
	}
	var alone bool
	p.back, alone = r.alone()
	st.dropRow(r)
	r.flags |= gone
	place := st.depot.Add(p)
	if !alone {
		st.depot.events[place] = ev
	}
	q := &r.lane.parked
	q.places, q.last = append(q.places, place), r.seq
	q.live++
}

// alone reports whether the row's event can be made again from back, the difference of their sequence numbers: it is
// on disk, and no other delivery shares it.
func (r *row) alone() (back uint8, ok bool) {
	ev := r.ev
	return uint8(r.seq - ev.seq), ev.refs == 1 && ev.hot == nil && ev.flags == onDisk && r.seq-ev.seq <= 255 //nolint:gosec // checked
}

func (st *state) laneNumber(l *lane) uint32 {
	if l.parked.no == 0 {
		st.depot.lastLane++
		l.parked.no = st.depot.lastLane
		st.depot.lanes[l.parked.no] = l
	}
	return l.parked.no
}

// unpark makes the row of a parked delivery, pending and in its lane but not
// yet in any queue.
func (st *state) unpark(place uint32) *row {
	d := &st.depot
	p := d.At(place)
	l := d.lanes[p.lane]
	ev := st.eventOf(place, p)
	if d.events[place] != nil {
		delete(d.events, place)
	}
	r := &row{seq: p.seq(), id: p.id, ev: ev, lane: l, flags: onDisk}
	d.Unlist(p.id)
	p.seqHigh, p.seqLow = 0, 0
	l.parked.live--
	st.firstParked(l) // gives places back
	st.addRow(r)
	l.unsorted = l.unsorted || l.all.Len() > 0
	l.all.Push(r)
	return r
}

// eventOf is the event of a parked delivery, or a row like the one it had.
func (st *state) eventOf(place uint32, p *parkedRow) *eventRow {
	if ev := st.depot.events[place]; ev != nil {
		return ev
	}
	return &eventRow{seq: p.seq() - uint64(p.back), refs: 1, receipt: p.receipt, size: p.size, flags: onDisk}
}

// copyParked is the rowCopy of a delivery that is parked.
func (st *state) copyParked(id key) (rowCopy, bool) {
	place, ok := st.depot.Place(id)
	if !ok {
		return rowCopy{}, false
	}
	p := st.depot.At(place)
	ev := st.eventOf(place, p)
	return rowCopy{seq: p.seq(), eventSeq: ev.seq, key: st.depot.lanes[p.lane].key, event: ev.hot}, true
}

// known reports whether there is such a delivery.
func (st *state) known(id key) bool {
	if st.row(id) != nil {
		return true
	}
	_, parked := st.depot.Place(id)
	_, dead := st.graves.Place(id)
	return parked || dead
}

// look is the rowCopy of a delivery, if there is one.
func (st *state) look(id key) (rowCopy, bool) {
	if r := st.row(id); r != nil {
		return st.copyRow(r), true
	}
	if place, dead := st.graves.Place(id); dead {
		return st.copyDead(place), true
	}
	return st.copyParked(id)
}

// parkLoaded parks what is read from the file at the start, where its turn
// allows it: nothing of the lane that stays in memory came before.
func (st *state) parkLoaded(r *row) bool {
	l := r.lane
	if !st.parkable(r) || l.head < len(l.fifo) {
		return false
	}
	st.count(r, 1)
	st.countStatus(r, 1)
	st.park(r)
	return true
}

// place is where a row is in its lane's order of acceptance.
func (st *state) place(r *row) uint64 {
	if r.flags&revived != 0 {
		return st.series[r].pos
	}
	return r.seq
}

// sortLane brings the rows in memory into acceptance order again.
func (st *state) sortLane(l *lane) {
	if !l.unsorted {
		return
	}
	l.unsorted = false
	kept := make([]*row, 0, l.all.Len())
	for _, r := range l.all.Rest() {
		if !r.stale() {
			kept = append(kept, r)
		}
	}
	slices.SortFunc(kept, func(x, y *row) int { return cmp.Compare(st.place(x), st.place(y)) })
	l.all.Replace(kept)
}

// oldest is the rowCopy of the first delivery of a lane, which has some.
func (st *state) oldest(l *lane) rowCopy {
	st.sortLane(l)
	r := l.all.First()
	if p, _ := st.firstParked(l); p != nil && (r == nil || p.seq() < st.place(r)) {
		x, _ := st.copyParked(p.id)
		return x
	}
	return st.copyRow(r)
}

// surface makes rows of the n oldest parked deliveries of a lane.
func (st *state) surface(l *lane, n int) {
	for range n {
		p, place := st.firstParked(l)
		if p == nil {
			return
		}
		st.unpark(place)
	}
}
