package events_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// An event to match is decoded as one to publish; its payload may be left out.
func TestMatch(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t)
	for body, payload := range map[string]string{
		`{"channel":"SMS","event":"DELIVERY"}`: `{}`, `{"channel":"SMS","event":"DELIVERY","payload":null}`: `{}`, `{"payload":{"a":[1.50]},"channel":"SMS","event":"DELIVERY"}`: `{"a":[1.50]}`,
	} {
		if got := h.Must(t, "POST", apitest.MatchPath, apitest.KeyFull, body, 200); got != `{"matched":[],"unmatched":[],"more":false}` {
			t.Errorf("%s: %s", body, got)
		}
		if e := watcher.Matched; e == nil || string(e.Payload) != payload || e.ID == "" || e.GivenID || e.Account != apitest.Acme || !e.ReceivedAt.Equal(h.Options.Now()) {
			t.Errorf("%s: %+v", body, e)
		}
	}
	watcher.Report = event.MatchReport{
		Matched:   []event.MatchedSubscription{{SubscriptionID: "s", ProfileID: "p", Note: "the profile is disabled"}},
		Unmatched: []event.UnmatchedSubscription{{SubscriptionID: "t", ProfileID: "p", Reasons: []string{"no criterion fits"}}, {SubscriptionID: "u", ProfileID: "p"}}, More: true,
	}
	const want = `{"matched":[{"subscriptionId":"s","profileId":"p","note":"the profile is disabled"}],` +
		`"unmatched":[{"subscriptionId":"t","profileId":"p","reasons":["no criterion fits"]},{"subscriptionId":"u","profileId":"p","reasons":[]}],"more":true}`
	const full = `{"eventId":"e","channel":"SMS","event":"DELIVERY","applicationId":"a","entityId":"n","resource":"r","user":"u","webhook":{"notify":true}}`
	if d := cmp.Diff(want, h.Must(t, "POST", apitest.MatchPath, apitest.KeyFull, full, 200)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if e := watcher.Matched; e.ID != "e" || !e.GivenID || e.ApplicationID != "a" || e.EntityID != "n" || e.Resource != "r" || e.User != "u" {
		t.Errorf("asked for %+v", e)
	}
	h.Must(t, "POST", apitest.MatchPath, apitest.KeyFull, `{"channel":"BELFRY","event":"delivery.dead"}`, 200)
}

// What publishing refuses, a match refuses too.
func TestMatch_refused(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t, func(o *api.Options) { o.Limits.EventBytes = 300 })
	for body, want := range map[string]string{
		`{"event":"DELIVERY"}`: "/channel", `{"channel":"NOPE","event":"DELIVERY"}`: "/channel", `{"channel":"SMS","event":"SEEN"}`: "/event", `{"channel":"SMS","event":"DELIVERY","payload":[]}`: "/payload",
		`{"channel":"SMS","event":"DELIVERY","x":1}`: "/x", `{"channel":"SMS","event":"DELIVERY","webhook":{"url":"ftp://x"}}`: "/webhook/url", `[{"channel":"SMS","event":"DELIVERY"}]`: "/body", `7`: "/body",
	} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "POST", apitest.MatchPath, apitest.KeyFull, body, 400)); at[want] == "" {
			t.Errorf("%s names %v, want %s", body, at, want)
		}
	}
	h.Must(t, "POST", apitest.MatchPath+"?x=1", apitest.KeyFull, `{"channel":"SMS","event":"DELIVERY"}`, 400)
	h.Must(t, "POST", apitest.MatchPath, apitest.KeyFull, `{"channel":"SMS","event":"DELIVERY","payload":{"a":"`+strings.Repeat("x", 300)+`"}}`, 413)
	if watcher.Matched != nil {
		t.Errorf("asked for %+v", watcher.Matched)
	}
}

// A test event is reported whatever came of it; an account has so many a
// minute, and wrong requests do not count.
func TestTestProfile(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t, func(o *api.Options) { o.Limits.TestEvents = 3 })
	watcher.Result = event.TestReport{Attempt: event.Attempt{Attempt: 1, At: time.Unix(0, 0).UTC(), Outcome: "blocked", Error: "the address is private", NodeID: "n1"}, URL: "https://10.0.0.1/"}
	const url, body = "/events/1/profiles/prof-1/test", `{"channel":"SMS","event":"DELIVERY"}`
	for wrong, want := range map[string]string{
		`{}`: "/channel", `{"channel":"","event":""}`: "/event", `{"channel":"NOPE","event":"DELIVERY"}`: "/channel", `{"channel":"SMS","event":"SEEN"}`: "/event", `{"channel":"SMS","event":"DELIVERY","payload":{}}`: "/payload",
	} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "POST", url, apitest.KeyFull, wrong, 400)); at[want] == "" {
			t.Errorf("%s names %v, want %s", wrong, at, want)
		}
	}
	h.Must(t, "POST", url+"?x=1", apitest.KeyFull, body, 400)
	h.Must(t, "POST", "/events/1/profiles/a%20b/test", apitest.KeyFull, body, 404)
	if len(watcher.Tested) > 0 {
		t.Errorf("tested: %v", watcher.Tested)
	}
	const want = `{"attempt":{"attempt":1,"at":"1970-01-01T00:00:00Z","durationMs":0,"outcome":"blocked","error":"the address is private","nodeId":"n1"},"url":"https://10.0.0.1/","payload":null}`
	if d := cmp.Diff(want, h.Must(t, "POST", url, apitest.KeyFull, body, 200)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	watcher.Result.Payload = []byte(`{"results":[]}`)
	apitest.Scenario{Method: "POST", URL: url, Key: apitest.KeyFull, Body: body, Status: 200, Has: []string{`"payload":{"results":[]}`}}.On(t, h)
	watcher.Fail = model.Errorf(model.CodeInvalid, "the profile's contentType has no form of this event")
	apitest.Scenario{Method: "POST", URL: url, Key: apitest.KeyFull, Body: body, Status: 400, Has: []string{"contentType"}}.On(t, h)
	apitest.Scenario{Method: "POST", URL: url, Key: apitest.KeyFull, Body: body, Status: 429, Headers: map[string]string{"Retry-After": "20"}}.On(t, h)
	if d := cmp.Diff([]string{"acme/prof-1/SMS/DELIVERY", "acme/prof-1/SMS/DELIVERY", "acme/prof-1/SMS/DELIVERY"}, watcher.Tested); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	h.Advance(20 * time.Second)
	h.Must(t, "POST", url, apitest.KeyFull, body, 400)
	h.Must(t, "POST", url, apitest.KeyFull, body, 429)
	h.AddKey(t, "key-of-the-other-account", model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeEventsWrite}})
	watcher.Fail = nil
	apitest.Scenario{Method: "POST", URL: url, Key: "key-of-the-other-account", Body: body, Status: 404, Has: []string{"there is no such profile"}}.On(t, h)
}

// The window comes as a duration or in seconds, from a minute to 30 days;
// nothing in the answer is null that has a type.
func TestStats(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t)
	for query, want := range map[string]time.Duration{
		"": 5 * time.Minute, "?window=1m": time.Minute, "?window=60": time.Minute, "?window=1h": time.Hour, "?window=3600": time.Hour, "?window=1m30s": 90 * time.Second,
		"?window=24h": 24 * time.Hour, "?window=1d": 24 * time.Hour, "?window=30d": 720 * time.Hour, "?window=2592000": 720 * time.Hour,
	} {
		h.Must(t, "GET", apitest.StatsPath+query, apitest.KeyFull, "", 200)
		if watcher.Window != want || watcher.Account != apitest.Acme {
			t.Errorf("%s: %v of %s, want %v", query, watcher.Window, watcher.Account, want)
		}
	}
	for _, query := range []string{"window=", "window=59", "window=59.999s", "window=2592001", "window=720h0m1s", "window=31d", "window=0d", "window=d", "window=1.5d", "window=-5m", "window=x", "window=9999999999999999999", "window=1m&window=1m"} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "GET", apitest.StatsPath+"?"+query, apitest.KeyFull, "", 400)); len(at) != 1 || at["/window"] == "" {
			t.Errorf("%s names %v", query, at)
		}
	}
	h.Must(t, "GET", apitest.StatsPath+"?windows=1m", apitest.KeyFull, "", 400)
	at, share := time.Unix(60, 0).UTC(), .5
	watcher.StatsResult = event.Stats{
		From: time.Unix(0, 0).UTC(), To: at, Total: event.ProfileStats{Attempts: 2}, Unreachable: []string{"n2"},
		Profiles: []event.ProfileStats{{
			ProfileID: "p", Attempts: 2, Outcomes: map[string]int64{"ok": 1}, Delivered: 1, Retried: 1, RatePerSecond: .25, SuccessRate: &share, LatencyMs: &event.Quantile{P50: 1, P90: 2, P99: 3}, Backlog: 4, OldestPendingAt: &at,
		}},
	}
	const want = `{"from":"1970-01-01T00:00:00Z","to":"1970-01-01T00:01:00Z",` +
		`"total":{"profileId":"","attempts":2,"outcomes":{},"delivered":0,"retried":0,"dead":0,"dropped":0,"ratePerSecond":0,"successRate":null,"backlog":0},` +
		`"profiles":[{"profileId":"p","attempts":2,"outcomes":{"ok":1},"delivered":1,"retried":1,"dead":0,"dropped":0,"ratePerSecond":0.25,"successRate":0.5,"latencyMs":{"p50":1,"p90":2,"p99":3},"backlog":4,"oldestPendingAt":"1970-01-01T00:01:00Z"}],` +
		`"unreachableNodes":["n2"],"profilesFound":1,"profilesTotal":1}`
	if d := cmp.Diff(want, h.Must(t, "GET", apitest.StatsPath, apitest.KeyFull, "", 200)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

// A series takes the same windows, an hour without one, and one profile.
func TestSeries(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t)
	for query, want := range map[string]string{"": " 1h0m0s", "?window=5m": " 5m0s", "?profileId=p%2F1&window=60": "p/1 1m0s"} {
		if body := h.Must(t, "GET", apitest.SeriesPath+query, apitest.KeyFull, "", 200); !strings.Contains(body, `"points":[]`) {
			t.Errorf("%s: %s", query, body)
		}
		if got := watcher.Profile + " " + watcher.Window.String(); got != want || watcher.Account != apitest.Acme {
			t.Errorf("%s: %s of %s, want %s", query, got, watcher.Account, want)
		}
	}
	for query, at := range map[string]string{"window=31d": "/window", "profileId=": "/profileId", "profile=p": "/profile"} {
		if _, got := apitest.RefusalOf(t, h.Must(t, "GET", apitest.SeriesPath+"?"+query, apitest.KeyFull, "", 400)); got[at] == "" {
			t.Errorf("%s names %v", query, got)
		}
	}
	from := time.Unix(0, 0).UTC()
	watcher.SeriesResult = event.Series{From: from, To: from.Add(time.Minute), StepSeconds: 60, Points: []event.SeriesPoint{{At: from, Accepted: 1, Attempts: 2, Failed: 1, Delivered: 1, Retried: 1, LatencyMs: &event.Quantile{P50: 1, P90: 2, P99: 3}}}}
	const want = `{"from":"1970-01-01T00:00:00Z","to":"1970-01-01T00:01:00Z","stepSeconds":60,"points":[{"at":"1970-01-01T00:00:00Z","accepted":1,"attempts":2,"failed":1,"delivered":1,"retried":1,"dead":0,"latencyMs":{"p50":1,"p90":2,"p99":3}}]}`
	if d := cmp.Diff(want, h.Must(t, "GET", apitest.SeriesPath, apitest.KeyFull, "", 200)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}
