package setup

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// subscriptionScripts are the scripts of a subscription's form.
var subscriptionScripts = []string{"js/setup.js", "js/eventtree.js"}

func subscriptionScreens() []web.Screen {
	const read, manage = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage
	const one = "/subscriptions/{channel}/{id}"
	return []web.Screen{
		{Path: "/subscriptions", File: "subscriptions.html", Title: "Subscriptions", Scope: read, ForOperators: true, Get: listSubscriptions},
		{Path: "/new-subscription", File: "subscription_form.html", Title: "New subscription", Scope: manage, ForOperators: true, Get: newSubscription, Post: createSubscription, Scripts: subscriptionScripts, MaxBody: web.MaxEventsForm},
		{Path: one, File: "subscription.html", Title: "Subscription", Scope: read, Get: showSubscription},
		{Path: one + "/edit", File: "subscription_form.html", Title: "Edit subscription", Scope: manage, Get: editSubscription, Post: changeSubscription, Scripts: subscriptionScripts, MaxBody: web.MaxEventsForm},
		{Path: one + "/delete", File: "setup_delete.html", Title: "Delete", Scope: manage, Get: askDeleteSubscription, Post: deleteSubscription},
	}
}

// subscriptionFilters are the query parameters of the list. Except for q, they have the API's
// names. The last one has no form field.
var subscriptionFilters = []string{"q", "channel", "event", "applicationId", "entityId", "resource", "user", "keyword", "subscriptionGroupId", "profileId"}

// subscriptionsView is the list of subscriptions.
type subscriptionsView struct {
	Pager    web.Pager
	Filter   *web.Form
	Channels []web.Option
	Events   []web.Option
	Rows     []ChannelSubscription
	Webhooks map[string]health.RowWebhook // by profile
}

// chip is a criterion's label and value.
type chip struct{ Name, Value string }

func listSubscriptions(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(subscriptionFilters...)
	view := subscriptionsView{Filter: f, Channels: []web.Option{{Value: "", Label: "All channels"}}, Events: []web.Option{{Value: "", Label: "All events"}}}
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	for _, c := range cat.Channels() {
		if !c.Declared.Hidden || c.Name == f.Text("channel") {
			view.Channels = append(view.Channels, web.Option{Value: c.Name, Label: web.ChannelTitle(c.Name)})
		}
	}
	// Ignore a value that the selects do not offer: when the channel changes, the form still
	// submits the event type of the previous channel.
	channel, event := f.Text("channel"), f.Text("event")
	if _, known := cat.Channel(channel); !known {
		channel = ""
	}
	if !slices.ContainsFunc(cat.Channels(), func(c model.Channel) bool { return (channel == "" || c.Name == channel) && c.Has(event) }) {
		event = ""
	}
	view.Events = append(view.Events, web.OptionsOf(web.EventNames(cat, channel)...)...)
	found, err := newReading(v).subscriptions(channel, client.Filter{
		Search: f.Text("q"), Event: event, ProfileID: f.Text("profileId"),
		ApplicationIDs: oneText(f, "applicationId"), EntityIDs: oneText(f, "entityId"), Resources: oneText(f, "resource"), Users: oneText(f, "user"),
		Keywords: oneText(f, "keyword"), SubscriptionGroupID: f.Text("subscriptionGroupId"),
	}, v.SortedPage())
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), subscriptionFilters[:len(subscriptionFilters)-1]...)
	}
	view.Rows, view.Pager, view.Webhooks = found.Results, web.PagerOf(found), health.WebhooksOf(v, profilesOf(v, found.Results))
	return v.Show(&view), nil
}

// oneText returns a field's text as a filter with one value, or nil if the field is empty.
func oneText(f *web.Form, name string) []string {
	if s := f.Text(name); s != "" {
		return []string{s}
	}
	return nil
}

// A row of the list shows at most namedMost event types, namedMost values of each kind of filter,
// and expressionMost characters of an expression. The subscription's page shows everything.
const (
	namedMost      = 6
	expressionMost = 300
)

// Several joins the first six names with the separator between, and counts the rest as "N more".
func Several(names []string, between string) string {
	if len(names) > namedMost {
		names = append(names[:namedMost:namedMost], format.Number(len(names)-namedMost)+" more")
	}
	return strings.Join(names, between)
}

// Takes returns a summary of the subscription's event types.
func (s ChannelSubscription) Takes() string {
	var names []string
	for _, e := range s.Events {
		if e.Event == eventtree.All {
			return "all events"
		}
		if web.BuiltIn(s.Channel, e.Event) {
			e.Event = strings.ToLower(format.Human(e.Event))
		}
		names = append(names, e.Event)
	}
	return cmp.Or(Several(names, ", "), "all events")
}

// Only returns a summary of the subscription's other conditions and its group, or "" if it has none.
func (s ChannelSubscription) Only() string {
	if s.SubscriptionGroupID == "" {
		return s.Conditions()
	}
	return strings.TrimPrefix(s.Conditions()+"; group "+s.SubscriptionGroupID, "; ")
}

// GroupHref returns the URL of the list of the subscription's group. A group ends at its channel.
func (s ChannelSubscription) GroupHref() string {
	return web.Address(web.At("/subscriptions"), url.Values{"channel": {s.Channel}, "subscriptionGroupId": {s.SubscriptionGroupID}})
}

// Conditions is [ChannelSubscription.Only] without the group.
func (s ChannelSubscription) Conditions() string {
	var criteria, parts []string
	if s.AllAccounts {
		parts = append(parts, "of all accounts")
	}
	for _, c := range s.Criteria {
		criteria = append(criteria, criterionText(c))
	}
	for _, p := range []chip{{"", Several(criteria, " or ")}, {"from ", Several(s.Resources, " or ")}, {"user ", Several(s.Users, " or ")}, {"keyword ", Several(s.Keywords, " or ")}, {"if ", format.Clip(s.Filter, expressionMost)}} {
		if p.Value != "" {
			parts = append(parts, p.Name+p.Value)
		}
	}
	return strings.Join(parts, "; ")
}

func eventText(e client.EventName) string {
	if e.Format == "" {
		return e.Event
	}
	return e.Event + " (" + e.Format + ")"
}

// eventsText returns the first event type of a list and the number of the others.
func eventsText(events []client.EventName) string {
	switch len(events) {
	case 0:
		return "all events"
	case 1:
		return eventText(events[0])
	}
	return eventText(events[0]) + " and " + format.Number(len(events)-1) + " more"
}

// criterionText describes one criterion in words.
func criterionText(c client.Criterion) string {
	var parts []string
	for _, p := range []chip{{"application", c.ApplicationID}, {"entity", c.EntityID}, {"calls configuration", c.CallsConfigurationID}} {
		if p.Value != "" {
			parts = append(parts, p.Name+" "+p.Value)
		}
	}
	if len(parts) == 0 {
		return "anything"
	}
	return strings.Join(parts, " and ")
}

// subscriptionView is the page of a subscription.
type subscriptionView struct {
	ChannelSubscription
	YAML     string // as written in a configuration file
	Criteria []string
	// Taken are the first takenMost event types and patterns, and MoreTaken the others.
	Taken, MoreTaken []takenEvent
	// Through is the subscription's profile.
	Through client.Profile
	URL     string
	Halt    struct{ Word, Effect string }
	Picture *picture
	// MatchHref is the URL of the page that shows where a matching event would be delivered.
	MatchHref string
	CanMatch  bool
	Incidents health.IncidentList
	// Competes reports whether the subscription is in a group, including the default group.
	Competes bool
	Warnings []string
}

// takenEvent is an entry of a subscription's events.
type takenEvent struct {
	Text              string
	Pattern, Archived bool
}

// takenMost is how many events the page of a subscription shows unfolded.
const takenMost = 60

func showSubscription(v *web.Visit) (*web.Answer, error) {
	r := newReading(v)
	s, p, err := r.subscription()
	if err != nil {
		return nil, err
	}
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	view := subscriptionView{ChannelSubscription: s, YAML: v.YAML(configfile.Objects{Subscriptions: []client.ChannelSubscription{{Channel: s.Channel, Subscription: s.Subscription}}}), Through: p, URL: web.WebhookURL(p), CanMatch: v.Can(model.ScopeEventsRead), MatchHref: web.Address(web.At("/match"), sampleOf(cat, s))}
	_, view.Competes = routing.Group(&model.Subscription{Channel: s.Channel, GroupID: s.SubscriptionGroupID}, v.Caller.Routing)
	if view.Warnings, err = routingWarnings(v, s); err != nil {
		return nil, err
	}
	view.Halt.Word, view.Halt.Effect = health.HaltOf(p)
	channel, _ := cat.Channel(s.Channel)
	for _, e := range s.Events {
		_, pattern := model.EventPrefix(e.Event)
		view.Taken = append(view.Taken, takenEvent{eventText(e), pattern, channel.Archived(e.Event)})
	}
	if len(view.Taken) > takenMost {
		view.Taken, view.MoreTaken = view.Taken[:takenMost], view.Taken[takenMost:]
	}
	for _, c := range s.Criteria {
		view.Criteria = append(view.Criteria, criterionText(c))
	}
	view.Incidents = health.IncidentsOf(v, p.ProfileID)
	view.Picture = pictureOf(p, beginning[ChannelSubscription]{[]ChannelSubscription{s}, 1}, focus{kindSubscription, s.Channel + "/" + s.SubscriptionID})
	return v.Show(view).Titled("%s", cmp.Or(s.Name, s.SubscriptionID)).Under("Subscriptions", web.At("/subscriptions")), nil
}

// routingWarnings returns the reasons why a saved subscription may not get events.
func routingWarnings(v *web.Visit, s ChannelSubscription) ([]string, error) {
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	group, err := rivalsOf(v.Ctx(), v.API, v.Caller.Routing, client.ChannelSubscription(s), true)
	if err != nil {
		return nil, err
	}
	return group.Warnings(web.ChannelOf(cat, s.Channel).Events), nil
}

// subscription reads the subscription named in the URL, and its profile. If the profile was deleted
// in the meantime, only its ID is set.
func (r *reading) subscription() (ChannelSubscription, client.Profile, error) {
	v := r.v
	s, err := v.API.Subscription(v.Ctx(), v.Param("channel"), v.Param("id"), r.part(0, 0))
	if err != nil {
		return ChannelSubscription{}, client.Profile{}, err
	}
	p, err := v.API.Profile(v.Ctx(), s.Profile.ProfileID, r.part(0, 0))
	if model.CodeOf(err) == model.CodeNotFound {
		p, err = s.Profile, nil
	}
	return ChannelSubscription{v.Param("channel"), s}, p, err
}

// sampleOf returns an event that matches a subscription, as query parameters with the API's field names.
func sampleOf(cat *model.Catalogue, s ChannelSubscription) url.Values {
	q := url.Values{"channel": {s.Channel}}
	set := func(name, value string) {
		if value != "" {
			q.Set(name, value)
		}
	}
	if len(s.Events) > 0 {
		q.Set("event", s.Events[0].Event)
	}
	c, _ := cat.Channel(s.Channel)
	set("event", web.FirstEvent(c, s.eventList()...))
	if len(s.Criteria) > 0 {
		set("applicationId", s.Criteria[0].ApplicationID)
		set("entityId", s.Criteria[0].EntityID)
		set("callsConfigurationId", s.Criteria[0].CallsConfigurationID)
	}
	if len(s.Resources) > 0 {
		q.Set("resource", s.Resources[0])
	}
	if len(s.Users) > 0 {
		q.Set("user", s.Users[0])
	}
	if len(s.Keywords) > 0 && c.Has(routing.InboundMessage) && (len(s.Events) == 0 || slices.Contains(s.eventList(), routing.InboundMessage)) {
		payload, _ := json.Marshal(map[string]string{"text": s.Keywords[0]}) // cannot fail
		q.Set("event", routing.InboundMessage)
		q.Set("payload", string(payload))
	}
	return q
}

func subscriptionQuestion(channel, id string) web.Confirmation {
	return web.Confirmation{Question: "Delete subscription " + id + " in " + web.ChannelName(channel) + "?", Name: id, Verb: "Delete subscription", Cancel: web.At("/subscriptions/{}/{}", channel, id)}
}

func askDeleteSubscription(v *web.Visit) (*web.Answer, error) {
	r := newReading(v)
	s, p, err := r.subscription()
	if err != nil {
		return nil, err
	}
	users, err := r.usersOf(p.ProfileID, leavesMost)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(users.Rows, func(u ChannelSubscription) bool { return u.Href() == s.Href() }) { // always draw the one being deleted
		users.Rows = append([]ChannelSubscription{s}, users.first(leavesMost-1)...)
	}
	k := subscriptionQuestion(s.Channel, s.SubscriptionID)
	if s.Name != "" {
		k.Question = "Delete subscription “" + format.Clip(s.Name, 80) + "”?"
	}
	k.Effects = []string{"It stops receiving " + web.ChannelName(s.Channel) + " events. Its pending deliveries become dead letters, unless another subscription of the profile matches them."}
	if n := users.Total - 1; n > 0 {
		k.Effects = append(k.Effects, "The profile "+p.ProfileID+" is kept: "+format.Plural(n, "other subscription uses", "other subscriptions use")+" it.")
	} else {
		auth, err := r.lastUse(p)
		if err != nil {
			return nil, err
		}
		k.Unused = leftovers{p.ProfileID, auth}.offer()
	}
	return askDeletion(v, k, pictureOf(p, users, focus{kindSubscription, s.Channel + "/" + s.SubscriptionID})), nil
}

func deleteSubscription(v *web.Visit) (*web.Answer, error) {
	channel, id := v.Param("channel"), v.Param("id")
	return confirmDeletion(v, subscriptionQuestion(channel, id), web.At("/subscriptions"), "The subscription "+id+" was deleted.", func() error { return v.API.DeleteSubscription(v.Ctx(), channel, id) })
}

// profilesOf reads the profiles of a page of subscriptions. For a small account this takes one
// request. If a profile cannot be read, only its ID is set.
func profilesOf(v *web.Visit, subs []ChannelSubscription) []client.Profile {
	if len(subs) == 0 {
		return nil
	}
	newest, _ := v.API.Profiles(v.Ctx(), client.ProfileFilter{}, client.Read{Size: model.MaxPageSize, Stale: true}) // on an error, they are read one by one
	found := map[string]client.Profile{}
	for _, s := range subs {
		id := s.Profile.ProfileID
		if _, ok := found[id]; ok {
			continue
		}
		found[id] = s.Profile
		if i := slices.IndexFunc(newest.Results, func(p client.Profile) bool { return p.ProfileID == id }); i >= 0 {
			found[id] = newest.Results[i]
		} else if p, err := v.API.Profile(v.Ctx(), id, client.Read{Stale: true}); err == nil {
			found[id] = p
		}
	}
	return slices.Collect(maps.Values(found))
}
