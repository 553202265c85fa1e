package events

import (
	"encoding/json"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func matchScreens() []web.Screen {
	return []web.Screen{{
		Path: "/match", File: "match.html", Title: "Preview matches", Scope: model.ScopeEventsRead, Get: showMatch,
	}}
}

// matchNames are the event fields that subscriptions match on.
var matchNames = []string{"channel", "event", "applicationId", "entityId", "callsConfigurationId", "resource", "user", "payload"}

// matchView shows which subscriptions an event would match, and why the others do not.
type matchView struct {
	Form   *web.Form
	Report *matchReport
}

// matchReport is the API's match report, prepared for the shared templates.
type matchReport struct {
	client.MatchReport
	Channel, Event string
}

// Empty reports whether the channel has no subscriptions.
func (r *matchReport) Empty() bool { return len(r.Matched)+len(r.Unmatched) == 0 }

// showMatch reads the event from the query string, so that the page's URL can be shared.
func showMatch(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(matchNames...)
	view := matchView{Form: f}
	if !anySet(f, matchNames...) {
		return v.Show(&view).Under("Events", web.At("/events")), nil
	}
	rep, err := askMatch(v, f)
	if err != nil {
		return v.BadFilter(&view, f, err, matchNames...)
	}
	view.Report = rep
	return v.Show(&view).Under("Events", web.At("/events")), nil
}

// askMatch asks the API which subscriptions match the event in a form.
func askMatch(v *web.Visit, f *web.Form) (*matchReport, error) {
	e := eventOf(f)
	if typed := f.Text("payload"); typed == "" {
		var err error
		if e.Payload, err = web.SamplePayload(v, e.Channel, e.Event); err != nil {
			return nil, err
		}
	} else {
		e.Payload = json.RawMessage(typed)
		if !json.Valid([]byte(typed)) {
			return nil, model.Invalid("payload", "is not valid JSON")
		}
	}
	rep, err := v.API.Match(v.Ctx(), e)
	if err != nil {
		return nil, err
	}
	return &matchReport{MatchReport: rep, Channel: e.Channel, Event: e.Event}, nil
}

// eventOf reads an event, except for its payload, from a form.
func eventOf(f *web.Form) client.Event {
	return client.Event{
		Channel: f.Text("channel"), Event: f.Text("event"), Format: f.Text("format"), ApplicationID: f.Text("applicationId"), EntityID: f.Text("entityId"),
		CallsConfigurationID: f.Text("callsConfigurationId"), Resource: f.Text("resource"), User: f.Text("user"), OrderingKey: f.Text("orderingKey"),
	}
}
