package health_test

import (
	"fmt"
	"net/http"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func destinationFixtures() []consoletest.Fixture {
	list := func(name string, n int) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			st := event.Stats{Total: fakeapi.Figures("", 1, 1), Profiles: []event.ProfileStats{}}
			for i := range n {
				st.Profiles = append(st.Profiles, fakeapi.Figures(fmt.Sprintf("%s%d", name, i), 100+int64(i), 100))
			}
			if n > 1 {
				st.Profiles[0].LastDeliveredAt, st.Profiles[0].FailingSince, st.Profiles[1].LastDeliveredAt = fakeapi.Now.Add(-3*format.Day), fakeapi.Now.Add(-2*format.Day), fakeapi.Now.Add(-format.Day/7)
			}
			f.Set("GET /events/1/stats", fakeapi.StatsOf(st))
			f.Set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{{ProfileID: name + "0", NodeID: "n2", Breaker: event.BreakerHalfOpen, Failed: 1}}})
		}
	}
	return []consoletest.Fixture{
		{Screen: "/destinations", Path: "/destinations", Kind: "empty", API: list("", 0), Want: []string{"No deliveries in this period", "curl"}},
		{Screen: "/destinations", Path: "/destinations", Kind: "one", API: list("orders", 12), Want: []string{"orders0", "100 %", "12 entries"}, Not: []string{"100.00 %"}},
		{Screen: "/destinations", Path: "/destinations?q=none", Kind: "nothing", API: list("orders", 2), Want: []string{"No matching destinations"}},
		{Screen: "/destinations", Path: "/destinations?sort=name&page=2", Kind: "many", API: list("p", 10_000), Want: []string{"51–100 of 10\u202f000"}},
		{Screen: "/destinations", Path: "/destinations", Kind: "unicode", API: list(fakeapi.TextUnicode, 2)},
		{Screen: "/destinations", Path: "/destinations", Kind: "rtl", API: list(fakeapi.TextRTL, 2)},
		{Screen: "/destinations", Path: "/destinations", Kind: "long", API: list(fakeapi.LongText, 2)},
		{Screen: "/destinations", Path: "/destinations?q=long", Kind: "refused", Status: http.StatusUnprocessableEntity, Want: []string{`value="long"`, `id="f-q-error"`, "Must be shorter"}, Not: []string{"No deliveries in this period", `id="list" data-hx-get`}, API: func(f *fakeapi.API) {
			f.Set("GET /events/1/stats", model.Invalid("/search", "must be shorter"))
		}},
		{Screen: "/destinations", Path: "/destinations?page=9", Kind: "beyond", API: list("orders", 2), Want: []string{"This page is empty"}, Not: []string{"No deliveries in this period"}},
	}
}

// The page asks for what it shows; a window or an order that is not offered is
// the first one.
func TestDestinations_asks(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		"": "page=0&size=50&sort=failing&window=5m0s", "?window=1h&sort=latency&q=or&page=3": "page=2&search=or&size=50&sort=latency&window=1h0m0s", "?window=99h&sort=no": "page=0&size=50&sort=failing&window=5m0s",
	} {
		api := fakeapi.New().Set("GET /events/1/stats", event.Stats{})
		if res := consoletest.Get(t, consoletest.New(t, api), "/destinations"+query); res.Code != http.StatusOK {
			t.Fatalf("%d\n%s", res.Code, res.Body)
		}
		if got := api.Seen("GET /events/1/stats"); len(got) != 1 || got[0].Query != want {
			t.Errorf("%s asks for %+v, want %s", query, got, want)
		}
	}
}
