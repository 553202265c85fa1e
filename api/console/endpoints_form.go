package console

import (
	"cmp"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/fsm/model"
)

// fieldAttempted has the ID of an endpoint that may or may not have been created.
const fieldAttempted = "attempted"

// endpointForm adds an endpoint, or edits its URL and events.
type endpointForm struct {
	Form   *form
	Action string
	// Cancel is the page of the endpoint; empty: it is new.
	Cancel string
	// Kept are the subscriptions that the tree does not show in full.
	Kept []subscribed

	editor   endpoint.Editor
	selected eventtree.Selection
}

func openEndpointForm(v *visit, f *form, e endpoint.Endpoint) (*endpointForm, error) {
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	view := &endpointForm{Form: f, Action: at("/new-endpoint"), editor: e.Edit(offeredChannels(cat))}
	view.editor.Grouped = v.caller.Routing != ""
	view.selected = eventtree.Parse(f.values[endpoint.FieldEvents], view.editor.Channels)
	if !view.searches() {
		f.forget("find") // a script has searched
	}
	if e.URL() != "" {
		view.Cancel = at("/endpoints/{}", e.Profile.ProfileID)
		view.Action = view.Cancel + "/edit"
	}
	view.Kept = slices.DeleteFunc(subscribedOf(e.Subscriptions), func(s subscribed) bool { return !s.Conditional && view.Editable(s) })
	return view, nil
}

// searches reports whether a browser without scripts has submitted the form to search the tree.
func (view *endpointForm) searches() bool { return view.Form.Has("step", "search") }

// Editable reports whether the tree has the events of s.
func (view *endpointForm) Editable(s subscribed) bool { return view.editor.Selected[s.Channel] != nil }

// Tree has the events to select.
func (view *endpointForm) Tree() []eventtree.Node {
	return eventtree.Build(eventtree.Options{Channels: view.editor.Channels, Selected: view.selected, Query: view.Form.Text("find"), Title: channelTitle})
}

func (view *endpointForm) under(a *answer) *answer {
	if a.under("Endpoints", at("/endpoints")); view.Cancel != "" {
		a.under(view.editor.Profile.ProfileID, view.Cancel)
	}
	return a
}

// rejected shows the form again with an error of the API, or of the plan.
func (view *endpointForm) rejected(v *visit, err error) (*answer, error) {
	if e, ok := errors.AsType[*model.Error](err); ok {
		for _, x := range e.Violations() {
			switch path := memberPath(x.Field); {
			case strings.HasPrefix(path, "subscriptions"):
				err = moved(err, path, endpoint.FieldEvents)
			case strings.Contains(path, "webhook"):
				err = moved(err, path, fieldURL)
			}
		}
	}
	a, err := v.invalid(view, view.Form, err, fieldURL, endpoint.FieldEvents)
	if err != nil {
		return nil, err
	}
	return view.under(a), nil
}

// plan checks the form.
func (view *endpointForm) plan() (endpoint.Plan, error) {
	if view.Form.Text(fieldURL) == "" {
		return endpoint.Plan{}, &model.Error{Code: model.CodeInvalid, Field: fieldURL, Message: "enter the URL of your endpoint"}
	}
	return view.editor.Plan(view.selected, channelTitle)
}

func newEndpoint(v *visit) (*answer, error) {
	view, err := openEndpointForm(v, v.filters(endpoint.FieldEvents), endpoint.Endpoint{})
	if err != nil {
		return nil, err
	}
	return view.under(v.show(view)), nil
}

// endpointName begins the ID of an endpoint with its host. The path may hold a token.
func endpointName(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil {
		return "endpoint"
	}
	if _, err := netip.ParseAddr(u.Hostname()); err == nil {
		return "endpoint"
	}
	return cmp.Or(slug(u.Hostname()), "endpoint")
}

func createEndpoint(v *visit) (*answer, error) {
	f := v.form()
	var e endpoint.Endpoint
	e.Profile.ProfileID = cmp.Or(f.Value(fieldAttempted), endpoint.NewID(endpointName(f.Text(fieldURL))))
	view, err := openEndpointForm(v, f, e)
	if err != nil {
		return nil, err
	}
	if view.searches() {
		return view.under(v.show(view)), nil
	}
	plan, err := view.plan()
	if err == nil {
		err = view.editor.Create(v.ctx(), v.api, f.Text(fieldURL), plan)
	}
	if model.CodeOf(err) == model.CodeUnknownOutcome {
		f.set(fieldAttempted, e.Profile.ProfileID)
	}
	if err != nil {
		return view.rejected(v, err)
	}
	a := v.done(at("/endpoints/{}", e.Profile.ProfileID), "The endpoint was added.")
	if v.can(model.ScopeSigningReveal) {
		// The browser posts the form there too, so a reload shows the secret again and adds nothing.
		a.to, a.status = a.to+"/secret", http.StatusTemporaryRedirect
	}
	return a, nil
}

// storedEndpointForm opens the form of the endpoint in the address.
func storedEndpointForm(v *visit, f *form) (*endpointForm, error) {
	e, err := endpoint.Read(v.ctx(), v.api, v.param("id"))
	if err = cmp.Or(err, e.Whole()); err != nil {
		return nil, err
	}
	if e.URL() == "" {
		return nil, model.Errorf(model.CodeConflict, "this receiver polls for its events: edit it under Advanced")
	}
	return openEndpointForm(v, f, e)
}

func editEndpoint(v *visit) (*answer, error) {
	view, err := storedEndpointForm(v, v.blank())
	if err != nil {
		return nil, err
	}
	view.selected = view.editor.Selected
	view.Form.set(fieldURL, view.editor.URL())
	view.Form.set(fieldVersion, view.editor.Version())
	return view.under(v.show(view)), nil
}

func changeEndpoint(v *visit) (*answer, error) {
	f := v.form()
	view, err := storedEndpointForm(v, f)
	if err != nil {
		return nil, err
	}
	if view.searches() {
		return view.under(v.show(view)), nil
	}
	if version := view.editor.Version(); version != f.Value(fieldVersion) {
		f.set(fieldVersion, version)
		f.Stored = []storedValue{{fieldURL, view.editor.URL()}, {endpoint.FieldEvents, endpointRow{Endpoint: view.editor.Endpoint}.Events()}}
		if view.editor.URL() == f.Text(fieldURL) {
			f.Stored = f.Stored[1:]
		}
		return view.rejected(v, model.Errorf(model.CodeChanged, "%s", changedText))
	}
	plan, err := view.plan()
	if err != nil {
		return view.rejected(v, err)
	}
	switch partly, err := view.editor.Save(v.ctx(), v.api, f.Text(fieldURL), plan); {
	case partly:
		return v.warn(view.Cancel, "Only some of your changes were saved: %v. Check the endpoint and edit it again.", err), nil
	case err != nil:
		return view.rejected(v, err)
	}
	return v.done(view.Cancel, "The endpoint was saved."), nil
}
