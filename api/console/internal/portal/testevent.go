package portal

import (
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// fieldEvent holds a channel and, after a space, an event type. In a link it may hold a pattern.
const fieldEvent = "event"

// testForm sends a test event to a webhook.
type testForm struct {
	endpointRow
	Form  *web.Form
	Types []web.Option
	// Tested is the result, or nil.
	Tested *events.TestedProfile
}

func (r endpointRow) canTest(v *web.Visit) bool {
	return v.Can(model.ScopeEventsTest) && !r.Profile.Pulls()
}

// testFormOf offers the event types that the webhook is subscribed to, or all if it has none, and the
// one that f asks for.
func testFormOf(v *web.Visit, row endpointRow, f *web.Form) (*testForm, error) {
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	types, err := subscribedTypes(v, row.Endpoint, cat.Channels())
	if err != nil {
		return nil, err
	}
	if len(types) == 0 {
		types = catalogue.OfferedTypes(cat)
	}
	channel, name, _ := strings.Cut(f.Text(fieldEvent), " ")
	c, _ := cat.Channel(channel)
	if name = web.FirstEvent(c, strings.Fields(name)...); name != "" {
		f.Set(fieldEvent, eventtree.Value(channel, name))
		if !slices.ContainsFunc(types, func(t eventtree.Type) bool { return t.Channel == channel && t.Name == name }) {
			types = append(types, eventtree.Type{Channel: channel, Name: name})
		}
	} else if len(types) > 0 && channel == "" {
		f.Set(fieldEvent, eventtree.Value(types[0].Channel, types[0].Name))
	}
	return &testForm{endpointRow: row, Form: f, Types: typeOptions(types)}, nil
}

// subscribedTypes returns the event types that a webhook's first page of subscriptions takes, and those of
// one subscription in each further channel. It returns none if the caller may not read subscriptions.
func subscribedTypes(v *web.Visit, e endpoint.Endpoint, channels []model.Channel) ([]eventtree.Type, error) {
	if !v.Can(model.ScopeSubscriptionsRead) {
		return nil, nil
	}
	e, err := e.WithFirst(v.Ctx(), v.API, model.MaxPageSize)
	if err != nil || e.Total == len(e.Subscriptions) {
		return e.Takes(channels), err
	}
	for _, c := range channels {
		if slices.ContainsFunc(e.Subscriptions, func(s client.ChannelSubscription) bool { return s.Channel == c.Name }) {
			continue
		}
		one, err := v.API.Subscriptions(v.Ctx(), c.Name, client.Filter{ProfileID: e.Profile.ProfileID}, client.Read{Size: 1, Stale: true})
		if err != nil {
			return nil, err
		}
		for _, s := range one.Results {
			e.Subscriptions = append(e.Subscriptions, client.ChannelSubscription{Channel: c.Name, Subscription: s})
		}
	}
	return e.Takes(channels), nil
}

// typeOptions returns event types as options. If they are in several channels, each label includes
// the channel.
func typeOptions(types []eventtree.Type) (out []web.Option) {
	several := slices.ContainsFunc(types, func(t eventtree.Type) bool { return t.Channel != types[0].Channel })
	for _, t := range types {
		o := web.Option{Value: eventtree.Value(t.Channel, t.Name), Label: t.Name}
		if several {
			o.Label = web.ChannelTitle(t.Channel) + " · " + t.Name
		}
		out = append(out, o)
	}
	return out
}

func openTest(v *web.Visit, f *web.Form) (*testForm, error) {
	row, err := readProfile(v)
	if err != nil {
		return nil, err
	}
	return testFormOf(v, row, f)
}

func askTest(v *web.Visit) (*web.Answer, error) {
	view, err := openTest(v, v.Filters(fieldEvent))
	if err != nil {
		return nil, err
	}
	return web.UnderWebhook(v, v.Show(view), view.Profile), nil
}

func sendTest(v *web.Visit) (*web.Answer, error) {
	view, err := openTest(v, v.Form())
	if err != nil {
		return nil, err
	}
	a, err := view.send(v, view)
	return web.UnderWebhook(v, a, view.Profile), err
}

// send sends the event that the form names, and shows page, which has the form.
func (t *testForm) send(v *web.Visit, page any) (*web.Answer, error) {
	channel, name, _ := strings.Cut(t.Form.Text(fieldEvent), " ")
	var err error
	if t.Tested, err = events.SendTest(v, t.Profile.ProfileID, channel, name); err != nil {
		return v.Invalid(page, t.Form, web.MoveErrors(err, "channel", fieldEvent), fieldEvent)
	}
	return v.Show(page), nil
}
