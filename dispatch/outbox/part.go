package outbox

import (
	"slices"

	"example.com/belfry/dispatch/outbox/idfile"
	"example.com/belfry/fsm/datafile"
)

// From feature level 2 on an event id is remembered while a delivery of its
// event is pending and then until log time reaches its end, unless there are
// too many ids. Settled ids are grouped into parts, in the order in which they
// were settled. Only part and end decide whether an id is known; whether its
// receipt is in the table or in a file of the part is up to each node, see
// spill.go.
//
// INV outbox-answers-deterministic: what Apply answers does not depend on where
// a receipt is.

const (
	// partsPerWindow and partsPerLimit divide the idempotency window and the
	// limit on ids into parts. A part is kept until its youngest id ends, so
	// this is how much longer than needed ids may be kept, and how many go at
	// once.
	partsPerWindow = 12
	partsPerLimit  = 16
	// maxParts bounds the number of parts when windows of very different
	// lengths meet.
	maxParts = 64
	// MaxIdempotencyWindow is the longest time an id is remembered, whatever
	// the command asks for.
	MaxIdempotencyWindow = 720 * 60 * 60 * 1e9
)

// part is a group of ids that were settled one after another. Fields without a
// comment are replicated.
type part struct {
	first uint64 // order of its first id; it ends where the next part begins
	began int64  // log time
	since int64  // the same by the proposer's clock, for display
	end   int64  // log time at which the last of them ends
	count int
	sum   uint64 // over all ids ever added, expired ones included

	files []*idfile.File // local: the ids that are not in the table
}

// idParts are the settled ids from feature level 2 on, and their limits.
type idParts struct {
	list  []*part // the oldest first
	count int     // of all parts
	set   int     // by Remember; 0: Limits.EventIDs
	// cutUntil is the log time until which ids may be missing because of the
	// limit on their number; 0: it was never reached.
	cutUntil int64
	stamp    int64 // the proposer's clock in the command being applied

	// What the next flush looks at.
	dirty map[uint64]*part // by first; nil: dropped
	files []fileMove
}

// fileMove is a file that was added or removed since the last flush.
type fileMove struct {
	file *idfile.File
	part uint64
	went bool
}

// idLimit is how many settled ids are kept.
func (st *state) idLimit() int {
	if st.parts.set > 0 {
		return st.parts.set
	}
	return st.limits.EventIDs
}

// partSum is what a settled id adds to the checksum of its part.
func partSum(r *receipt) uint64 {
	return mix(r.key.Half() ^ mix(r.digest.Half()^mix(uint64(r.forgetAt)^uint64(r.count.int())<<40))) //nolint:gosec // the bits are meant
}

// enter adds a receipt that was just queued to the youngest part, or begins a
// new one.
func (st *state) enter(r *receipt, now int64) {
	ps := &st.parts
	var p *part
	if n := len(ps.list); n > 0 {
		p = ps.list[n-1]
		over := p.count >= max(1, st.idLimit()/partsPerLimit) || now-p.began >= (p.end-p.began)/partsPerWindow
		if over && n < maxParts {
			p = nil
		}
	}
	if p == nil {
		p = &part{first: r.order, began: now, since: ps.stamp}
		ps.list = append(ps.list, p)
	}
	p.count++
	ps.count++
	p.end = max(p.end, r.forgetAt)
	p.sum += partSum(r)
	ps.dirty[p.first] = p
}

// dropParts drops expired parts, and the oldest ones while there are too many
// ids. It runs only when a command begins, so that what its first event knew,
// its last one knows.
//
// INV outbox-receipts-bounded.
func (st *state) dropParts() {
	ps := &st.parts
	kept := ps.list[:0]
	for i, p := range ps.list {
		over := p.end <= st.lastAt
		if !over && ps.count > st.idLimit() {
			over = true
			ps.cutUntil = max(ps.cutUntil, p.end)
		}
		if !over {
			kept = append(kept, p)
			continue
		}
		end := st.nextOrder
		if i+1 < len(ps.list) {
			end = ps.list[i+1].first
		}
		st.dropPart(p, end)
	}
	clear(ps.list[len(kept):])
	ps.list = kept
}

// dropPart forgets the ids of a part: all with an order below end.
func (st *state) dropPart(p *part, end uint64) {
	rs := &st.receipts
	for ref := rs.oldest; ref != 0; {
		r := rs.get(ref)
		next := r.younger
		if r.order >= end {
			break
		}
		if r.order >= p.first {
			st.forget(ref, r)
		}
		ref = next
	}
	for _, f := range p.files {
		st.parts.files = append(st.parts.files, fileMove{file: f, part: p.first, went: true})
	}
	p.files = nil
	st.parts.count -= p.count
	st.parts.dirty[p.first] = nil
}

// recalled is what is known of an event id, if it is remembered.
type recalled struct {
	digest     key // of the event's content
	deliveries int
	ok         bool
}

// inTable looks up an id among the receipts in the table.
func (st *state) inTable(k key, now int64) recalled {
	if _, r := st.receipts.of(k); r != nil && r.valid(now) {
		return recalled{digest: r.digest, deliveries: r.count.int(), ok: true}
	}
	return recalled{}
}

// recall looks up an id in the table and the files, and may read the disk. If a
// file is damaged the process ends: a guess could differ from the answer of the
// other replicas.
func (st *state) recall(k key, now int64) recalled {
	if known := st.inTable(k, now); known.ok {
		return known
	}
	for _, p := range slices.Backward(st.parts.list) {
		for _, f := range p.files {
			switch rec, found, err := f.Find((*[16]byte)(&k), now); {
			case err != nil:
				panic("the remembered event ids cannot be read: " + datafile.Suspect(err).Error())
			case found:
				return recalled{digest: key(rec.Digest), deliveries: int(rec.Count), ok: true}
			}
		}
	}
	return recalled{}
}

// again is recall for a command that has already looked the id up: since then
// ids were added to the table and, below level 2, some may have gone.
func (st *state) again(k key, before recalled, now int64) recalled {
	if before.ok && st.levelTwo() {
		return before
	}
	return st.inTable(k, now)
}

// remembered is how many event ids are remembered.
func (st *state) remembered() int {
	if !st.levelTwo() {
		return st.receipts.Len()
	}
	return st.receipts.Len() - st.receipts.settled + st.parts.count
}
