package outbox

import (
	"context"
	"slices"
	"time"
)

// Hasten proposes c, stamped by now, in the groups in which this node knows of pending
// deliveries of the lane, as often as it takes. It returns the sum of Hastened.Pending.
func (set *Set) Hasten(ctx context.Context, now func() time.Time, c Hasten) (pending int, err error) {
	for g, s := range set.Of(c.Lane.Account) {
		if !s.hasLane(c.Lane) {
			continue
		}
		var h Hastened
		for more := true; more; more = c.Select == SelectAll && h.Next > 0 {
			c.At, c.From = now(), h.Next
			_, answer, err := set.Proposer(g).Propose(ctx, Encode(&c))
			if err != nil {
				return pending, err
			}
			if h, err = decodeHastened(answer); err != nil {
				return pending, err
			}
		}
		pending += h.Pending
	}
	return pending, nil
}

// DueAfter returns the lanes of a group that have a retry which is due after t.
func (set *Set) DueAfter(group int, t time.Time) (lanes []LaneKey) {
	s, after := set.Store(group), unixNano(t)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range s.st.accounts {
		for l := range a.lanes {
			if slices.ContainsFunc(l.all.Rest(), func(r *row) bool { return r.scheduled() && r.when.dueAt() > after }) {
				lanes = append(lanes, l.key)
			}
		}
	}
	return lanes
}

// Delivery is Store.Delivery over all groups, for deliveries of one account.
func (set *Set) Delivery(account, id string) (Delivery, bool, error) {
	for g, s := range set.Of(account) {
		if d, ok, err := s.Delivery(id); err != nil || ok && d.Event.Account == account {
			d.Group = g
			return d, ok, err
		}
	}
	return Delivery{}, false, nil
}
