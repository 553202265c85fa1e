package outbox

import (
	"iter"
	"maps"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// LaneSurvey is what memory alone tells of a lane with pending deliveries.
type LaneSurvey struct {
	LaneKey
	Pending int
	// Retrying says that an attempt of its oldest delivery has failed.
	Retrying bool

	store *Store
	lane  *lane
}

// Survey yields the lanes of an account, or of all for "", in no order; a destination
// comes once for each event group that has it. It reads nothing from disk, and locks
// one partition at a time.
func (set *Set) Survey(account string) iter.Seq[LaneSurvey] {
	return func(yield func(LaneSurvey) bool) {
		partitions := model.Partitions
		if account != "" {
			partitions = 1 // an account has its own list
		}
		var found []LaneSurvey
		for _, s := range set.Stores() {
			for p := range partitions {
				found = s.survey(found[:0], account, p)
				for _, l := range found {
					if !yield(l) {
						return
					}
				}
			}
		}
	}
}

// survey appends the lanes of an account or, for "", those of a partition.
func (s *Store) survey(found []LaneSurvey, account string, partition int) []LaneSurvey {
	s.mu.Lock()
	defer s.mu.Unlock()
	lanes := maps.Values(s.st.lanes[partition])
	if account != "" {
		a := s.st.accounts[account]
		if a == nil {
			return found
		}
		lanes = maps.Keys(a.lanes)
	}
	for l := range lanes {
		if l.live() > 0 {
			s.st.sortLane(l)
			first := l.all.First() // parked deliveries were never tried
			found = append(found, LaneSurvey{LaneKey: l.key, Pending: l.live(), Retrying: first != nil && first.tried() > 0, store: s, lane: l})
		}
	}
	return found
}

// Oldest reads the first delivery of the lane; false: it has none any longer.
func (l LaneSurvey) Oldest() (d Delivery, ok bool, err error) {
	s := l.store
	var first rowCopy
	s.mu.Lock()
	if a := s.st.accounts[l.Account]; a != nil {
		_, ok = a.lanes[l.lane] // not after a restore
	}
	if ok = ok && l.lane.live() > 0; ok {
		first = s.st.oldest(l.lane)
	}
	s.mu.Unlock()
	if !ok {
		return d, false, nil
	}
	err = s.view(func(tx *bolt.Tx) (err error) {
		d, ok, err = first.complete(tx)
		return err
	})
	return d, ok, err
}
