package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const channelsRoute = "GET /catalogue/1/channels"

// declare gives the fake a catalogue: the built-in channels and specs.
func (f *fakeAPI) declare(specs ...model.ChannelSpec) *fakeAPI {
	var summaries []client.Channel
	for _, c := range model.NewCatalogue(specs).Channels() {
		summaries = append(summaries, channelAnswer(c, true, nil))
		f.set(channelsRoute+"/"+c.Name, func(r *http.Request) any { return channelAnswer(c, false, r.URL.Query()["event"]) })
	}
	return f.set(channelsRoute, map[string]any{"results": summaries})
}

// channelAnswer is c as the API returns it; only limits its events.
func channelAnswer(c model.Channel, summary bool, only []string) client.Channel {
	d := c.Declared
	out := client.Channel{Name: c.Name, Description: d.Description, Hidden: d.Hidden, Archived: d.Archived, BuiltIn: !c.Own, Events: []client.EventType{}}
	for _, name := range c.Events {
		t, declared := c.Type(name)
		if t.Name = name; summary {
			t.Example, t.Schema = nil, nil
		}
		if len(only) == 0 || slices.Contains(only, name) {
			out.Events = append(out.Events, client.EventType{EventType: t, BuiltIn: !declared})
		}
	}
	return out
}

// billing is an own channel with names of every form.
func billing() model.ChannelSpec {
	return model.ChannelSpec{Name: "BILLING", Description: "Invoices and orders.", Events: []model.EventType{
		{Name: "invoice.paid", Description: "An invoice was paid.", Example: json.RawMessage(`{"id":"in_1","total":4200}`), Schema: json.RawMessage(`{"type":"object","required":["id"]}`)},
		{Name: "invoice.created", Description: "An invoice was created."},
		{Name: "invoice.sent", Archived: true},
		{Name: "orders/Create", Batched: true},
	}}
}

// manyTypes is an own channel with n types in groups of 50.
func manyTypes(name string, n int) model.ChannelSpec {
	spec := model.ChannelSpec{Name: name}
	for i := range n {
		spec.Events = append(spec.Events, model.EventType{Name: fmt.Sprintf("object%d.action%d", i/50, i%50), Description: "Occurs when an object changes."})
	}
	return spec
}

// builtInHidden are specs with every built-in channel hidden.
func builtInHidden(specs ...model.ChannelSpec) []model.ChannelSpec {
	for _, c := range model.Channels() {
		specs = append(specs, model.ChannelSpec{Name: c.Name, Hidden: true})
	}
	return specs
}

func TestCatalogue_offered(t *testing.T) {
	t.Parallel()
	cat := model.NewCatalogue(builtInHidden(billing(), model.ChannelSpec{Name: "OLD", Archived: true}))
	got := offeredChannels(cat, "SMS")
	if len(got) != 2 || got[0].Name != "BILLING" || got[1].Name != "SMS" {
		t.Fatalf("offered channels = %v, want BILLING and SMS", got)
	}
	if events := offeredEvents(got[0]); !slices.Equal(events, []string{"invoice.created", "invoice.paid", "orders/Create"}) {
		t.Errorf("offered events = %v", events)
	}
	if !slices.Contains(offeredEvents(got[0], "invoice.sent"), "invoice.sent") {
		t.Error("an archived event that is to be kept is not offered")
	}
}
