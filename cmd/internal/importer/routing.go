package importer

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"net/http"
	"slices"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

const (
	configurationPath = "/accounts/1/configuration"
	// maxOverlaps limits the overlaps that a report lists, and its conflicts.
	maxOverlaps = 1000
	// ungrouped is the group of subscriptions without one, where they compete on either server.
	ungrouped = "\x00"
)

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

// overlaps yields the overlaps that decide between two receivers.
func (c contest) overlaps(withUngrouped bool) iter.Seq[routing.Overlap] {
	subs := slices.Clone(c.subs)
	for i := range subs {
		if withUngrouped {
			subs[i].GroupID = cmp.Or(subs[i].GroupID, ungrouped)
		}
	}
	return func(yield func(routing.Overlap) bool) {
		for o := range routing.Overlaps(subs, model.RoutingAll) {
			if o.Winner.ProfileID != o.Loser.ProfileID && !yield(o) {
				return
			}
		}
	}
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

// routingPlan is what follows from the subscriptions. Its maps are by channel and id.
type routingPlan struct {
	// kept says why the target does not get the source's routing, and what to do.
	kept   string
	result Routing
	// refused are the reasons why subscriptions must not be written.
	refused map[[2]string]string
	// after lists the subscriptions that must be created first, to win their ties.
	after map[[2]string][]string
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
		refused: map[[2]string]string{}, after: map[[2]string][]string{},
	}
	if r.source != r.target {
		if r.kept = cmp.Or(r.disturbed(contests), r.fixed); r.kept != "" {
			r.result.After = r.target
		}
	}
	for _, c := range contests {
		if len(c.entrants) > 0 {
			r.judge(c)
		}
	}
}

// disturbed names an overlap with a subscription of the target's own that the source's routing would change.
func (r *router) disturbed(contests []contest) string {
	for _, c := range contests {
		if r.to.me.Routing == "" || !routing.HasDefaultGroup(c.channel) || len(c.entrants) == len(c.subs) {
			continue
		}
		for o := range c.overlaps(true) {
			_, winner := c.entrants[o.Winner.ID]
			_, loser := c.entrants[o.Loser.ID]
			own := o.Loser.ID
			if loser {
				own = o.Winner.ID
			}
			if o.Group == ungrouped && (!loser || !winner && r.source == model.RoutingBest) {
				return fmt.Sprintf("routing %s would change which events %s/%s shares with %s: %s", r.source, c.channel, o.Loser.ID, o.Winner.ID, separate(own))
			}
		}
	}
	return ""
}

func separate(id string) string {
	return "give the existing subscription " + id + " a subscriptionGroupId of its own, or import into another account"
}

func (r *router) judge(c contest) {
	onSource, onTarget := competes(r.fromForeign, r.source, c.channel), competes(r.toForeign, r.result.After, c.channel)
	place := map[string]int{}
	for i := range c.subs {
		place[c.subs[i].ID] = i
	}
	for o := range c.overlaps(onSource || onTarget) {
		first, second := o.Winner.ID, o.Loser.ID
		if place[first] > place[second] {
			first, second = second, first
		}
		a, hasFirst := c.entrants[first]
		b, hasSecond := c.entrants[second]
		var problem string
		switch {
		case !hasFirst && !hasSecond:
			continue
		case !hasFirst:
			problem = "they do not compete on the source: " + separate(first)
		case !hasSecond:
			problem = "they do not compete on the source: " + separate(second)
		case o.Group == ungrouped && !onTarget && !routing.HasDefaultGroup(c.channel):
			problem = "both would get the event, because routing BEST does not apply to this channel: give both the same subscriptionGroupId on the source"
		case o.Group == ungrouped && !onTarget:
			problem = "both would get the event, and " + r.kept
		case o.Group == ungrouped && !onSource:
			problem = "only one would get the event, and " + r.kept
		case !tied(o):
		case a.age < b.age:
			problem = "the older one wins, which on the source is " + second + ": delete " + first + " on the target and import again"
		default:
			key := [2]string{c.channel, second}
			r.after[key] = append(r.after[key], first)
		}
		if !a.blocked && !b.blocked {
			r.note(o, problem)
		}
	}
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

// holds says why a subscription cannot be written now; empty: it can.
func (r *router) holds(l *list, id string) (state, reason string) {
	key := [2]string{l.channel, id}
	if reason := r.refused[key]; reason != "" {
		return StateRefused, reason
	}
	for _, older := range r.after[key] {
		if !l.has(older) {
			return StateBlocked, "subscription " + older + " must be created first, because the older one wins their events"
		}
	}
	return "", ""
}
