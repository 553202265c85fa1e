package importer

import (
	"cmp"
	"iter"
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

func (c contest) enters(s *model.Subscription) bool {
	_, enters := c.entrants[s.ID]
	return enters
}

// overlaps yields the overlaps with an entrant that decide between two receivers.
func (c contest) overlaps(yield func(routing.Overlap) bool) {
	all, imported := c.newSet(), c.newSet()
	for i := range c.subs {
		e, enters := c.entrants[c.subs[i].ID]
		if e.blocked {
			continue
		}
		older := imported
		if enters {
			older = all
			imported.Add(i)
		}
		for o := range older.Contests(i) {
			if !yield(o) {
				return
			}
		}
		all.Add(i)
	}
}

// firstOfOwn returns the first overlap without a group that a subscription of the target's own
// loses, or with orWins takes part in.
func (c contest) firstOfOwn(orWins bool) *routing.Overlap {
	counts := func(o routing.Overlap) bool { return orWins || !c.enters(o.Loser) }
	// The younger one loses a tie. A rank scores highest if all that it matches is exact.
	mayWin := func(younger, older routing.Rank) bool { return orWins || younger.Score(younger) > older.Score(0) }
	mayLose := func(younger, older routing.Rank) bool { return orWins || younger.Score(0) <= older.Score(older) }
	all, own, imported := c.newSet(), c.newSet(), c.newSet()
	for i := range c.subs {
		switch {
		case c.subs[i].GroupID != ungrouped:
			continue
		case c.enters(&c.subs[i]):
			if o := find(own.ContestsIf(i, mayWin), counts); o != nil {
				return o
			}
			imported.Add(i)
		case find(own.Contests(i), counts) != nil, find(imported.ContestsIf(i, mayLose), counts) != nil:
			return find(all.Contests(i), counts)
		default:
			own.Add(i)
		}
		all.Add(i)
	}
	return nil
}

func find(overlaps iter.Seq[routing.Overlap], fits func(routing.Overlap) bool) *routing.Overlap {
	for o := range overlaps {
		if fits(o) {
			return &o
		}
	}
	return nil
}

// suspects calls visit with all overlaps of each subscription that may be conflicts: those with the other
// server's, and ties with those with which it changes places. With rerouted, all without a group may be.
func (c contest) suspects(rerouted bool, visit func(int, iter.Seq[routing.Overlap])) {
	own, imported := c.newSet(), c.newSet()
	var residents, entrants []int
	for i := range c.subs {
		if e, enters := c.entrants[c.subs[i].ID]; !enters {
			own.Add(i)
			residents = append(residents, i)
		} else if !e.blocked {
			imported.Add(i)
			entrants = append(entrants, i)
		}
	}
	for _, i := range residents {
		visit(i, imported.Contests(i))
	}
	for _, i := range entrants {
		visit(i, own.Contests(i))
		if rerouted && c.subs[i].GroupID == ungrouped {
			visit(i, imported.Contests(i))
		}
	}
	c.overtaking(entrants, visit)
}

// overtaking sorts entrants from the target's order into the source's, by halves. Each is visited
// with its possible ties among those of the other half that it passes.
func (c contest) overtaking(entrants []int, visit func(int, iter.Seq[routing.Overlap])) {
	oldestFirst := func(a, b int) int { return c.entrants[c.subs[b].ID].age - c.entrants[c.subs[a].ID].age }
	if slices.IsSortedFunc(entrants, oldestFirst) {
		return
	}
	half := len(entrants) / 2
	middle := entrants[half]
	c.overtaking(entrants[:half], visit)
	c.overtaking(entrants[half:], visit)
	slices.SortFunc(entrants, oldestFirst)
	sweep := func(order iter.Seq2[int, int], firstHalf bool) {
		passed := c.newSet()
		for _, i := range order {
			if (i < middle) == firstHalf {
				visit(i, passed.ContestsIf(i, mayTie))
			} else {
				passed.Add(i)
			}
		}
	}
	sweep(slices.All(entrants), true)
	sweep(slices.Backward(entrants), false)
}

func mayTie(a, b routing.Rank) bool { return a == b }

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
