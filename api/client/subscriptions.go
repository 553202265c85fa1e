package client

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"

	"example.com/belfry/fsm/model"
)

const subscriptionsPath = "/subscriptions/1/subscription"

// Subscription selects events of one channel and names the profile that delivers them. An event
// matches if it satisfies every field that is set.
type Subscription struct {
	// SubscriptionID identifies the subscription, together with its channel. The caller chooses it,
	// and it cannot be changed.
	SubscriptionID string `json:"subscriptionId,omitempty"`
	// Name is an optional display name.
	Name string `json:"name,omitempty"`
	// Events lists the event types to deliver. An empty or nil list selects all event types of the
	// channel, including those added later.
	Events []EventName `json:"events"`
	// Criteria restricts the subscription to events that match at least one entry.
	Criteria []Criterion `json:"criteria,omitempty"`
	// Resources restricts the subscription to events whose Resource is in the list.
	Resources []string `json:"resources,omitempty"`
	// Users restricts the subscription to events whose User is in the list.
	Users []string `json:"users,omitempty"`
	// Profile is the profile that delivers the events. Set only its ProfileID to use an existing
	// profile. CreateSubscription also accepts a full definition, and creates that profile too.
	// Responses hold only IDs.
	Profile Profile `json:"profile"`
	// Filter is a CEL expression over payload and event that must be true, such as
	// payload.status.groupName == "REJECTED".
	Filter string `json:"filter,omitempty"`
	// SubscriptionGroupID puts the subscription into a group. Of a channel's subscriptions in one
	// group, only the best match gets an event. Without a group, Account.Routing decides.
	SubscriptionGroupID string `json:"subscriptionGroupId,omitempty"`
	// Keywords restricts INBOUND_MESSAGE events to those whose first word is in the list, ignoring
	// case. Other event types are not affected.
	Keywords []string `json:"keywords,omitempty"`
	// AllAccounts, on the channel BELFRY, selects the notices of every account. Creating, changing
	// or deleting such a subscription, and changing or polling its profile, requires the scope
	// admin:events.
	AllAccounts bool `json:"allAccounts,omitempty"`
}

// listed returns s as it is sent: the API rejects null for its events. A MarshalJSON method would be
// promoted to the types that embed Subscription, and drop their other fields.
func (s Subscription) listed() Subscription {
	if s.Events == nil {
		s.Events = []EventName{}
	}
	return s
}

func allListed(subscriptions []ChannelSubscription) []ChannelSubscription {
	out := slices.Clone(subscriptions)
	for i := range out {
		out[i].Subscription = out[i].listed()
	}
	return out
}

// ChannelSubscription is a [Subscription] together with the name of its channel.
type ChannelSubscription struct {
	// Channel is the name of the channel, such as "SMS".
	Channel string `json:"channel"`
	Subscription
}

// Model converts s to the type that package fsm/model/routing uses to rank subscriptions.
func (s ChannelSubscription) Model() model.Subscription {
	out := model.Subscription{
		Channel: s.Channel, ID: s.SubscriptionID, Name: s.Name, ProfileID: s.Profile.ProfileID,
		Resources: s.Resources, Users: s.Users, Filter: s.Filter, GroupID: s.SubscriptionGroupID, Keywords: s.Keywords, AllAccounts: s.AllAccounts,
	}
	for _, e := range s.Events {
		out.Events = append(out.Events, model.EventRef(e))
	}
	for _, c := range s.Criteria {
		out.Criteria = append(out.Criteria, model.Criterion(c))
	}
	return out
}

// EventName is one entry in a subscription's list of event types.
type EventName struct {
	// Event is the name of an event type, such as "DELIVERY". On the platform's own channels it may
	// be a pattern, such as "invoice.*".
	Event string
	// Format optionally names a payload format, on channels that have formats. It is stored and
	// returned, but does not affect matching.
	Format string
}

// MarshalJSON encodes e as a string, or as an object if Format is set.
func (e EventName) MarshalJSON() ([]byte, error) {
	if e.Format == "" {
		return json.Marshal(e.Event)
	}
	return json.Marshal(map[string]string{"event": e.Event, "format": e.Format})
}

// UnmarshalJSON decodes either a string or an object.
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

// Criterion restricts a subscription by the IDs that an event carries. Every field that is set must
// equal the event's field exactly.
type Criterion struct {
	// ApplicationID is the required Event.ApplicationID.
	ApplicationID string `json:"applicationId,omitempty"`
	// EntityID is the required Event.EntityID.
	EntityID string `json:"entityId,omitempty"`
	// CallsConfigurationID is the required Event.CallsConfigurationID.
	CallsConfigurationID string `json:"callsConfigurationId,omitempty"`
}

// Refs holds the IDs that are returned when a subscription is created or replaced.
type Refs struct {
	// SubscriptionID is the ID of the subscription.
	SubscriptionID string `json:"subscriptionId"`
	// Profile holds only the IDs of the subscription's profile and of its authentication setting.
	Profile Profile `json:"profile"`
}

// Filter narrows a list of subscriptions. A subscription must match every field that is set, and
// every value of a list.
type Filter struct {
	// Search matches part of the subscription's ID, name, group or keywords, or of its profile's ID or
	// URL, ignoring case. In AllSubscriptions it also matches part of the channel's name.
	Search string
	// ProfileID selects the subscriptions that use this profile.
	ProfileID string
	// Event selects the subscriptions that include this event type.
	Event string

	// ApplicationIDs lists applications that the subscription's criteria must name.
	ApplicationIDs []string
	// EntityIDs lists entities that the subscription's criteria must name.
	EntityIDs []string
	// CallsConfigurationIDs lists calls configurations that the subscription's criteria must name.
	CallsConfigurationIDs []string
	// Resources lists resources that the subscription must name.
	Resources []string
	// Users lists users that the subscription must name.
	Users []string
	// Keywords lists keywords that the subscription must have. As in routing, case and surrounding
	// punctuation are ignored.
	Keywords []string
	// SubscriptionGroupID selects the subscriptions that name this group.
	SubscriptionGroupID string
}

func (f Filter) query(r Read) url.Values {
	q := r.query()
	for name, values := range map[string][]string{
		"applicationId": f.ApplicationIDs, "entityId": f.EntityIDs, "callsConfigurationId": f.CallsConfigurationIDs, "resource": f.Resources, "user": f.Users,
		"keyword": f.Keywords,
	} {
		if len(values) > 0 {
			q[name] = values
		}
	}
	return set(q, "search", f.Search, "profileId", f.ProfileID, "event", f.Event, "subscriptionGroupId", f.SubscriptionGroupID)
}

// Subscriptions returns a page of a channel's subscriptions, newest first.
//
// It calls GET /subscriptions/1/subscription/{channel} and requires the scope subscriptions:read.
func (c *Client) Subscriptions(ctx context.Context, channel string, f Filter, r Read) (Page[Subscription], error) {
	return get[Page[Subscription]](ctx, c, path(subscriptionsPath, channel), f.query(r))
}

// AllSubscriptions returns a page of the subscriptions of all channels, newest first.
//
// It calls GET /subscriptions/1/subscription and requires the scope subscriptions:read.
func (c *Client) AllSubscriptions(ctx context.Context, f Filter, r Read) (Page[ChannelSubscription], error) {
	return get[Page[ChannelSubscription]](ctx, c, subscriptionsPath, f.query(r))
}

// Subscription returns one subscription of a channel.
//
// It calls GET /subscriptions/1/subscription/{channel}/{subscriptionId} and requires the scope
// subscriptions:read.
func (c *Client) Subscription(ctx context.Context, channel, id string, r Read) (Subscription, error) {
	return get[Subscription](ctx, c, path(subscriptionsPath, channel, id), r.query())
}

// CreateSubscription creates a subscription. If s.Profile is a full definition, the profile and any
// authentication setting that it defines are created too: either all are created or none.
//
// It calls POST /subscriptions/1/subscription/{channel} and requires the scope
// subscriptions:manage.
func (c *Client) CreateSubscription(ctx context.Context, channel string, s Subscription) (Refs, error) {
	return post[Refs](ctx, c, path(subscriptionsPath, channel), s.listed())
}

// ReplaceSubscription replaces a subscription with s. Fields that s leaves empty are cleared, and
// s.Profile must name an existing profile.
//
// It calls PUT /subscriptions/1/subscription/{channel}/{subscriptionId} and requires the scope
// subscriptions:manage.
func (c *Client) ReplaceSubscription(ctx context.Context, channel, id string, s Subscription) (Refs, error) {
	return put[Refs](ctx, c, path(subscriptionsPath, channel, id), s.listed())
}

// DeleteSubscription deletes a subscription. Its pending deliveries become dead letters, unless
// another subscription of its profile matches them. Its profile is kept.
//
// It calls DELETE /subscriptions/1/subscription/{channel}/{subscriptionId} and requires the scope
// subscriptions:manage.
func (c *Client) DeleteSubscription(ctx context.Context, channel, id string) error {
	return c.del(ctx, path(subscriptionsPath, channel, id))
}
