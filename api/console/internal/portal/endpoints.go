package portal

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/signing"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// endpointScreens returns the screens that show a profile and its subscriptions as one object.
// Operators can open them too.
func endpointScreens() []web.Screen {
	const read, manage, one = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage, "/endpoints/{id}"
	tree := []string{"js/eventtree.js"}
	return []web.Screen{
		{
			Path: "/endpoints", File: "endpoints.html", Title: "Endpoints", Scope: read, Scripts: tree,
			Nav: &web.NavItem{Group: web.NavPortal, Label: "Endpoints", Icon: "hook", Front: 1}, Get: listEndpoints,
		},
		{Path: "/new-endpoint", File: "endpoint_form.html", Title: "Add endpoint", Scope: manage, Scripts: tree, MaxBody: web.MaxEventsForm, Get: newEndpoint, Post: createEndpoint},
		{Path: one, File: endpointFile, Title: "Endpoint", Scope: read, Scripts: health.ChartScripts, Get: showEndpoint},
		{Path: one + "/edit", File: "endpoint_form.html", Title: "Edit endpoint", Scope: manage, Scripts: tree, MaxBody: web.MaxEventsForm, Get: editEndpoint, Post: changeEndpoint},
		{Path: one + "/secret", Scope: read, PostScope: model.ScopeSigningReveal, MaxBody: web.MaxEventsForm, Scripts: health.ChartScripts, Get: backToEndpoint, Post: showEndpoint},
		{Path: one + "/test", Scope: read, PostScope: model.ScopeEventsTest, Anytime: true, Scripts: health.ChartScripts, Get: backToEndpoint, Post: testEndpoint},
		{Path: one + "/state", Title: "Pause or resume", Scope: manage, Post: switchEndpoint},
		{Path: one + "/signing-secret/rotate", File: "signing.html", Title: "Rotate signing secret", Scope: manage, Get: signing.RequireReveal(signing.AskRotate), Post: signing.RequireReveal(signing.Rotate)},
		{Path: one + "/delete", File: "confirm.html", Title: "Delete endpoint", Scope: manage, Get: askDeleteEndpoint, Post: deleteEndpoint},
	}
}

const (
	endpointFile = "endpoint.html"
	// recentDeliveries is how many events the page of an endpoint lists.
	recentDeliveries = 10
	// entriesShown is how many names and patterns of a subscription that page lists.
	entriesShown = 30
)

// endpointRow is an endpoint in the list, and the head of its page.
type endpointRow struct {
	endpoint.Endpoint
	Health health.RowWebhook
}

// Href returns the URL of the endpoint's page.
func (r endpointRow) Href() string { return web.At("/endpoints/{}", r.Profile.ProfileID) }

// Title returns the endpoint's URL, or its profile ID if it has no URL.
func (r endpointRow) Title() string { return cmp.Or(r.URL(), r.Profile.ProfileID) }

// State returns "enabled", "paused" or "disabled".
func (r endpointRow) State() string {
	word, _ := health.HaltOf(r.Profile)
	return cmp.Or(word, "enabled")
}

// Events returns a summary of the endpoint's event types.
func (r endpointRow) Events() string {
	var names []string
	for _, s := range r.Subscribed() {
		if s.All {
			names = append(names, "All "+web.ChannelTitle(s.Channel)+" events")
		}
		for _, name := range s.Entries {
			if !model.MayBeOwn(s.Channel) || web.BuiltIn(s.Channel, name) {
				name = web.ChannelTitle(s.Channel) + " " + name
			}
			names = append(names, name)
		}
	}
	return setup.Several(names, ", ")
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
	Rows   []endpointRow
	Pager  web.Pager
	Filter *web.Form
	// First is the form for adding an endpoint, shown if the account has none.
	First *endpointForm
}

func listEndpoints(v *web.Visit) (*web.Answer, error) {
	view := endpointsView{Filter: v.Filters("q")}
	q := view.Filter.Text("q")
	page, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{Search: q}, v.ListPage())
	if err != nil {
		return v.BadFilter(&view, view.Filter, web.MoveErrors(err, "search", "q"), "q")
	}
	view.Pager = web.PagerOf(page)
	webhooks := health.WebhooksOf(v, page.Results)
	for _, p := range page.Results {
		e, err := endpoint.Of(v.Ctx(), v.API, p, 1)
		if err != nil {
			return nil, err
		}
		view.Rows = append(view.Rows, endpointRow{e, webhooks[p.ProfileID]})
	}
	if view.Pager.Total == 0 && q == "" && v.Can(model.ScopeSubscriptionsManage) {
		if view.First, err = openEndpointForm(v, web.NewForm(), endpoint.Endpoint{}); err != nil {
			return nil, err
		}
	}
	return v.Show(&view), nil
}

// endpointView is the page of an endpoint.
type endpointView struct {
	endpointRow
	Form      *web.Form
	Halt      setup.HaltCard
	Signing   signing.Card
	Incidents health.IncidentList
	// Secret is nil while it is hidden. Header names the header with the signature that Snippets verify.
	Secret   *client.SigningSecret
	Header   string
	Snippets []scheme.Snippet
	// Types are the event types that can be sent as a test, and Tested is the result of a test.
	Types  []web.Option
	Tested *events.TestedProfile
	Recent []events.EventRow
	// Figures are nil if they cannot be read.
	Figures *health.Statistics
	// Missing lists the parts of the page that could not be loaded, with the reasons.
	Missing []string
}

// endpointPage loads the view of an endpoint, with its secret if reveal is set and the caller may see it.
func endpointPage(v *web.Visit, reveal bool) (*endpointView, error) {
	e, err := endpoint.Read(v.Ctx(), v.API, v.Param("id"))
	if err != nil {
		return nil, err
	}
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	p := e.Profile
	view := &endpointView{endpointRow: endpointRow{Endpoint: e}, Form: v.Form(), Halt: setup.HaltCardOf(v, p)}
	view.Signing = signing.CardOf(v, view.Href(), model.ScopeSubscriptionsManage)
	view.Signing.Reveal = view.Href() + "/secret"
	view.addSigning(v, reveal && view.Signing.CanReveal)
	types := e.Takes(cat.Channels())
	if len(types) == 0 {
		types = catalogue.OfferedTypes(cat)
	}
	view.Types = typeOptions(types)
	if v.Can(model.ScopeEventsRead) {
		view.Health, view.Incidents = health.WebhooksOf(v, []client.Profile{p})[p.ProfileID], health.IncidentsOf(v, p.ProfileID)
		view.addRecent(v)
		var missing []string
		view.Figures, missing = health.EndpointStatistics(v, p.ProfileID)
		view.Missing = append(view.Missing, missing...)
	}
	return view, nil
}

func (view *endpointView) addSigning(v *web.Visit, reveal bool) {
	var secret string
	if reveal {
		if s, err := v.API.SigningSecret(v.Ctx(), view.Profile.ProfileID); err != nil {
			view.Missing = append(view.Missing, "the signing secret: "+err.Error())
		} else {
			view.Secret, secret = &s, s.SecretKey.Reveal()
		}
	}
	sig := cmp.Or(view.Profile.Signing, &client.ProfileSigning{})
	if row, known := scheme.Find(sig.Scheme, sig.Header); known {
		view.Header, view.Snippets = row.Header(), row.Snippets(secret)
	}
}

func (view *endpointView) addRecent(v *web.Visit) {
	id := view.Profile.ProfileID
	list, err := v.API.SearchEvents(v.Ctx(), event.Filter{ProfileID: id}, client.Part{Limit: recentDeliveries})
	if err != nil {
		view.Missing = append(view.Missing, "recent deliveries: "+err.Error())
	} else if h := events.HistoryOf(list.Coverage, list.Unreachable); len(h.Needed) > 0 {
		view.Missing = append(view.Missing, v.Unreached("recent deliveries", len(h.Needed)))
	} else if h.Incomplete {
		view.Missing = append(view.Missing, "all recent deliveries: "+h.Why())
	}
	for _, e := range list.Events {
		e.Deliveries = slices.DeleteFunc(e.Deliveries, func(d client.DeliverySummary) bool { return d.ProfileID != id })
		view.Recent = append(view.Recent, events.EventRowOf(e))
	}
}

// typeOptions returns event types as options. If they are in several channels, each label includes
// the channel.
func typeOptions(types []eventtree.Type) (out []web.Option) {
	for _, t := range types {
		o := web.Option{Value: eventtree.Value(t.Channel, t.Name), Label: t.Name}
		if types[0].Channel != types[len(types)-1].Channel {
			o.Label = web.ChannelTitle(t.Channel) + " · " + t.Name
		}
		out = append(out, o)
	}
	return out
}

// HaltEffect explains what happens to the events of a paused or disabled endpoint.
func (view *endpointView) HaltEffect() string {
	return strings.ReplaceAll(view.Halt.Effect, "the profile", "the endpoint")
}

func (view *endpointView) answer(a *web.Answer) *web.Answer {
	a.File = endpointFile
	return a.Titled("%s", view.Profile.ProfileID).Under("Endpoints", web.At("/endpoints"))
}

// showEndpoint shows an endpoint's page. Only the response to a POST includes the secret.
func showEndpoint(v *web.Visit) (*web.Answer, error) {
	view, err := endpointPage(v, v.Request.Method == http.MethodPost)
	if err != nil {
		return nil, err
	}
	return view.answer(v.Show(view)), nil
}

func backToEndpoint(v *web.Visit) (*web.Answer, error) {
	return v.Redirect(web.At("/endpoints/{}", v.Param("id"))), nil
}

func testEndpoint(v *web.Visit) (*web.Answer, error) {
	view, err := endpointPage(v, v.Form().Has("reveal", "true"))
	if err != nil {
		return nil, err
	}
	channel, name, _ := strings.Cut(view.Form.Text("event"), " ")
	if view.Tested, err = events.SendTest(v, view.Profile.ProfileID, channel, name); err != nil {
		a, err := v.Invalid(view, view.Form, web.MoveErrors(err, "channel", "event"), "event")
		if err != nil {
			return nil, err
		}
		return view.answer(a), nil
	}
	return view.answer(v.Show(view)), nil
}

// endpointSwitches are the changes of state, by the value of their button.
var endpointSwitches = map[string]client.ProfileUpdate{
	"paused": {Paused: model.Some(true)}, "resumed": {Paused: model.Some(false)}, "enabled": {Enabled: model.Some(true)},
}

func switchEndpoint(v *web.Visit) (*web.Answer, error) {
	id, to := v.Param("id"), v.Form().Value("to")
	u, known := endpointSwitches[to]
	if !known {
		return nil, model.Errorf(model.CodeInvalid, "select Pause, Resume or Enable")
	}
	if _, err := v.API.UpdateProfile(v.Ctx(), id, u); err != nil {
		return nil, err
	}
	return v.Done(web.At("/endpoints/{}", id), "The endpoint was %s.", to), nil
}

func endpointQuestion(v *web.Visit) (endpoint.Endpoint, web.Confirmation, error) {
	e, err := endpoint.Read(v.Ctx(), v.API, v.Param("id"))
	row := endpointRow{Endpoint: e}
	k := web.Confirmation{Question: "Delete this endpoint?", Verb: "Delete endpoint", Cancel: row.Href(), Effects: []string{
		row.Title() + " receives no more events. Its pending deliveries are dropped.",
		"Its signing secret and " + format.Plural(e.Total, "subscription", "subscriptions") + " are deleted. This cannot be undone.",
	}}
	return e, k, cmp.Or(err, e.Whole())
}

func askDeleteEndpoint(v *web.Visit) (*web.Answer, error) {
	_, k, err := endpointQuestion(v)
	if err != nil {
		return nil, err
	}
	return v.Confirm(k), nil
}

func deleteEndpoint(v *web.Visit) (*web.Answer, error) {
	e, k, err := endpointQuestion(v)
	if err != nil {
		return nil, err
	}
	switch partly, err := e.Delete(v.Ctx(), v.API); {
	case partly:
		return v.Warn(k.Cancel, "The endpoint was only partly deleted: %v. Delete the endpoint again to finish.", err), nil
	case err != nil:
		return v.Refused(k, err)
	}
	return v.Done(web.At("/endpoints"), "The endpoint was deleted."), nil
}
