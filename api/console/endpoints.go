package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// endpointScreens show a profile and its subscriptions as one object. Operators can open them too.
func endpointScreens() []screen {
	const read, manage, one = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage, "/endpoints/{id}"
	tree := []string{"js/eventtree.js"}
	return []screen{
		{
			path: "/endpoints", file: "endpoints.html", title: "Endpoints", scope: read, scripts: tree,
			nav: &navItem{group: navPortal, label: "Endpoints", icon: "hook", front: 1}, get: listEndpoints,
		},
		{path: "/new-endpoint", file: "endpoint_form.html", title: "Add endpoint", scope: manage, scripts: tree, maxBody: maxEventsForm, get: newEndpoint, post: createEndpoint},
		{path: one, file: endpointFile, title: "Endpoint", scope: read, scripts: chartScripts, get: showEndpoint},
		{path: one + "/edit", file: "endpoint_form.html", title: "Edit endpoint", scope: manage, scripts: tree, maxBody: maxEventsForm, get: editEndpoint, post: changeEndpoint},
		{path: one + "/secret", scope: read, postScope: model.ScopeSigningReveal, maxBody: maxEventsForm, scripts: chartScripts, get: backToEndpoint, post: showEndpoint},
		{path: one + "/test", scope: read, postScope: model.ScopeEventsTest, anytime: true, scripts: chartScripts, get: backToEndpoint, post: testEndpoint},
		{path: one + "/state", title: "Pause or resume", scope: manage, post: switchEndpoint},
		{path: one + "/signing-secret/rotate", file: "signing.html", title: "Rotate signing secret", scope: manage, get: ifShown(askRotateSigning), post: ifShown(rotateSigning)},
		{path: one + "/delete", file: "confirm.html", title: "Delete endpoint", scope: manage, get: askDeleteEndpoint, post: deleteEndpoint},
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
	Health rowWebhook
}

// Href is the page of the endpoint.
func (r endpointRow) Href() string { return at("/endpoints/{}", r.Profile.ProfileID) }

// Title is what people call the endpoint.
func (r endpointRow) Title() string { return cmp.Or(r.URL(), r.Profile.ProfileID) }

// State is enabled, paused or disabled.
func (r endpointRow) State() string {
	word, _ := haltOf(r.Profile)
	return cmp.Or(word, "enabled")
}

// Events names the first of its events.
func (r endpointRow) Events() string {
	var names []string
	for _, s := range r.Subscribed() {
		if s.All {
			names = append(names, "All "+channelTitle(s.Channel)+" events")
		}
		for _, name := range s.Entries {
			if !model.MayBeOwn(s.Channel) || builtIn(s.Channel, name) {
				name = channelTitle(s.Channel) + " " + name
			}
			names = append(names, name)
		}
	}
	return several(names, ", ")
}

// Subscribed are its subscriptions.
func (r endpointRow) Subscribed() []subscribed { return subscribedOf(r.Subscriptions) }

// subscribed is a subscription as the pages of an endpoint show it.
type subscribed struct {
	channelSubscription
	// Entries are its names and patterns, unless it takes All of its channel.
	Entries          []string
	All, Conditional bool
}

func subscribedOf(subs []client.ChannelSubscription) (out []subscribed) {
	for _, s := range subs {
		row := subscribed{channelSubscription: channelSubscription(s), Entries: endpoint.Entries(s), Conditional: endpoint.Conditional(s)}
		if row.All = row.Entries[0] == eventtree.All; row.All {
			row.Entries = nil
		}
		out = append(out, row)
	}
	return out
}

// Shown are the first entries.
func (s subscribed) Shown() []string { return s.Entries[:min(len(s.Entries), entriesShown)] }

// More counts the entries that Shown omits.
func (s subscribed) More() int { return len(s.Entries) - len(s.Shown()) }

// endpointsView is the list of endpoints.
type endpointsView struct {
	Rows   []endpointRow
	Pager  pager
	Filter *form
	// First is the form of an account without endpoints.
	First *endpointForm
}

func listEndpoints(v *visit) (*answer, error) {
	view := endpointsView{Filter: v.filters("q")}
	q := view.Filter.Text("q")
	page, err := v.api.Profiles(v.ctx(), client.ProfileFilter{Search: q}, v.read())
	if err != nil {
		return v.badFilter(&view, view.Filter, moved(err, "search", "q"), "q")
	}
	view.Pager = pagerOf(page)
	health := v.webhooksOf(page.Results)
	for _, p := range page.Results {
		e, err := endpoint.Of(v.ctx(), v.api, p, 1)
		if err != nil {
			return nil, err
		}
		view.Rows = append(view.Rows, endpointRow{e, health[p.ProfileID]})
	}
	if view.Pager.Total == 0 && q == "" && v.can(model.ScopeSubscriptionsManage) {
		if view.First, err = openEndpointForm(v, v.blank(), endpoint.Endpoint{}); err != nil {
			return nil, err
		}
	}
	return v.show(&view), nil
}

// endpointView is the page of an endpoint.
type endpointView struct {
	endpointRow
	Form      *form
	Halt      haltCard
	Signing   signingCard
	Incidents incidentList
	// Secret is nil while it is hidden. Header has the signature that Snippets verify.
	Secret   *client.SigningSecret
	Header   string
	Snippets []scheme.Snippet
	// Types can be sent as a test, and Tested is what came of one.
	Types  []option
	Tested *testedProfile
	Recent []eventRow
	// Figures are nil if they cannot be read.
	Figures *statistics
	// Missing says what could not be read.
	Missing []string
}

// endpointPage reads the page of an endpoint, with its secret if reveal is set and the caller may see it.
func endpointPage(v *visit, reveal bool) (*endpointView, error) {
	e, err := endpoint.Read(v.ctx(), v.api, v.param("id"))
	if err != nil {
		return nil, err
	}
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	p := e.Profile
	view := &endpointView{endpointRow: endpointRow{Endpoint: e}, Form: v.form(), Halt: v.haltCard(p)}
	view.Signing = v.signingCard(view.Href(), model.ScopeSubscriptionsManage)
	view.Signing.Reveal = view.Href() + "/secret"
	view.addSigning(v, reveal && view.Signing.CanReveal)
	types := e.Takes(cat.Channels())
	if len(types) == 0 {
		types = offeredTypes(cat)
	}
	view.Types = typeOptions(types)
	if v.can(model.ScopeEventsRead) {
		view.Health, view.Incidents = v.webhooksOf([]client.Profile{p})[p.ProfileID], v.incidentList(p.ProfileID)
		view.addRecent(v)
		var missing []string
		view.Figures, missing = v.endpointStatistics(p.ProfileID)
		view.Missing = append(view.Missing, missing...)
	}
	return view, nil
}

func (view *endpointView) addSigning(v *visit, reveal bool) {
	var secret string
	if reveal {
		if s, err := v.api.SigningSecret(v.ctx(), view.Profile.ProfileID); err != nil {
			view.Missing = append(view.Missing, "the signing secret: "+err.Error())
		} else {
			view.Secret, secret = &s, s.SecretKey.Reveal()
		}
	}
	signing := cmp.Or(view.Profile.Signing, &client.ProfileSigning{})
	if row, known := scheme.Find(signing.Scheme, signing.Header); known {
		view.Header, view.Snippets = row.Header(), row.Snippets(secret)
	}
}

func (view *endpointView) addRecent(v *visit) {
	id := view.Profile.ProfileID
	list, err := v.api.SearchEvents(v.ctx(), event.Filter{ProfileID: id}, client.Part{Limit: recentDeliveries})
	if err != nil {
		view.Missing = append(view.Missing, "recent deliveries: "+err.Error())
	} else if h := historyOf(list.Coverage, list.Unreachable); len(h.Needed) > 0 {
		view.Missing = append(view.Missing, v.unreached("recent deliveries", len(h.Needed)))
	} else if h.Incomplete {
		view.Missing = append(view.Missing, "all recent deliveries: "+h.Why())
	}
	for _, e := range list.Events {
		e.Deliveries = slices.DeleteFunc(e.Deliveries, func(d client.DeliverySummary) bool { return d.ProfileID != id })
		view.Recent = append(view.Recent, eventRowOf(e))
	}
}

// typeOptions are labelled with their channel if there are several.
func typeOptions(types []eventtree.Type) (out []option) {
	for _, t := range types {
		o := option{eventtree.Value(t.Channel, t.Name), t.Name}
		if types[0].Channel != types[len(types)-1].Channel {
			o.Label = channelTitle(t.Channel) + " · " + t.Name
		}
		out = append(out, o)
	}
	return out
}

// HaltEffect says what becomes of the events of an endpoint that is paused or disabled.
func (view *endpointView) HaltEffect() string {
	return strings.ReplaceAll(view.Halt.Effect, "the profile", "the endpoint")
}

func (view *endpointView) answer(a *answer) *answer {
	a.file = endpointFile
	return a.titled("%s", view.Profile.ProfileID).under("Endpoints", at("/endpoints"))
}

// showEndpoint has the secret only in the response to a POST.
func showEndpoint(v *visit) (*answer, error) {
	view, err := endpointPage(v, v.r.Method == http.MethodPost)
	if err != nil {
		return nil, err
	}
	return view.answer(v.show(view)), nil
}

func backToEndpoint(v *visit) (*answer, error) {
	return v.redirect(at("/endpoints/{}", v.param("id"))), nil
}

func testEndpoint(v *visit) (*answer, error) {
	view, err := endpointPage(v, v.form().Has("reveal", "true"))
	if err != nil {
		return nil, err
	}
	channel, name, _ := strings.Cut(view.Form.Text("event"), " ")
	if view.Tested, err = sendTest(v, view.Profile.ProfileID, channel, name); err != nil {
		a, err := v.invalid(view, view.Form, moved(err, "channel", "event"), "event")
		if err != nil {
			return nil, err
		}
		return view.answer(a), nil
	}
	return view.answer(v.show(view)), nil
}

// sendTest sends the example of an event type to a profile.
func sendTest(v *visit, id, channel, name string) (*testedProfile, error) {
	r, err := v.api.TestProfile(v.ctx(), id, channel, name)
	if err != nil {
		return nil, err
	}
	return &testedProfile{ProfileID: id, URL: r.URL, Body: testBody(channel, name, r), Report: reportOf(r.Attempt), Remedy: remedyOf(id, r.URL, &r.Attempt)}, nil
}

// endpointSwitches are the changes of state, by the value of their button.
var endpointSwitches = map[string]client.ProfileUpdate{
	"paused": {Paused: model.Some(true)}, "resumed": {Paused: model.Some(false)}, "enabled": {Enabled: model.Some(true)},
}

func switchEndpoint(v *visit) (*answer, error) {
	id, to := v.param("id"), v.form().Value("to")
	u, known := endpointSwitches[to]
	if !known {
		return nil, model.Errorf(model.CodeInvalid, "select Pause, Resume or Enable")
	}
	if _, err := v.api.UpdateProfile(v.ctx(), id, u); err != nil {
		return nil, err
	}
	return v.done(at("/endpoints/{}", id), "The endpoint was %s.", to), nil
}

func endpointQuestion(v *visit) (endpoint.Endpoint, confirmation, error) {
	e, err := endpoint.Read(v.ctx(), v.api, v.param("id"))
	row := endpointRow{Endpoint: e}
	k := confirmation{Question: "Delete this endpoint?", Verb: "Delete endpoint", Cancel: row.Href(), Effects: []string{
		row.Title() + " receives no more events. Its pending deliveries are dropped.",
		"Its signing secret and " + plural(e.Total, "subscription", "subscriptions") + " are deleted. This cannot be undone.",
	}}
	return e, k, cmp.Or(err, e.Whole())
}

func askDeleteEndpoint(v *visit) (*answer, error) {
	_, k, err := endpointQuestion(v)
	if err != nil {
		return nil, err
	}
	return v.confirm(k), nil
}

func deleteEndpoint(v *visit) (*answer, error) {
	e, k, err := endpointQuestion(v)
	if err != nil {
		return nil, err
	}
	switch partly, err := e.Delete(v.ctx(), v.api); {
	case partly:
		return v.warn(k.Cancel, "The endpoint was only partly deleted: %v. Delete the endpoint again to finish.", err), nil
	case err != nil:
		return v.refused(k, err)
	}
	return v.done(at("/endpoints"), "The endpoint was deleted."), nil
}
