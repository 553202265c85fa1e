package outbox

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox/internal/dense"
	"example.com/belfry/dispatch/outbox/internal/erasecount"
	"example.com/belfry/fsm/model"
)

// key identifies a delivery, or an event of an account, by 16 bytes of SHA-256.
// Delivery ids are made by nodes, and two event ids with equal keys would be a
// collision of SHA-256, so equal keys mean equal ids.
type key = dense.Key

func deliveryKey(id string) key {
	sum := sha256.Sum256(append(make([]byte, 0, 64), id...)) // on the stack
	return key(sum[:16])
}

func eventKey(account, id string) key {
	b := binary.AppendUvarint(make([]byte, 0, 64), uint64(len(account)))
	sum := sha256.Sum256(append(append(b, account...), id...))
	return key(sum[:16])
}

// The flags of rows, events and receipts.
const (
	onDisk    uint8 = 1 << iota // it is in the file, or in the flush under way
	dirty                       // it is in a list for the next flush
	taken                       // the dispatcher of this node has it; not replicated
	gone                        // removed; only stale references are left
	evictable                   // it waits in the eviction queue
	revived                     // it was replayed; see state.series
	missed                      // a dead letter because of a 410: it got that answer, or is kept
	kept                        // a dead letter from the start, because its profile was disabled
)

// The numbers of statuses in memory: indexes in the table statuses.
const (
	pendingNo uint8 = iota
	retryingNo
	deliveredNo
	deadNo
	droppedNo
)

// row is one pending or dead delivery. There may be millions: it fills the
// 64-byte size class, and what is not needed to order and settle it is in hot,
// which may be dropped once it is on disk.
type row struct {
	seq     uint64
	when    when
	id      key
	ev      *eventRow
	lane    *lane
	hot     *rowHot
	attempt uint16
	base    uint16 // attempt at which the series began
	slot    uint16 // of the ordering key; 0: none
	status  uint8
	flags   uint8
}

// stale reports whether the row is no longer pending. This is final: a replayed
// dead letter gets a new row.
func (r *row) stale() bool { return r.flags&gone != 0 || r.status > retryingNo }

func (r *row) forgotten() bool { return r.flags&gone != 0 }

// unassigned reports whether the delivery is in no request on record.
func (r *row) unassigned() bool { return r.status == pendingNo && r.when == unassigned }

// tried is 1 if the row was tried in its current series, else 0.
func (r *row) tried() int {
	if r.attempt > r.base {
		return 1
	}
	return 0
}

// series describes the current series of a replayed row.
type series struct {
	at  int64  // log time of the replay
	pos uint64 // its place in the lane, comparable to sequence numbers
}

// rowHot is the heavy part of a delivery; it can be read back from disk.
type rowHot struct {
	id        string
	target    Target
	webhookID string
	failure   *event.Failure // of a dead letter
	size      int
	full      bool // false: only webhookID and failure are set; the rest is on disk
}

// eventRow is one event with a pending or dead delivery. It fits the 32-byte
// size class.
type eventRow struct {
	seq     uint64
	hot     *eventHot
	refs    uint32     // rows that point here
	receipt receiptRef // 0: no id was given by the client; see ofEvent
	size    uint24     // of the payload: at most maxPayload
	flags   uint8
}

type eventHot struct {
	e           event.Event
	acceptedAt  int64
	firstAt     int64 // the date of a resent or backdated event; else 0
	configIndex uint64
	size        int
	backdated   bool // it was accepted while the clocks were set back
}

type laneName struct{ account, destination string }

// state is the logical content of the outbox at one index, and what of it is
// not on disk yet. It does no I/O; Store guards it.
type state struct {
	limits Limits

	level     uint64             // feature level, see Raise
	fence     Fence              // zero: none
	erasures  erasecount.Counter // see Erase
	applied   uint64
	lastAt    int64
	nextSeq   uint64
	nextOrder uint64
	claims    [model.Partitions]model.Assignment

	rows  map[uint64]*row // by the first half of the key; collisions are in clash
	clash map[key]*row    // rows whose half key was in use
	depot depot           // pending deliveries that have no row
	lanes [model.Partitions]map[laneName]*lane

	receipts  receipts
	parts     idParts
	dead      deadLetters
	graves    graveyard
	series    map[*row]series // replayed rows
	throttled map[*row]Throttling

	accounts map[string]*accountState
	replays  map[string][]*replay // by account, in the order they were started

	used    usageChanges // since the last flush
	senders tallySenders
	journal journal
	outages *outage.Tracker

	pending  int
	spread   flow.Spread
	hotBytes int

	// What the next flush looks at.
	dirtyRows     []*row
	dirtyEvents   []*eventRow
	dirtyReceipts []receiptRef
	dirtyReplays  map[uint64]*replay // by number; nil: forgotten
	dirtyClaims   bool
	dirtyErasures bool
	dirtySenders  bool
	dirtyBytes    int

	evictQ dense.Queue[row]

	watched   [model.Partitions]bool
	freshList []*lane
	urged     map[LaneKey]Urge
	doubts    doubts
	out       map[*row]struct{}           // rows with the flag taken
	awaited   map[LaneKey][]chan struct{} // see Await
}

func newState(limits Limits) *state {
	st := &state{
		limits: limits, nextSeq: 1, nextOrder: 1, urged: map[LaneKey]Urge{},
		out: map[*row]struct{}{}, rows: map[uint64]*row{}, clash: map[key]*row{},
		series: map[*row]series{}, throttled: map[*row]Throttling{}, accounts: map[string]*accountState{}, replays: map[string][]*replay{},
		awaited: map[LaneKey][]chan struct{}{}, used: usageChanges{}, outages: outage.New(),
		graves:       graveyard{lanes: map[uint32]*deadLane{}, events: map[uint32]*eventRow{}},
		dirtyReplays: map[uint64]*replay{}, depot: newDepot(), parts: idParts{dirty: map[uint64]*part{}},
	}
	for p := range st.lanes {
		st.lanes[p] = map[laneName]*lane{}
	}
	return st
}

func (st *state) row(k key) *row {
	if r := st.rows[k.Half()]; r != nil && r.id == k {
		return r
	}
	return st.clash[k]
}

func (st *state) addRow(r *row) {
	if _, used := st.rows[r.id.Half()]; used {
		st.clash[r.id] = r
		return
	}
	st.rows[r.id.Half()] = r
}

func (st *state) dropRow(r *row) {
	if st.rows[r.id.Half()] == r {
		delete(st.rows, r.id.Half())
		return
	}
	delete(st.clash, r.id)
}

func (st *state) untake(r *row) {
	if r.flags&taken != 0 {
		r.flags &^= taken
		r.lane.out--
		delete(st.out, r)
	}
}

func (st *state) markRow(r *row) {
	if r.flags&dirty == 0 {
		r.flags |= dirty
		st.dirtyRows = append(st.dirtyRows, r)
	}
}

func (st *state) markEvent(e *eventRow) {
	if e.flags&dirty == 0 {
		e.flags |= dirty
		st.dirtyEvents = append(st.dirtyEvents, e)
	}
}

func (st *state) setRowHot(r *row, h *rowHot) {
	if r.hot != nil {
		st.hotBytes -= r.hot.size
	}
	if h != nil {
		st.hotBytes += h.size
	}
	r.hot = h
}

func (st *state) dropEventHot(e *eventRow) {
	if e.hot != nil {
		st.hotBytes -= e.hot.size
		e.hot = nil
	}
}

// evict frees the heavy parts of rows that are on disk, oldest flush first,
// until hotBytes is at most target.
func (st *state) evict(target int) {
	for n := st.evictQ.Len(); n > 0 && st.hotBytes > target; n-- {
		r := st.evictQ.Pop()
		if r.flags&dirty != 0 && r.flags&gone == 0 {
			st.evictQ.Push(r)
			continue
		}
		r.flags &^= evictable
		st.setRowHot(r, nil)
		if r.ev.flags&(onDisk|dirty) == onDisk {
			st.dropEventHot(r.ev)
		}
		switch {
		case r.flags&gone != 0:
		case r.status == deadNo:
			st.bury(r)
		default:
			st.parkLane(r.lane)
		}
	}
}

// clock moves log time to the time of a command, but never back.
//
// INV outbox-log-time-monotonic: log time never goes back, whatever the
// proposers' clocks say.
func (st *state) clock(at time.Time) int64 {
	st.parts.stamp = unixNano(at)
	st.lastAt = max(st.lastAt, st.parts.stamp)
	st.retain()
	st.dropParts()
	return st.lastAt
}

// unixNano is t in Unix ns; 0 for the zero time and for times that do not fit.
func unixNano(t time.Time) int64 {
	if y := t.Year(); y < 1970 || y > 2261 {
		return 0
	}
	return t.UnixNano()
}

func fromNano(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns).UTC()
}
