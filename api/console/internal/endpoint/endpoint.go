// Package endpoint treats a notification profile and its subscriptions as one object, which the
// portal calls an endpoint. It reads and changes them through the public API.
package endpoint

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

const (
	// MaxSubscriptions is how many subscriptions an endpoint can have and still be edited or deleted as one.
	MaxSubscriptions = 10 * model.MaxPageSize
	// randomChars end an ID. They are 40 bits.
	randomChars = 8
)

// Endpoint is a profile with the subscriptions that use it.
type Endpoint struct {
	Profile       client.Profile
	Subscriptions []client.ChannelSubscription
	// Total also counts the subscriptions that were not read.
	Total int
}

// Of reads the first pages of a profile's subscriptions, at most that many. It follows
// the read of the profile, so the node is up to date.
func Of(ctx context.Context, api *client.Client, p client.Profile, pages int) (Endpoint, error) {
	e := Endpoint{Profile: p}
	for page := 0; page == 0 || page < pages && len(e.Subscriptions) < e.Total; page++ {
		got, err := api.AllSubscriptions(ctx, client.Filter{ProfileID: p.ProfileID}, client.Read{Page: page, Size: model.MaxPageSize, Stale: true})
		if err != nil {
			return e, err
		}
		e.Subscriptions, e.Total = append(e.Subscriptions, got.Results...), got.Paging.TotalResults
	}
	return e, nil
}

// Read reads an endpoint with up to MaxSubscriptions.
func Read(ctx context.Context, api *client.Client, id string) (Endpoint, error) {
	p, err := api.Profile(ctx, id, client.Read{})
	if err != nil {
		return Endpoint{}, err
	}
	return Of(ctx, api, p, MaxSubscriptions/model.MaxPageSize)
}

// Whole returns an error unless all subscriptions were read.
func (e Endpoint) Whole() error {
	if e.Total > len(e.Subscriptions) {
		return model.Errorf(model.CodeConflict, "this endpoint has more than %d subscriptions: manage them under Advanced", MaxSubscriptions)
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

// Conditional reports whether a subscription asks more of an event than its type, or may share a group.
func Conditional(s client.ChannelSubscription) bool {
	return len(s.Criteria)+len(s.Resources)+len(s.Users)+len(s.Keywords) > 0 || s.Filter != "" || hasFormats(s) ||
		s.SubscriptionGroupID != "" && s.SubscriptionGroupID != s.SubscriptionID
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
		if covers := eventtree.Covers(entries); len(entries) > 0 {
			out = append(out, slices.DeleteFunc(eventtree.Types(c), func(t eventtree.Type) bool { return !covers(t.Name) })...)
		}
	}
	return out
}

// Editor changes the URL and the events of an endpoint.
//
// INV console-endpoint-keeps: it changes nothing of a subscription but its events, and only
// of a channel's single one. It deletes none that has conditions.
type Editor struct {
	Endpoint
	// Channels are those whose events can be selected.
	Channels []model.Channel
	Selected eventtree.Selection
	// Fixed are the subscriptions of all other channels.
	Fixed []client.ChannelSubscription
	// Grouped gives new subscriptions groups of their own, so that endpoints never compete, whatever
	// routing the account has or gets.
	Grouped bool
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

// Version differs once the URL or the selected events do.
func (ed Editor) Version() string {
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q %q", ed.URL(), ed.Selected.Values())))
}

// FieldEvents is the field of the errors of Plan.
const FieldEvents = "events"

// Plan is what has to change for a selection.
type Plan struct {
	Put, Delete []client.ChannelSubscription
}

// Plan compares want with what is stored. title names a channel in errors.
func (ed Editor) Plan(want eventtree.Selection, title func(string) string) (Plan, error) {
	var plan Plan
	var v model.Violations
	if len(want) == 0 && len(ed.Fixed) == 0 && (len(ed.Selected) > 0 || ed.URL() == "") {
		v.Add(FieldEvents, "select at least one event type")
		return plan, v.Err()
	}
	left := maps.Clone(want)
	for _, c := range ed.Channels {
		entries, stored := want[c.Name], ed.on(c.Name)
		delete(left, c.Name)
		switch {
		case slices.Equal(entries, ed.Selected[c.Name]):
		case len(stored) == 0:
			plan.Put = append(plan.Put, ed.with(ed.newOn(c.Name), c, entries))
		case len(entries) > 0:
			plan.Put = append(plan.Put, ed.with(stored[0], c, entries))
		case Conditional(stored[0]):
			v.Add(FieldEvents, "the subscription to %s has conditions that would be lost: keep one of its event types, or delete it under Advanced", title(c.Name))
		default:
			plan.Delete = append(plan.Delete, stored[0])
		}
	}
	for _, channel := range slices.Sorted(maps.Keys(left)) {
		v.Add(FieldEvents, "the events of %s can no longer be selected here: check the selection and save again", title(channel))
	}
	return plan, v.Err()
}

// newOn returns a new subscription of a channel.
func (ed Editor) newOn(channel string) client.ChannelSubscription {
	s := client.ChannelSubscription{Channel: channel, Subscription: client.Subscription{SubscriptionID: ed.newID()}}
	if ed.Grouped && routing.HasDefaultGroup(channel) {
		s.SubscriptionGroupID = s.SubscriptionID
	}
	return s
}

// newID names a subscription. Those of a new endpoint have its ID, so that a second try creates none twice.
func (ed Editor) newID() string {
	if ed.URL() == "" {
		return ed.Profile.ProfileID
	}
	return NewID(ed.Profile.ProfileID)
}

// with is s with other events. Those that stay keep their formats.
func (ed Editor) with(s client.ChannelSubscription, c model.Channel, entries []string) client.ChannelSubscription {
	if !c.Own && slices.Contains(entries, eventtree.All) { // a built-in channel takes no pattern
		if entries = nil; hasFormats(s) {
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
// platform's defaults apply, because the profile has nothing but its URL.
func (ed Editor) Create(ctx context.Context, api *client.Client, url string, plan Plan) error {
	p := client.Profile{ProfileID: ed.Profile.ProfileID, Webhook: &client.Webhook{NotifyURL: url}}
	_, err := api.ApplyConfiguration(ctx, client.Configuration{Profiles: []client.Profile{p}, Subscriptions: plan.Put})
	return err
}

// Save changes the URL, then the subscriptions, and deletes last, so that a failure loses
// no event. A dry run comes first: what the API rejects changes nothing. partly says that
// something was changed before err.
func (ed Editor) Save(ctx context.Context, api *client.Client, url string, plan Plan) (partly bool, err error) {
	subscriptions := client.Configuration{Subscriptions: plan.Put}
	if url != ed.URL() {
		if len(plan.Put) > 0 {
			if _, err := api.CompareConfiguration(ctx, subscriptions); err != nil {
				return false, err
			}
		}
		hook := *ed.Profile.Webhook
		hook.NotifyURL = url
		if _, err := api.UpdateProfile(ctx, ed.Profile.ProfileID, client.ProfileUpdate{Webhook: model.Some(hook)}); err != nil {
			return false, err
		}
		partly = true
	}
	if len(plan.Put) > 0 {
		if _, err := api.ApplyConfiguration(ctx, subscriptions); err != nil {
			return partly, err
		}
		partly = true
	}
	n, err := remove(ctx, api, plan.Delete)
	return err != nil && (partly || n > 0), err
}

// Delete deletes the subscriptions and then the profile. It can be repeated after a failure.
func (e Endpoint) Delete(ctx context.Context, api *client.Client) (partly bool, err error) {
	if err := e.Whole(); err != nil {
		return false, err
	}
	n, err := remove(ctx, api, e.Subscriptions)
	if err == nil {
		err = api.DeleteProfile(ctx, e.Profile.ProfileID)
	}
	return err != nil && n > 0, err
}

func remove(ctx context.Context, api *client.Client, subs []client.ChannelSubscription) (int, error) {
	for i, s := range subs {
		if err := api.DeleteSubscription(ctx, s.Channel, s.SubscriptionID); err != nil && model.CodeOf(err) != model.CodeNotFound {
			return i, err
		}
	}
	return len(subs), nil
}
