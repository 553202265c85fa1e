package portal

import (
	"cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// endpointScreens returns the screens that show a profile and its subscriptions as one object.
// Operators can open them too.
func endpointScreens() []web.Screen {
	const read, manage, one = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage, "/endpoints/{id}"
	tree := []string{"js/eventtree.js"}
	return []web.Screen{
		{
			Path: "/endpoints", File: "endpoints.html", Title: "Endpoints", Scope: read, Scripts: tree, Get: listEndpoints,
		},
		{Path: "/new-endpoint", File: "endpoint_form.html", Title: "Add endpoint", Scope: manage, Scripts: tree, MaxBody: web.MaxEventsForm, Get: newEndpoint, Post: createEndpoint},
		{Path: one + "/edit", File: "endpoint_form.html", Title: "Edit endpoint", Scope: manage, Scripts: tree, MaxBody: web.MaxEventsForm, Get: editEndpoint, Post: changeEndpoint},
		{Path: one + "/delete", File: "confirm.html", Title: "Delete endpoint", Scope: manage, Get: askDeleteEndpoint, Post: deleteEndpoint},
		{Path: one + "/conditions/{channel}/{subscription}/delete", File: "confirm.html", Title: "Remove events", Scope: manage, Get: askRemoveEvents, Post: removeEvents},
	}
}

const (
	// entriesShown is how many names and patterns of a subscription the page of an endpoint lists.
	entriesShown = 30
	// errorWindow is the time over which the list has an endpoint's error rate.
	errorWindow = format.Day
)

// endpointRow is an endpoint in the list, and the head of its page.
type endpointRow struct {
	endpoint.Endpoint
	Health health.RowWebhook
	// Href is the address of its page. Title is its URL, or its ID if it has none.
	Href, Title string
	// State is "enabled", "paused" or "disabled", and Effect what the last two mean for its events.
	State, Effect string
}

func rowOf(v *web.Visit, e endpoint.Endpoint) endpointRow {
	word, effect := health.HaltOf(e.Profile)
	return endpointRow{Endpoint: e, Href: web.ProfileHref(v, e.Profile.ProfileID), Title: cmp.Or(e.URL(), e.Profile.ProfileID), State: cmp.Or(word, "enabled"), Effect: effect}
}

// Events returns a summary of the endpoint's event types.
func (r endpointRow) Events() string {
	var names []string
	seen := map[string]bool{}
	add := func(name string) { // several subscriptions may have it
		if !seen[name] {
			seen[name], names = true, append(names, name)
		}
	}
	for _, s := range r.Subscribed() {
		if s.All {
			add("All " + web.ChannelTitle(s.Channel) + " events")
		}
		for _, name := range s.Entries {
			add(typeTitle(s.Channel, name))
		}
	}
	return setup.Several(names, ", ")
}

// typeTitle returns the name of an event type, after its channel if that is built in.
func typeTitle(channel, name string) string {
	if !model.MayBeOwn(channel) || web.BuiltIn(channel, name) {
		return web.ChannelTitle(channel) + " " + name
	}
	return name
}

// Subscribed returns the endpoint's subscriptions.
func (r endpointRow) Subscribed() []subscribed { return subscribedOf(r.Subscriptions) }

// subscribed is a subscription as the pages of an endpoint show it.
type subscribed struct {
	setup.ChannelSubscription
	// Entries are the event type names and patterns. They are nil if All is set, which means that
	// the subscription matches its whole channel.
	Entries          []string
	All, Conditional bool
}

func subscribedOf(subs []client.ChannelSubscription) (out []subscribed) {
	for _, s := range subs {
		row := subscribed{ChannelSubscription: setup.ChannelSubscription(s), Entries: endpoint.Entries(s), Conditional: endpoint.Conditional(s)}
		if row.All = row.Entries[0] == eventtree.All; row.All {
			row.Entries = nil
		}
		out = append(out, row)
	}
	return out
}

// Shown returns the first entriesShown entries.
func (s subscribed) Shown() []string { return s.Entries[:min(len(s.Entries), entriesShown)] }

// More counts the entries that Shown omits.
func (s subscribed) More() int { return len(s.Entries) - len(s.Shown()) }

// endpointsView is the list of endpoints.
type endpointsView struct {
	Rows   []listedEndpoint
	Pager  web.Pager
	Filter *web.Form
	// Begin reports whether the account has no endpoint, and the caller can add one.
	Begin bool
	// First is the form for that. It stands outside the list, which refreshes without it.
	First *endpointForm
	// Missing lists what could not be loaded, with the reasons.
	Missing []string
}

// listedEndpoint is a row of the list, with its figures of the last errorWindow.
type listedEndpoint struct {
	endpointRow
	Figures event.ProfileStats
}

// ErrorTone returns the tone of the error rate.
func (r listedEndpoint) ErrorTone() string { return health.RateTone(r.Figures.SuccessRate) }

func listEndpoints(v *web.Visit) (*web.Answer, error) {
	view := endpointsView{Filter: v.Filters("q")}
	q := view.Filter.Text("q")
	page, err := view.failingFirst(v, client.ProfileFilter{Search: q})
	if err != nil {
		return v.BadFilter(&view, view.Filter, web.MoveErrors(err, "search", "q"), "q")
	}
	view.Pager = web.PagerOf(page)
	all, err := endpoint.List(v.Ctx(), v.API, page.Results)
	if err != nil {
		return nil, err
	}
	webhooks := health.WebhooksOf(v, page.Results)
	var figures map[string]event.ProfileStats
	if len(all) > 0 && v.Can(model.ScopeEventsRead) {
		figures = view.readFigures(v)
	}
	for _, e := range all {
		row := listedEndpoint{rowOf(v, e), figures[e.Profile.ProfileID]}
		row.Health = webhooks[e.Profile.ProfileID]
		view.Rows = append(view.Rows, row)
	}
	view.Begin = view.Pager.Total == 0 && q == "" && v.Can(model.ScopeSubscriptionsManage)
	if view.Begin && v.OpensPage() {
		if view.First, err = openEndpointForm(v, web.NewForm(), endpoint.Endpoint{}); err != nil {
			return nil, err
		}
	}
	return v.Show(&view), nil
}

// failingFirst reads a page of the list that the API has sorted by health. If it cannot sort, the
// newest come first.
func (view *endpointsView) failingFirst(v *web.Visit, f client.ProfileFilter) (client.Page[client.Profile], error) {
	if v.Can(model.ScopeEventsRead) {
		sorted := v.ListPage()
		sorted.SortBy = model.SortHealth
		if page, err := v.API.Profiles(v.Ctx(), f, sorted); err == nil {
			return page, nil
		}
		view.Missing = append(view.Missing, "the order by health, so failing endpoints may not come first.")
	}
	return v.API.Profiles(v.Ctx(), f, v.ListPage())
}

func (view *endpointsView) readFigures(v *web.Visit) map[string]event.ProfileStats {
	st, err := v.API.Stats(v.Ctx(), errorWindow, client.StatsFilter{})
	if err != nil {
		view.Missing = append(view.Missing, "error rates: "+err.Error())
	} else if len(st.Unreachable) > 0 {
		view.Missing = append(view.Missing, v.Unreached("error rates", len(st.Unreachable)))
	}
	figures := map[string]event.ProfileStats{}
	for _, p := range st.Profiles {
		figures[p.ProfileID] = p
	}
	return figures
}
