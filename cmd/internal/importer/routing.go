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
	// maxOverlaps limits the overlaps that a report lists, and its conflicts.
	maxOverlaps = 1000
	// maxCounted limits the overlaps of a channel that are counted, since all its pairs may overlap.
	maxCounted = 100_000
)

// router gives the target the source's routing, and finds the subscriptions that would get other
// events there all the same.
//
// INV cli-import-same-receivers: an import adds no receiver to an event, and takes no event from a
// subscription that only the target has.
type router struct {
	to                     *server
	fromForeign, toForeign bool
	source, target         model.Routing
	// fixed says why the target's routing cannot be changed, and what to do; empty: it can.
	fixed string

	routingPlan
}

// routingPlan is what follows from the subscriptions.
type routingPlan struct {
	// kept says why the target does not get the source's routing, and what to do.
	kept   string
	result Routing
	// refused are the reasons why subscriptions must not be written, by channel and id.
	refused map[[2]string]string
	judged  map[string]*judged // by channel
}

// judged is a contest under the planned routing.
type judged struct {
	contest
	// onSource and onTarget say where its subscriptions without a group compete.
	onSource, onTarget bool
	place              map[string]int // in subs, by id
	// missing has those of the first passed subscriptions that are not on the target.
	missing *routing.Set
	passed  int
}

// pair returns the ids of an overlap in the target's order.
func (j *judged) pair(o routing.Overlap) (first, second string) {
	if j.place[o.Winner.ID] > j.place[o.Loser.ID] {
		return o.Loser.ID, o.Winner.ID
	}
	return o.Winner.ID, o.Loser.ID
}

func (r *router) begin(from, to *server, toForeign bool) {
	r.to, r.fromForeign, r.toForeign = to, from.me.AccountID == "", toForeign
	r.source, r.target = cmp.Or(from.me.Routing, model.RoutingAll), cmp.Or(to.me.Routing, model.RoutingAll)
	if r.fromForeign {
		r.source = model.RoutingBest
	}
	switch {
	case toForeign:
		r.target, r.fixed = model.RoutingBest, "the target sends an event to one subscription per group: give overlapping subscriptions different values of subscriptionGroupId on the source"
	case r.source == r.target:
	case to.me.Routing == "":
		r.fixed = "the target does not support routing BEST yet: upgrade all its nodes first"
	case !model.ScopeAdminAccounts.Allows(to.me.Scopes):
		r.fixed = fmt.Sprintf("changing the routing requires the %s scope: ask an operator to run \"belfry update account %s --routing %s\"", model.ScopeAdminAccounts, to.me.AccountID, r.source)
	}
}

// competes reports whether a channel's subscriptions without a group compete on a server.
func competes(foreign bool, mode model.Routing, channel string) bool {
	return foreign || mode == model.RoutingBest && routing.HasDefaultGroup(channel)
}

func (r *router) plan(contests []contest) {
	r.routingPlan = routingPlan{
		result:  Routing{Source: r.source, Before: r.target, After: r.source},
		refused: map[[2]string]string{}, judged: map[string]*judged{},
	}
	if r.source != r.target {
		if r.kept = cmp.Or(r.disturbed(contests), r.fixed); r.kept != "" {
			r.result.After = r.target
		}
	}
	for _, c := range contests {
		if len(c.entrants) > 0 {
			r.judge(c, maxCounted)
		}
	}
}

// disturbed names an overlap with a subscription of the target's own that the source's routing would change.
func (r *router) disturbed(contests []contest) string {
	for _, c := range contests {
		if r.to.me.Routing == "" || !routing.HasDefaultGroup(c.channel) || len(c.entrants) == len(c.subs) {
			continue
		}
		if o := c.withUngrouped().firstOfOwn(r.source == model.RoutingBest); o != nil {
			own := o.Loser.ID
			if c.enters(o.Loser) {
				own = o.Winner.ID
			}
			return fmt.Sprintf("routing %s would change which events %s/%s shares with %s: %s", r.source, c.channel, o.Loser.ID, o.Winner.ID, separate(own))
		}
	}
	return ""
}

func separate(id string) string {
	return "give the existing subscription " + id + " a subscriptionGroupId of its own, or import into another account"
}

// judge notes the overlaps of a contest. Beyond limit, it looks only for conflicts.
func (r *router) judge(c contest, limit int) {
	onSource, onTarget := competes(r.fromForeign, r.source, c.channel), competes(r.toForeign, r.result.After, c.channel)
	if onSource || onTarget {
		c = c.withUngrouped()
	}
	j := &judged{contest: c, onSource: onSource, onTarget: onTarget, place: map[string]int{}, missing: c.newSet()}
	for i := range c.subs {
		j.place[c.subs[i].ID] = i
	}
	r.judged[c.channel] = j
	for o := range c.overlaps {
		if limit--; limit < 0 {
			r.result.OmittedMore = true
			r.refuseRest(j)
			return
		}
		r.note(o, r.conflict(j, o))
	}
}

// refuseRest notes one conflict for each subscription that has any and is not refused yet.
func (r *router) refuseRest(j *judged) {
	j.suspects(j.onSource != j.onTarget, func(i int, overlaps iter.Seq[routing.Overlap]) {
		if r.refused[[2]string{j.channel, j.subs[i].ID}] != "" {
			return
		}
		if o := find(overlaps, func(o routing.Overlap) bool { return r.conflict(j, o) != "" }); o != nil {
			r.note(*o, r.conflict(j, *o))
		}
	})
}

// conflict says how an overlap with an entrant would change who gets an event; empty: it would not.
// contest.suspects must find every such pair.
func (r *router) conflict(j *judged, o routing.Overlap) string {
	first, second := j.pair(o)
	a, hasFirst := j.entrants[first]
	b, hasSecond := j.entrants[second]
	switch {
	case !hasFirst:
		return "they do not compete on the source: " + separate(first)
	case !hasSecond:
		return "they do not compete on the source: " + separate(second)
	case o.Group == ungrouped && !j.onTarget && !routing.HasDefaultGroup(j.channel):
		return "both would get the event, because routing BEST does not apply to this channel: give both the same subscriptionGroupId on the source"
	case o.Group == ungrouped && !j.onTarget:
		return "both would get the event, and " + r.kept
	case o.Group == ungrouped && !j.onSource:
		return "only one would get the event, and " + r.kept
	case a.age < b.age && tied(o):
		return "the older one wins, which on the source is " + second + ": delete " + first + " on the target and import again"
	}
	return ""
}

func (r *router) note(o routing.Overlap, problem string) {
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

// apply sets the planned routing.
func (r *router) apply(ctx context.Context, report *Report) error {
	if r.result.After != r.target && !report.DryRun {
		if err := r.to.write(ctx, http.MethodPut, configurationPath, map[string]any{"routing": r.result.After}); err != nil {
			return fmt.Errorf("cannot set the account's routing to %s: %w", r.result.After, err)
		}
	}
	r.result.Reason, report.Routing = r.kept, &r.result
	return nil
}

// holds says why a subscription cannot be written now; empty: it can. New ones must come oldest first.
func (r *router) holds(l *list, id string) (state, reason string) {
	key := [2]string{l.channel, id}
	if reason := r.refused[key]; reason != "" {
		return StateRefused, reason
	}
	j := r.judged[l.channel]
	if j == nil || l.current[id] != nil {
		return "", ""
	}
	for ; j.passed < j.place[id]; j.passed++ {
		// Age matters only in a group that competes on both servers.
		if s := &j.subs[j.passed]; !l.has(s.ID) && (s.GroupID != ungrouped || j.onSource == j.onTarget) {
			j.missing.Add(j.passed)
		}
	}
	for o := range j.missing.ContestsIf(j.place[id], mayTie) {
		if older, second := j.pair(o); second == id && r.conflict(j, o) == "" && tied(o) {
			return StateBlocked, "subscription " + older + " must be created first, because the older one wins their events"
		}
	}
	return "", ""
}
