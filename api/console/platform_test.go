package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const statsRoute, seriesRoute = "GET /events/1/stats", "GET /events/1/stats/series"

// monthSeries is 30 days with about n events each.
func monthSeries(n int64) event.Series {
	s := series(n)
	s.Points, s.StepSeconds = s.Points[15:46], 86400
	for i := range s.Points {
		s.Points[i].At = now.Truncate(day).AddDate(0, 0, i-30)
	}
	return s
}

// daySeries is 24 hours with about n events each.
func daySeries(n int64) event.Series {
	s := series(n)
	s.Points, s.StepSeconds = s.Points[:25], 3600
	for i := range s.Points {
		s.Points[i].At = now.Add(time.Duration(i-24) * time.Hour)
	}
	return s
}

func platformFixtures() []fixture {
	list := func(name string, n int) func(*fakeAPI) {
		return func(f *fakeAPI) {
			st := client.Stats{AccountsFound: n, AccountsTotal: n}
			st.Total, st.IncompleteBefore = figures("", 3_123_400, 3_110_000), now.Add(-20*day)
			for i := range min(n, 50) {
				a := event.AccountStats{Account: fmt.Sprint("account-", i), AccountName: name, Accepted: 4321, Total: figures("", 1000, 990)}
				a.Total.LastDeliveredAt, a.Total.FailingSince = now.Add(-3*day), now.Add(-2*day)
				st.Accounts = append(st.Accounts, a)
			}
			f.set(statsRoute, st).set(seriesRoute, monthSeries(100_000))
		}
	}
	const at, month = "/platform", "/platform?window=30d"
	return []fixture{
		{screen: at, path: at, kind: "empty", api: list("", 0), want: []string{"No events in this period"}},
		{screen: at, path: month, kind: "one", api: list("Acme Ltd", 3), want: []string{
			"Acme Ltd", "3\u202f110\u202f000", "in 30 days", "Events and deliveries per day (UTC)", "Figures may be incomplete before", "/export/usage?all=true&amp;month=last", "?window=30d&amp;account=account-1",
		}},
		{screen: at, path: month, kind: "many", api: list("Shop", 10_000), want: []string{"1–50 of 10\u202f000"}},
		{screen: at, path: month, kind: "unicode", api: list(textUnicode, 2)},
		{screen: at, path: month, kind: "rtl", api: list(textRTL, 2)},
		{screen: at, path: month, kind: "long", api: list(longText, 2)},
		{screen: at, path: at, kind: "forbidden", api: func(f *fakeAPI) { f.caller.Scopes = []model.Scope{model.ScopeEventsRead} }, status: http.StatusForbidden},
	}
}

// Every page with figures asks for the chosen period, and says what may be missing.
func TestFigures_period(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/", "/destinations", "/platform", "/profiles/live", "/profiles/live/health", "/endpoints/live"} {
		api, p := newFakeAPI(), figures("live", 10, 9)
		billed(api)
		p.FailingSince, p.LastDeliveredAt = now.Add(-2*day), now.Add(-3*day)
		api.set(statsRoute, client.Stats{Stats: event.Stats{Total: p, Profiles: []event.ProfileStats{p}, IncompleteBefore: now}}).set(seriesRoute, monthSeries(10))
		body := get(t, newConsole(t, api), path+"?window=30d").Body.String()
		for _, want := range []string{"Failing since", "Last delivery", p.LastDeliveredAt.Format(time.DateOnly), "Figures may be incomplete"} {
			if !strings.Contains(body, want) {
				t.Errorf("%s lacks %q", path, want)
			}
		}
		for _, asked := range append(api.seen(statsRoute), api.seen(seriesRoute)...) {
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
		api := newFakeAPI().set(route, "rows")
		res := get(t, newConsole(t, api), "/export/usage"+query)
		if got := api.seen(route); len(got) != 1 || got[0].Query != want || !strings.Contains(res.Header().Get("Content-Disposition"), "belfry-usage-") || !strings.Contains(res.Body.String(), "rows") {
			t.Errorf("%s asks for %+v and gives %s", query, got, res.Body)
		}
	}
}
