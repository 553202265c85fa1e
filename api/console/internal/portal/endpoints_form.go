package portal

import (
	"cmp"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const (
	// fieldAttempted holds the ID of an endpoint whose creation had an unknown outcome, so that a retry
	// uses the same ID.
	fieldAttempted   = "attempted"
	fieldDescription = "description"
	// fieldDrop names the channels whose deliveries the customer has agreed to stop.
	fieldDrop = "drop"
	// fieldTwin names the endpoint with the same URL, beside which the customer wants another.
	fieldTwin = "twin"
)

// endpointForm adds an endpoint, or edits its URL, description and events.
type endpointForm struct {
	Form   *web.Form
	Action string
	// Cancel is the URL of the endpoint's page, or empty for a new endpoint.
	Cancel string
	// Kept are the subscriptions that the tree does not show in full.
	Kept []subscribed
	// Conditions are those that a newly selected channel gets, unless they Differ between channels.
	Conditions endpoint.Conditions
	Differ     bool
	// Losses, if any, have to be confirmed by sending Drop.
	Losses []string
	Drop   string
	// Twin, if set, is the ID of an endpoint that has the new one's URL. That has to be confirmed.
	Twin string

	editor   endpoint.Editor
	selected eventtree.Selection
}

func openEndpointForm(v *web.Visit, f *web.Form, e endpoint.Endpoint) (*endpointForm, error) {
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	view := &endpointForm{Form: f, Action: web.At("/new-endpoint"), editor: e.Edit(web.OfferedChannels(cat))}
	view.selected = eventtree.Parse(f.Fields[endpoint.FieldEvents], view.editor.Channels)
	if !view.searches() {
		f.Forget("find") // a script has searched
	}
	view.Conditions, view.Differ = e.Conditions()
	if !e.IsNew() {
		view.Cancel = web.At("/endpoints/{}", e.Profile.ProfileID)
		view.Action = view.Cancel + "/edit"
	}
	view.Kept = slices.DeleteFunc(subscribedOf(e.Subscriptions), func(s subscribed) bool { return !s.Conditional && view.Editable(s) })
	return view, nil
}

// searches reports whether a browser without scripts has submitted the form to search the tree.
func (view *endpointForm) searches() bool { return view.Form.Has("step", "search") }

// Polls reports whether the endpoint has no URL, because its receiver polls.
func (view *endpointForm) Polls() bool { return view.editor.Profile.Pulls() }

// url returns the URL to save.
func (view *endpointForm) url() string {
	if view.Polls() {
		return ""
	}
	return view.Form.Text(web.FieldURL)
}

// description returns the description to save. An untouched one stays as it is stored, although a
// browser changes its line ends.
func (view *endpointForm) description() string {
	plain := func(s string) string { return strings.TrimSpace(web.AsShown(s)) }
	stored, typed := view.editor.Profile.Description, plain(view.Form.Value(fieldDescription))
	if !view.Form.Fields.Has(fieldDescription) || typed == plain(stored) {
		return stored
	}
	return typed
}

// Editable reports whether the event types of s can be edited in the tree.
func (view *endpointForm) Editable(s subscribed) bool { return view.editor.Selected[s.Channel] != nil }

// Tree returns the tree of event types to select from.
func (view *endpointForm) Tree() []eventtree.Node {
	return eventtree.Build(eventtree.Options{Channels: view.editor.Channels, Selected: view.selected, Query: view.Form.Text("find"), Title: web.ChannelTitle})
}

func (view *endpointForm) under(a *web.Answer) *web.Answer {
	a.Under("Endpoints", web.At("/endpoints"))
	if view.Cancel != "" {
		a.Under(web.EndpointName(view.editor.Profile), view.Cancel)
	}
	return a
}

// rejected shows the form again with an error from the API or from plan.
func (view *endpointForm) rejected(v *web.Visit, err error) (*web.Answer, error) {
	if e, ok := errors.AsType[*model.Error](err); ok {
		for _, x := range e.Violations() {
			switch path := web.MemberPath(x.Field); {
			case strings.HasPrefix(path, "subscriptions"), strings.HasPrefix(path, "remove"):
				err = web.MoveErrors(err, path, endpoint.FieldEvents)
			case strings.Contains(path, "webhook"):
				err = web.MoveErrors(err, path, web.FieldURL)
			case strings.HasSuffix(path, fieldDescription):
				err = web.MoveErrors(err, path, fieldDescription)
			}
		}
	}
	a, err := v.Invalid(view, view.Form, err, web.FieldURL, fieldDescription, endpoint.FieldEvents)
	return view.under(a), err
}

// plan validates the form and returns the changes to the endpoint's subscriptions.
func (view *endpointForm) plan() (endpoint.Plan, error) {
	if view.url() == "" && !view.Polls() {
		return endpoint.Plan{}, &model.Error{Code: model.CodeInvalid, Field: web.FieldURL, Message: "enter the URL of your endpoint"}
	}
	return view.editor.Plan(view.selected, web.ChannelTitle)
}

func newEndpoint(v *web.Visit) (*web.Answer, error) {
	view, err := openEndpointForm(v, v.Filters(endpoint.FieldEvents), endpoint.Endpoint{})
	if err != nil {
		return nil, err
	}
	return view.under(v.Show(view)), nil
}

// endpointName returns the start of an endpoint's ID, made from its host name. The URL's path is
// not used, because it may hold a token.
func endpointName(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil {
		return "endpoint"
	}
	if _, err := netip.ParseAddr(u.Hostname()); err == nil {
		return "endpoint"
	}
	return cmp.Or(web.Slug(u.Hostname()), "endpoint")
}

// twin returns the ID of another endpoint with the form's URL among the newest model.MaxPageSize, or "".
// There is one after going back to the form and sending it again. A token in the form would not show
// that, because the browser loads the form anew.
func (view *endpointForm) twin(v *web.Visit) (string, error) {
	newest, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{}, client.Read{Size: model.MaxPageSize})
	for _, p := range newest.Results {
		if web.WebhookURL(p) == view.url() && p.ProfileID != view.editor.Profile.ProfileID {
			return p.ProfileID, nil
		}
	}
	return "", err
}

func createEndpoint(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	var e endpoint.Endpoint
	e.Profile.ProfileID = cmp.Or(f.Value(fieldAttempted), endpoint.NewID(endpointName(f.Text(web.FieldURL))))
	view, err := openEndpointForm(v, f, e)
	if err != nil {
		return nil, err
	}
	if view.searches() {
		return view.under(v.Show(view)), nil
	}
	plan, err := view.plan()
	var twin string
	if err == nil {
		twin, err = view.twin(v)
	}
	if twin != "" && twin != f.Value(fieldTwin) {
		view.Twin = twin
		f.Set(fieldTwin, twin)
		return view.under(v.Show(view)), nil
	}
	if err == nil {
		err = view.editor.Create(v.Ctx(), v.API, view.url(), view.description(), plan)
	}
	if model.CodeOf(err) == model.CodeUnknownOutcome {
		f.Set(fieldAttempted, e.Profile.ProfileID)
	}
	if err != nil {
		return view.rejected(v, err)
	}
	a := v.Done(web.ProfileHref(v, e.Profile.ProfileID), "The endpoint was added.")
	if v.Can(model.ScopeSigningReveal) {
		// The browser posts the form there too, so a reload shows the secret again and adds nothing.
		a.To, a.Status = a.To+"/secret", http.StatusTemporaryRedirect
	}
	return a, nil
}

// storedEndpointForm opens the form of the endpoint named in the request's URL.
func storedEndpointForm(v *web.Visit, f *web.Form) (*endpointForm, error) {
	e, err := endpoint.Read(v.Ctx(), v.API, v.Param("id"))
	if err = cmp.Or(err, e.Whole()); err != nil {
		return nil, err
	}
	return openEndpointForm(v, f, e)
}

func editEndpoint(v *web.Visit) (*web.Answer, error) {
	view, err := storedEndpointForm(v, web.NewForm())
	if err != nil {
		return nil, err
	}
	view.selected = view.editor.Selected
	view.Form.Set(web.FieldURL, view.editor.URL())
	view.Form.Set(fieldDescription, view.editor.Profile.Description)
	view.Form.Set(web.FieldVersion, view.editor.Version())
	return view.under(v.Show(view)), nil
}

func changeEndpoint(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view, err := storedEndpointForm(v, f)
	if err != nil {
		return nil, err
	}
	if view.searches() {
		return view.under(v.Show(view)), nil
	}
	if version := view.editor.Version(); version != f.Value(web.FieldVersion) {
		f.Set(web.FieldVersion, version)
		if view.url() != view.editor.URL() {
			f.Stored = append(f.Stored, web.StoredValue{Name: web.FieldURL, Value: view.editor.URL()})
		}
		if stored := view.editor.Profile.Description; view.description() != stored {
			f.Stored = append(f.Stored, web.StoredValue{Name: fieldDescription, Value: stored})
		}
		if !slices.Equal(view.selected.Values(), view.editor.Selected.Values()) {
			f.Stored = append(f.Stored, web.StoredValue{Name: endpoint.FieldEvents, Value: endpointRow{Endpoint: view.editor.Endpoint}.Events()})
		}
		return view.rejected(v, model.Errorf(model.CodeChanged, "%s", web.ChangedText))
	}
	plan, err := view.plan()
	if err != nil {
		return view.rejected(v, err)
	}
	change := view.editor.Change(view.url(), view.description(), plan)
	// The answer is about channels, not a number, which grows while the customer reads it.
	if view.Drop = strings.Join(plan.Channels(), " "); view.Drop != "" && view.Drop != f.Value(fieldDrop) {
		drops, err := change.Drops(v.Ctx(), v.API)
		if err != nil {
			return view.rejected(v, err)
		}
		if view.Losses = losses(drops, failedOf(v, view.editor.Profile.ProfileID, plan.Delete)); view.Losses != nil {
			return view.under(v.Show(view)), nil
		}
	}
	if err := change.Make(v.Ctx(), v.API); err != nil {
		return view.rejected(v, err)
	}
	return v.Done(web.SettingsHref(v, v.Param("id")), "The endpoint was saved."), nil
}

// Left returns the titles of the channels that saving leaves.
func (view *endpointForm) Left() (titles []string) {
	for name := range strings.FieldsSeq(view.Drop) {
		titles = append(titles, web.ChannelTitle(name))
	}
	return titles
}
