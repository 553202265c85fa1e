package importer

import (
	"cmp"
	"iter"
	"slices"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// ungrouped is the group ID that subscriptions without a group are given while they are compared, if they
// compete for events on either server.
const ungrouped = "\x00"

// mergedChannel holds the subscriptions that one channel of the target would have after the import, oldest
// first. Each is either imported, which means that it matches the source's, or local to the target.
type mergedChannel struct {
	channel string
	subs    []model.Subscription
	// imported has the imported subscriptions by ID. All others in subs are local.
	imported map[string]importedSub
}

// importedSub is what the overlap checks need to know about an imported subscription.
type importedSub struct {
	age     int  // its position in the source's list; the newest has 0
	blocked bool // it cannot be created, because its profile is missing on the target
}

// withUngrouped returns a copy of c in which the subscriptions without a group form one group, so that they
// compete with each other.
func (c mergedChannel) withUngrouped() mergedChannel {
	c.subs = slices.Clone(c.subs)
	for i := range c.subs {
		c.subs[i].GroupID = cmp.Or(c.subs[i].GroupID, ungrouped)
	}
	return c
}

func (c mergedChannel) newSet() *routing.Set { return routing.NewSet(c.subs, model.RoutingAll) }

func (c mergedChannel) isImported(s *model.Subscription) bool {
	_, isImported := c.imported[s.ID]
	return isImported
}

// overlaps yields the overlaps between subscriptions with different profiles, of which at least one is
// imported. It skips blocked subscriptions.
func (c mergedChannel) overlaps(yield func(routing.Overlap) bool) {
	all, imported := c.newSet(), c.newSet()
	for i := range c.subs {
		e, isImported := c.imported[c.subs[i].ID]
		if e.blocked {
			continue
		}
		older := imported
		if isImported {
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

// firstLocalOverlap returns the first overlap between ungrouped subscriptions that a local subscription
// loses, or nil. With includeWins, an overlap that a local subscription wins counts too.
func (c mergedChannel) firstLocalOverlap(includeWins bool) *routing.Overlap {
	counts := func(o routing.Overlap) bool { return includeWins || !c.isImported(o.Loser) }
	// The younger one loses a tie. A rank scores highest if all that it matches is exact.
	mayWin := func(younger, older routing.Rank) bool { return includeWins || younger.Score(younger) > older.Score(0) }
	mayLose := func(younger, older routing.Rank) bool { return includeWins || younger.Score(0) <= older.Score(older) }
	all, local, imported := c.newSet(), c.newSet(), c.newSet()
	for i := range c.subs {
		switch {
		case c.subs[i].GroupID != ungrouped:
			continue
		case c.isImported(&c.subs[i]):
			if o := find(local.ContestsIf(i, mayWin), counts); o != nil {
				return o
			}
			imported.Add(i)
		case find(local.Contests(i), counts) != nil, find(imported.ContestsIf(i, mayLose), counts) != nil:
			return find(all.Contests(i), counts)
		default:
			local.Add(i)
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

// visitPossibleConflicts calls visit with the index of a subscription and those of its overlaps that may be
// conflicts, possibly several times for one subscription. These are the overlaps between a local and an
// imported subscription, and the ties between imported ones whose order differs on the two servers. If
// rerouted is set, ungrouped subscriptions compete on only one server, so all their overlaps are visited.
func (c mergedChannel) visitPossibleConflicts(rerouted bool, visit func(int, iter.Seq[routing.Overlap])) {
	local, imported := c.newSet(), c.newSet()
	var localIndexes, importedIndexes []int
	for i := range c.subs {
		if e, isImported := c.imported[c.subs[i].ID]; !isImported {
			local.Add(i)
			localIndexes = append(localIndexes, i)
		} else if !e.blocked {
			imported.Add(i)
			importedIndexes = append(importedIndexes, i)
		}
	}
	for _, i := range localIndexes {
		visit(i, imported.Contests(i))
	}
	for _, i := range importedIndexes {
		visit(i, local.Contests(i))
		if rerouted && c.subs[i].GroupID == ungrouped {
			visit(i, imported.Contests(i))
		}
	}
	c.visitReordered(importedIndexes, visit)
}

// visitReordered finds the pairs of imported subscriptions that may tie and whose order differs on the two
// servers. It sorts importedIndexes from the target's order into the source's as a merge sort does, and at
// each merge visits every subscription with its overlaps among those of the other half that it moves past.
func (c mergedChannel) visitReordered(importedIndexes []int, visit func(int, iter.Seq[routing.Overlap])) {
	oldestFirst := func(a, b int) int { return c.imported[c.subs[b].ID].age - c.imported[c.subs[a].ID].age }
	if slices.IsSortedFunc(importedIndexes, oldestFirst) {
		return
	}
	half := len(importedIndexes) / 2
	middle := importedIndexes[half]
	c.visitReordered(importedIndexes[:half], visit)
	c.visitReordered(importedIndexes[half:], visit)
	slices.SortFunc(importedIndexes, oldestFirst)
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
	sweep(slices.All(importedIndexes), true)
	sweep(slices.Backward(importedIndexes), false)
}

func mayTie(a, b routing.Rank) bool { return a == b }

// isTie reports whether the two subscriptions of an overlap rank equally for some event, so that the older
// one wins it.
func isTie(o routing.Overlap) bool {
	for _, pair := range [][]model.Subscription{{*o.Winner, *o.Loser}, {*o.Loser, *o.Winner}} {
		for x := range routing.Overlaps(pair, model.RoutingAll) {
			if x.Why == routing.Rank(0).Why(0) {
				return true
			}
		}
	}
	return false
}
