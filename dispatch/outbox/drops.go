package outbox

import (
	"cmp"
	"context"
	"slices"

	"example.com/belfry/fsm/model"
)

// What Drops reads of a lane at a time.
const (
	dropsPage      = 500
	dropsPageBytes = 4 << 20
)

// Plan is changes of an account's configuration that have not been made yet.
type Plan struct {
	Account string // as events name it
	Changes []model.ObjectOutcome
	// Alive reports whether a subscription exists that an event was matched with at a config index.
	Alive func(channel, id string, matchedAt uint64) bool
	// Matching returns the subscriptions of its profile that match a delivery before the changes, and whether any
	// does after them. If it is nil, none does.
	Matching func(*Delivery) (before []string, after bool)
	// MaxLooks is how many deliveries are read at most. Those of a deleted profile are only counted.
	MaxLooks int
}

// Drops counts, for each change of a plan, the pending deliveries that it would make obsolete:
// all of a deleted profile, which are dropped, and elsewhere those that no subscription would want,
// which become dead letters. Each is counted once. all is false if some that may belong to a deleted
// subscription were not read.
func (set *Set) Drops(ctx context.Context, p Plan) (each []int, all bool) {
	c := dropCount{Plan: p, each: make([]int, len(p.Changes)), subscriptions: map[[2]string]int{}}
	profiles, used, edited := map[string]int{}, map[string]bool{}, false
	for i, o := range p.Changes {
		if o.After != nil {
			continue
		}
		switch x := o.Before.(type) {
		case model.Profile:
			profiles[Target{ProfileID: x.ID}.Destination()] = i
		case model.Subscription:
			c.subscriptions[[2]string{x.Channel, x.ID}] = i
			used[Target{ProfileID: x.ProfileID}.Destination()] = true
			edited = edited || x.UpdatedIndex != x.CreatedIndex // its deliveries stay with a former profile
		}
	}
	type storedLane struct {
		LaneBacklog
		store *Store
		rank  int
	}
	var lanes []storedLane
	for _, s := range set.Of(p.Account) {
		for _, l := range s.backlogs(p.Account) {
			switch i, deleted := profiles[l.Destination]; {
			case deleted:
				c.each[i] += l.Pending
			case used[l.Destination]:
				lanes = append(lanes, storedLane{l, s, 0})
			case edited:
				lanes = append(lanes, storedLane{l, s, 1})
			}
		}
	}
	slices.SortFunc(lanes, func(a, b storedLane) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.Pending, b.Pending))
	})
	for _, l := range lanes {
		if !c.lane(ctx, l.store, l.LaneKey) {
			return c.each, false
		}
	}
	return c.each, true
}

// backlogs are all lanes of an account, without their Oldest.
func (s *Store) backlogs(account string) (out []LaneBacklog) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.st.accounts[account]; a != nil {
		for l := range a.lanes {
			out = append(out, LaneBacklog{LaneKey: l.key, Pending: l.live()})
		}
	}
	return out
}

type dropCount struct {
	Plan
	each          []int
	subscriptions map[[2]string]int // the deleted ones, by channel and id, with their changes
}

// lane counts the deliveries of a lane, and reports whether it has read all.
func (c *dropCount) lane(ctx context.Context, s *Store, k LaneKey) bool {
	for after := (Position{}); ctx.Err() == nil; {
		qs, err := s.Peek(k, after, dropsPage, dropsPageBytes)
		if err != nil || len(qs) == 0 {
			return err == nil
		}
		for i := range qs {
			if c.MaxLooks--; c.MaxLooks < 0 {
				return false
			}
			c.delivery(&qs[i].Delivery)
		}
		after = qs[len(qs)-1].Position
	}
	return false
}

func (c *dropCount) delivery(d *Delivery) {
	deleted := func(id string) bool {
		_, is := c.subscriptions[[2]string{d.Event.Channel, id}]
		return is
	}
	ids := slices.DeleteFunc(slices.Clone(d.Target.SubscriptionIDs), func(id string) bool { return !c.Alive(d.Event.Channel, id, d.ConfigIndex) })
	if slices.ContainsFunc(ids, func(id string) bool { return !deleted(id) }) {
		return
	}
	if c.Matching != nil {
		before, after := c.Matching(d)
		if after {
			return
		}
		ids = append(ids, before...)
	}
	if i := slices.IndexFunc(ids, deleted); i >= 0 {
		c.each[c.subscriptions[[2]string{d.Event.Channel, ids[i]}]]++
	}
}
