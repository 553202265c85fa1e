package importer

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// ungrouped is the group of subscriptions without one, where they compete on either server.
const ungrouped = "\x00"

// contest has the subscriptions of a channel as the target would have them, oldest first.
type contest struct {
	channel string
	subs    []model.Subscription
	// entrants are those that are as on the source, by id. The others are the target's own.
	entrants map[string]entrant
}

type entrant struct {
	age     int  // on the source; the newest has 0
	blocked bool // its profile is missing
}

// withUngrouped returns a contest in which the subscriptions without a group compete too.
func (c contest) withUngrouped() contest {
	c.subs = slices.Clone(c.subs)
	for i := range c.subs {
		c.subs[i].GroupID = cmp.Or(c.subs[i].GroupID, ungrouped)
	}
	return c
}

func (c contest) newSet() *routing.Set { return routing.NewSet(c.subs, model.RoutingAll) }

// overlaps yields the overlaps that decide between two receivers, among the subscriptions that
// count. Of each pair at least one is an entrant, or with ofOwn the target's own.
func (c contest) overlaps(ofOwn bool, counts func(*model.Subscription) bool) iter.Seq[routing.Overlap] {
	return func(yield func(routing.Overlap) bool) {
		all, wanted := c.newSet(), c.newSet()
		for i := range c.subs {
			if !counts(&c.subs[i]) {
				continue
			}
			older := wanted
			if _, enters := c.entrants[c.subs[i].ID]; enters != ofOwn {
				older = all
				wanted.Add(i)
			}
			for o := range older.Contests(i) {
				if !yield(o) {
					return
				}
			}
			all.Add(i)
		}
	}
}

// suspects returns, for each subscription, sets with all that it may conflict with: those of the
// other server, and those with which it changes places. With rerouted, all without a group may.
func (c contest) suspects(rerouted bool) [][]*routing.Set {
	own, imported, early, late := c.newSet(), c.newSet(), c.newSet(), c.newSet()
	sets := make([][]*routing.Set, len(c.subs))
	newest, oldest := math.MaxInt, 0
	for i := range c.subs {
		switch e, enters := c.entrants[c.subs[i].ID]; {
		case e.blocked:
		case !enters:
			own.Add(i)
			sets[i] = append(sets[i], imported)
		default:
			imported.Add(i)
			if sets[i] = append(sets[i], own); rerouted && c.subs[i].GroupID == ungrouped {
				sets[i] = append(sets[i], imported)
			}
			if newest = min(newest, e.age); e.age > newest {
				late.Add(i)
				sets[i] = append(sets[i], early)
			}
		}
	}
	for i, s := range slices.Backward(c.subs) {
		if e, enters := c.entrants[s.ID]; enters && !e.blocked {
			if oldest = max(oldest, e.age); e.age < oldest {
				early.Add(i)
				sets[i] = append(sets[i], late)
			}
		}
	}
	return sets
}

// tied reports whether age decides some of the events of a pair.
func tied(o routing.Overlap) bool {
	for _, pair := range [][]model.Subscription{{*o.Winner, *o.Loser}, {*o.Loser, *o.Winner}} {
		for x := range routing.Overlaps(pair, model.RoutingAll) {
			if x.Why == routing.Rank(0).Why(0) {
				return true
			}
		}
	}
	return false
}
