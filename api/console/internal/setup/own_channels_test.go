package setup_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func ownChannelFixtures() []consoletest.Fixture {
	const edit, page = "/subscriptions/{channel}/{id}/edit", "/subscriptions/{channel}/{id}"
	own, all := fakeapi.Platform("invoice.sent", "orders/*"), fakeapi.LargePlatform()
	return []consoletest.Fixture{
		{Screen: "/subscriptions", Path: "/subscriptions", Kind: "own", API: own, Want: []string{"invoice.sent, orders/*", "/subscriptions/SMS/", `<option value="orders/Create"`}, Not: []string{`<option value="SMS"`}},
		{Screen: "/subscriptions", Path: "/subscriptions?channel=SMS", Kind: "hidden", API: own, Want: []string{`<option value="SMS" selected`}, Not: []string{"invoice.sent"}},
		{Screen: "/new-subscription", Path: "/new-subscription", Kind: "own", API: own, Want: []string{`<option value="BILLING" selected`, `value="orders/Create"`}, Not: []string{"invoice.sent", `value="SMS"`}},
		{Screen: edit, Path: "/subscriptions/BILLING/s/edit", Kind: "own", API: own, Want: []string{"invoice.sent", "Archived", "orders/*"}},
		{Screen: edit, Path: "/subscriptions/BILLING/s/edit", Kind: "many", API: all, Want: []string{"object99.action49"}},
		{Screen: page, Path: "/subscriptions/BILLING/s", Kind: "own", API: own, Want: []string{"invoice.sent</bdi> (archived)", "event=orders%2FCreate"}},
		{Screen: page, Path: "/subscriptions/BILLING/s", Kind: "many", API: all, Want: []string{"4\u202f941 more", "object99.action49"}},
		{Screen: "/profiles/{id}/test", Path: "/profiles/crm/test?event=BILLING+orders%2F*", Kind: "own", API: own, Want: []string{`value="BILLING orders/Create" selected>Billing · orders/Create`}, Not: []string{"invoice.sent"}},
	}
}

func sentEvents(t *testing.T, api *fakeapi.API, route string) (names []string) {
	t.Helper()
	var s client.Subscription
	if err := json.Unmarshal([]byte(fakeapi.OnlyBody(t, api, route)), &s); err != nil {
		t.Fatal(err)
	}
	for _, e := range s.Events {
		names = append(names, e.Event)
	}
	return names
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
	archived := fakeapi.Billing()
	archived.Archived, archived.Hidden = true, true
	for name, tt := range map[string]struct {
		spec   model.ChannelSpec
		events []string
	}{
		"archived type":    {fakeapi.Billing(), []string{"invoice.sent"}},
		"patterns":         {fakeapi.Billing(), []string{"orders/*", "invoice.paid", "later.*", "invoice.pa*", "invoice.*"}},
		"no events":        {fakeapi.Billing(), nil},
		"everything":       {fakeapi.Billing(), []string{"*"}},
		"archived channel": {archived, []string{"invoice.paid"}},
		"not yet known":    {model.ChannelSpec{Name: "BILLING"}, []string{"invoice.paid"}},
		"5,000 long names": {large, longest},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			api := fakeapi.New()
			fakeapi.PlatformWith(tt.spec, tt.events...)(api)
			if status, page := consoletest.Submit(t, api, "/subscriptions/BILLING/s/edit", url.Values{"name": {"Renamed"}}); status != http.StatusSeeOther {
				t.Fatalf("%d\n%s", status, format.Clip(page, 5000))
			}
			if got := sentEvents(t, api, "PUT "+fakeapi.OwnSubscription); !slices.Equal(got, tt.events) {
				t.Errorf("saved %d events, want %d: %s", len(got), len(tt.events), setup.Several(got, " "))
			}
		})
	}
}

// The tree's script leaves out what a pattern covers, and a form without any events does not widen to all.
func TestOwnChannels_editWritesNothing(t *testing.T) {
	t.Parallel()
	for status, events := range map[int][]string{http.StatusSeeOther: {"invoice.*"}, http.StatusUnprocessableEntity: nil} {
		api := fakeapi.New()
		fakeapi.Platform("invoice.paid", "invoice.*")(api)
		if got, _ := consoletest.Submit(t, api, "/subscriptions/BILLING/s/edit", url.Values{"events": events}); got != status || len(api.Seen("PUT ")) > 0 {
			t.Errorf("events %v: status %d, sent %v", events, got, api.Seen("PUT "))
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
			api, route := fakeapi.New(), "POST /subscriptions/1/subscription/"+tt.channel
			fakeapi.Platform()(api)
			api.Set(route, client.Refs{SubscriptionID: "n"})
			_, page := consoletest.Submit(t, api, "/new-subscription", url.Values{"channel": {tt.channel}, "events": {tt.events}, "patterns": {tt.patterns}, "useProfile": {"crm"}})
			if tt.says != "" {
				if len(api.Seen(route)) > 0 || !strings.Contains(page, tt.says) {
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
	api := fakeapi.New()
	fakeapi.Platform()(api)
	res := consoletest.Post(t, consoletest.New(t, api), "/new-subscription", url.Values{"name": {strings.Repeat("x", web.MaxEventsForm)}})
	if res.Code != http.StatusRequestEntityTooLarge || !strings.Contains(res.Body.String(), "4096 KiB") {
		t.Errorf("a form beyond the limit got %d", res.Code)
	}
}

// A preview takes an event that the pattern covers, with the type's example, and reads the catalogue once.
func TestOwnChannels_previews(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Platform()(api)
	api.Set("POST "+"/events/1/match", client.MatchReport{})
	c := consoletest.New(t, api)
	consoletest.Post(t, c, "/new-subscription", url.Values{"step": {setup.StepPreview}, "channel": {"BILLING"}, "patterns": {"orders/*"}})
	if n := len(api.Seen(fakeapi.ChannelsRoute)); n != 1 {
		t.Errorf("the catalogue was read %d times", n)
	}
	consoletest.Get(t, c, "/match?channel=BILLING&event=invoice.paid")
	asked := api.Seen("POST " + "/events/1/match")
	if len(asked) != 2 || !strings.Contains(asked[0].Body, `"event":"orders/Create"`) || !strings.Contains(asked[1].Body, `"total":4200`) {
		t.Errorf("asked %v", asked)
	}
}
