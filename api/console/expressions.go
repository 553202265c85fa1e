package console

import (
	"cmp"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// evaluatePath tries expressions, and changes nothing.
const evaluatePath = "/events/1/evaluate"

func expressionScreens() []screen {
	return []screen{{
		path: "/expressions", file: "expressions.html", title: "Test a filter or transform", scope: model.ScopeEventsRead, anytime: true, maxBody: maxEventsForm,
		get:  func(v *visit) (*answer, error) { return v.tryExpressions(v.filters("channel", "filter", "transform")) },
		post: func(v *visit) (*answer, error) { return v.tryExpressions(v.form()) },
	}}
}

// expressionsView is what a filter and a transform make of recent events. The forms of
// subscriptions and profiles show its results in place.
type expressionsView struct {
	Form    *form
	Tried   bool
	Results []event.Evaluation
	Passed  int
}

// expression is the text of a field with the line ends that it had before a browser sent it.
func expression(f *form, name string) string {
	if f.Text(name) == "" {
		return ""
	}
	return f.verbatim(name)
}

func (v *visit) tryExpressions(f *form) (*answer, error) {
	x := client.Expressions{
		Channel: cmp.Or(f.Text("channel"), v.query("channel")),
		Filter:  expression(f, "filter"), Transform: cmp.Or(expression(f, "transform"), expression(f, "profile.transform")),
	}
	if events := f.Values("events"); len(events) == 1 && !strings.HasSuffix(events[0], "*") {
		x.Event = events[0]
	}
	f.set("channel", x.Channel)
	f.set("transform", x.Transform)
	view := &expressionsView{Form: f, Tried: x.Filter+x.Transform != ""}
	if !view.Tried {
		return v.show(view), nil
	}
	tried, err := v.api.Evaluate(v.ctx(), x)
	if err != nil {
		return v.invalid(view, f, err, "channel", "filter", "transform")
	}
	view.Results = tried.Results
	for _, r := range view.Results {
		if r.Passes {
			view.Passed++
		}
	}
	return v.show(view), nil
}

// asSent is an event with the payload that an attempt sent. known is false if that was made
// by another transform than the profile has now.
func (v *visit) asSent(e *event.Event, d *event.Delivery, a *event.Attempt) (sent *event.Event, known bool) {
	suffix := a.WebhookID
	for _, part := range []string{d.DeliveryID, batchPrefix, event.MarkBare, event.MarkForm} {
		suffix = strings.TrimPrefix(suffix, part)
	}
	if !strings.Contains(suffix, "_") || a.ErrorClass == "transform" {
		return e, true
	}
	p, err := v.api.Profile(v.ctx(), d.ProfileID, client.Read{})
	if err != nil || p.Transform == "" {
		return e, false
	}
	tried, err := v.api.Evaluate(v.ctx(), client.Expressions{Transform: p.Transform, EventID: e.ID})
	if err != nil || len(tried.Results) == 0 || !strings.HasSuffix(a.WebhookID, tried.WebhookIDSuffix) {
		return e, false
	}
	sent = new(*e)
	sent.Payload = tried.Results[0].Payload
	return sent, true
}
