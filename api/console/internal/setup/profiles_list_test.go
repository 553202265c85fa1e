package setup_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// withFigures answers with the figures of n profiles whose IDs begin with name. The first has an open
// circuit.
func withFigures(name string, n int) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		st := event.Stats{Profiles: []event.ProfileStats{}}
		for i := range n {
			st.Profiles = append(st.Profiles, fakeapi.Figures(fmt.Sprint(name, i), 100+int64(i), 100))
		}
		if n > 0 {
			st.Profiles[0].LastDeliveredAt, st.Profiles[0].FailingSince = fakeapi.Now.Add(-3*format.Day), fakeapi.Now.Add(-2*format.Day)
			st.Profiles = append(st.Profiles, fakeapi.Figures("", 1, 1))
		}
		f.Set(fakeapi.StatsRoute, fakeapi.StatsOf(st))
		f.Set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{{ProfileID: name + "0", NodeID: "n2", Breaker: event.BreakerHalfOpen, Failed: 1}}})
	}
}

func comparisonFixtures() []consoletest.Fixture {
	const list, at = "/profiles", "/profiles?compare=failing"
	support := func(f *fakeapi.API) {
		withFigures("orders", 3)(f)
		f.Caller.Scopes = []model.Scope{model.ScopeEventsRead}
	}
	return []consoletest.Fixture{
		{Screen: list, Path: at, Kind: "empty", API: withFigures("", 0), Want: []string{"No deliveries in this period"}},
		{Screen: list, Path: at, Kind: "one", API: withFigures("orders", 12), Want: []string{
			"circuit open", "100 %", "13 entries", "Per-event URLs", "Select orders0", "Edit orders0", "Delete orders0", `id="selection"`,
		}, Not: []string{`aria-label="Select "`}},
		{Screen: list, Path: list, Kind: "events alone", API: support, Want: []string{`href="/console/profiles/orders1"`, "Failed attempts"}, Not: []string{"All profiles", "Defaults", "Select orders"}},
		{Screen: list, Path: at + "&q=none", Kind: "nothing", API: withFigures("orders", 2), Want: []string{"No matching profile had deliveries", `?q=none">Search URLs`}},
		{Screen: list, Path: at + "&page=9", Kind: "beyond", API: withFigures("orders", 2), Want: []string{"This page is empty"}},
		{Screen: list, Path: at + "&page=2", Kind: "many", API: withFigures("p", 10_000), Want: []string{"51–100 of 10\u202f001"}},
		{Screen: list, Path: at, Kind: "unicode", API: withFigures(fakeapi.TextUnicode, 2)},
		{Screen: list, Path: at, Kind: "rtl", API: withFigures(fakeapi.TextRTL, 2)},
		{Screen: list, Path: at, Kind: "long", API: withFigures(fakeapi.LongText, 2)},
		{Screen: list, Path: list + "?q=long", Kind: "refused figures", Status: http.StatusUnprocessableEntity, Want: []string{`value="long"`, "Must be shorter"}, Not: []string{"No deliveries"}, API: func(f *fakeapi.API) {
			support(f)
			f.Set(fakeapi.StatsRoute, model.Invalid("/search", "must be shorter"))
		}},
	}
}

// The API sorts and pages. A window or an order that is not offered is the default.
func TestProfiles_compareAsks(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		"compare=latency&window=7d&page=3": "page=2&size=50&sort=latency&window=168h0m0s",
		"compare=no&window=99h":            "page=0&size=50&sort=failing&window=1h0m0s",
	} {
		api := fakeapi.New()
		withFigures("p", 200)(api)
		consoletest.Get(t, consoletest.New(t, api), "/profiles?"+query)
		if got := api.Seen(fakeapi.StatsRoute); len(got) != 1 || got[0].Query != want {
			t.Errorf("%s asks for %+v, want %s", query, got, want)
		}
		if got := api.Seen("GET /events/1/destinations"); len(got) != 1 || strings.Count(got[0].Query, "profileId=") != 50 {
			t.Errorf("%s asks for the states %+v, want those of its rows", query, got)
		}
	}
}

// Figures need events:read, and cannot be narrowed by authentication: the plain list is shown instead.
func TestProfiles_notCompared(t *testing.T) {
	t.Parallel()
	for query, scopes := range map[string][]model.Scope{"": {model.ScopeSubscriptionsRead}, "&authId=shop-hmac": model.AllScopes()} {
		api, _ := fakeapi.WithShop()
		api.Caller.Scopes = scopes
		page := consoletest.Get(t, consoletest.New(t, api), "/profiles?compare=failing"+query).Body.String()
		if !strings.Contains(page, ">orders-hook<") || strings.Contains(page, "f-compare") || len(api.Seen(fakeapi.StatsRoute)) > 0 {
			t.Errorf("%q with %s:\n%s", query, scopes, page)
		}
	}
}
