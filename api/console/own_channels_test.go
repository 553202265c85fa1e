package console

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const ownSubscription = "/subscriptions/1/subscription/BILLING/s"

// platform has BILLING, hides the built-in channels, and has a subscription s in it with these events.
func platform(events ...string) func(*fakeAPI) { return platformWith(billing(), events...) }

func platformWith(spec model.ChannelSpec, events ...string) func(*fakeAPI) {
	return func(f *fakeAPI) {
		a, s := shop(), client.Subscription{SubscriptionID: "s", Profile: through("crm", "")}
		for _, e := range events {
			s.Events = append(s.Events, client.EventName{Event: e})
		}
		a.subs[spec.Name] = []client.Subscription{s}
		a.behind(f)
		f.declare(builtInHidden(spec)...).set("PUT "+ownSubscription, s).set("GET /events/1/events", client.EventList{})
	}
}

func ownChannelFixtures() []fixture {
	const edit, page = "/subscriptions/{channel}/{id}/edit", "/subscriptions/{channel}/{id}"
	own, large := platform("invoice.sent", "orders/*"), manyTypes("BILLING", 5000)
	names := []string{"later.*"}
	for _, t := range large.Events {
		names = append(names, t.Name)
	}
	all := platformWith(large, names...)
	return []fixture{
		{screen: "/subscriptions", path: "/subscriptions", kind: "own", api: own, want: []string{"invoice.sent, orders/*", "/subscriptions/SMS/", `<option value="orders/Create"`}, not: []string{`<option value="SMS"`}},
		{screen: "/subscriptions", path: "/subscriptions?channel=SMS", kind: "hidden", api: own, want: []string{`<option value="SMS" selected`}, not: []string{"invoice.sent"}},
		{screen: "/new-subscription", path: "/new-subscription", kind: "own", api: own, want: []string{`<option value="BILLING" selected`, `value="orders/Create"`}, not: []string{"invoice.sent", `value="SMS"`}},
		{screen: edit, path: "/subscriptions/BILLING/s/edit", kind: "own", api: own, want: []string{"invoice.sent", "Archived", "orders/*"}},
		{screen: edit, path: "/subscriptions/BILLING/s/edit", kind: "many", api: all, want: []string{"object99.action49"}},
		{screen: page, path: "/subscriptions/BILLING/s", kind: "own", api: own, want: []string{"invoice.sent</bdi> (archived)", "event=orders%2FCreate"}},
		{screen: page, path: "/subscriptions/BILLING/s", kind: "many", api: all, want: []string{"4\u202f941 more", "object99.action49"}},
		{screen: "/profiles/{id}/test", path: "/profiles/crm/test?event=BILLING+orders%2F*", kind: "own", api: own, want: []string{`value="BILLING orders/Create" selected>Billing · orders/Create`}, not: []string{"invoice.sent"}},
		{screen: "/events", path: "/events", kind: "own", api: own, want: []string{`<option value="invoice.sent">`, `{"channel":"BILLING","event":"invoice.created","payload":{}}`}, not: []string{"SMS", "INBOUND_MESSAGE"}},
		{screen: "/events", path: "/events", kind: "many", api: all, want: []string{"object99.action49"}},
		{screen: "/test-event", path: "/test-event", kind: "own", api: own, want: []string{"/test-event/BILLING/orders%2FCreate"}, not: []string{"invoice.sent", "WHATSAPP"}},
		{screen: "/test-event", path: "/test-event", kind: "many", api: all, want: []string{"4\u202f800 more"}},
		{screen: "/test-event/{channel}/{event}", path: "/test-event/BILLING/invoice.paid", kind: "own", api: own, want: []string{`"total": 4200`, "An invoice was paid.", "<bdi>invoice.paid</bdi>"}},
		{screen: "/test-event/{channel}/{event}", path: "/test-event/BILLING/orders%2FCreate", kind: "slash", api: own, want: []string{`action="/console/test-event/BILLING/orders%2FCreate"`}},
	}
}

// submit opens a form, types and sends it.
func submit(t *testing.T, api *fakeAPI, path string, typed url.Values) (status int, page string) {
	t.Helper()
	c := newConsole(t, api)
	values := formValues(t, get(t, c, path).Body.String(), "")
	maps.Copy(values, typed)
	res := post(t, c, path, values)
	checkPage(t, c, get(t, c, path).Body.String())
	return res.Code, res.Body.String()
}

func sentEvents(t *testing.T, api *fakeAPI, route string) (names []string) {
	t.Helper()
	var s channelSubscription
	if err := json.Unmarshal([]byte(ranLast(t, api, route)), &s.Subscription); err != nil {
		t.Fatal(err)
	}
	return s.eventList()
}

// A form that is saved for another reason keeps every event, whatever the catalogue says of it.
func TestOwnChannels_editKeepsEvents(t *testing.T) {
	t.Parallel()
	large := model.ChannelSpec{Name: "BILLING"}
	var longest []string
	for i := range 5000 {
		longest = append(longest, fmt.Sprintf("%04d%s", i, strings.Repeat("a/", 62)))
		large.Events = append(large.Events, model.EventType{Name: longest[i]})
	}
	archived := billing()
	archived.Archived, archived.Hidden = true, true
	for name, tt := range map[string]struct {
		spec   model.ChannelSpec
		events []string
	}{
		"archived type":    {billing(), []string{"invoice.sent"}},
		"patterns":         {billing(), []string{"orders/*", "invoice.paid", "later.*", "invoice.pa*", "invoice.*"}},
		"no events":        {billing(), nil},
		"everything":       {billing(), []string{"*"}},
		"archived channel": {archived, []string{"invoice.paid"}},
		"not yet known":    {model.ChannelSpec{Name: "BILLING"}, []string{"invoice.paid"}},
		"5,000 long names": {large, longest},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			api := newFakeAPI()
			platformWith(tt.spec, tt.events...)(api)
			if status, page := submit(t, api, "/subscriptions/BILLING/s/edit", url.Values{"name": {"Renamed"}}); status != http.StatusSeeOther {
				t.Fatalf("%d\n%s", status, clip(page, 5000))
			}
			if got := sentEvents(t, api, "PUT "+ownSubscription); !slices.Equal(got, tt.events) {
				t.Errorf("saved %d events, want %d: %s", len(got), len(tt.events), several(got, " "))
			}
		})
	}
}

// The tree's script leaves out what a pattern covers, and a form without any events does not widen to all.
func TestOwnChannels_editWritesNothing(t *testing.T) {
	t.Parallel()
	for status, events := range map[int][]string{http.StatusSeeOther: {"invoice.*"}, http.StatusUnprocessableEntity: nil} {
		api := newFakeAPI()
		platform("invoice.paid", "invoice.*")(api)
		if got, _ := submit(t, api, "/subscriptions/BILLING/s/edit", url.Values{"events": events}); got != status || len(api.seen("PUT ")) > 0 {
			t.Errorf("events %v: status %d, sent %v", events, got, api.seen("PUT "))
		}
	}
}

func TestOwnChannels_subscribe(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		channel, events, patterns string
		want                      []string
		says                      string
	}{
		"names and patterns":          {"BILLING", "orders/Create", " invoice.*\r\nrefund/*", []string{"orders/Create", "invoice.*", "refund/*"}, ""},
		"nothing":                     {"BILLING", "", "", nil, "Select at least one event type"},
		"lines of one value":          {"BILLING", "invoice.paid\r\norders/*", "", []string{"invoice.paid", "orders/*"}, ""},
		"no pattern":                  {"BILLING", "", "invoice", nil, "A pattern ends in *"},
		"an event of another channel": {"SMS", "invoice.paid", "", nil, "invoice.paid is not an event in this channel"},
		"pattern, built-in channel":   {"SMS", "", "DELI*", nil, "Built-in channels do not support patterns"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			api, route := newFakeAPI(), "POST /subscriptions/1/subscription/"+tt.channel
			platform()(api)
			api.set(route, client.Refs{SubscriptionID: "n"})
			_, page := submit(t, api, "/new-subscription", url.Values{"channel": {tt.channel}, "events": {tt.events}, "patterns": {tt.patterns}, "useProfile": {"crm"}})
			if tt.says != "" {
				if len(api.seen(route)) > 0 || !strings.Contains(page, tt.says) {
					t.Errorf("it was sent, or the page lacks %q", tt.says)
				}
			} else if got := sentEvents(t, api, route); !slices.Equal(got, tt.want) {
				t.Errorf("saved %v, want %v", got, tt.want)
			}
		})
	}
}

func TestOwnChannels_formLimit(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	platform()(api)
	res := post(t, newConsole(t, api), "/new-subscription", url.Values{"name": {strings.Repeat("x", maxEventsForm)}})
	if res.Code != http.StatusRequestEntityTooLarge || !strings.Contains(res.Body.String(), "4096 KiB") {
		t.Errorf("a form beyond the limit got %d", res.Code)
	}
}

// A preview takes an event that the pattern covers, with the type's example, and reads the catalogue once.
func TestOwnChannels_previews(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	platform()(api)
	api.set("POST "+matchPath, client.MatchReport{})
	c := newConsole(t, api)
	post(t, c, "/new-subscription", url.Values{"step": {stepPreview}, "channel": {"BILLING"}, "patterns": {"orders/*"}})
	if n := len(api.seen(channelsRoute)); n != 1 {
		t.Errorf("the catalogue was read %d times", n)
	}
	get(t, c, "/match?channel=BILLING&event=invoice.paid")
	asked := api.seen("POST " + matchPath)
	if len(asked) != 2 || !strings.Contains(asked[0].Body, `"event":"orders/Create"`) || !strings.Contains(asked[1].Body, `"total":4200`) {
		t.Errorf("asked %v", asked)
	}
}

func TestOwnChannels_palette(t *testing.T) {
	t.Parallel()
	api := newFakeAPI().declare(billing()).set("GET /search/1/results", client.SearchResults{})
	var got paletteAnswer
	if err := json.Unmarshal(get(t, newConsole(t, api), "/palette.json?q=ORDERS/").Body.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Results) != 1 || got.Results[0].Href != typeHref("BILLING", "orders/Create") {
		t.Errorf("found %v", got.Results)
	}
}
