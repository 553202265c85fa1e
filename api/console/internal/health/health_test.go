package health_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func healthFixtures() []consoletest.Fixture {
	base := func(id string) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			f.Set("GET /subscriptions/1/profiles/"+id, client.Profile{ProfileID: id, Webhook: &client.Webhook{NotifyURL: "https:" + "//example.com/hook"}})
			f.Set("GET /events/1/replays", map[string]any{})
			f.Set("GET /events/1/stats", event.Stats{From: fakeapi.Now.Add(-5 * time.Minute), To: fakeapi.Now, Total: event.ProfileStats{}, Profiles: []event.ProfileStats{}})
			f.Set("GET /events/1/stats/series", event.Series{StepSeconds: 60})
			f.Set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{{ProfileID: id, NodeID: "n2", Breaker: event.BreakerClosed, Window: 2, WindowSize: 8}}})
			f.Set("GET /events/1/events", client.EventList{Events: []client.EventSummary{}})
			f.Set("GET /events/1/dead-letters", client.DeadLetterList{DeadLetters: []client.DeadLetter{}})
		}
	}
	busy := func(id string, n int) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			base(id)(f)
			st := event.Stats{From: fakeapi.Now.Add(-5 * time.Minute), To: fakeapi.Now, Total: fakeapi.Figures("", 1000, 940)}
			for i := range n {
				st.Profiles = append(st.Profiles, fakeapi.Figures(strings.Repeat("x", 1+i%9), 10, 10))
			}
			st.Profiles = append(st.Profiles, fakeapi.Figures(id, 1000, 940))
			f.Set("GET /events/1/stats", fakeapi.StatsOf(st))
			var s event.Series
			s.StepSeconds = 60
			for i := range 60 {
				s.Points = append(s.Points, event.SeriesPoint{At: fakeapi.Now.Add(time.Duration(i-60) * time.Minute), Attempts: 200, Failed: int64(i % 7), Delivered: int64(150 + i*i%50), LatencyMs: &event.Quantile{P50: 12, P90: 80, P99: float64(300 + i)}})
			}
			f.Set("GET /events/1/stats/series", s)
			next := fakeapi.Now.Add(40 * time.Second)
			f.Set("GET /events/1/events", client.EventList{Events: []client.EventSummary{{
				Event:      event.Event{ID: "ev-7", Channel: "SMS", Name: "DELIVERY"},
				Deliveries: []client.DeliverySummary{{DeliveryID: "d1", ProfileID: id, Status: event.StatusRetrying, Attempts: 3, LastStatusCode: 503, NextAttemptAt: &next}, {DeliveryID: "of-another", ProfileID: "other", Status: event.StatusRetrying}},
			}}})
			f.Set("GET /events/1/dead-letters", client.DeadLetterList{DeadLetters: []client.DeadLetter{{
				DeliveryID: "d9", ProfileID: id, DeadAt: fakeapi.Now.Add(-time.Hour), Attempts: 12, Failure: event.Failure{Outcome: "temporary", StatusCode: 500, Error: "the receiver answered 500 " + id}, Event: event.Event{ID: "ev-1", Channel: "SMS", Name: "DELIVERY"},
			}}})
		}
	}
	const screen = "/profiles/{id}"
	statistics := func(id string) string { return "/profiles/" + url.PathEscape(id) + "?tab=statistics" }
	return []consoletest.Fixture{
		{Screen: screen, Path: statistics("orders"), Kind: "one", API: busy("orders", 0), Want: []string{"94.00 %", "Attempts by result", "2 of 8 requests", "blf-chart", "1 delivery has failed"}},
		{Screen: screen, Path: statistics("orders") + "&window=1h", Kind: "empty", API: base("orders"), Want: []string{"No pending deliveries", ">idle<"}, Not: []string{"blf-chart", "Attempts by result"}},
		{Screen: screen, Path: statistics("orders") + "&window=bad", Kind: "many", API: busy("orders", 10_000)},
		{Screen: screen, Path: statistics(fakeapi.TextUnicode), Kind: "unicode", API: busy(fakeapi.TextUnicode, 0)},
		{Screen: screen, Path: statistics(fakeapi.TextRTL), Kind: "rtl", API: busy(fakeapi.TextRTL, 0)},
		{Screen: screen, Path: statistics(fakeapi.LongText), Kind: "long", API: busy(fakeapi.LongText, 0)},
		{Screen: screen, Path: statistics("none"), Kind: "missing", Status: http.StatusNotFound},
	}
}

// The window of the address is what the API is asked for; the profile is left
// out for who may not see it.
func TestHealth_asks(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	healthFixtures()[0].API(api)
	api.Caller.Scopes = []model.Scope{model.ScopeEventsRead}
	res := consoletest.Get(t, consoletest.New(t, api), "/profiles/orders?window=15m")
	if res.Code != http.StatusOK || strings.Contains(res.Body.String(), "example.com/hook") {
		t.Fatalf("%d\n%s", res.Code, res.Body)
	}
	var asked []string
	for _, c := range api.Seen(fakeapi.StatsRoute) {
		asked = append(asked, c.Path+"?"+c.Query)
	}
	slices.Sort(asked) // the page reads both in parallel
	want := []string{"/events/1/stats/series?profileId=orders&window=1h0m0s", "/events/1/stats?profileId=orders&window=15m0s"}
	if !slices.Equal(asked, want) {
		t.Errorf("the page asked for %q, want %q", asked, want)
	}
	if n := len(api.Seen("GET /subscriptions/1/")); n != 0 {
		t.Errorf("the profile was read %d times without the scope", n)
	}
}

// Pages that ask all nodes several things ask for all of it at once: with a node
// that hangs they take as long as one answer.
func TestPages_askAtOnce(t *testing.T) {
	t.Parallel()
	for path, routes := range map[string][]string{
		"/":                               {"GET /events/1/stats", "GET /events/1/stats/series", "GET /cluster/1/health"},
		"/profiles/orders?tab=statistics": {"GET /events/1/stats", "GET /events/1/stats/series", "GET /events/1/destinations", "GET /events/1/replays"},
		"/profiles/orders":                {"GET /events/1/events", "GET /events/1/destinations", "GET /events/1/replays"},
	} {
		api := fakeapi.New().Set("GET /subscriptions/1/profiles/orders", client.Profile{ProfileID: "orders"})
		var together sync.WaitGroup
		together.Add(len(routes))
		for _, r := range routes {
			api.Set(r, func(r *http.Request) any {
				together.Done()
				together.Wait() // each answers when all have been asked
				return model.Errorf(model.CodeUnavailable, "asked")
			})
		}
		if res := consoletest.Get(t, consoletest.New(t, api), path); res.Code != http.StatusOK || strings.Count(res.Body.String(), ": asked") != len(routes) {
			t.Errorf("%s: %d\n%s", path, res.Code, res.Body)
		}
	}
}
