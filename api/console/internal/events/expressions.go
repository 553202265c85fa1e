package events

import (
	"cmp"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func expressionScreens() []web.Screen {
	return []web.Screen{{
		Path: "/expressions", File: "expressions.html", Title: "Test a filter or transform", Scope: model.ScopeEventsRead, Anytime: true, MaxBody: web.MaxEventsForm,
		Get: func(v *web.Visit) (*web.Answer, error) {
			return tryExpressions(v, v.Filters("channel", "filter", "transform"))
		},
		Post: func(v *web.Visit) (*web.Answer, error) { return tryExpressions(v, v.Form()) },
	}}
}

// expressionsView shows the results of a filter and a transform for recent events. The subscription
// and profile forms embed these results.
type expressionsView struct {
	Form    *web.Form
	Tried   bool
	Results []event.Evaluation
	Passed  int
}

func tryExpressions(v *web.Visit, f *web.Form) (*web.Answer, error) {
	x := client.Expressions{
		Channel: cmp.Or(f.Text("channel"), v.Query("channel")),
		Filter:  web.Expression(f, "filter"), Transform: cmp.Or(web.Expression(f, "transform"), web.Expression(f, "profile.transform")),
	}
	if events := f.Values("events"); len(events) == 1 && !strings.HasSuffix(events[0], "*") {
		x.Event = events[0]
	}
	f.Set("channel", x.Channel)
	f.Set("transform", x.Transform)
	view := &expressionsView{Form: f, Tried: x.Filter+x.Transform != ""}
	if !view.Tried {
		return v.Show(view).Under("Events", web.At("/events")), nil
	}
	tried, err := v.API.Evaluate(v.Ctx(), x)
	if err != nil {
		return v.Invalid(view, f, err, "channel", "filter", "transform")
	}
	view.Results = tried.Results
	for _, r := range view.Results {
		if r.Passes {
			view.Passed++
		}
	}
	return v.Show(view).Under("Events", web.At("/events")), nil
}

// asSent returns e with the payload that an attempt sent. If the attempt used a transform that has
// since changed or cannot be evaluated, it returns e unchanged and false.
func asSent(v *web.Visit, e *event.Event, d *event.Delivery, a *event.Attempt) (sent *event.Event, known bool) {
	suffix := a.WebhookID
	for _, part := range []string{d.DeliveryID, batchPrefix, event.MarkBare} {
		suffix = strings.TrimPrefix(suffix, part)
	}
	if _, after, form := strings.Cut(suffix, event.MarkForm); form { // its style stands before the mark
		suffix = after
	}
	if !strings.Contains(suffix, "_") || a.ErrorClass == "transform" {
		return e, true
	}
	p, err := v.API.Profile(v.Ctx(), d.ProfileID, client.Read{})
	if err != nil || p.Transform == "" {
		return e, false
	}
	tried, err := v.API.Evaluate(v.Ctx(), client.Expressions{Transform: p.Transform, EventID: e.ID})
	if err != nil || len(tried.Results) == 0 || !strings.HasSuffix(a.WebhookID, tried.WebhookIDSuffix) {
		return e, false
	}
	sent = new(*e)
	sent.Payload = tried.Results[0].Payload
	return sent, true
}
