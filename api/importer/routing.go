package importer

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"net/http"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

const (
	configurationPath = "/accounts/1/configuration"
	// maxOverlaps limits the overlaps that a report lists. The same limit applies to its conflicts.
	maxOverlaps = 1000
	// maxCounted limits the overlaps of a channel that are counted, since all its pairs may overlap.
	maxCounted = 100_000
)

// router sets the target account's routing mode to the source's. It also finds conflicts: pairs of
// overlapping subscriptions that would still get different events on the target than on the source.
//
// INV cli-import-same-receivers: an import adds no receiver to an event, and takes no event from a
// subscription that only the target has.
type router struct {
	to                     *server
	fromForeign, toForeign bool
	source, target         model.Routing
	// fixedReason says why the target's routing mode cannot be changed, and what to do. It is empty if the
	// mode can be changed.
	fixedReason string

	routingPlan
}

// routingPlan is the result of [router.plan]: the routing mode to set, and the subscriptions to refuse.
type routingPlan struct {
	// keptReason says why the target keeps a routing mode other than the source's, and what to do.
	keptReason string
	result     Routing
	// refused are the reasons why subscriptions must not be written, by channel and id.
	refused map[[2]string]string
	checked map[string]*checkedChannel // by channel
}

// checkedChannel is a mergedChannel with the state that is needed to check its overlaps under the planned
// routing mode.
type checkedChannel struct {
	mergedChannel
	// competeOnSource and competeOnTarget report whether the subscriptions without a group compete for
	// events on that server.
	competeOnSource, competeOnTarget bool
	index                            map[string]int // position in subs, by ID
	// missing holds the subscriptions in subs[:scanned] that do not exist on the target.
	missing *routing.Set
	scanned int
}

// idsInOrder returns the IDs of the two subscriptions of an overlap, the one that is older on the target
// first.
func (ch *checkedChannel) idsInOrder(o routing.Overlap) (first, second string) {
	if ch.index[o.Winner.ID] > ch.index[o.Loser.ID] {
		return o.Loser.ID, o.Winner.ID
	}
	return o.Winner.ID, o.Loser.ID
}

func (r *router) begin(from, to *server, toForeign bool) {
	r.to, r.fromForeign, r.toForeign = to, !from.isBelfry(), toForeign
	r.source, r.target = cmp.Or(from.me.Routing, model.RoutingAll), to.me.Routing // a source of release 0.3 has no routing
	if r.fromForeign {
		r.source = model.RoutingBest
	}
	switch {
	case toForeign:
		r.target, r.fixedReason = model.RoutingBest, "the target sends an event to one subscription per group: give overlapping subscriptions different values of subscriptionGroupId on the source"
	case r.source == r.target:
	case !model.ScopeAdminAccounts.Allows(to.me.Scopes):
		r.fixedReason = fmt.Sprintf("changing the routing requires the %s scope: ask an operator to run \"belfry update account %s --routing %s\"", model.ScopeAdminAccounts, to.me.AccountID, r.source)
	}
}

// ungroupedCompete reports whether a server gives an event to only one of a channel's subscriptions without
// a group. foreign says that the server is not belfry.
func ungroupedCompete(foreign bool, mode model.Routing, channel string) bool {
	return foreign || mode == model.RoutingBest && routing.HasDefaultGroup(channel)
}

// plan decides the target's routing mode and finds the overlaps and conflicts under it. It writes nothing.
func (r *router) plan(channels []mergedChannel) {
	r.routingPlan = routingPlan{
		result:  Routing{Source: r.source, Before: r.target, After: r.source},
		refused: map[[2]string]string{}, checked: map[string]*checkedChannel{},
	}
	if r.source != r.target {
		if r.keptReason = cmp.Or(r.localConflict(channels), r.fixedReason); r.keptReason != "" {
			r.result.After = r.target
		}
	}
	for _, c := range channels {
		if len(c.imported) > 0 {
			r.checkOverlaps(c, maxCounted)
		}
	}
}

// localConflict describes the first overlap in which switching to the source's routing mode would change
// the events of a local subscription. It returns "" if there is none.
func (r *router) localConflict(channels []mergedChannel) string {
	for _, c := range channels {
		if r.toForeign || !routing.HasDefaultGroup(c.channel) || len(c.imported) == len(c.subs) {
			continue
		}
		if o := c.withUngrouped().firstLocalOverlap(r.source == model.RoutingBest); o != nil {
			local := o.Loser.ID
			if c.isImported(o.Loser) {
				local = o.Winner.ID
			}
			return fmt.Sprintf("routing %s would change which events %s/%s shares with %s: %s", r.source, c.channel, o.Loser.ID, o.Winner.ID, separationAdvice(local))
		}
	}
	return ""
}

func separationAdvice(id string) string {
	return "give the existing subscription " + id + " a subscriptionGroupId of its own, or import into another account"
}

// checkOverlaps records the overlaps and conflicts of a channel in the plan. After limit overlaps, it looks
// only for conflicts.
func (r *router) checkOverlaps(c mergedChannel, limit int) {
	competeOnSource, competeOnTarget := ungroupedCompete(r.fromForeign, r.source, c.channel), ungroupedCompete(r.toForeign, r.result.After, c.channel)
	if competeOnSource || competeOnTarget {
		c = c.withUngrouped()
	}
	ch := &checkedChannel{mergedChannel: c, competeOnSource: competeOnSource, competeOnTarget: competeOnTarget, index: map[string]int{}, missing: c.newSet()}
	for i := range c.subs {
		ch.index[c.subs[i].ID] = i
	}
	r.checked[c.channel] = ch
	for o := range c.overlaps {
		if limit--; limit < 0 {
			r.result.OmittedMore = true
			r.refuseRemaining(ch)
			return
		}
		r.recordOverlap(o, r.conflictReason(ch, o))
	}
}

// refuseRemaining records one conflict for each subscription that has any and is not refused yet.
func (r *router) refuseRemaining(ch *checkedChannel) {
	ch.visitPossibleConflicts(ch.competeOnSource != ch.competeOnTarget, func(i int, overlaps iter.Seq[routing.Overlap]) {
		if r.refused[[2]string{ch.channel, ch.subs[i].ID}] != "" {
			return
		}
		if o := find(overlaps, func(o routing.Overlap) bool { return r.conflictReason(ch, o) != "" }); o != nil {
			r.recordOverlap(*o, r.conflictReason(ch, *o))
		}
	})
}

// conflictReason says how an overlap with an imported subscription would change who gets an event, or
// returns "" if it would not. [mergedChannel.visitPossibleConflicts] must find every pair that has a
// reason.
func (r *router) conflictReason(ch *checkedChannel, o routing.Overlap) string {
	first, second := ch.idsInOrder(o)
	a, hasFirst := ch.imported[first]
	b, hasSecond := ch.imported[second]
	switch {
	case !hasFirst:
		return "they do not compete on the source: " + separationAdvice(first)
	case !hasSecond:
		return "they do not compete on the source: " + separationAdvice(second)
	case o.Group == ungrouped && !ch.competeOnTarget && !routing.HasDefaultGroup(ch.channel):
		return "both would get the event, because routing BEST does not apply to this channel: give both the same subscriptionGroupId on the source"
	case o.Group == ungrouped && !ch.competeOnTarget:
		return "both would get the event, and " + r.keptReason
	case o.Group == ungrouped && !ch.competeOnSource:
		return "only one would get the event, and " + r.keptReason
	case a.age < b.age && isTie(o):
		return "the older one wins, which on the source is " + second + ": delete " + first + " on the target and import again"
	}
	return ""
}

// recordOverlap adds an overlap to the result. If problem is not empty, the overlap is a conflict and both
// subscriptions are refused.
func (r *router) recordOverlap(o routing.Overlap, problem string) {
	x := Overlap{Channel: o.Winner.Channel, Winner: o.Winner.ID, Loser: o.Loser.ID, Reason: cmp.Or(problem, o.Why)}
	if o.Group != ungrouped {
		x.Group = o.Group
	}
	into := &r.result.Overlaps
	if problem != "" {
		into = &r.result.Conflicts
		r.refused[[2]string{x.Channel, x.Winner}], r.refused[[2]string{x.Channel, x.Loser}] = "it conflicts with "+x.Loser, "it conflicts with "+x.Winner
	}
	if len(*into) == maxOverlaps {
		r.result.Omitted++
		return
	}
	*into = append(*into, x)
}

// apply sets the planned routing mode on the target, except in a dry run, and adds the plan to the report.
func (r *router) apply(ctx context.Context, report *Report) error {
	if r.result.After != r.target && !report.DryRun {
		if err := r.to.write(ctx, http.MethodPut, configurationPath, map[string]any{"routing": r.result.After}, nil); err != nil {
			return fmt.Errorf("cannot set the account's routing to %s: %w", r.result.After, err)
		}
	}
	r.result.Reason, report.Routing = r.keptReason, &r.result
	return nil
}

// checkWritable returns the state and the reason to report if a subscription must not be written now, and
// empty strings otherwise. It must be called for new subscriptions oldest first.
func (r *router) checkWritable(l *list, id string) (state, reason string) {
	key := [2]string{l.channel, id}
	if reason := r.refused[key]; reason != "" {
		return StateRefused, reason
	}
	ch := r.checked[l.channel]
	if ch == nil || l.current[id] != nil {
		return "", ""
	}
	for ; ch.scanned < ch.index[id]; ch.scanned++ {
		ch.noteIfMissing(l, ch.scanned)
	}
	for o := range ch.missing.ContestsIf(ch.index[id], mayTie) {
		if older, second := ch.idsInOrder(o); second == id && r.conflictReason(ch, o) == "" && isTie(o) {
			return StateBlocked, "subscription " + older + " must be created first, because the older one wins their events"
		}
	}
	return "", ""
}

// noteRefused tells the router that a subscription is not written after all.
func (r *router) noteRefused(l *list, id string) {
	if ch := r.checked[l.channel]; ch != nil && ch.index[id] < ch.scanned {
		ch.noteIfMissing(l, ch.index[id])
	}
}

func (ch *checkedChannel) noteIfMissing(l *list, i int) {
	// Age matters only in a group that competes on both servers.
	if s := &ch.subs[i]; !l.has(s.ID) && (s.GroupID != ungrouped || ch.competeOnSource == ch.competeOnTarget) {
		ch.missing.Add(i)
	}
}
