package outbox

import "example.com/belfry/dispatch/outbox/internal/dense"

// grave is a dead letter in memory: 56 bytes without pointers, since there may be many millions. It has all that Apply
// needs. Its row exists beside it only until its heavy parts are evicted, and is made again when it ends.
type grave struct {
	id            key
	at            int64 // DeadAt
	seq           uint64
	lane          uint32     // in graveyard.lanes
	receipt       receiptRef // of the event
	size          uint24     // of the payload
	back          uint8      // seq minus that of the event, unless that is in graveyard.events
	attempt, slot uint16
	partition     uint8
	flags         uint8 // missed, kept and gone
	lists         uint8 // how many lists have its place, which is released when the last has dropped it
}

// Name returns the key by which a dense.Table finds the value.
func (g *grave) Name() key { return g.id }

func (g *grave) bytes() int64 { return int64(g.size.int()) + DeadOverhead }

// graveList has the places of graves, by DeadAt. Read it under the lock, since places are reused.
type graveList = dense.AgeList[uint32]

// deadLane is the dead letters of one destination.
type deadLane struct {
	laneName
	no     uint32
	all    graveList
	missed graveList // those with that flag
	bytes  int64
}

// graveyard holds the dead letters of all accounts.
type graveyard struct {
	dense.Table[grave, *grave]
	lanes    map[uint32]*deadLane
	lastLane uint32
	// events are those of dead letters without a row that must stay in memory: other deliveries share them.
	events map[uint32]*eventRow
}

// dig makes the grave of a dead row, which is in no list yet.
func (st *state) dig(r *row) (place uint32) {
	y, k := &st.graves, r.lane.key
	a := st.account(k.Account)
	l := a.deadLanes[k.Destination]
	if l == nil {
		y.lastLane++
		l = &deadLane{laneName: laneName{k.Account, k.Destination}, no: y.lastLane}
		a.deadLanes[k.Destination], y.lanes[l.no] = l, l
	}
	st.countStatus(r, 1)
	return y.Add(grave{
		id: r.id, at: r.when.deadAt(), seq: r.seq, lane: l.no, receipt: r.ev.receipt, size: r.ev.size,
		attempt: r.attempt, slot: r.slot, partition: uint8(k.Partition), flags: r.flags & (missed | kept), //nolint:gosec // below model.Partitions
	})
}

// listsOf returns the account of a grave, its lane, and the lists that it belongs in; some may be nil.
func (st *state) listsOf(g *grave) (*accountState, *deadLane, [4]*graveList) {
	l := st.graves.lanes[g.lane]
	a := st.accounts[l.account]
	lists := [4]*graveList{&a.dead, &l.all}
	if g.flags&missed != 0 {
		lists[2] = &l.missed
	}
	if g.flags&kept != 0 {
		lists[3] = &a.kept
	}
	return a, l, lists
}

// listDead adds a grave to its lists and to the totals. The caller ranks the account again.
func (st *state) listDead(place uint32) *accountState {
	g := st.graves.At(place)
	a, l, lists := st.listsOf(g)
	for _, list := range lists {
		if list != nil {
			list.Push(place)
			g.lists++
		}
	}
	st.countDead(a, l, Load{1, g.bytes()})
	return a
}

// removeDead removes the grave of a row that has ended or was replayed.
func (st *state) removeDead(r *row) {
	y := &st.graves
	place, _ := y.Place(r.id)
	g := y.At(place)
	a, l, lists := st.listsOf(g)
	st.countDead(a, l, Load{-1, -g.bytes()})
	st.countStatus(r, -1)
	g.flags |= gone
	y.Unlist(r.id)
	for _, list := range lists {
		if list != nil {
			list.Dropped(y.leave)
		}
	}
	if l.all.Len() == 0 {
		delete(a.deadLanes, l.destination)
		delete(y.lanes, l.no)
	}
	if r.flags&kept != 0 && st.receipts.ofEvent(r.ev) != nil {
		st.settledOne(r.ev, st.lastAt)
	}
	st.rank(a)
}

// leave reports whether a grave is gone. If so, the list that asks drops its place.
func (y *graveyard) leave(place uint32) bool {
	g := y.At(place)
	if g.flags&gone == 0 {
		return false
	}
	if g.lists--; g.lists == 0 {
		y.Release(place)
	}
	return true
}

// bury drops the row of a dead letter whose heavy part is on disk. The row is stale from here on.
func (st *state) bury(r *row) {
	y := &st.graves
	place, _ := y.Place(r.id)
	if back, ok := r.alone(); ok {
		y.At(place).back = back
	} else {
		y.events[place] = r.ev
	}
	st.dropRow(r)
	delete(st.series, r)
	r.flags |= gone
}

// eventAt is the event of a dead letter without a row, or a row like the one it had.
func (y *graveyard) eventAt(place uint32) *eventRow {
	if ev := y.events[place]; ev != nil {
		return ev
	}
	g := y.At(place)
	return &eventRow{seq: g.seq - uint64(g.back), refs: 1, receipt: g.receipt, size: g.size, flags: onDisk}
}

func (y *graveyard) laneKey(g *grave) LaneKey {
	l := y.lanes[g.lane]
	return LaneKey{Partition: int(g.partition), Account: l.account, Destination: l.destination}
}

// exhume returns the row of a dead letter that is about to end or to be replayed. It lacks its last series.
func (st *state) exhume(place uint32) *row {
	y := &st.graves
	g := y.At(place)
	if r := st.row(g.id); r != nil {
		return r
	}
	r := &row{
		seq: g.seq, when: diedAt(g.at), id: g.id, ev: y.eventAt(place), lane: &lane{key: y.laneKey(g)},
		attempt: g.attempt, slot: g.slot, status: deadNo, flags: g.flags | onDisk,
	}
	delete(y.events, place)
	st.addRow(r)
	return r
}

// copyDead is the rowCopy of a dead letter.
func (st *state) copyDead(place uint32) rowCopy {
	y := &st.graves
	g := y.At(place)
	if r := st.row(g.id); r != nil {
		return st.copyRow(r)
	}
	ev := y.eventAt(place)
	return rowCopy{seq: g.seq, eventSeq: ev.seq, key: y.laneKey(g), event: ev.hot, p: progress{status: deadNo, attempt: g.attempt, when: diedAt(g.at)}}
}

// graveOf returns the place of an account's dead letter.
func (st *state) graveOf(account, deliveryID string) (place uint32, ok bool) {
	y := &st.graves
	place, ok = y.Place(deliveryKey(deliveryID))
	return place, ok && y.lanes[y.At(place).lane].account == account
}
