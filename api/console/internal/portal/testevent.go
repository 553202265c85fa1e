package portal

import (
	"slices"
	"strings"

	"example.com/belfry/api/console/internal/catalogue"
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
	types := row.Takes(cat.Channels())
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
	e, err := readEndpoint(v)
	if err != nil {
		return nil, err
	}
	return testFormOf(v, rowOf(v, e), f)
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
	a := v.Show(view)
	channel, name, _ := strings.Cut(view.Form.Text(fieldEvent), " ")
	if view.Tested, err = events.SendTest(v, view.Profile.ProfileID, channel, name); err != nil {
		if a, err = v.Invalid(view, view.Form, web.MoveErrors(err, "channel", fieldEvent), fieldEvent); err != nil {
			return nil, err
		}
	}
	return web.UnderWebhook(v, a, view.Profile), nil
}
