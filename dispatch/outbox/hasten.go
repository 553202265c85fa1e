package outbox

import (
	"time"

	"example.com/belfry/fsm/model"
)

// MaxHasten is how many deliveries one Hasten selects, not counting the rest of their
// requests. It is part of the replicated rules.
const MaxHasten = 10_000

// Selection says which retries of a lane a Hasten is for.
type Selection uint8

// The selections. They are part of the log's format.
const (
	SelectListed Selection = iota // Hasten.IDs
	SelectNext                    // the one that would be due next
	SelectAll
)

// Urge is what a Hasten asks of the node that delivers.
type Urge uint8

// The urges. They are part of the log's format.
const (
	UrgeNone  Urge = iota
	UrgeWake       // end a Retry-After, and let an open circuit breaker probe at once
	UrgeProbe      // that, and release the lane if the next attempt succeeds
)

// Hasten is the command that makes scheduled retries of a lane due now. It needs feature
// level 2. Its answer is a Hastened.
type Hasten struct {
	At     time.Time // the proposer's clock
	Lane   LaneKey
	Select Selection
	Urge   Urge
	// IDs are for SelectListed, which includes what they wait for in Order.
	IDs   []string
	Order Order
	// From and Spare are for SelectAll: the Next of the previous command, and how soon
	// a retry must be due to be left alone.
	From  uint64
	Spare time.Duration
}

// Hastened is the answer to a Hasten.
type Hastened struct {
	// Pending counts the deliveries of the lane; with SelectListed, the listed ones.
	Pending int
	// Next is where SelectAll goes on; 0: it is complete.
	Next uint64
}

// hasten gives each selected request a due time of its own, just before the proposer's
// time. Log time would not do: it may be ahead of the clock that Take goes by.
//
// INV outbox-hasten-keeps-requests: a Hasten changes due times only, and those of a
// request together. So order, members and webhook-id stay as they are.
func (st *state) hasten(c *Hasten) (h Hastened, err *model.Error) {
	if !st.levelTwo() {
		return h, errLevelTwo()
	}
	st.clock(c.At)
	l := st.lanes[c.Lane.Partition][laneName{c.Lane.Account, c.Lane.Destination}]
	if l == nil {
		return h, nil
	}
	st.sortLane(l)
	var selected func(*row) bool
	selected, h.Pending = st.selector(l, c)
	turns, rows, before := map[when]int64{}, 0, unixNano(c.At)
	for _, r := range l.all.Rest() {
		if !r.scheduled() {
			continue
		}
		if c.Urge == UrgeProbe { // it goes before what is overdue
			before = min(before, r.when.dueAt())
		}
		if !selected(r) || r.attempt > MaxReplayAttempt {
			continue
		}
		if rows++; rows > MaxHasten {
			h.Next = st.place(r)
			break
		}
		if _, known := turns[r.when]; !known {
			turns[r.when] = int64(len(turns))
		}
	}
	st.reschedule(l, turns, before)
	if c.Urge != UrgeNone && h.Pending > 0 && st.watched[l.key.Partition] {
		st.urged[l.key] = max(st.urged[l.key], c.Urge)
		st.announce(l)
	}
	return h, nil
}

// scheduled reports whether the row has a due time.
func (r *row) scheduled() bool { return r.status == retryingNo && !r.stale() }

// selector returns which scheduled rows c selects, and Hastened.Pending.
func (st *state) selector(l *lane, c *Hasten) (selected func(*row) bool, pending int) {
	now := unixNano(c.At)
	switch c.Select {
	case SelectAll:
		return func(r *row) bool { return r.when.dueAt()-now > int64(c.Spare) && st.place(r) >= c.From }, l.live()
	case SelectNext:
		var next *row
		for _, r := range l.all.Rest() {
			if r.scheduled() && r.when.dueAt() > now && (next == nil || r.when.dueAt() < next.when.dueAt()) {
				next = r
			}
		}
		return func(r *row) bool { return r == next }, l.live()
	case SelectListed:
	}
	return st.listed(l, c)
}

// listed is the selector of SelectListed.
func (st *state) listed(l *lane, c *Hasten) (selected func(*row) bool, pending int) {
	ids := map[key]bool{}
	last, lastOfSlot := uint64(0), map[uint16]uint64{}
	for _, id := range c.IDs {
		k := deliveryKey(id)
		r := st.row(k)
		if st.laneHolding(r, k) != l || r != nil && r.stale() {
			continue
		}
		ids[k] = true
		if r == nil { // parked, so it has no ordering key
			x, _ := st.copyParked(k)
			last = max(last, x.seq)
			continue
		}
		last, lastOfSlot[r.slot] = max(last, st.place(r)), max(lastOfSlot[r.slot], st.place(r))
	}
	return func(r *row) bool {
		return ids[r.id] || c.Order == OrderStrict && st.place(r) < last ||
			c.Order == OrderKey && r.slot != 0 && st.place(r) < lastOfSlot[r.slot]
	}, len(ids)
}

// reschedule makes requests, given by their marks, due in turn before an instant.
func (st *state) reschedule(l *lane, turns map[when]int64, before int64) {
	const gap = 2 // ns; a Bundle adds 1
	first := max(1, before-gap*int64(len(turns)))
	for _, r := range l.all.Rest() {
		turn, ok := turns[r.when]
		if due := first + gap*turn; ok && r.scheduled() && due < r.when.dueAt() {
			r.when = retryAt(due)
			st.markRow(r)
			st.dirtyBytes += 64
			if r.flags&taken == 0 {
				st.offer(r, false)
			}
		}
	}
	l.tidy()
}

// Urged returns the lanes of watched partitions that a Hasten has urged since the last
// call. It takes no lock if there are none.
func (s *Store) Urged() map[LaneKey]Urge {
	if !s.urged.Load() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	urged := s.st.urged
	s.st.urged = map[LaneKey]Urge{}
	s.mirror()
	return urged
}
