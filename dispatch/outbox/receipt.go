package outbox

import "example.com/belfry/dispatch/outbox/internal/dense"

// receipt remembers an event id given by a client. There may be millions: it
// takes 72 bytes and has no pointers.
type receipt struct {
	key      key
	digest   key // first half of the content's SHA-256
	forgetAt int64
	// order is its place in the order of settlement; 0 while a delivery is
	// pending.
	order uint64
	// born is the sequence number at which it was made; the event has the next
	// one. It tells receipts of the same id or place apart, and is the key on
	// disk: what comes and goes together shares pages.
	born           uint64
	older, younger receiptRef // neighbours in the order of settlement
	count, pending uint24
	flags          uint8
}

// Name returns the key by which a dense.Table finds the value.
func (r *receipt) Name() key { return r.key }

// valid reports whether the id is still remembered.
//
// INV outbox-event-id-remembered: an id is remembered at least while a delivery
// of its event is pending.
func (r *receipt) valid(now int64) bool { return r.pending.int() > 0 || r.forgetAt > now }

// receiptRef is the place of a receipt plus one; 0: none.
type receiptRef uint32

// receipts holds the valid receipts, and those removed since the last flush.
type receipts struct {
	dense.Table[receipt, *receipt]
	// Receipts without pending deliveries, in the order of settlement.
	oldest, youngest receiptRef
	settled          int
}

// get returns what is at a reference now: the receipt it was made for, another
// one, or nil.
func (rs *receipts) get(ref receiptRef) *receipt {
	if ref == 0 || uint32(ref) > rs.Top() {
		return nil
	}
	return rs.At(uint32(ref) - 1)
}

// of returns the receipt of an id.
func (rs *receipts) of(k key) (receiptRef, *receipt) {
	place, ok := rs.Place(k)
	if !ok {
		return 0, nil
	}
	return receiptRef(place + 1), rs.At(place)
}

// ofEvent returns the receipt of an event; nil: it never had one, or it is
// gone. A dead letter outlives its receipt, whose place may have been reused.
func (rs *receipts) ofEvent(e *eventRow) *receipt {
	if r := rs.get(e.receipt); r != nil && r.flags&gone == 0 && r.born == e.seq-1 {
		return r
	}
	return nil
}

// enqueue appends a receipt to the order of settlement.
func (rs *receipts) enqueue(ref receiptRef, order uint64) {
	r := rs.get(ref)
	r.order, r.older, r.younger = order, rs.youngest, 0
	if last := rs.get(rs.youngest); last != nil {
		last.younger = ref
	} else {
		rs.oldest = ref
	}
	rs.youngest = ref
	rs.settled++
}

// dequeue removes a receipt from the order of settlement, if it is there.
func (rs *receipts) dequeue(r *receipt) {
	if r.order == 0 {
		return
	}
	if older := rs.get(r.older); older != nil {
		older.younger = r.younger
	} else {
		rs.oldest = r.younger
	}
	if younger := rs.get(r.younger); younger != nil {
		younger.older = r.older
	} else {
		rs.youngest = r.older
	}
	r.order, r.older, r.younger = 0, 0, 0
	rs.settled--
}

func (st *state) markReceipt(ref receiptRef, r *receipt) {
	if r.flags&dirty == 0 {
		r.flags |= dirty
		st.dirtyReceipts = append(st.dirtyReceipts, ref)
	}
}

// newReceipt remembers the id of an event. It replaces a receipt of the same id
// that is no longer valid.
func (st *state) newReceipt(k key, e *AcceptedEvent) receiptRef {
	if ref, old := st.receipts.of(k); old != nil {
		st.forget(ref, old)
	}
	forgetAt := unixNano(e.ForgetAt)
	if st.levelTwo() {
		forgetAt = e.ForgetAt.UnixNano() // see accept: it may be slightly after any proposer's clock
	}
	ref := receiptRef(st.receipts.Add(receipt{
		key: k, digest: key(e.Digest[:16]), forgetAt: forgetAt, count: toUint24(len(e.Targets)), born: st.nextSeq,
	}) + 1)
	st.nextSeq++
	st.dirtyBytes += 128
	st.markReceipt(ref, st.receipts.get(ref))
	return ref
}

// forget removes a receipt without pending deliveries. The next flush frees its
// place.
func (st *state) forget(ref receiptRef, r *receipt) {
	st.receipts.dequeue(r)
	st.receipts.Unlist(r.key)
	r.flags |= gone
	st.markReceipt(ref, r)
}

// retire queues a receipt whose event has no pending delivery left.
//
// INV outbox-receipts-bounded: at most Limits.Receipts settled receipts are
// kept, and none past its time; the first settled goes first. From level 2 on
// dropParts enforces this.
func (st *state) retire(ref receiptRef, now int64) {
	rs := &st.receipts
	r := rs.get(ref)
	if st.levelTwo() && r.forgetAt <= now {
		st.forget(ref, r)
		return
	}
	st.markReceipt(ref, r)
	rs.enqueue(ref, st.nextOrder)
	st.nextOrder++
	if st.levelTwo() {
		st.enter(r, now)
		return
	}
	st.forgetOldest(now)
}

// settledOne records that a delivery of the event was resolved. After a replay
// the receipt may be gone.
func (st *state) settledOne(e *eventRow, now int64) {
	r := st.receipts.ofEvent(e)
	if r == nil || st.settledForGood(r) {
		return
	}
	r.pending = toUint24(r.pending.int() - 1)
	st.markReceipt(e.receipt, r)
	if r.pending.int() == 0 {
		st.retire(e.receipt, now)
	}
}

// settledForGood reports whether the receipt is final. From level 2 on a replay
// does not prolong the life of a settled id, whose receipt may be in a file.
func (st *state) settledForGood(r *receipt) bool { return st.levelTwo() && r.pending.int() == 0 }

// remember keeps the receipt of an event with a replayed delivery, if it still
// exists, out of the order of settlement.
func (st *state) remember(e *eventRow) {
	r := st.receipts.ofEvent(e)
	if r == nil || st.settledForGood(r) {
		return
	}
	st.receipts.dequeue(r)
	r.pending = toUint24(r.pending.int() + 1)
	st.markReceipt(e.receipt, r)
}
