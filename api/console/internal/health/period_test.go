package health_test

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event"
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

// Every page with figures asks for the chosen period, and says what may be missing.
func TestFigures_period(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/?", "/?account=acme&", "/profiles?compare=name&", "/profiles/live?"} {
		api, p := fakeapi.New(), fakeapi.Figures("live", 10, 9)
		fakeapi.Billed(api)
		p.FailingSince, p.LastDeliveredAt = fakeapi.Now.Add(-2*format.Day), fakeapi.Now.Add(-3*format.Day)
		api.Set(fakeapi.StatsRoute, client.Stats{Stats: event.Stats{Total: p, Profiles: []event.ProfileStats{p}, IncompleteBefore: fakeapi.Now}}).Set(fakeapi.SeriesRoute, monthSeries(10))
		api.Set(fakeapi.HealthRoute, event.Health{At: fakeapi.Now, Webhooks: []event.WebhookHealth{{Account: api.Caller.AccountID, ProfileID: "live", Trouble: event.TroubleFailing}}})
		api.Set("GET /events/1/destinations", event.DestinationStates{Activity: []event.Activity{{ProfileID: "live", FailingSince: p.FailingSince}}})
		body := consoletest.Get(t, consoletest.New(t, api), path+"window=30d").Body.String()
		wanted := []string{"Last delivery", p.LastDeliveredAt.Format(time.DateOnly), "Figures may be incomplete"}
		if !strings.HasPrefix(path, "/?") { // the overview tells of trouble above its figures
			wanted = append(wanted, "Failing since")
		}
		for _, want := range wanted {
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
