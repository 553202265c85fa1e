package console

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/rivals"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

func subscriptionScreens() []screen {
	const read, manage = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage
	const one = "/subscriptions/{channel}/{id}"
	scripts := []string{"js/setup.js", "js/eventtree.js"}
	return []screen{
		{
			path: "/subscriptions", file: "subscriptions.html", title: "Subscriptions", scope: read,
			nav: &navItem{group: navSubscriptions, label: "Subscriptions", icon: "rules", key: 's', order: 1}, get: listSubscriptions,
		},
		{path: "/new-subscription", file: "subscription_form.html", title: "New subscription", scope: manage, get: newSubscription, post: createSubscription, scripts: scripts, maxBody: maxEventsForm},
		{path: one, file: "subscription.html", title: "Subscription", scope: read, get: showSubscription},
		{path: one + "/edit", file: "subscription_form.html", title: "Edit subscription", scope: manage, get: editSubscription, post: changeSubscription, scripts: scripts, maxBody: maxEventsForm},
		{path: one + "/delete", file: "setup_delete.html", title: "Delete", scope: manage, get: askDeleteSubscription, post: deleteSubscription},
	}
}

// subscriptionFilters are the parameters of the list, by the API's names. The
// last one has no field.
var subscriptionFilters = []string{"q", "channel", "event", "applicationId", "entityId", "resource", "user", "profileId"}

// subscriptionsView is the list of subscriptions.
type subscriptionsView struct {
	Pager    pager
	Tabs     []tab
	Filter   *form
	Channels []option
	Events   []option
	Rows     []channelSubscription
	Webhooks map[string]rowWebhook // by profile
}

// chip is a criterion in words.
type chip struct{ Name, Value string }

func listSubscriptions(v *visit) (*answer, error) {
	f := v.filters(subscriptionFilters...)
	view := subscriptionsView{Tabs: setupTabs("/subscriptions"), Filter: f, Channels: []option{{"", "All channels"}}, Events: []option{{"", "All events"}}}
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	for _, c := range cat.Channels() {
		if !c.Declared.Hidden || c.Name == f.Text("channel") {
			view.Channels = append(view.Channels, option{c.Name, channelTitle(c.Name)})
		}
	}
	// What the selects do not offer is not chosen: the event of another channel
	// stays in the form when the channel changes.
	channel, event := f.Text("channel"), f.Text("event")
	if _, known := cat.Channel(channel); !known {
		channel = ""
	}
	if !slices.ContainsFunc(cat.Channels(), func(c model.Channel) bool { return (channel == "" || c.Name == channel) && c.Has(event) }) {
		event = ""
	}
	view.Events = append(view.Events, options(eventNames(cat, channel)...)...)
	found, err := v.reading().subscriptions(channel, client.Filter{
		Search: f.Text("q"), Event: event, ProfileID: f.Text("profileId"),
		ApplicationIDs: oneText(f, "applicationId"), EntityIDs: oneText(f, "entityId"), Resources: oneText(f, "resource"), Users: oneText(f, "user"),
	}, v.sorted())
	if err != nil {
		return v.badFilter(&view, f, moved(err, "search", "q"), subscriptionFilters[:len(subscriptionFilters)-1]...)
	}
	view.Rows, view.Pager, view.Webhooks = found.Results, pagerOf(found), v.webhooksOf(v.profilesOf(found.Results))
	return v.show(&view), nil
}

// oneText is a filter of the API with what was typed, or without anything.
func oneText(f *form, name string) []string {
	if s := f.Text(name); s != "" {
		return []string{s}
	}
	return nil
}

// A row names so many events, so many of each kind of filter, and so many characters of
// an expression. The subscription's page has all.
const (
	namedMost      = 6
	expressionMost = 300
)

// several names the first of a list and counts the rest.
func several(names []string, between string) string {
	if len(names) > namedMost {
		names = append(names[:namedMost:namedMost], number(len(names)-namedMost)+" more")
	}
	return strings.Join(names, between)
}

// Takes are its events in words.
func (s channelSubscription) Takes() string {
	var names []string
	for _, e := range s.Events {
		if e.Event == eventtree.All {
			return "all events"
		}
		if builtIn(s.Channel, e.Event) {
			e.Event = strings.ToLower(human(e.Event))
		}
		names = append(names, e.Event)
	}
	return cmp.Or(several(names, ", "), "all events")
}

// Only is what else it asks of an event, in words; empty: nothing.
func (s channelSubscription) Only() string {
	var criteria, parts []string
	for _, c := range s.Criteria {
		criteria = append(criteria, criterionText(c))
	}
	for _, p := range []chip{{"", several(criteria, " or ")}, {"from ", several(s.Resources, " or ")}, {"user ", several(s.Users, " or ")}, {"keyword ", several(s.Keywords, " or ")}, {"if ", clip(s.Filter, expressionMost)}, {"group ", s.SubscriptionGroupID}} {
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

// eventsText is a list of events in a few words.
func eventsText(events []client.EventName) string {
	switch len(events) {
	case 0:
		return "all events"
	case 1:
		return eventText(events[0])
	}
	return eventText(events[0]) + " and " + number(len(events)-1) + " more"
}

// criterionText is one tuple in words.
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
	channelSubscription
	YAML     string // for files
	Criteria []string
	// Taken are the first of its events, and MoreTaken the others.
	Taken, MoreTaken []takenEvent
	// Profile as it is now; ProfileError says why it could not be read.
	Through client.Profile
	URL     string
	On      bool
	Halt    haltCard
	Picture *picture
	// MatchHref asks what an event that fits would go to.
	MatchHref string
	CanMatch  bool
	Incidents incidentList
	// Competes reports whether it is in a group, the default one included.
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

func showSubscription(v *visit) (*answer, error) {
	r := v.reading()
	s, p, err := r.subscription()
	if err != nil {
		return nil, err
	}
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	view := subscriptionView{channelSubscription: s, YAML: v.yaml(configfile.Objects{Subscriptions: []client.ChannelSubscription{{Channel: s.Channel, Subscription: s.Subscription}}}), Through: p, URL: urlOf(p), On: enabled(p), CanMatch: v.can(model.ScopeEventsRead), MatchHref: address(at("/match"), sampleOf(cat, s))}
	_, view.Competes = routing.Group(&model.Subscription{Channel: s.Channel, GroupID: s.SubscriptionGroupID}, v.caller.Routing)
	if view.Warnings, err = routingWarnings(v, s); err != nil {
		return nil, err
	}
	view.Halt.Word, view.Halt.Effect = haltOf(p)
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
	view.Incidents = v.incidentList(p.ProfileID)
	view.Picture = pictureOf(p, beginning[channelSubscription]{[]channelSubscription{s}, 1}, focus{kindSubscription, s.Channel + "/" + s.SubscriptionID})
	title := s.SubscriptionID
	if s.Name != "" {
		title = s.Name
	}
	return v.show(view).titled("%s", title).under("Subscriptions", at("/subscriptions")), nil
}

// routingWarnings says what keeps a saved subscription from getting events.
func routingWarnings(v *visit, s channelSubscription) ([]string, error) {
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	group, err := rivals.Of(v.ctx(), v.api, v.caller.Routing, client.ChannelSubscription(s), true)
	if err != nil {
		return nil, err
	}
	return group.Warnings(channelOf(cat, s.Channel).Events), nil
}

// subscription reads the one of the address, with its profile. A profile that
// was deleted meanwhile comes with its id alone.
func (r *reading) subscription() (channelSubscription, client.Profile, error) {
	v := r.v
	s, err := v.api.Subscription(v.ctx(), v.param("channel"), v.param("id"), r.part(0, 0))
	if err != nil {
		return channelSubscription{}, client.Profile{}, err
	}
	p, err := v.api.Profile(v.ctx(), s.Profile.ProfileID, r.part(0, 0))
	if model.CodeOf(err) == model.CodeNotFound {
		p, err = s.Profile, nil
	}
	return channelSubscription{v.param("channel"), s}, p, err
}

// sampleOf is an event that fits a subscription, by the names of the API.
func sampleOf(cat *model.Catalogue, s channelSubscription) url.Values {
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
	set("event", firstEvent(c, s.eventList()...))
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

func subscriptionQuestion(channel, id string) confirmation {
	return confirmation{Question: "Delete subscription " + id + " in " + channelName(channel) + "?", Name: id, Verb: "Delete subscription", Cancel: at("/subscriptions/{}/{}", channel, id)}
}

func askDeleteSubscription(v *visit) (*answer, error) {
	r := v.reading()
	s, p, err := r.subscription()
	if err != nil {
		return nil, err
	}
	users, err := r.usersOf(p.ProfileID, leavesMost)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(users.Rows, func(u channelSubscription) bool { return u.Href() == s.Href() }) { // the one in question is drawn
		users.Rows = append([]channelSubscription{s}, users.first(leavesMost-1)...)
	}
	k := subscriptionQuestion(s.Channel, s.SubscriptionID)
	if s.Name != "" {
		k.Question = "Delete subscription “" + clip(s.Name, 80) + "”?"
	}
	k.Effects = []string{"It stops receiving " + channelName(s.Channel) + " events. Its pending deliveries are dropped."}
	if n := users.Total - 1; n > 0 {
		k.Effects = append(k.Effects, "The profile "+p.ProfileID+" is kept: "+plural(n, "other subscription uses", "other subscriptions use")+" it.")
	} else {
		auth, err := r.lastUse(p)
		if err != nil {
			return nil, err
		}
		k.Unused = leftovers{p.ProfileID, auth}.offer()
	}
	return v.ask(k, pictureOf(p, users, focus{kindSubscription, s.Channel + "/" + s.SubscriptionID})), nil
}

func deleteSubscription(v *visit) (*answer, error) {
	channel, id := v.param("channel"), v.param("id")
	return v.erase(subscriptionQuestion(channel, id), at("/subscriptions"), "The subscription "+id+" was deleted.", func() error { return v.api.DeleteSubscription(v.ctx(), channel, id) })
}
