package outbox

import (
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

// GroupMask is a set of event groups.
type GroupMask uint32

// Has reports whether the group is in the set.
func (m GroupMask) Has(group int) bool { return m&(1<<group) != 0 }

// With returns the set with the group.
func (m GroupMask) With(group int) GroupMask { return m | 1<<group }

// Take is Store.Take for a lane that may have deliveries in several groups. It takes from
// the oldest group that has any to hand out, among those in which the caller has claimed
// the partition. So a Batch is of one group, where it must be settled or released.
//
// INV outbox-order-across-groups: with OrderStrict a delivery is handed out only when its lane is
// empty for good in the groups that the account has left, with OrderKey when its key is. A dead
// letter replayed there goes next, once what is taken of a later group has come back.
func (set *Set) Take(k LaneKey, now time.Time, o TakeOptions, claimed GroupMask) (Batch, error) {
	var none Batch
	for g, s := range set.Of(k.Account) {
		if !claimed.Has(g) {
			continue
		}
		var b Batch
		var err error
		//mutant:order-not-across-groups
		if o.Order == OrderNone || len(set.list()) == 1 {
			b, err = s.Take(k, now, o)
		} else {
			b, err = set.takeInOrder(g, k, now, o)
		}
		b.Held, b.Waits = b.Held || none.Held, b.Waits || none.Waits
		if b.NextAt.IsZero() || !none.NextAt.IsZero() && none.NextAt.Before(b.NextAt) {
			b.NextAt = none.NextAt
		}
		if err != nil || len(b.Deliveries) > 0 || b.More {
			inGroup(g, b.Deliveries)
			return b, err
		}
		none = b
	}
	return none, nil
}

// takeInOrder takes from one group while it holds the locks of all that the account has.
// Only here is more than one held, in the order of their numbers.
func (set *Set) takeInOrder(group int, k LaneKey, now time.Time, o TakeOptions) (Batch, error) {
	own := set.Store(group)
	if !own.hasLane(k) {
		return Batch{}, nil
	}
	if group > set.Home(k.Account) { // an earlier group may have more than this node has applied
		return Batch{Waits: true}, nil
	}
	t := taking{now: unixNano(now), o: o}
	locked := make([]*Store, 0, model.MaxEventGroups)
	for g, s := range set.Of(k.Account) {
		s.mu.Lock()
		locked = append(locked, s)
		switch l := s.st.laneFor(k, o.Order); {
		case l == nil:
		case g < group:
			t.others.earlier = append(t.others.earlier, l)
		case g > group:
			t.others.later = append(t.others.later, l)
		}
	}
	b := t.from(own.st, k)
	copies := t.copies(nil)
	for _, s := range locked {
		s.mu.Unlock()
	}
	return own.handOut(b, t.rows, copies)
}

func (s *Store) hasLane(k LaneKey) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.st.lanes[k.Partition][laneName{k.Account, k.Destination}] != nil
}

// otherGroups are the lanes that a destination has in other event groups.
type otherGroups struct{ earlier, later []*lane }

// holdLane reports whether a lane with OrderStrict has to wait for them.
func (o *otherGroups) holdLane() bool {
	return len(o.earlier) > 0 || slices.ContainsFunc(o.later, func(l *lane) bool { return l.out > 0 })
}

// holdKey reports whether a chain of a lane with OrderKey has to wait for them.
func (o *otherGroups) holdKey(slot uint16) bool {
	for _, l := range o.earlier {
		if l.chains[slot] != nil {
			return true
		}
	}
	for _, l := range o.later {
		if c := l.chains[slot]; c != nil && c.First().flags&taken != 0 {
			return true
		}
	}
	return false
}

func (l *lane) deferKey(slot uint16) {
	if l.deferred == nil {
		l.deferred = map[uint16]struct{}{}
	}
	l.deferred[slot] = struct{}{}
}

// resume queues the fronts of deferred chains that no longer have to wait.
func (t *taking) resume() {
	for slot := range t.lane.deferred {
		if t.others.holdKey(slot) {
			continue
		}
		delete(t.lane.deferred, slot)
		if c := t.lane.chains[slot]; c != nil && c.First().flags&taken == 0 {
			t.st.offer(c.First(), true)
		}
	}
}

// Release returns deliveries that Take has handed out to their lanes.
func (set *Set) Release(ds []Delivery) {
	ids := make([]string, 0, len(ds))
	for i := range ds {
		ids = append(ids, ds[i].ID)
		if i == len(ds)-1 || ds[i+1].Group != ds[i].Group {
			set.Store(ds[i].Group).Release(ids...)
			ids = ids[:0]
		}
	}
}
