package client

import (
	"context"
	"encoding/json"
	"net/url"

	"example.com/belfry/fsm/model"
)

const subscriptionsPath = "/subscriptions/1/subscription"

// Subscription is a subscription with its profile: by id alone to reuse
// one, in full to create it as well.
type Subscription struct {
	SubscriptionID string      `json:"subscriptionId,omitempty"`
	Name           string      `json:"name,omitempty"`
	Events         []EventName `json:"events"`
	Criteria       []Criterion `json:"criteria,omitempty"`
	Resources      []string    `json:"resources,omitempty"`
	Users          []string    `json:"users,omitempty"`
	Profile        Profile     `json:"profile"`
	// Filter is a CEL expression that events must pass too.
	Filter string `json:"filter,omitempty"`
	// SubscriptionGroupID names the group in which only the best match gets an event.
	SubscriptionGroupID string `json:"subscriptionGroupId,omitempty"`
	// Keywords select inbound messages by their first word.
	Keywords []string `json:"keywords,omitempty"`
}

// ChannelSubscription is a subscription with its channel.
type ChannelSubscription struct {
	Channel string `json:"channel"`
	Subscription
}

// Model returns the subscription as the package fsm/model/routing takes it.
func (s ChannelSubscription) Model() model.Subscription {
	out := model.Subscription{
		Channel: s.Channel, ID: s.SubscriptionID, Name: s.Name, ProfileID: s.Profile.ProfileID,
		Resources: s.Resources, Users: s.Users, Filter: s.Filter, GroupID: s.SubscriptionGroupID, Keywords: s.Keywords,
	}
	for _, e := range s.Events {
		out.Events = append(out.Events, model.EventRef(e))
	}
	for _, c := range s.Criteria {
		out.Criteria = append(out.Criteria, model.Criterion(c))
	}
	return out
}

// EventName is one entry of a subscription's event list; with a Format it is
// written as an object.
type EventName struct{ Event, Format string }

// MarshalJSON writes a name, or an object when there is a format.
func (e EventName) MarshalJSON() ([]byte, error) {
	if e.Format == "" {
		return json.Marshal(e.Event)
	}
	return json.Marshal(map[string]string{"event": e.Event, "format": e.Format})
}

// UnmarshalJSON reads both forms.
func (e *EventName) UnmarshalJSON(b []byte) error {
	if len(b) > 0 && b[0] == '"' {
		e.Format = ""
		return json.Unmarshal(b, &e.Event)
	}
	var o struct{ Event, Format string }
	err := json.Unmarshal(b, &o)
	e.Event, e.Format = o.Event, o.Format
	return err
}

// Criterion narrows a subscription.
type Criterion struct {
	ApplicationID        string `json:"applicationId,omitempty"`
	EntityID             string `json:"entityId,omitempty"`
	CallsConfigurationID string `json:"callsConfigurationId,omitempty"`
}

// Refs are the ids in the answer to a change.
type Refs struct {
	SubscriptionID string  `json:"subscriptionId"`
	Profile        Profile `json:"profile"`
}

// Filter narrows a list of subscriptions; all that is set must match.
type Filter struct {
	// Search is a part of the id, the name or the profile's id, in the list of
	// all channels also of the channel; case does not count.
	Search string
	// ProfileID is the profile it goes through, Event one that it takes.
	ProfileID, Event string

	ApplicationIDs, EntityIDs, CallsConfigurationIDs, Resources, Users []string
}

func (f Filter) query(r Read) url.Values {
	q := r.query()
	for name, values := range map[string][]string{
		"applicationId": f.ApplicationIDs, "entityId": f.EntityIDs, "callsConfigurationId": f.CallsConfigurationIDs, "resource": f.Resources, "user": f.Users,
	} {
		if len(values) > 0 {
			q[name] = values
		}
	}
	return set(q, "search", f.Search, "profileId", f.ProfileID, "event", f.Event)
}

// Subscriptions lists the subscriptions of a channel.
func (c *Client) Subscriptions(ctx context.Context, channel string, f Filter, r Read) (Page[Subscription], error) {
	return get[Page[Subscription]](ctx, c, path(subscriptionsPath, channel), f.query(r))
}

// AllSubscriptions lists the subscriptions of all channels.
func (c *Client) AllSubscriptions(ctx context.Context, f Filter, r Read) (Page[ChannelSubscription], error) {
	return get[Page[ChannelSubscription]](ctx, c, subscriptionsPath, f.query(r))
}

// Subscription shows one subscription.
func (c *Client) Subscription(ctx context.Context, channel, id string, r Read) (Subscription, error) {
	return get[Subscription](ctx, c, path(subscriptionsPath, channel, id), r.query())
}

// CreateSubscription makes a subscription and what it brings inline.
func (c *Client) CreateSubscription(ctx context.Context, channel string, s Subscription) (Refs, error) {
	return post[Refs](ctx, c, path(subscriptionsPath, channel), s)
}

// ReplaceSubscription replaces a subscription: absent members are cleared.
func (c *Client) ReplaceSubscription(ctx context.Context, channel, id string, s Subscription) (Refs, error) {
	return put[Refs](ctx, c, path(subscriptionsPath, channel, id), s)
}

// DeleteSubscription deletes a subscription and leaves its profile.
func (c *Client) DeleteSubscription(ctx context.Context, channel, id string) error {
	return c.del(ctx, path(subscriptionsPath, channel, id))
}
