package outbox

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

// maxPeeks is how often Peek starts over because deliveries were resolved and flushed
// while it read them.
const maxPeeks = 3

// Position is a point in the order of a lane in one event group. It is the same on every
// replica, and whatever joins the lane later, by a replay too, is behind it. The zero
// Position is before the first delivery.
type Position struct {
	Place uint64
	// At is the log time at which the delivery joined the lane, in Unix ns. A cluster that
	// was restored from a backup uses places again, but at later times.
	At int64
}

// Covers reports whether q is at or before p.
func (p Position) Covers(q Position) bool { return q.Place <= p.Place && q.At <= p.At }

// Cursor has a Position for each event group.
type Cursor [model.MaxEventGroups]Position

// Queued is a pending delivery with its Position.
type Queued struct {
	Delivery
	Position Position
}

// Peek returns the pending deliveries of a lane that come after a position, whether or not
// they are due or taken: at most limit, and about maxBytes of payload. It takes nothing, so
// any replica can answer.
//
// INV outbox-peek-gapless: the position of a returned delivery covers no pending one but
// those returned before it and those that after covers.
func (s *Store) Peek(k LaneKey, after Position, limit, maxBytes int) ([]Queued, error) {
	return s.peek(k, stretch{after, math.MaxUint64, limit, maxBytes})
}

// Covered returns the oldest pending deliveries of a lane that a position covers, within
// the limits of Peek.
func (s *Store) Covered(k LaneKey, by Position, limit, maxBytes int) ([]Delivery, error) {
	qs, err := s.peek(k, stretch{Position{}, by.Place, limit, maxBytes})
	ds := make([]Delivery, 0, len(qs))
	for i := range qs {
		if by.Covers(qs[i].Position) {
			ds = append(ds, qs[i].Delivery)
		}
	}
	return ds, err
}

// stretch is a part of a lane.
type stretch struct {
	after           Position
	last            uint64 // place
	limit, maxBytes int
}

func (s *Store) peek(k LaneKey, x stretch) ([]Queued, error) {
	for range maxPeeks {
		s.mu.Lock()
		copies, passed := s.st.peek(k, x)
		s.mu.Unlock()
		ds, err := s.fill(copies)
		if err != nil {
			return nil, err
		}
		if len(ds) < len(copies) {
			continue
		}
		qs := make([]Queued, len(ds))
		for i, d := range ds {
			c := &copies[i]
			qs[i] = Queued{d, Position{max(d.Seq, c.p.series.pos), cmp.Or(c.p.series.at, c.event.acceptedAt)}}
		}
		if slices.ContainsFunc(qs[:passed], func(q Queued) bool { return !x.after.Covers(q.Position) }) {
			x.after = Position{} // it is from before a restore
			return s.peek(k, x)
		}
		return qs[passed:], nil
	}
	return nil, errors.New("outbox: pending deliveries are missing from the file")
}

// peek merges the rows and the parked deliveries of a stretch. The result
// begins with the last one of either kind before the stretch; passed counts those.
func (st *state) peek(k LaneKey, x stretch) (copies []rowCopy, passed int) {
	l := st.lanes[k.Partition][laneName{k.Account, k.Destination}]
	if l == nil {
		return nil, 0
	}
	rows, parked := st.rowWalk(l), st.parkedWalk(l)
	for _, w := range []*laneWalk{rows, parked} {
		w.seek(x.after.Place)
		if w.next > 0 {
			c, _ := w.read(w.next - 1)
			copies = append(copies, c)
		}
	}
	for passed = len(copies); len(copies)-passed < x.limit && x.maxBytes > 0; {
		w := rows
		if r, p := rows.front(), parked.front(); r == 0 || p != 0 && p < r {
			w = parked
		}
		if place := w.front(); place == 0 || place > x.last {
			break
		}
		c, size := w.read(w.next)
		w.next++
		copies, x.maxBytes = append(copies, c), x.maxBytes-size
	}
	return copies, passed
}

// laneWalk reads a list of deliveries that is sorted by place, but has gaps.
type laneWalk struct {
	next, end int
	place     func(i int) uint64 // 0: a gap
	read      func(i int) (_ rowCopy, payloadBytes int)
}

func (st *state) rowWalk(l *lane) *laneWalk {
	st.sortLane(l)
	rows := l.all.Rest()
	return &laneWalk{
		end: len(rows),
		place: func(i int) uint64 {
			if rows[i].stale() {
				return 0
			}
			return st.place(rows[i])
		},
		read: func(i int) (rowCopy, int) { return st.copyRow(rows[i]), rows[i].ev.size.int() },
	}
}

func (st *state) parkedWalk(l *lane) *laneWalk {
	places := l.parked.places[l.parked.head:]
	return &laneWalk{
		end:   len(places),
		place: func(i int) uint64 { return st.depot.At(places[i]).seq() },
		read: func(i int) (rowCopy, int) {
			p := st.depot.At(places[i])
			c, _ := st.copyParked(p.id)
			return c, p.size.int()
		},
	}
}

// front skips gaps and returns the place of the next delivery; 0: there is none.
func (w *laneWalk) front() uint64 {
	for ; w.next < w.end; w.next++ {
		if p := w.place(w.next); p != 0 {
			return p
		}
	}
	return 0
}

// seek moves right behind the last delivery at or before a place, by bisection.
func (w *laneWalk) seek(place uint64) {
	for high := w.end; w.next < high; {
		middle := (w.next + high) / 2
		upper := laneWalk{next: middle, end: high, place: w.place}
		if p := upper.front(); p != 0 && p <= place {
			w.next = upper.next + 1
		} else {
			high = middle
		}
	}
}

// Peek is Store.Peek in the oldest event group that has deliveries after the cursor. It
// does not look beyond the account's Home: this node may lack some of an earlier group.
func (set *Set) Peek(k LaneKey, after *Cursor, limit, maxBytes int) ([]Queued, error) {
	home := set.Home(k.Account)
	for g, s := range set.Of(k.Account) {
		if g > home {
			break
		}
		qs, err := s.Peek(k, after[g], limit, maxBytes)
		for i := range qs {
			qs[i].Group = g
		}
		if err != nil || len(qs) > 0 {
			return qs, err
		}
	}
	return nil, nil
}

// Await returns a channel that gets a value when a delivery joins a lane, and after
// patience at the latest: it misses groups that are added or restored meanwhile.
func (set *Set) Await(k LaneKey, patience time.Duration) (_ <-chan struct{}, stop func()) {
	joined := make(chan struct{}, 1)
	timer := time.AfterFunc(patience, func() { signal(joined) })
	for _, s := range set.Of(k.Account) {
		s.mu.Lock()
		s.st.awaited[k] = append(s.st.awaited[k], joined)
		s.mu.Unlock()
	}
	return joined, func() {
		timer.Stop()
		for _, s := range set.Of(k.Account) {
			s.mu.Lock()
			rest := slices.DeleteFunc(s.st.awaited[k], func(c chan struct{}) bool { return c == joined })
			s.st.awaited[k] = rest
			if len(rest) == 0 {
				delete(s.st.awaited, k)
			}
			s.mu.Unlock()
		}
	}
}

// wakeAwaiting ends every Await of a lane.
func (st *state) wakeAwaiting(l *lane) {
	if waiting, ok := st.awaited[l.key]; ok {
		for _, joined := range waiting {
			signal(joined)
		}
		delete(st.awaited, l.key)
	}
}
