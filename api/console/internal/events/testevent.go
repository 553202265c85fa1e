package events

import (
	"encoding/json"
	"net/http"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func testEventScreens() []web.Screen {
	const one = "/test-event/{channel}/{event}"
	return []web.Screen{
		{Path: one, File: "test_event.html", Title: "Test event", Scope: model.ScopeEventsWrite, Get: showTestEvent, Post: publishTestEvent},
		{Path: one + "/preview", Scope: model.ScopeEventsRead, Anytime: true, Get: backToTestEvent, Post: previewTestEvent},
	}
}

// testEventView is the form that sends a test event of one event type.
type testEventView struct {
	Form           *web.Form
	Channel, Event string
	Description    string
	// Reserved reports whether only the nodes themselves emit this event type. Reserved and archived
	// types cannot be published.
	Reserved, Archived bool
	// Report is the result of a match preview.
	Report *matchReport
}

// TestedProfile is the result of sending a test event to a profile.
type TestedProfile struct {
	Remedy health.Remedy
	URL    string
	Body   ShownBody
	Report AttemptReport
}

// testFields are the fields of the form.
var testFields = []string{"applicationId", "entityId", "callsConfigurationId", "resource", "user", "format", "orderingKey", "payload"}

func showTestEvent(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(testFields...)
	view, err := testEvent(v, f)
	if err != nil {
		return nil, err
	}
	return testPage(v, view), view.fillPayload(v)
}

// fillPayload puts a sample into the payload field if it is empty.
func (t *testEventView) fillPayload(v *web.Visit) error {
	if t.Form.Value("payload") != "" {
		return nil
	}
	payload, err := web.SamplePayload(v, t.Channel, t.Event)
	t.Form.Set("payload", web.PrettyJSON(payload))
	return err
}

// testEvent returns the view for the event type in the URL path.
func testEvent(v *web.Visit, f *web.Form) (*testEventView, error) {
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	c, ok := cat.Channel(v.Param("channel"))
	if !ok || !c.Has(v.Param("event")) {
		return nil, model.Errorf(model.CodeNotFound, "event type not found")
	}
	t, _ := c.Type(v.Param("event"))
	view := &testEventView{Form: f, Channel: c.Name, Event: v.Param("event"), Description: t.Description, Reserved: c.Reserved, Archived: c.Archived(t.Name)}
	f.Set("channel", view.Channel)
	f.Set("event", view.Event)
	return view, nil
}

func testPage(v *web.Visit, view *testEventView) *web.Answer {
	a := v.Show(view)
	a.File = "test_event.html"
	return a.Titled("%s %s", web.ChannelName(view.Channel), view.Event).Under("Send test event", web.At("/test-event"))
}

// badTest shows the form again with its errors.
func badTest(v *web.Visit, view *testEventView, err error) (*web.Answer, error) {
	a, err := v.Invalid(view, view.Form, err, testFields...)
	return testPage(v, view).With(a.Status), err
}

func backToTestEvent(v *web.Visit) (*web.Answer, error) {
	return v.Redirect(web.At("/test-event/{}/{}", v.Param("channel"), v.Param("event"))), nil
}

// previewTestEvent shows which subscriptions the event would match.
func previewTestEvent(v *web.Visit) (*web.Answer, error) {
	view, err := testEvent(v, v.Form())
	if err != nil {
		return nil, err
	}
	if view.Report, err = askMatch(v, view.Form); err != nil {
		return badTest(v, view, err)
	}
	return testPage(v, view), nil
}

// publishTestEvent publishes the event. If no subscription matches, it redirects to a page that
// explains why.
func publishTestEvent(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view, err := testEvent(v, f)
	if err != nil {
		return nil, err
	}
	payload := f.Text("payload")
	if !json.Valid([]byte(payload)) {
		f.AddError("payload", "Enter valid JSON.")
		return testPage(v, view).With(http.StatusUnprocessableEntity), nil
	}
	e := eventOf(f)
	e.Payload = json.RawMessage(payload)
	body, err := json.Marshal(e)
	if err != nil {
		return nil, err
	}
	// Send a single object, so that the API's errors name the form's fields.
	receipts, err := v.API.PublishRaw(v.Ctx(), event.ContentTypeJSON, body, false)
	if err != nil {
		return badTest(v, view, err)
	}
	if len(receipts) != 1 {
		return nil, model.Errorf(model.CodeUnknownOutcome, "the response contains %d events instead of one", len(receipts))
	}
	r := receipts[0]
	if !v.Can(model.ScopeEventsRead) { // the pages below would be refused
		return v.Done(web.At("/test-event/{}/{}", view.Channel, view.Event), "The event %s was accepted and queued for %s.", r.EventID, format.Plural(r.Deliveries, "webhook", "webhooks")), nil
	}
	if r.Deliveries == 0 {
		why := web.At("/events/{}", r.EventID)
		if _, err := v.API.Event(v.Ctx(), r.EventID); err != nil { // the event was not stored, so explain without its payload
			why = matchAddress(&event.Event{
				Channel: e.Channel, Name: e.Event, ApplicationID: e.ApplicationID, EntityID: e.EntityID, CallsConfigurationID: e.CallsConfigurationID, Resource: e.Resource, User: e.User,
			})
		}
		return v.Done(why, "The event %s was accepted, but no subscription matches it. See the reasons below.", r.EventID), nil
	}
	return v.Done(web.At("/events/{}", r.EventID), "The event was accepted and queued for %s.", format.Plural(r.Deliveries, "webhook", "webhooks")), nil
}

// SendTest sends a sample of an event type to the profile with the given ID and returns the result.
func SendTest(v *web.Visit, id, channel, name string) (*TestedProfile, error) {
	r, err := v.API.TestProfile(v.Ctx(), id, channel, name)
	if err != nil {
		return nil, err
	}
	return &TestedProfile{URL: r.URL, Body: BodyOfTest(channel, name, r), Report: ReportOf(r.Attempt), Remedy: health.RemedyOf(id, r.URL, &r.Attempt)}, nil
}
