package outbox

import (
	"math"
	"time"

	bolt "go.etcd.io/bbolt"
)

// OldestPending returns when the delivery that has been pending for the longest
// time was accepted or, if that was later, replayed. It is zero when none is
// pending. The cost grows with the number of destinations, not of deliveries.
func (s *Store) OldestPending() (since time.Time, err error) {
	copied := s.oldestOfAll()
	if copied == nil {
		return time.Time{}, nil
	}
	err = s.view(func(tx *bolt.Tx) error {
		d, ok, err := copied.complete(tx)
		if !ok {
			return err // without one, it was resolved meanwhile
		}
		since = d.AcceptedAt
		if d.SeriesAt.After(since) {
			since = d.SeriesAt
		}
		return nil
	})
	return since, err
}

func (s *Store) oldestOfAll() *rowCopy {
	s.mu.Lock()
	defer s.mu.Unlock()
	var first *lane
	best := uint64(math.MaxUint64)
	for p := range s.st.lanes {
		for _, l := range s.st.lanes[p] {
			if l.live() == 0 {
				continue
			}
			if at := s.st.firstPlace(l); at < best {
				first, best = l, at
			}
		}
	}
	if first == nil {
		return nil
	}
	x := s.st.oldest(first)
	return &x
}

// firstPlace is the place of the first delivery of a lane, which has some.
func (st *state) firstPlace(l *lane) uint64 {
	st.sortLane(l)
	first := uint64(math.MaxUint64)
	if r := l.all.First(); r != nil {
		first = st.place(r)
	}
	if p, _ := st.firstParked(l); p != nil {
		first = min(first, p.seq())
	}
	return first
}
