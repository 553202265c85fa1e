package advice

import (
	"context"
	"maps"
	"math"
	"slices"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// maxOthersChecked is the most other subscriptions in a group that are checked too, because a saved
// one may have taken their events.
const maxOthersChecked = 100

// warnOfShadowed warns of subscriptions that can never win in their group. It checks the saved subscriptions
// and those that lose to them. If the account's routing has changed (rerouted), it also checks all
// subscriptions without a group.
func (v *Review) warnOfShadowed(ctx context.Context, saved []model.Subscription, rerouted bool) {
	mode, _ := v.object(Ref{Entity: model.EntityAccount, ID: v.Account}).(model.Routing)
	byChannel := map[string][]model.Subscription{}
	for i := range saved {
		if _, competes := routing.Group(&saved[i], mode); competes {
			byChannel[saved[i].Channel] = append(byChannel[saved[i].Channel], saved[i])
		}
	}
	if len(byChannel) == 0 && !rerouted {
		return
	}
	for _, c := range v.Catalogue.Channels() {
		wholeDefault := rerouted && routing.HasDefaultGroup(c.Name)
		if len(byChannel[c.Name]) == 0 && !wholeDefault {
			continue
		}
		groups := v.groups(ctx, c.Name, byChannel[c.Name])
		for _, id := range slices.Sorted(maps.Keys(groups)) {
			g, whole := groups[id], wholeDefault && id == ""
			checked := len(g.saved)
			if whole || checked > 0 && len(g.subs)-checked <= maxOthersChecked {
				checked = len(g.subs)
			}
			if checked == 0 {
				continue
			}
			subs := make([]model.Subscription, len(g.subs))
			all := routing.NewSet(subs, mode)
			for i, s := range g.subs {
				subs[i] = *s
				all.Add(i)
			}
			for i := 0; i < checked && ctx.Err() == nil; i++ {
				lost := all.Shadowing(i, c.Events)
				if whole || slices.ContainsFunc(lost, func(o routing.Overlap) bool { return g.saved[o.Winner.ID] || g.saved[o.Loser.ID] }) {
					v.warn(subjectOf(g.subs[i]), NeverWins(lost))
				}
			}
		}
	}
}

// group has subscriptions that compete. The saved ones come first.
type group struct {
	subs  []*model.Subscription
	saved map[string]bool
}

// groups joins the saved subscriptions of a channel with the stored ones that stay, by group id.
func (v *Review) groups(ctx context.Context, channel string, saved []model.Subscription) map[string]*group {
	groups := map[string]*group{}
	seen := map[string]bool{} // a page repeats subscriptions if others are created meanwhile
	of := func(id string) *group {
		if groups[id] == nil {
			groups[id] = &group{saved: map[string]bool{}}
		}
		return groups[id]
	}
	for _, s := range saved {
		if s.CreatedIndex == 0 { // it is new, so it loses ties
			s.CreatedIndex = math.MaxUint64
		}
		g := of(s.GroupID)
		g.subs, g.saved[s.ID] = append(g.subs, &s), true
		seen[s.ID] = true
	}
	for page, more := 0, true; more && page < MaxPages && ctx.Err() == nil; page++ {
		p, err := v.Config.ListSubscriptions(v.Account, channel, model.SubscriptionFilter{}, page, model.MaxPageSize)
		for i := range p.Items {
			s := &p.Items[i]
			_, changed := v.planned[Ref{model.EntitySubscription, channel, s.ID}]
			if !changed && !seen[s.ID] {
				g := of(s.GroupID)
				g.subs, seen[s.ID] = append(g.subs, s), true
			}
		}
		more = err == nil && (page+1)*model.MaxPageSize < p.Total
	}
	return groups
}
