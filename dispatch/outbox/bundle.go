package outbox

import (
	"slices"

	"example.com/belfry/dispatch/event"
)

// bundle assigns deliveries to one request.
//
// INV outbox-bundle-undivided: the members of a bundle share a mark, so Take
// keeps them together. Retries that are due at the same instant, such as the
// parts of one batch, may share it too: the webhook-id tells them apart. A
// bundle with a member that changed since it was taken is refused whole.
func (st *state) bundle(b *Bundle) Verdict {
	// INV outbox-owner-settles: only the owner of the partition's current
	// epoch.
	if b.Epoch != st.claims[b.Partition].Epoch {
		return Fenced
	}
	ids := make([]key, len(b.Members))
	mark, again := unassigned, false
	for i := range b.Members {
		ids[i] = deliveryKey(b.Members[i].DeliveryID)
		// The webhook id plays no part here: replicas differ in whether they
		// have it in memory.
		r := st.row(ids[i])
		l := st.laneHolding(r, ids[i])
		have := unassigned
		if r != nil {
			have, again = r.when, again || r.status == retryingNo
		}
		switch {
		case l == nil || r != nil && r.stale():
			return Superseded
		case l.key.Partition != b.Partition:
			return st.elsewhere(l)
		case have.mark() != b.Members[i].Mark:
			return Superseded
		}
		mark = max(mark, have)
	}
	if again {
		mark = retryAt(mark.dueAt() + 1) // 1 ns later, so that the mark is another one
	} else {
		mark = bundledAs(st.nextSeq)
		st.nextSeq++
	}
	for _, id := range ids {
		r := st.row(id)
		if r == nil {
			place, _ := st.depot.Place(id)
			r = st.unpark(place)
		}
		st.assign(r, mark, b.WebhookID)
	}
	return Settled
}

// laneHolding returns the lane of a delivery, parked or not; r is its row, if
// it has one. nil: there is no such delivery.
func (st *state) laneHolding(r *row, id key) *lane {
	if r != nil {
		return r.lane
	}
	if place, ok := st.depot.Place(id); ok {
		return st.depot.lanes[st.depot.At(place).lane]
	}
	return nil
}

// assign makes a row a member of a request. If the dispatcher has taken it, it
// stays taken.
func (st *state) assign(r *row, mark when, webhookID string) {
	r.when = mark
	st.setTrace(r, webhookID, nil)
	st.markRow(r)
	st.dirtyBytes += 64
	if r.flags&taken == 0 {
		st.offer(r, false)
	}
	r.lane.tidy()
}

// Frontier marks the deliveries of a lane that a previous owner may have sent
// without a record: alone in a request, whose webhook-id is the delivery's own
// id. The zero Frontier holds none.
type Frontier struct {
	seq uint64
	at  int64
}

// Holds reports whether a previous owner may have sent the delivery alone.
func (f Frontier) Holds(d *Delivery) bool {
	switch {
	case d.WebhookID != "":
		return false // it is on record
	case d.Status == event.StatusRetrying: // replayed, and died without an attempt
		return unixNano(d.SeriesAt) <= f.at
	}
	return d.Seq <= f.seq
}

// Frontier returns the frontier of a lane whose previous owner had at most n
// deliveries at a time. It covers the n oldest and everything replayed until
// now, and looks at no more than n deliveries.
func (s *Store) Frontier(k LaneKey, n int) Frontier {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.st.lanes[k.Partition][laneName{k.Account, k.Destination}]
	if l == nil {
		return Frontier{}
	}
	return Frontier{seq: s.st.untried(l, n), at: s.st.lastAt}
}

// untried is the sequence number of the n-th delivery of a lane that is in no
// request on record, or of the last such delivery.
func (st *state) untried(l *lane, n int) uint64 {
	if n >= l.live() {
		return st.nextSeq - 1
	}
	st.sortLane(l)
	var seqs []uint64
	for _, r := range l.all.Rest() {
		if len(seqs) == n {
			break
		}
		if !r.stale() && r.unassigned() {
			seqs = append(seqs, r.seq)
		}
	}
	inMemory := len(seqs)
	for _, place := range l.parked.places[l.parked.head:] {
		if len(seqs)-inMemory == n {
			break
		}
		if p := st.depot.At(place); p.seq() != 0 {
			seqs = append(seqs, p.seq())
		}
	}
	slices.Sort(seqs)
	switch {
	case len(seqs) == 0:
		return 0
	case len(seqs) < n:
		return seqs[len(seqs)-1]
	}
	return seqs[n-1]
}
