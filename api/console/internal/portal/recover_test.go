package portal_test

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	countRoute   = "POST /events/1/profiles/live/recover/count"
	recoverRoute = "POST /events/1/profiles/live/recover"
	jobRoute     = "GET /events/1/replays/r1"
	stateRoute   = "GET /events/1/destinations"
	switchRoute  = "PUT /subscriptions/1/profiles/live"
)

func job(state event.ReplayState) event.ReplayJob {
	j := event.ReplayJob{
		ID: "r1", Filter: event.DeadFilter{Recover: true, ProfileID: "live", From: fakeapi.Now.Add(-format.Day)}, State: state, CreatedAt: fakeapi.Now,
		Total: 12, Replayed: 12, Recovered: event.Recovery{Failed: 3, Waiting: 7, NeverSent: 2},
	}
	if state != event.ReplayDone {
		j.Replayed, j.Recovered = 4, event.Recovery{Failed: 3, Waiting: 1}
	}
	return j
}

// repaired serves an endpoint that works again and has lost events. change, if any, alters its profile.
func repaired(change func(*client.Profile)) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		working(f)
		died(f, 3, time.Hour)
		p := live()
		if change != nil {
			change(&p)
			serve(f, p)
		}
		countsAs(f, client.RecoveryCount{Recovery: job(event.ReplayDone).Recovered, Count: 12, Unrecoverable: 1, Skipped: event.Skipped{Erased: 1}}, client.RecoveryCount{})
		f.Set(recoverRoute, job(event.ReplayRunning)).Set(switchRoute, struct{}{})
	}
}

// countsAs answers with since for the chosen time, and with before for all that is earlier.
func countsAs(f *fakeapi.API, since client.RecoveryCount, before any) {
	f.Set(countRoute, func(r *http.Request) any {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"to"`) {
			return before
		}
		return since
	})
}

func disabledFor(d time.Duration) func(*client.Profile) {
	return func(p *client.Profile) { p.Enabled, p.DisabledAt = new(false), fakeapi.Now.Add(-d) }
}

func paused(p *client.Profile) { p.Paused = true }

func recoveryFixtures() []consoletest.Fixture {
	ask := func(kind string, api func(*fakeapi.API), want ...string) consoletest.Fixture {
		return consoletest.Fixture{Screen: "/profiles/{id}/recover", Path: "/profiles/live/recover", Kind: kind, API: api, Want: want, Portal: true}
	}
	counting := func(n client.RecoveryCount) func(*fakeapi.API) {
		return func(f *fakeapi.API) { repaired(nil)(f); countsAs(f, n, client.RecoveryCount{}) }
	}
	watch := func(kind string, api func(*fakeapi.API), j event.ReplayJob, want ...string) consoletest.Fixture {
		f := consoletest.Fixture{
			Screen: "/profiles/{id}/recoveries/{job}", Path: "/profiles/live/recoveries/r1", Kind: kind, Want: want, Portal: true,
			API: func(f *fakeapi.API) { api(f); f.Set(jobRoute, j) },
		}
		if kind != "done" {
			f.Not = []string{"All events are on their way"}
		}
		return f
	}
	waiting, done, partly := job(event.ReplayRunning), job(event.ReplayDone), job(event.ReplayDone)
	waiting.WaitReason, partly.Skipped.Retention = "too many deliveries are pending", 2
	uncounted := job(event.ReplayRunning)
	uncounted.Total, uncounted.Counting = uncounted.Replayed, true
	return []consoletest.Fixture{
		ask("running", func(f *fakeapi.API) {
			repaired(nil)(f)
			f.Set("GET /events/1/replays", map[string]any{"replays": []event.ReplayJob{uncounted}})
		}, "4 events queued, still counting the rest."),
		watch("counting", repaired(nil), uncounted, "</strong> events queued for delivery, still counting the rest", "0 % queued"),
		ask("one", repaired(nil), `count-failed">3<`, `count-waiting">7<`, `count-never-sent">2<`, `count-lost">1<`, "1 erased", "may not have been for this endpoint", "Recover 12 events"),
		ask("disabled", repaired(disabledFor(time.Hour)), "Enable and recover 12 events"),
		ask("paused", repaired(paused), "Resume and recover 12 events"),
		ask("nothing", counting(client.RecoveryCount{Earlier: 7}), "No events to recover", "7 more events failed before"),
		ask("earlier", func(f *fakeapi.API) {
			repaired(nil)(f)
			countsAs(f, client.RecoveryCount{}, client.RecoveryCount{Recovery: event.Recovery{Failed: 2, NeverSent: 5}})
		}, "2 more events failed before", "5 earlier events were never sent"),
		ask("unchecked", func(f *fakeapi.API) {
			repaired(nil)(f)
			countsAs(f, client.RecoveryCount{}, model.Errorf(model.CodeLimit, "busy"))
		}, "Not all earlier events were checked"),
		ask("new", counting(client.RecoveryCount{From: fakeapi.Now.Add(-time.Hour)}), "Since this endpoint was added", "Your server may already have them"),
		ask("uncounted", counting(client.RecoveryCount{More: true, MayRepeat: true}), "Recover all events", "some events twice"),
		watch("one", repaired(nil), waiting, "of 12 events queued", "Too many deliveries are pending", "Cancel recovery"),
		watch("done", repaired(nil), done, "All events are on their way", "12 deliveries are waiting now"),
		watch("partly", repaired(nil), partly, "All events that could be recovered", "2 past the payload retention"),
		watch("paused", repaired(paused), done, "is paused</span>"),
		watch("failed again", func(f *fakeapi.API) { working(f); died(f, 1, 0) }, done, "deliveries have failed since", "Recover again"),
		watch("cancelled", repaired(nil), job(event.ReplayCancelled), "was cancelled", "Recover again"),
	}
}

// The time that is offered covers what was lost, however long the endpoint has been working again.
func TestRecover_since(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		query    string
		dead     time.Duration
		disabled func(*client.Profile)
		want     string
	}{
		"today":          {dead: time.Hour, want: "2026-11-25T12:00:00Z"},
		"two days ago":   {dead: 2 * format.Day, want: "2026-11-23T12:00:00Z"},
		"weeks ago":      {dead: 20 * format.Day, want: "2000-01-01T00:00:00Z"},
		"disabled":       {dead: time.Hour, disabled: disabledFor(5 * format.Day), want: "2026-11-19T12:00:00Z"},
		"a chosen span":  {query: "since=1h", dead: 2 * format.Day, want: "2026-11-26T11:00:00Z"},
		"a chosen time":  {query: "from=2026-11-01T08:30", want: "2026-11-01T08:30:00Z"},
		"no time at all": {query: "from=yesterday"},
	} {
		api := fakeapi.New()
		repaired(tt.disabled)(api)
		died(api, 1, tt.dead)
		page, counts := mainOf(t, api, "/endpoints/live/recover?"+tt.query), api.Seen(countRoute)
		if tt.want == "" {
			if len(counts) > 0 || !strings.Contains(page, "Enter a time") || strings.Contains(page, "start-recovery") {
				t.Errorf("%s: counted %v", name, counts)
			}
		} else if len(counts) == 0 || !strings.Contains(counts[0].Body, tt.want) || !strings.Contains(page, `type="hidden" name="counted" value="`+tt.want) {
			t.Errorf("%s: counted %v, want to count and offer %s", name, counts, tt.want)
		}
	}
}

func TestRecover_start(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change         func(*client.Profile)
		wake, switched string
	}{
		"enabled":          {},
		"disabled":         {disabledFor(time.Hour), "true", `{"enabled":true,"paused":true}{"paused":false}`},
		"paused":           {paused, "true", `{"paused":false}`},
		"paused meanwhile": {change: paused},
	} {
		api := fakeapi.New()
		repaired(tt.change)(api)
		res := consoletest.Post(t, consoletest.New(t, api), "/profiles/live/recover", url.Values{"from": {"2026-11-20T08:30"}, "counted": {"2026-11-20T08:30:00Z"}, "since": {"7d"}, "wake": {tt.wake}})
		consoletest.WantRedirect(t, res, web.At("/profiles/live/recoveries/r1"))
		switched := ""
		for _, call := range api.Seen(switchRoute) {
			switched += strings.TrimSpace(call.Body)
		}
		if started := api.Seen(recoverRoute); switched != tt.switched || len(started) != 1 || !strings.Contains(started[0].Body, "2026-11-20T08:30:00Z") {
			t.Errorf("%s: switched with %q and started %v", name, switched, started)
		}
		if reads := api.Seen(stateRoute); len(reads) > 0 {
			t.Errorf("%s: the start waited for every node's state: %v", name, reads)
		}
	}
}

// Both pages of a recovery warn of a server that is not repaired, from one read of the webhook's state.
func TestRecover_lastFailure(t *testing.T) {
	t.Parallel()
	const failure, stillFailing = "Last attempt: 503 ‘", "The endpoint is still failing."
	failedAt := fakeapi.SampleAttempts("shop")[1].At
	for name, tt := range map[string]struct {
		path      string
		began     time.Time
		want, not []string
	}{
		"before it starts":       {path: "recover", want: []string{failure, "overloaded shop", "the events will fail again"}},
		"failed since it began":  {path: "recoveries/r1", began: failedAt.Add(-time.Second), want: []string{stillFailing, failure, "overloaded shop"}},
		"failed before it began": {path: "recoveries/r1", began: failedAt.Add(time.Second), not: []string{stillFailing, failure}},
	} {
		for _, role := range []string{"customer", "support"} {
			t.Run(name+", for "+role, func(t *testing.T) {
				t.Parallel()
				api, j := fakeapi.New(), job(event.ReplayDone)
				j.CreatedAt = tt.began
				repaired(nil)(api)
				failing(api.Set(jobRoute, j))
				var page string
				if role == "customer" {
					page = mainOf(t, api, "/endpoints/live/"+tt.path)
				} else {
					api.Caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeEventsResend}
					page = consoletest.Get(t, consoletest.New(t, api), "/profiles/live/"+tt.path).Body.String()
				}
				consoletest.HasTexts(t, page, tt.want...)
				for _, text := range tt.not {
					if strings.Contains(page, text) {
						t.Errorf("the page says %q", text)
					}
				}
				if reads := api.Seen(stateRoute); len(reads) != 1 {
					t.Errorf("the state was read %d times", len(reads))
				}
			})
		}
	}
}

// Waiting deliveries go out when the endpoint is resumed, so the job has to count them first.
func TestRecover_resumesLast(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	repaired(paused)(api)
	api.Set(switchRoute, model.Errorf(model.CodeConflict, "not now"))
	res := consoletest.Post(t, consoletest.New(t, api), "/profiles/live/recover", url.Values{"since": {"1h"}, "wake": {"true"}})
	if started := len(api.Seen(recoverRoute)) - len(api.Seen(countRoute)); started != 1 || !strings.Contains(res.Body.String(), "Not now") {
		t.Errorf("started %d jobs, and answered %d", started, res.Code)
	}
}

func TestRecover_closedTab(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	repaired(disabledFor(time.Hour))(api)
	tab, closeTab := context.WithCancel(t.Context())
	defer closeTab()
	c := consoletest.New(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		api.ServeHTTP(w, r)
		if r.Method != http.MethodGet {
			closeTab()
		}
	}))
	inTab := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { c.ServeHTTP(w, r.WithContext(tab)) })
	consoletest.Post(t, inTab, "/profiles/live/recover", url.Values{"since": {"1h"}, "wake": {"true"}})
	if switched := api.Seen(switchRoute); len(switched) != 2 || len(api.Seen(recoverRoute)) != 1 {
		t.Errorf("switched with %v and started %v", switched, api.Seen(recoverRoute))
	}
}

func TestRecover_otherTimeIsCountedFirst(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	repaired(nil)(api)
	res := consoletest.Post(t, consoletest.New(t, api), "/profiles/live/recover", url.Values{"from": {"2026-11-01T08:30"}, "counted": {"2026-11-20T08:30:00Z"}})
	consoletest.WantRedirect(t, res, web.At("/profiles/live/recover?from=2026-11-01T08%3A30"))
	if started := api.Seen(recoverRoute); len(started) > 0 {
		t.Errorf("started %v", started)
	}
}

// Events from before the endpoint was added are sent only when they were chosen and then counted.
func TestRecover_olderEvents(t *testing.T) {
	t.Parallel()
	api, customers := fakeapi.New(), fakeapi.New()
	repaired(nil)(api)
	repaired(nil)(customers)
	countsAs(customers, client.RecoveryCount{From: fakeapi.Now.Add(-90 * time.Second), Count: 2}, client.RecoveryCount{})
	const path, minute = "/profiles/live/recover", "2026-11-26T11:58"
	for _, query := range []string{"", "?since=all", "?from=2026-11-01T08:30"} {
		if page := mainOf(t, customers, path+query); !strings.Contains(page, `value="`+minute+`"`) || !strings.Contains(page, `name="older"`) || strings.Contains(page, " checked") {
			t.Errorf("%q offers\n%s", query, page)
		}
	}
	c, form := consoletest.New(t, api), url.Values{"from": {minute}, "counted": {minute + ":00Z"}}
	consoletest.WantRedirect(t, consoletest.Post(t, c, path, form), web.At("/profiles/live/recoveries/r1"))
	form.Set("older", "true")
	consoletest.WantRedirect(t, consoletest.Post(t, c, path, form), web.At(path+"?older=true&since=all"))
	for _, call := range append(customers.Seen(countRoute), api.Seen(recoverRoute)...) {
		if !strings.Contains(call.Body, `"sinceCreation":true`) {
			t.Errorf("called with %s", call.Body)
		}
	}
	form = url.Values{"since": {"all"}, "counted": {"2000-01-01T00:00:00Z older"}}
	consoletest.WantRedirect(t, consoletest.Post(t, c, path, form), web.At(path+"?since=all"))
	form.Set("older", "true")
	consoletest.WantRedirect(t, consoletest.Post(t, c, path, form), web.At("/profiles/live/recoveries/r1"))
	if calls := api.Seen(recoverRoute); strings.Contains(calls[len(calls)-1].Body, "sinceCreation") {
		t.Errorf("with older events: %s", calls[len(calls)-1].Body)
	}
}

func TestRecover_refused(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	repaired(nil)(api)
	other := job(event.ReplayRunning)
	other.Filter.ProfileID = "staging"
	c := consoletest.New(t, api.Set(recoverRoute, model.Errorf(model.CodeConflict, "too many are running")).Set(jobRoute, other))
	if res := consoletest.Post(t, c, "/profiles/live/recover", url.Values{"since": {"1h"}}); res.Code != http.StatusConflict || !strings.Contains(res.Body.String(), "Too many are running") {
		t.Errorf("%d\n%s", res.Code, res.Body)
	}
	if res := consoletest.Post(t, c, "/profiles/live/recoveries/r1/cancel", nil); res.Code != http.StatusNotFound || len(api.Seen("POST /events/1/replays")) > 0 {
		t.Errorf("cancelling another endpoint's recovery: %d", res.Code)
	}
	api.Set(jobRoute, job(event.ReplayRunning)).Set("POST /events/1/replays/r1/cancel", job(event.ReplayDone))
	if told := consoletest.NextMessage(consoletest.Post(t, c, "/profiles/live/recoveries/r1/cancel", nil)); !strings.Contains(told, "finished before") {
		t.Errorf("cancelling too late says %q", told)
	}
}

// Enabling forgets since when an endpoint was disabled, so it leads to a recovery that reaches back that far.
func TestEndpoint_enable(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	repaired(disabledFor(2 * format.Day))(api)
	res := consoletest.Post(t, consoletest.New(t, api), "/profiles/live/state", url.Values{"to": {"enabled"}})
	consoletest.WantRedirect(t, res, web.At("/profiles/live/recover?since=3d"))
}
