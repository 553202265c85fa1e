package health_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// monthSeries is 30 days with about n events each.
func monthSeries(n int64) event.Series {
	s := fakeapi.Series(n)
	s.Points, s.StepSeconds = s.Points[15:46], 86400
	for i := range s.Points {
		s.Points[i].At = fakeapi.Now.Truncate(format.Day).AddDate(0, 0, i-30)
	}
	return s
}

func platformFixtures() []consoletest.Fixture {
	list := func(name string, n int) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			st := client.Stats{AccountsFound: n, AccountsTotal: n}
			st.Total, st.IncompleteBefore = fakeapi.Figures("", 3_123_400, 3_110_000), fakeapi.Now.Add(-20*format.Day)
			for i := range min(n, 50) {
				a := event.AccountStats{Account: fmt.Sprint("account-", i), AccountName: name, Accepted: 4321, Total: fakeapi.Figures("", 1000, 990)}
				a.Total.LastDeliveredAt, a.Total.FailingSince = fakeapi.Now.Add(-3*format.Day), fakeapi.Now.Add(-2*format.Day)
				st.Accounts = append(st.Accounts, a)
			}
			f.Set(fakeapi.StatsRoute, st).Set(fakeapi.SeriesRoute, monthSeries(100_000))
		}
	}
	const at, month = "/platform", "/platform?window=30d"
	return []consoletest.Fixture{
		{Screen: at, Path: at, Kind: "empty", API: list("", 0), Want: []string{"No events in this period"}},
		{Screen: at, Path: month, Kind: "one", API: list("Acme Ltd", 3), Want: []string{
			"Acme Ltd", "3\u202f110\u202f000", "in 30 days", "Events and deliveries per day (UTC)", "Figures may be incomplete before", "/export/usage?all=true&amp;month=last", "?window=30d&amp;account=account-1",
		}},
		{Screen: at, Path: month, Kind: "many", API: list("Shop", 10_000), Want: []string{"1–50 of 10\u202f000"}},
		{Screen: at, Path: month, Kind: "unicode", API: list(fakeapi.TextUnicode, 2)},
		{Screen: at, Path: month, Kind: "rtl", API: list(fakeapi.TextRTL, 2)},
		{Screen: at, Path: month, Kind: "long", API: list(fakeapi.LongText, 2)},
		{Screen: at, Path: at, Kind: "forbidden", API: func(f *fakeapi.API) { f.Caller.Scopes = []model.Scope{model.ScopeEventsRead} }, Status: http.StatusForbidden},
	}
}

// Every page with figures asks for the chosen period, and says what may be missing.
func TestFigures_period(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/", "/destinations", "/platform", "/profiles/live", "/profiles/live/health", "/endpoints/live"} {
		api, p := fakeapi.New(), fakeapi.Figures("live", 10, 9)
		fakeapi.Billed(api)
		p.FailingSince, p.LastDeliveredAt = fakeapi.Now.Add(-2*format.Day), fakeapi.Now.Add(-3*format.Day)
		api.Set(fakeapi.StatsRoute, client.Stats{Stats: event.Stats{Total: p, Profiles: []event.ProfileStats{p}, IncompleteBefore: fakeapi.Now}}).Set(fakeapi.SeriesRoute, monthSeries(10))
		body := consoletest.Get(t, consoletest.New(t, api), path+"?window=30d").Body.String()
		for _, want := range []string{"Failing since", "Last delivery", p.LastDeliveredAt.Format(time.DateOnly), "Figures may be incomplete"} {
			if !strings.Contains(body, want) {
				t.Errorf("%s lacks %q", path, want)
			}
		}
		for _, asked := range append(api.Seen(fakeapi.StatsRoute), api.Seen(fakeapi.SeriesRoute)...) {
			if !strings.Contains(asked.Query, "window=720h") {
				t.Errorf("%s asks for %s", path, asked.Query)
			}
		}
	}
}

func TestExportUsage(t *testing.T) {
	t.Parallel()
	const route = "GET /events/1/stats/usage"
	for query, want := range map[string]string{"": "", "?all=true&month=last": "allAccounts=true&from=2026-10-01&to=2026-10-31"} {
		api := fakeapi.New().Set(route, "rows")
		res := consoletest.Get(t, consoletest.New(t, api), "/export/usage"+query)
		if got := api.Seen(route); len(got) != 1 || got[0].Query != want || !strings.Contains(res.Header().Get("Content-Disposition"), "belfry-usage-") || !strings.Contains(res.Body.String(), "rows") {
			t.Errorf("%s asks for %+v and gives %s", query, got, res.Body)
		}
	}
}
