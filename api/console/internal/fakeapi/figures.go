package fakeapi

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// StatsOf returns a response function that filters and paginates the profiles of st as the query asks.
// It keeps their order.
func StatsOf(st event.Stats) func(*http.Request) any {
	return func(r *http.Request) any {
		q := r.URL.Query()
		out := client.Stats{Stats: st, ProfilesTotal: len(st.Profiles)}
		out.Profiles = []event.ProfileStats{}
		for _, p := range st.Profiles {
			if (q.Get("profileId") == "" || q.Get("profileId") == p.ProfileID) && strings.Contains(p.ProfileID, q.Get("search")) {
				out.Profiles = append(out.Profiles, p)
			}
		}
		out.ProfilesFound = len(out.Profiles)
		var page, size int
		_, _ = fmt.Sscan(q.Get("page"), &page)
		if n, _ := fmt.Sscan(q.Get("size"), &size); n == 1 {
			from := min(page*size, len(out.Profiles))
			out.Profiles = out.Profiles[from:min(from+size, len(out.Profiles))]
		}
		return out
	}
}

// Figures returns the statistics of a profile with the given number of attempts, of which ok
// succeeded.
func Figures(id string, attempts, ok int64) event.ProfileStats {
	rate := float64(ok) / float64(max(attempts, 1))
	at := Now.Add(-3 * time.Minute)
	return event.ProfileStats{
		ProfileID: id, Attempts: attempts, Outcomes: map[string]int64{"ok": ok, "temporary": attempts - ok}, Delivered: ok, Retried: attempts - ok, RatePerSecond: float64(ok) / 300,
		SuccessRate: &rate, LatencyMs: &event.Quantile{P50: 12.4, P90: 80, P99: 412}, Backlog: int(attempts - ok), OldestPendingAt: &at,
	}
}

// Series returns an hour with about n events a minute, and some failures in the middle.
func Series(n int64) event.Series {
	s := event.Series{From: Now.Add(-time.Hour), To: Now, StepSeconds: 60}
	for i := range 61 {
		p := event.SeriesPoint{At: Now.Add(time.Duration(i-60) * time.Minute), Accepted: n + n/10*int64(i%7) - n/20*int64(i%3)}
		p.Attempts, p.Delivered = p.Accepted, p.Accepted
		if n > 0 {
			p.LatencyMs = &event.Quantile{P50: 12 + float64(i%5), P90: 60 + float64(i%9)*4, P99: 180 + float64(i%13)*9}
		}
		if n > 0 && i > 28 && i < 36 {
			p.Failed, p.Delivered = p.Attempts/3, p.Attempts*2/3
			p.LatencyMs.P99 *= 2.5
		}
		s.Points = append(s.Points, p)
	}
	return s
}

// EmptyOverview answers the requests of the overview for an account without events.
func EmptyOverview(f *API) {
	f.Set("GET /events/1/stats", event.Stats{From: Now.Add(-5 * time.Minute), To: Now, Total: event.ProfileStats{Outcomes: map[string]int64{}}, Profiles: []event.ProfileStats{}})
	f.Set("GET /events/1/stats/series", Series(0))
	f.Set("GET /subscriptions/1/profiles", Paged([]client.Profile{}))
	nodes := []client.Node{{NodeID: "n1", Role: "LEADER", Voter: true, Live: true, AppliedIndex: 10}}
	f.Set("GET /cluster/1/nodes", map[string]any{"nodes": nodes}).Set("GET /cluster/1/health", HealthOfNodes(nodes))
}

// BusyOverview returns a fixture for the overview of an account with n profiles whose IDs begin with
// name.
func BusyOverview(name string, n int) func(*API) {
	return func(f *API) {
		EmptyOverview(f)
		st := event.Stats{From: Now.Add(-5 * time.Minute), To: Now, Total: Figures("", 31_234, 30_100)}
		for i := range n {
			st.Profiles = append(st.Profiles, Figures(fmt.Sprintf("%s%d", name, i), 1000, int64(900+i%100)))
		}
		f.Set("GET /events/1/stats", StatsOf(st)).Set(HealthRoute, Troubled(name))
		f.Set("GET /events/1/stats/series", Series(5000))
		f.Set("GET /subscriptions/1/profiles", Paged([]client.Profile{{ProfileID: name}}))
	}
}

// StatsRoute and SeriesRoute are the routes of the delivery statistics and of their time series.
const (
	StatsRoute  = "GET /events/1/stats"
	SeriesRoute = "GET /events/1/stats/series"
)

// daySeries returns 24 hours with about n events each.
func daySeries(n int64) event.Series {
	s := Series(n)
	s.Points, s.StepSeconds = s.Points[:25], 3600
	for i := range s.Points {
		s.Points[i].At = Now.Add(time.Duration(i-24) * time.Hour)
	}
	return s
}

// Troubled returns a delivery health with a failing webhook called name, a backlog and rejected
// events.
func Troubled(name string) event.Health {
	return event.Health{
		At: Now, Failing: 1, Pending: 2141,
		Webhooks: []event.WebhookHealth{
			{Account: "shop", AccountName: name, ProfileID: name, Trouble: event.TroubleFailing, Pending: 141, WaitingSince: Now.Add(-2 * time.Hour), Channel: "SMS", Event: "DELIVERY"},
			{Account: "bank", Trouble: event.TroubleBacklog, Pending: 2000, WaitingSince: Now.Add(-4 * time.Minute), Channel: "SMS", Event: "CLICK"},
		},
		Refusals: []event.Refusal{{Account: "bank", Requests: 12, Since: Now.Add(-time.Minute), LastAt: Now, Code: string(model.CodeLimit), Reason: "the account sends more than 100 events per second to this server"}},
	}
}
