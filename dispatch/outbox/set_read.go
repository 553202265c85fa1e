package outbox

import (
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/fsm/model"
)

// RememberedBefore is Store.Remembered over the groups that an account has left for home,
// a result of Home. Their ids are final, so the local replicas suffice. It goes by now,
// because the log time of such a group may stand still.
func (set *Set) RememberedBefore(home int, account, eventID string, now time.Time) (digest [16]byte, deliveries int, ok bool) {
	k := eventKey(account, eventID)
	for g, s := range set.Of(account) {
		if g >= home {
			break
		}
		s.mu.Lock()
		known := s.st.recall(k, max(s.st.lastAt, unixNano(now)))
		s.mu.Unlock()
		if known.ok {
			return known.digest, known.deliveries, true
		}
	}
	return digest, 0, false
}

// Event is Store.Event over all groups.
func (set *Set) Event(account, eventID string) (all []Delivery, err error) {
	for g, s := range set.Of(account) {
		ds, err := s.Event(account, eventID)
		if err != nil {
			return nil, err
		}
		all = append(all, inGroup(g, ds)...)
	}
	return all, nil
}

func inGroup(group int, ds []Delivery) []Delivery {
	for i := range ds {
		ds[i].Group = group
	}
	return ds
}

// Backlog returns the pending deliveries of an account, and of all accounts.
func (set *Set) Backlog(account string) (own, all int) {
	for _, s := range set.Of(account) {
		own += s.Backlog(account)
	}
	return own, sum(set.list(), (*Store).Pending)
}

// Share is how many pending deliveries each account may have when all together may have total: at least an
// equal part, and more where others need less than theirs. An account counts once for each group in which
// it has pending deliveries.
func (set *Set) Share(total int) int {
	var all flow.Spread
	for _, s := range set.list() {
		s.mu.Lock()
		all.Add(&s.st.spread)
		s.mu.Unlock()
	}
	return all.Share(total)
}

// Crowded reports whether all accounts together have reached a limit on pending deliveries, and an account its share of
// that. A limit of 0 is none.
func (set *Set) Crowded(account string, limit int) bool {
	own, all := set.Backlog(account)
	return limit > 0 && all >= limit && own >= set.Share(limit)
}

// PendingIn is Store.PendingIn over all groups. destinations is that of the group with
// the most, since they are usually the same in all.
func (set *Set) PendingIn(account string, keys []LaneKey) (destinations int, pending []int) {
	pending = make([]int, len(keys))
	for _, s := range set.Of(account) {
		n, each := s.PendingIn(account, keys)
		destinations = max(destinations, n)
		for i := range each {
			pending[i] += each[i]
		}
	}
	return destinations, pending
}

// Lanes is Store.Lanes of one group after the other, so a destination may come up more
// than once.
func (set *Set) Lanes(account string) (all []LaneBacklog, err error) {
	for _, s := range set.Of(account) {
		lanes, err := s.Lanes(account)
		if err != nil {
			return nil, err
		}
		all = append(all, lanes...)
	}
	return all, nil
}

// DeadLetter is Store.DeadLetter over all groups, with the number of the one that has it.
func (set *Set) DeadLetter(account, deliveryID string) (d event.DeadLetter, group int, err error) {
	for g, s := range set.Of(account) {
		if d, err = s.DeadLetter(account, deliveryID); model.CodeOf(err) != model.CodeNotFound {
			return d, g, err
		}
	}
	return d, 0, err
}

// DeadLetters is Store.DeadLetters over all groups. Letters of different groups that
// died in the same nanosecond stay on one page, even above the limit.
func (set *Set) DeadLetters(account string, f event.DeadFilter, before time.Time, limit int) (event.DeadPage, error) {
	var found []event.DeadLetter
	var next time.Time // some group has not looked at anything older
	for _, s := range set.Of(account) {
		page, err := s.DeadLetters(account, f, before, limit)
		if err != nil {
			return event.DeadPage{}, err
		}
		found = append(found, page.DeadLetters...)
		if page.Next.After(next) {
			next = page.Next
		}
	}
	slices.SortStableFunc(found, func(a, b event.DeadLetter) int { return b.DeadAt.Compare(a.DeadAt) })
	if limit > 0 && len(found) > limit && found[limit-1].DeadAt.After(next) {
		next = found[limit-1].DeadAt
	}
	return event.DeadPage{DeadLetters: slices.DeleteFunc(found, func(d event.DeadLetter) bool { return d.DeadAt.Before(next) }), Next: next}, nil
}
