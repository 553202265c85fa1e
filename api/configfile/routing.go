package configfile

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// Routing is the section with the account's routing.
const Routing = "routing"

const memberAllowArchived = "allowArchived"

// inOrder sorts subscriptions by id, but those of a group by age: apply creates them in the order
// of the file, and the oldest wins a tie.
func (o Objects) inOrder() []client.ChannelSubscription {
	key := func(s client.ChannelSubscription) []string {
		if group, competes := routing.Group(&model.Subscription{Channel: s.Channel, GroupID: s.SubscriptionGroupID}, o.Routing); competes {
			return []string{s.Channel, group}
		}
		return []string{s.Channel, "", s.SubscriptionID}
	}
	subs := slices.Clone(o.Subscriptions)
	slices.Reverse(subs)
	slices.SortStableFunc(subs, func(a, b client.ChannelSubscription) int { return slices.Compare(key(a), key(b)) })
	return subs
}

// routing writes the account's routing. ALL is a default, so it is written only if BEST would route
// these subscriptions differently, or if the file makes BEST the default.
func (o Objects) routing(top *yaml.Node) {
	needed := o.Routing == model.RoutingBest
	if o.Routing == model.RoutingAll {
		var subs []model.Subscription
		for _, s := range o.Subscriptions {
			if s.SubscriptionGroupID == "" {
				subs = append(subs, s.Model())
			}
		}
		needed = o.Defaults.Routing == model.RoutingBest
		for range routing.Overlaps(subs, model.RoutingBest) {
			needed = true
			break
		}
	}
	if needed {
		top.Content = append(top.Content,
			&yaml.Node{Kind: yaml.ScalarNode, Value: Routing, HeadComment: "# Which matching subscriptions without a group get an event: ALL, or the BEST one."},
			&yaml.Node{Kind: yaml.ScalarNode, Value: string(o.Routing)})
	}
}

// subscription is the form of a subscription in a file, and its id.
func (o Objects) subscription(s client.ChannelSubscription) (any, string) {
	s.Profile = client.Profile{ProfileID: s.Profile.ProfileID}
	c, _ := o.Catalogue.Channel(s.Channel)
	return struct {
		client.ChannelSubscription
		AllowArchived bool `json:"allowArchived,omitempty"`
	}{s, c.Declared.Archived || slices.ContainsFunc(s.Events, func(e client.EventName) bool { return c.Archived(e.Event) })}, s.SubscriptionID
}
