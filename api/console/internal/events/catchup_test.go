package events_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

func catchUpFixtures() []consoletest.Fixture {
	const screen, path = "/subscriptions/{channel}/{id}/catch-up", "/subscriptions/SMS/reports/catch-up"
	counts := func(n event.ReplayCount, gaps ...event.Gap) func(*fakeapi.API) {
		n.Add(gaps...)
		return func(f *fakeapi.API) { f.Set("POST /events/1/replays/count", n) }
	}
	gap := event.Gap{Reason: event.GapUnmatchedExpired, To: time.Date(2026, 11, 25, 12, 0, 0, 0, time.UTC)}
	stopped := func(f *fakeapi.API) {
		j := replayOf("r-3", "orders", event.ReplayCancelled)
		j.Filter.SubscriptionID, j.Reason, j.Incomplete, j.Gaps = "reports", "the subscription was deleted", true, &[]event.Gap{gap}
		f.Set("GET /events/1/replays/r-3", j)
	}
	lacking := event.ReplayCount{Count: 5, Skipped: event.Skipped{Retention: 20, Erased: 1}, MayRepeat: true}
	outlived := event.Gap{Reason: event.GapRetention, To: gap.To}
	waiting := func(f *fakeapi.API) {
		j := replayOf("r-4", "orders", event.ReplayRunning)
		j.Skipped, j.MayRepeat, j.WaitReason = event.Skipped{NotKept: 31}, true, "too many deliveries are pending, or disk space is low"
		f.Set("GET /events/1/replays/r-4", j)
		f.Set("GET /events/1/replays", map[string]any{"replays": []event.ReplayJob{j}})
	}
	counting := func(f *fakeapi.API) {
		j := replayOf("r-5", "orders", event.ReplayRunning)
		j.Filter.SubscriptionID, j.Rate, j.Total, j.Counting = "reports", event.MaxReplayRate, j.Replayed, true
		f.Set("GET /events/1/replays/r-5", j)
		f.Set("GET /events/1/replays", map[string]any{"replays": []event.ReplayJob{j}})
	}
	unmatched := func(f *fakeapi.API) {
		f.Set("GET /events/1/events/lonely", event.Record{
			Event: event.Event{ID: "lonely", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)}, AcceptedAt: gap.To,
			Unmatched: &event.Unmatched{Subscriptions: []event.UnmatchedSubscription{
				{SubscriptionID: "reports", ProfileID: "orders", MatchesNow: true, Reasons: []string{"the subscription was created after the event; it would match now"}},
				{SubscriptionID: "other", ProfileID: "orders", Reasons: []string{"events: expected CLICK; got DELIVERY"}},
			}},
		})
	}
	return []consoletest.Fixture{
		{Screen: "/events/{id}", Path: "/events/lonely", Kind: "catch-up", API: unmatched, Want: []string{path + "?filter.from=2026-11-25T12"}, Not: []string{"other/catch-up"}},
		{Screen: screen, Path: path, Kind: "one", API: counts(event.ReplayCount{Count: 120, AlreadySent: 35}), Want: []string{"Send 120 events", "35 more are already"}, Not: []string{"incomplete"}},
		{Screen: screen, Path: path, Kind: "none", API: counts(event.ReplayCount{}), Want: []string{"never sent"}, Not: []string{"Send 0"}},
		{Screen: screen, Path: path, Kind: "incomplete", API: counts(event.ReplayCount{Count: 9, More: true}, gap), Want: []string{"At least", "Send events", "are no longer kept"}},
		{Screen: screen, Path: path, Kind: "skipped", API: counts(lacking, outlived), Want: []string{"21 events are skipped", "20 past the payload retention, 1 erased", "twice", "Send 5 events"}, Not: []string{"incomplete"}},
		{Screen: "/new-replay", Path: "/new-replay?filter.profileId=orders", Kind: "skipped", API: counts(lacking), Want: []string{"21 deliveries are skipped", "Start replay anyway"}},
		{Screen: "/replays/{id}", Path: "/replays/r-4", Kind: "waiting", API: waiting, Want: []string{"Too many deliveries are pending", "31 not kept", "only the history has", "twice"}, Not: []string{" left."}},
		{Screen: "/replays/{id}", Path: "/replays/r-5", Kind: "counting", API: counting, Want: []string{"</strong> queued, still counting the rest.", "As fast as the endpoint"}, Not: []string{"100 % done"}},
		{Screen: "/replays", Path: "/replays", Kind: "counting", API: counting, Want: []string{", still counting", ">Full<"}, Not: []string{"100 % done"}},
		{Screen: "/replays", Path: "/replays", Kind: "waiting", API: waiting, Want: []string{"Too many deliveries are pending", "31 skipped"}},
		{Screen: "/replays/{id}", Path: "/replays/r-3", Kind: "catch-up", API: stopped, Want: []string{"subscription reports", "The subscription was deleted.", "are no longer kept", "new delivery"}},
	}
}

// What is started is what was counted.
func TestCatchUp(t *testing.T) {
	t.Parallel()
	const path, want = "/subscriptions/SMS/s/catch-up", `{"filter":{"channel":"SMS","from":"2026-11-25T12:00:00Z","subscriptionId":"s"}}`
	api := fakeapi.New()
	api.Set("POST /events/1/replays/count", event.ReplayCount{Count: 1})
	api.Set("POST /events/1/replays", event.ReplayJob{ID: "r"})
	c := consoletest.New(t, api)
	consoletest.Get(t, c, path+"?filter.from=2026-11-25T12:00:30Z")
	w := consoletest.Post(t, c, path, url.Values{"filter.from": {"2026-11-25T12:00"}, "rate": {""}})
	if calls := api.Seen("POST /events/1/replays"); len(calls) != 2 || calls[0].Body != want || calls[1].Body != want || calls[0].Path != calls[1].Path+"/count" {
		t.Errorf("it asked %+v", calls)
	}
	if to := w.Header().Get("Location"); to != web.Prefix+"/replays/r" {
		t.Errorf("it leads to %q", to)
	}
}

// A replay that may repeat events starts only after that was shown.
func TestStartReplay_mayRepeat(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	api.Set("POST /events/1/replays/count", event.ReplayCount{Count: 1, MayRepeat: true})
	api.Set("POST /events/1/replays", event.ReplayJob{ID: "r"})
	c, form := consoletest.New(t, api), url.Values{"filter.profileId": {"orders"}, "rate": {"100"}}
	if w := consoletest.Post(t, c, "/new-replay", form); !strings.Contains(w.Body.String(), `name="repeat"`) || len(api.Seen("POST /events/1/replays")) != 1 {
		t.Errorf("it answered %d after %+v", w.Code, api.Seen("POST /events/1/replays"))
	}
	form.Set("repeat", "true")
	if to := consoletest.Post(t, c, "/new-replay", form).Header().Get("Location"); to != web.Prefix+"/replays/r" {
		t.Errorf("it leads to %q", to)
	}
}
