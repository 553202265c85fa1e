package console

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func catchUpFixtures() []fixture {
	const screen, path = "/subscriptions/{channel}/{id}/catch-up", "/subscriptions/SMS/reports/catch-up"
	counts := func(n event.ReplayCount, gaps ...event.Gap) func(*fakeAPI) {
		n.Add(gaps...)
		return func(f *fakeAPI) { f.set("POST /events/1/replays/count", n) }
	}
	gap := event.Gap{Reason: event.GapUnmatchedExpired, To: time.Date(2026, 11, 25, 12, 0, 0, 0, time.UTC)}
	stopped := func(f *fakeAPI) {
		j := replayOf("r-3", "orders", event.ReplayCancelled)
		j.Filter.SubscriptionID, j.Reason, j.Incomplete, j.Gaps = "reports", "the subscription was deleted", true, &[]event.Gap{gap}
		f.set("GET /events/1/replays/r-3", j)
	}
	lacking := event.ReplayCount{Count: 5, Skipped: event.Skipped{Retention: 20, Erased: 1}, MayRepeat: true}
	outlived := event.Gap{Reason: event.GapRetention, To: gap.To}
	waiting := func(f *fakeAPI) {
		j := replayOf("r-4", "orders", event.ReplayRunning)
		j.Skipped, j.MayRepeat, j.WaitReason = event.Skipped{NotKept: 31}, true, "too many deliveries are pending, or disk space is low"
		f.set("GET /events/1/replays/r-4", j)
		f.set("GET /events/1/replays", map[string]any{"replays": []event.ReplayJob{j}})
	}
	unmatched := func(f *fakeAPI) {
		f.set("GET /events/1/events/lonely", event.Record{
			Event: event.Event{ID: "lonely", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)}, AcceptedAt: gap.To,
			Unmatched: &event.Unmatched{Subscriptions: []event.UnmatchedSubscription{
				{SubscriptionID: "reports", ProfileID: "orders", MatchesNow: true, Reasons: []string{"the subscription was created after the event; it would match now"}},
				{SubscriptionID: "other", ProfileID: "orders", Reasons: []string{"events: expected CLICK; got DELIVERY"}},
			}},
		})
	}
	return []fixture{
		{screen: "/events/{id}", path: "/events/lonely", kind: "catch-up", api: unmatched, want: []string{path + "?filter.from=2026-11-25T12"}, not: []string{"other/catch-up"}},
		{screen: screen, path: path, kind: "one", api: counts(event.ReplayCount{Count: 120, AlreadySent: 35}), want: []string{"Send 120 events", "35 more are already"}, not: []string{"incomplete"}},
		{screen: screen, path: path, kind: "none", api: counts(event.ReplayCount{}), want: []string{"never sent"}, not: []string{"Send 0"}},
		{screen: screen, path: path, kind: "incomplete", api: counts(event.ReplayCount{Count: 9, More: true}, gap), want: []string{"At least", "Send events", "are no longer kept"}},
		{screen: screen, path: path, kind: "skipped", api: counts(lacking, outlived), want: []string{"21 events are skipped", "20 past the payload retention, 1 erased", "twice", "Send 5 events"}, not: []string{"incomplete"}},
		{screen: "/new-replay", path: "/new-replay?filter.profileId=orders", kind: "skipped", api: counts(lacking), want: []string{"21 deliveries are skipped", "Start replay anyway"}},
		{screen: "/replays/{id}", path: "/replays/r-4", kind: "waiting", api: waiting, want: []string{"Too many deliveries are pending", "31 not kept", "only the history has", "twice"}, not: []string{" left."}},
		{screen: "/replays", path: "/replays", kind: "waiting", api: waiting, want: []string{"Too many deliveries are pending", "31 skipped"}},
		{screen: "/replays/{id}", path: "/replays/r-3", kind: "catch-up", api: stopped, want: []string{"subscription reports", "The subscription was deleted.", "are no longer kept", "new delivery"}},
	}
}

// What is started is what was counted.
func TestCatchUp(t *testing.T) {
	t.Parallel()
	const path, want = "/subscriptions/SMS/s/catch-up", `{"filter":{"channel":"SMS","from":"2026-11-25T12:00:00Z","subscriptionId":"s"},"rate":100}`
	api := newFakeAPI()
	api.set("POST /events/1/replays/count", event.ReplayCount{Count: 1})
	api.set("POST /events/1/replays", event.ReplayJob{ID: "r"})
	c := newConsole(t, api)
	get(t, c, path+"?filter.from=2026-11-25T12:00:30Z")
	w := post(t, c, path, url.Values{"filter.from": {"2026-11-25T12:00"}, "rate": {"100"}})
	if calls := api.seen("POST /events/1/replays"); len(calls) != 2 || calls[0].Body != want || calls[1].Body != want || calls[0].Path != calls[1].Path+"/count" {
		t.Errorf("it asked %+v", calls)
	}
	if to := w.Header().Get("Location"); to != Prefix+"/replays/r" {
		t.Errorf("it leads to %q", to)
	}
}

// A replay that may repeat events starts only after that was shown.
func TestStartReplay_mayRepeat(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	api.set("POST /events/1/replays/count", event.ReplayCount{Count: 1, MayRepeat: true})
	api.set("POST /events/1/replays", event.ReplayJob{ID: "r"})
	c, form := newConsole(t, api), url.Values{"filter.profileId": {"orders"}, "rate": {"100"}}
	if w := post(t, c, "/new-replay", form); !strings.Contains(w.Body.String(), `name="repeat"`) || len(api.seen("POST /events/1/replays")) != 1 {
		t.Errorf("it answered %d after %+v", w.Code, api.seen("POST /events/1/replays"))
	}
	form.Set("repeat", "true")
	if to := post(t, c, "/new-replay", form).Header().Get("Location"); to != Prefix+"/replays/r" {
		t.Errorf("it leads to %q", to)
	}
}
