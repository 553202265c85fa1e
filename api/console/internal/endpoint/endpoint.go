// Package endpoint treats a notification profile and its subscriptions as one object, which the
// portal calls an endpoint. It reads and changes them through the public API.
package endpoint

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

const (
	// MaxSubscriptions is how many subscriptions an endpoint can have and still be edited or deleted as one.
	MaxSubscriptions = model.MaxEndpointSubscriptions
	// randomChars end an ID. They are 40 bits.
	randomChars = 8
)

// Endpoint is a profile with the subscriptions that use it.
type Endpoint struct {
	Profile       client.Profile
	Subscriptions []client.ChannelSubscription
	// Total also counts the subscriptions that were not read.
	Total int

	// tag is the ETag of all that Read has read.
	tag string
}

// Read reads an endpoint with up to MaxSubscriptions.
func Read(ctx context.Context, api *client.Client, id string) (e Endpoint, _ error) {
	got, err := api.Endpoint(client.KeepETag(ctx, &e.tag), id, client.Read{})
	e.Profile, e.Subscriptions, e.Total = got.Profile, got.Subscriptions, got.TotalSubscriptions
	return e, err
}

// WithFirst returns e with its newest n subscriptions. It follows the read of the profile, so the node is up
// to date.
func (e Endpoint) WithFirst(ctx context.Context, api *client.Client, n int) (Endpoint, error) {
	got, err := api.AllSubscriptions(ctx, client.Filter{ProfileID: e.Profile.ProfileID}, client.Read{Size: n, Stale: true})
	e.Subscriptions, e.Total = got.Results, got.Paging.TotalResults
	return e, err
}

// List adds subscriptions to the profiles of a list. It reads all of the account's, or one page for
// each profile if that takes fewer calls. It follows the read of the profiles, so the node is up to date.
func List(ctx context.Context, api *client.Client, profiles []client.Profile) ([]Endpoint, error) {
	read := func(profileID string, page int) (client.Page[client.ChannelSubscription], error) {
		return api.AllSubscriptions(ctx, client.Filter{ProfileID: profileID}, client.Read{Page: page, Size: model.MaxPageSize, Stale: true})
	}
	of, pages := map[string][]client.ChannelSubscription{}, 1
	for page := 0; page < pages && pages <= len(profiles); page++ {
		got, err := read("", page)
		if err != nil {
			return nil, err
		}
		for _, s := range got.Results {
			of[s.Profile.ProfileID] = append(of[s.Profile.ProfileID], s)
		}
		pages = got.Paging.TotalPages
	}
	out := make([]Endpoint, len(profiles))
	for i, p := range profiles {
		out[i] = Endpoint{Profile: p, Subscriptions: of[p.ProfileID], Total: len(of[p.ProfileID])}
		if pages > len(profiles) {
			got, err := read(p.ProfileID, 0)
			if err != nil {
				return nil, err
			}
			out[i].Subscriptions, out[i].Total = got.Results, got.Paging.TotalResults
		}
	}
	return out, nil
}

// Whole returns an error unless all subscriptions were read.
func (e Endpoint) Whole() error {
	if e.Total > len(e.Subscriptions) {
		return model.Errorf(model.CodeConflict, "this endpoint has more than %d subscriptions, too many to change at once: delete some of them first", MaxSubscriptions)
	}
	return nil
}

// URL is empty if the receiver polls.
func (e Endpoint) URL() string {
	if e.Profile.Webhook == nil || e.Profile.Pulls() {
		return ""
	}
	return e.Profile.Webhook.NotifyURL
}

// IsNew reports whether the endpoint is yet to be created.
func (e Endpoint) IsNew() bool { return e.URL() == "" && !e.Profile.Pulls() }

// NewID returns base with a random end. Applying a configuration replaces an object of the
// same ID, so a numbered one could overwrite what somebody else has just created.
func NewID(base string) string {
	return base[:min(len(base), model.MaxIDLength-randomChars-1)] + "-" + strings.ToLower(rand.Text()[:randomChars])
}

// Entries are the names and patterns that a subscription takes.
func Entries(s client.ChannelSubscription) []string {
	if len(s.Events) == 0 {
		return []string{eventtree.All}
	}
	names := make([]string, len(s.Events))
	for i, e := range s.Events {
		names[i] = e.Event
	}
	return eventtree.Shortest(names)
}

// Conditional reports whether a subscription has more than its event types.
func Conditional(s client.ChannelSubscription) bool { return ConditionsOf(s).Any() || unique(s) }

// unique reports whether a subscription has settings that no other channel takes over.
func unique(s client.ChannelSubscription) bool {
	plain := []string{"", s.Profile.ProfileID, s.SubscriptionID} // release 0.4 named groups after subscriptions
	return hasFormats(s) || s.AllAccounts || !slices.Contains(plain, s.SubscriptionGroupID)
}

// Group returns the group of an endpoint's subscriptions in a channel, or "" if they need none.
//
// INV console-endpoint-group: what the portal subscribes to competes with no other endpoint, unless
// the customer names a group.
func Group(profileID, channel string) string {
	if !routing.HasDefaultGroup(channel) {
		return ""
	}
	return profileID
}

func hasFormats(s client.ChannelSubscription) bool {
	return slices.ContainsFunc(s.Events, func(e client.EventName) bool { return e.Format != "" })
}

func (e Endpoint) on(channel string) []client.ChannelSubscription {
	return slices.DeleteFunc(slices.Clone(e.Subscriptions), func(s client.ChannelSubscription) bool { return s.Channel != channel })
}

// Takes lists the event types of these channels that the endpoint subscribes to.
func (e Endpoint) Takes(channels []model.Channel) (out []eventtree.Type) {
	for _, c := range eventtree.Ordered(channels) {
		var entries []string
		for _, s := range e.on(c.Name) {
			entries = append(entries, Entries(s)...)
		}
		covers := eventtree.Covers(entries)
		if len(entries) > 0 {
			out = append(out, slices.DeleteFunc(eventtree.Types(c), func(t eventtree.Type) bool { return !covers(t.Name) })...)
		}
	}
	return out
}

// Editor changes the URL, the description and the events of an endpoint.
//
// INV console-endpoint-keeps: it changes nothing of a subscription but its events, and only
// of a channel's single one. It deletes none whose conditions the endpoint would lose.
type Editor struct {
	Endpoint
	// Channels are those whose events can be selected.
	Channels []model.Channel
	Selected eventtree.Selection
	// Fixed are the subscriptions of all other channels.
	Fixed []client.ChannelSubscription
}

// Edit returns the editor of e, which may be zero, for the channels that are offered.
func (e Endpoint) Edit(offered []model.Channel) Editor {
	ed := Editor{Endpoint: e, Selected: eventtree.Selection{}}
	for _, c := range offered {
		subs := e.on(c.Name)
		if len(subs) <= 1 {
			ed.Channels = append(ed.Channels, c)
		}
		if len(subs) == 1 {
			ed.Selected[c.Name] = Entries(subs[0])
		}
	}
	ed.Fixed = slices.DeleteFunc(slices.Clone(e.Subscriptions), func(s client.ChannelSubscription) bool { return ed.Selected[s.Channel] != nil })
	return ed
}

// Version differs once something does that the form shows.
func (ed Editor) Version() string {
	conditions, differ := ed.Conditions()
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %t", ed.URL(), ed.Profile.Description, ed.Selected.Values(), conditions.Words(), differ)))
}

// FieldEvents is the field of the errors of Plan.
const FieldEvents = "events"

// Plan is what has to change for a selection.
type Plan struct {
	Put, Delete []client.ChannelSubscription
}

// Channels returns those that the endpoint leaves.
func (p Plan) Channels() (names []string) {
	for _, s := range p.Delete {
		names = append(names, s.Channel)
	}
	return names
}

// Plan compares want with what is stored. title names a channel in errors.
func (ed Editor) Plan(want eventtree.Selection, title func(string) string) (Plan, error) {
	var plan Plan
	var v model.Violations
	if len(want) == 0 && len(ed.Fixed) == 0 && (len(ed.Selected) > 0 || ed.IsNew()) {
		v.Add(FieldEvents, "select at least one event type")
		return plan, v.Err()
	}
	left := maps.Clone(want)
	conditions, differ := ed.Conditions()
	for _, c := range ed.Channels {
		entries, stored := want[c.Name], ed.on(c.Name)
		delete(left, c.Name)
		switch {
		case slices.Equal(entries, ed.Selected[c.Name]):
		case len(stored) == 0 && differ:
			v.Add(FieldEvents, "%s cannot be added here, because the conditions of this endpoint differ from channel to channel: add it with conditions of its own", title(c.Name))
		case len(stored) == 0 && c.Reserved && conditions.ofSender():
			v.Add(FieldEvents, "%s have no application, entity, resource or user, so none would meet the conditions of this endpoint: add them with conditions of their own", title(c.Name))
		case len(stored) == 0:
			plan.Put = append(plan.Put, ed.with(conditions.on(ed.newOn(c.Name)), c, entries))
		case len(entries) > 0:
			plan.Put = append(plan.Put, ed.with(stored[0], c, entries))
		default:
			plan.Delete = append(plan.Delete, stored[0])
		}
	}
	kept := slices.Concat(plan.Put, slices.DeleteFunc(slices.Clone(ed.Subscriptions), func(s client.ChannelSubscription) bool {
		return slices.Contains(plan.Channels(), s.Channel)
	}))
	for _, s := range plan.Delete {
		if unique(s) || !ConditionsOf(s).within(kept) {
			v.Add(FieldEvents, "%s has conditions that would be lost: keep one of its event types, or remove its conditions first", title(s.Channel))
		}
	}
	for _, channel := range slices.Sorted(maps.Keys(left)) {
		v.Add(FieldEvents, "the events of %s can no longer be selected here: check the selection and save again", title(channel))
	}
	return plan, v.Err()
}

// newOn returns a new subscription of a channel. It has the endpoint's Group, so that endpoints never
// compete, whatever routing the account has or gets.
func (ed Editor) newOn(channel string) client.ChannelSubscription {
	s := client.ChannelSubscription{Channel: channel, Subscription: client.Subscription{SubscriptionID: ed.newID()}}
	s.SubscriptionGroupID = Group(ed.Profile.ProfileID, channel)
	return s
}

// newID names a subscription. Those of a new endpoint have its ID, so that a second try creates none twice.
func (ed Editor) newID() string {
	if ed.IsNew() {
		return ed.Profile.ProfileID
	}
	return NewID(ed.Profile.ProfileID)
}

// with is s with other events. Those that stay keep their formats.
func (ed Editor) with(s client.ChannelSubscription, c model.Channel, entries []string) client.ChannelSubscription {
	if !c.Own && slices.Contains(entries, eventtree.All) { // a built-in channel takes no pattern
		entries = nil
		if hasFormats(s) {
			for _, t := range eventtree.Types(c) {
				entries = append(entries, t.Name)
			}
		}
	}
	stored := map[string][]client.EventName{}
	for _, e := range s.Events {
		stored[e.Event] = append(stored[e.Event], e)
	}
	s.Profile, s.Events = client.Profile{ProfileID: ed.Profile.ProfileID}, []client.EventName{}
	for _, name := range entries {
		if stored[name] == nil {
			stored[name] = []client.EventName{{Event: name}}
		}
		s.Events = append(s.Events, stored[name]...)
	}
	return s
}

// Create creates the profile and the subscriptions of plan, all or none. The
// platform's defaults apply, because the profile has no settings of its own.
func (ed Editor) Create(ctx context.Context, api *client.Client, url, description string, plan Plan) error {
	p := client.Profile{ProfileID: ed.Profile.ProfileID, Description: description, Webhook: &client.Webhook{NotifyURL: url}}
	_, err := api.ApplyConfiguration(ctx, client.Configuration{Profiles: []client.Profile{p}, Subscriptions: plan.Put})
	return err
}

// Change is a change of an endpoint that was read with [Read].
//
// INV console-endpoint-atomic: it is made whole or not at all, and only to the endpoint as it was read.
type Change struct {
	of      Endpoint
	update  client.EndpointUpdate
	deletes bool
}

// Change returns the change to this URL, description and plan.
func (e Endpoint) Change(url, description string, plan Plan) Change {
	u := client.EndpointUpdate{Subscriptions: plan.Put}
	if url != e.URL() {
		hook := *e.Profile.Webhook
		hook.NotifyURL = url
		u.Profile.Webhook = model.Some(hook)
	}
	if description != e.Profile.Description {
		u.Profile.Description = model.Some(description)
	}
	for _, s := range plan.Delete {
		u.Remove = append(u.Remove, client.SubscriptionRef{Channel: s.Channel, SubscriptionID: s.SubscriptionID})
	}
	return Change{of: e, update: u}
}

// Deletion returns the change that deletes the endpoint.
func (e Endpoint) Deletion() Change {
	c := e.Change(e.URL(), e.Profile.Description, Plan{Delete: e.Subscriptions})
	c.deletes = true
	return c
}

// Count is a number of deliveries. With More, counting has stopped early.
type Count struct {
	N    int
	More bool
}

// Any reports whether there may be any.
func (c Count) Any() bool { return c.N > 0 || c.More }

// Drops counts the pending deliveries that the change would drop or make dead letters. It changes nothing.
func (c Change) Drops(ctx context.Context, api *client.Client) (n Count, _ error) {
	if len(c.update.Remove) == 0 {
		return n, nil
	}
	changes, err := api.CompareEndpoint(ctx, c.of.Profile.ProfileID, c.update)
	for _, change := range changes {
		n.N, n.More = n.N+change.DroppedDeliveries, n.More || change.DroppedMore
	}
	return n, err
}

// Make makes the change, with one call. If nothing differs, it makes none.
func (c Change) Make(ctx context.Context, api *client.Client) (err error) {
	ctx, id := client.IfMatch(ctx, c.of.tag), c.of.Profile.ProfileID
	switch {
	case c.deletes:
		_, err = api.DeleteEndpoint(ctx, id)
	case !reflect.ValueOf(c.update).IsZero():
		_, err = api.UpdateEndpoint(ctx, id, c.update)
	}
	return err
}
