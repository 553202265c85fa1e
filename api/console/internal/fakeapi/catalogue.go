package fakeapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// ChannelsRoute is the route of the catalogue's list of channels.
const ChannelsRoute = "GET /catalogue/1/channels"

// Declare makes f serve a catalogue of the built-in channels and specs, and returns f.
func (f *API) Declare(specs ...model.ChannelSpec) *API {
	var summaries []client.Channel
	for _, c := range model.NewCatalogueAt(model.FeatureLevel, specs).Channels() {
		summaries = append(summaries, channelAnswer(c, true, nil))
		f.Set(ChannelsRoute+"/"+c.Name, func(r *http.Request) any { return channelAnswer(c, false, r.URL.Query()["event"]) })
	}
	return f.Set(ChannelsRoute, map[string]any{"results": summaries})
}

// channelAnswer returns c as the API does. If only is not empty, other event types are left out.
func channelAnswer(c model.Channel, summary bool, only []string) client.Channel {
	d := c.Declared
	out := client.Channel{Name: c.Name, Description: d.Description, Hidden: d.Hidden, Archived: d.Archived, BuiltIn: !c.Own, Events: []client.EventType{}}
	for _, name := range c.Events {
		t, declared := c.Type(name)
		t.Name = name
		if summary {
			t.Example, t.Schema = nil, nil
		}
		if len(only) == 0 || slices.Contains(only, name) {
			out.Events = append(out.Events, client.EventType{EventType: t, BuiltIn: !declared})
		}
	}
	return out
}

// Billing returns a channel of the platform's own, with event type names of every form.
func Billing() model.ChannelSpec {
	return model.ChannelSpec{Name: "BILLING", Description: "Invoices and orders.", Events: []model.EventType{
		{Name: "invoice.paid", Description: "An invoice was paid.", Example: json.RawMessage(`{"id":"in_1","total":4200}`), Schema: json.RawMessage(`{"type":"object","required":["id"]}`)},
		{Name: "invoice.created", Description: "An invoice was created."},
		{Name: "invoice.sent", Archived: true},
		{Name: "orders/Create", Batched: true},
	}}
}

// ManyTypes returns a channel of the platform's own with n event types, in groups of 50.
func ManyTypes(name string, n int) model.ChannelSpec {
	spec := model.ChannelSpec{Name: name}
	for i := range n {
		spec.Events = append(spec.Events, model.EventType{Name: fmt.Sprintf("object%d.action%d", i/50, i%50), Description: "Occurs when an object changes."})
	}
	return spec
}

// BuiltInHidden returns specs with further entries that hide every built-in channel.
func BuiltInHidden(specs ...model.ChannelSpec) []model.ChannelSpec {
	for _, c := range model.Channels() {
		specs = append(specs, model.ChannelSpec{Name: c.Name, Hidden: true})
	}
	return specs
}

// documented returns Billing with a nested schema.
func documented() model.ChannelSpec {
	spec := Billing()
	spec.Events[0].Schema = json.RawMessage(`{"type":"object","required":["id","total"],"properties":{"id":{"type":"string","description":"The ID of the invoice."},
		"total":{"type":"integer","description":"The amount in cents."},"status":{"type":"string","enum":["open","paid"]},
		"lines":{"type":"array","items":{"type":"object","properties":{"sku":{"type":"string"}}}}}}`)
	return spec
}

// Billed makes f serve a customer's account with two endpoints, live and staging, that subscribe to
// [Billing].
func Billed(f *API) {
	live, staging := ProfileNamed("live", "https://shop.example/webhooks", "", ""), ProfileNamed("staging", "https://staging.shop.example/webhooks", "", "")
	live.Signing, staging.Paused = &client.ProfileSigning{Scheme: "stripe"}, true
	on := func(profile, filter string, names ...string) client.Subscription {
		s := client.Subscription{SubscriptionID: profile, Profile: Through(profile, ""), Filter: filter}
		for _, name := range names {
			s.Events = append(s.Events, client.EventName{Event: name})
		}
		return s
	}
	subs := []client.Subscription{on("live", "", "invoice.*", "orders/Create"), on("staging", "payload.total > 0", "invoice.paid", "invoice.sent")}
	Account{Profiles: []client.Profile{live, staging}, Subs: map[string][]client.Subscription{"BILLING": subs}}.Behind(f)
	f.Set("GET /events/1/destinations", event.DestinationStates{Activity: []event.Activity{{ProfileID: "live", DeliveredAt: Now}}})
	live24 := Figures("live", 2400, 2388)
	live24.LastDeliveredAt = Now
	f.Set(StatsRoute, StatsOf(event.Stats{Profiles: []event.ProfileStats{live24}})).Set(SeriesRoute, daySeries(100))
	f.Declare(BuiltInHidden(documented())...).Set("GET /events/1/events", Parts("events", Many(3, func(i int) client.EventSummary {
		e := SummaryOf(fmt.Sprint("evt_", 1040-i), "live")
		e.Channel, e.Name, e.Deliveries = "BILLING", "invoice.paid", e.Deliveries[i:i+1]
		d := &e.Deliveries[0]
		d.ProfileID, d.URL, d.LastStatusCode = "live", live.Webhook.NotifyURL, []int{200, 503, 404}[i]
		return e
	})))
}

// HardCatalogue returns a fixture with text in every name of an account, and in the descriptions and
// schema of the channel HARD.
func HardCatalogue(text string) func(*API) {
	return func(f *API) {
		schema, _ := json.Marshal(map[string]any{"properties": map[string]any{text: map[string]string{"description": text}}})
		Called(text).Behind(f.Declare(model.ChannelSpec{Name: "HARD", Description: text, Events: []model.EventType{{Name: LongText[:128], Description: text, Example: schema, Schema: schema}}}))
	}
}

// OwnSubscription is the API path of the subscription that [Platform] sets up.
const OwnSubscription = "/subscriptions/1/subscription/BILLING/s"

// Platform returns a fixture in which the catalogue has [Billing] and hides the built-in channels. The
// account is [Shop], with a further subscription "s" to the given event types of that channel.
func Platform(events ...string) func(*API) { return PlatformWith(Billing(), events...) }

// PlatformWith is [Platform] with spec in place of [Billing].
func PlatformWith(spec model.ChannelSpec, events ...string) func(*API) {
	return func(f *API) {
		a, s := Shop(), client.Subscription{SubscriptionID: "s", Profile: Through("crm", "")}
		for _, e := range events {
			s.Events = append(s.Events, client.EventName{Event: e})
		}
		a.Subs[spec.Name] = []client.Subscription{s}
		a.Behind(f)
		f.Declare(BuiltInHidden(spec)...).Set("PUT "+OwnSubscription, s).Set("GET /events/1/events", client.EventList{})
	}
}

// LargePlatform returns a fixture with 5,000 event types in BILLING, and a subscription that names
// them all.
func LargePlatform() func(*API) {
	large, names := ManyTypes("BILLING", 5000), []string{"later.*"}
	for _, t := range large.Events {
		names = append(names, t.Name)
	}
	return PlatformWith(large, names...)
}
