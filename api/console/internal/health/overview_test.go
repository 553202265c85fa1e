package health_test

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// platformOf answers with the figures of n accounts that have the same name.
func platformOf(name string, n int) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		fakeapi.BusyOverview(name, 1)(f)
		st := client.Stats{AccountsFound: n, AccountsTotal: n}
		st.Total, st.IncompleteBefore = fakeapi.Figures("", 3_123_400, 3_110_000), fakeapi.Now.Add(-20*format.Day)
		for i := range min(n, web.PageSize) {
			a := event.AccountStats{Account: fmt.Sprint("account-", i), AccountName: name, Accepted: 4321, Total: fakeapi.Figures("", 1000, 990)}
			a.Total.LastDeliveredAt = fakeapi.Now.Add(-3 * format.Day)
			st.Accounts = append(st.Accounts, a)
		}
		f.Set(fakeapi.StatsRoute, st).Set(fakeapi.SeriesRoute, monthSeries(100_000))
	}
}

func overviewFixtures() []consoletest.Fixture {
	const month = "/?window=30d"
	with := func(api func(*fakeapi.API), scopes ...model.Scope) func(*fakeapi.API) {
		return func(f *fakeapi.API) { api(f); f.Caller.Scopes = scopes }
	}
	return []consoletest.Fixture{
		{Screen: "/", Path: "/", Kind: "empty", API: fakeapi.EmptyOverview, Want: []string{"Everything is all right.", "No deliveries yet", "curl", "No account had events"}, Not: []string{"blf-chart"}},
		{Screen: "/", Path: month, Kind: "one", API: platformOf("Acme Ltd", 3), Want: []string{
			"Figures for all accounts", "3\u202f110\u202f000", "in 30 days", "Events and deliveries per day (UTC)", "Figures may be incomplete before",
			"/export/usage?all=true&amp;month=last", "?window=30d&amp;account=account-1", `?window=30d&amp;account=acme">Only your account`,
		}, Not: []string{"Everything is all right", "No deliveries yet"}},
		{Screen: "/", Path: month, Kind: "many", API: platformOf("Shop", 10_000), Want: []string{"1–50 of 10\u202f000"}},
		{Screen: "/", Path: month, Kind: "unicode", API: platformOf(fakeapi.TextUnicode, 2)},
		{Screen: "/", Path: month, Kind: "rtl", API: platformOf(fakeapi.TextRTL, 2)},
		{Screen: "/", Path: month, Kind: "long", API: platformOf(fakeapi.LongText, 2)},
		{Screen: "/", Path: "/?account=acme", Kind: "own", API: fakeapi.BusyOverview("orders", 1), Want: []string{"</bdi> only", `account=">All accounts`, `"/console/export/usage"`}, Not: []string{`id="accounts"`}},
		{Screen: "/", Path: "/", Kind: "customer", API: with(fakeapi.BusyOverview("orders", 1), model.ScopeEventsRead), Want: []string{"31\u202f234 attempts", "Compare webhooks"}, Not: []string{"ll accounts"}},
		{Screen: "/", Path: "/", Kind: "blind", API: with(fakeapi.EmptyOverview, model.ScopeAdminEvents, model.ScopeAdminCluster), Want: []string{"needs the scope events:read", "1 node is up"}, Not: []string{"Everything is all right"}},
		{Screen: "/", Path: "/?q=long", Kind: "refused", Status: http.StatusUnprocessableEntity, Want: []string{`value="long"`, "Must be shorter"}, Not: []string{"blf-poll", "No matching"}, API: func(f *fakeapi.API) {
			f.Set(fakeapi.StatsRoute, model.Invalid("/search", "must be shorter"))
		}},
	}
}

// The health covers all that the caller may see, and the figures the account that the address names.
func TestOverview_asks(t *testing.T) {
	t.Parallel()
	for path, want := range map[string][2]string{
		"/":                           {"allAccounts=true&limit=200", "allAccounts=true&page=0&size=50&sort=failing&window=1h0m0s"},
		"/?account=&sort=latency&q=a": {"allAccounts=true&limit=200", "allAccounts=true&page=0&search=a&size=50&sort=latency&window=1h0m0s"},
		"/?account=acme":              {"allAccounts=true&limit=200", "page=0&size=1&window=1h0m0s"},
		"/?account=shop":              {"limit=200", "page=0&size=1&window=1h0m0s"},
	} {
		api := fakeapi.New().Set(fakeapi.HealthRoute, fakeapi.Troubled("orders"))
		body := consoletest.Get(t, consoletest.New(t, api), path).Body.String()
		stats := slices.DeleteFunc(api.Seen(fakeapi.StatsRoute), func(c fakeapi.Call) bool { return strings.HasSuffix(c.Path, "/series") })
		if got := [2]string{api.Seen(fakeapi.HealthRoute)[0].Query, stats[0].Query}; got != want {
			t.Errorf("%s asks for %q, want %q", path, got, want)
		}
		if !regexp.MustCompile(`(?s)12 publish requests rejected.*profiles/orders\?account=shop.*No successful deliveries since.*10:00:00.*Deliveries delayed`).MatchString(body) {
			t.Errorf("%s does not list the worst first:\n%s", path, body)
		}
	}
}

// INV console-no-false-green: the answer is the status line's, also when an open page renews it, and
// no figure has a colour of its own.
func TestOverview_oneAnswer(t *testing.T) {
	t.Parallel()
	disabled := event.WebhookHealth{Account: "shop", ProfileID: "old", Trouble: event.TroubleDisabled, DisabledBy: "user:ana"}
	for want, h := range map[string]event.Health{
		"ok Everything is all right.": {Webhooks: []event.WebhookHealth{disabled}},
		"bad 1 webhook is failing.":   {Failing: 1, Webhooks: fakeapi.Troubled("orders").Webhooks[:1]},
		"bad Several things need":     fakeapi.Troubled("orders"),
		"warn Recent metrics may be":  {Unreachable: []string{"n2"}},
	} {
		api := fakeapi.New()
		fakeapi.BusyOverview("orders", 1)(api)
		api.Set(fakeapi.HealthRoute, h).Set(fakeapi.StatsRoute, event.Stats{Total: fakeapi.Figures("", 10, 10)})
		c := consoletest.New(t, api)
		page := consoletest.Get(t, c, "/?account=acme").Body.String()
		tone, text, _ := strings.Cut(want, " ")
		renewed := consoletest.Get(t, c, regexp.MustCompile(`data-src="/console([^"]*)"`).FindStringSubmatch(page)[1]).Body.String()
		for _, got := range []string{page, renewed} {
			if !strings.Contains(got, `"status-items"><p><span class="dot `+tone+`"></span><strong>`+text) || strings.Count(got, text) != 1 {
				t.Errorf("the answer is not %q, once:\n%s", want, got)
			}
		}
		if coloured := regexp.MustCompile(`"tile \w+"`).FindString(page); coloured != "" || tone == "ok" && strings.Contains(page, `"tag warn"`) {
			t.Errorf("%q stands beside a colour: %s\n%s", want, coloured, page)
		}
	}
}

// A webhook has a card or a row, and the rows end at their limit until the user asks for more.
func TestOverview_tellsOnce(t *testing.T) {
	t.Parallel()
	const rows = 10
	for others, more := range map[int]bool{rows: false, rows + 1: true} {
		api := fakeapi.New()
		inIncident(503, "database is down")(api)
		h := event.Health{At: fakeapi.Now, Failing: 1, Webhooks: fakeapi.Troubled("orders").Webhooks[:1]}
		for i := range others {
			h.Webhooks = append(h.Webhooks, event.WebhookHealth{Account: "bank", ProfileID: fmt.Sprint("late-", i), Trouble: event.TroubleBacklog, Pending: 1})
		}
		c := consoletest.New(t, api.Set(fakeapi.HealthRoute, h))
		page := consoletest.Get(t, c, "/").Body.String()
		if strings.Count(page, "database is down") != 1 || strings.Contains(page, "No successful deliveries") {
			t.Errorf("the failing webhook does not have its card alone:\n%s", page)
		}
		if n := strings.Count(page, ">backlog<"); n != rows || strings.Contains(page, "Show 1 more") != more {
			t.Errorf("%d of %d rows are shown", n, others)
		}
		if n := strings.Count(consoletest.Get(t, c, "/?more=true").Body.String(), ">backlog<"); n != others {
			t.Errorf("%d of %d rows are shown on request", n, others)
		}
	}
}

// Dead letters whose failures are over leave the answer green, so the page points to them.
func TestOverview_deadLettersHeld(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set(fakeapi.StatsRoute, event.Stats{Total: event.ProfileStats{DeadLetters: 3}})
	if page := consoletest.Get(t, consoletest.New(t, api), "/?account=shop").Body.String(); !strings.Contains(page, `dead-letters?account=shop">3 dead letters are held`) {
		t.Error(page)
	}
}

// Support sees the troubles of all accounts and can open them, and is offered nothing
// there that only its scopes at home would allow.
func TestViewing_support(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	inIncident(503, "database is down")(api)
	api.Set(fakeapi.HealthRoute, fakeapi.Troubled("orders"))
	api.Caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeAdminEvents, model.ScopeSubscriptionsManage}
	c := consoletest.New(t, api)
	for path, want := range map[string]string{"/": "Switch account", "/profiles/orders?account=shop": "not its settings"} {
		page := consoletest.Get(t, c, path).Body.String()
		if !strings.Contains(page, want) || !strings.Contains(page, "database is down") || strings.Contains(page, "Edit URL") || strings.Contains(page, `href="/console/accounts"`) {
			t.Errorf("%s:\n%s", path, page)
		}
	}
	if got := api.Seen(fakeapi.HealthRoute); !strings.Contains(got[0].Query+got[1].Query, "allAccounts=true") {
		t.Errorf("health was asked by %+v", got)
	}
	if res := consoletest.Get(t, c, "/subscriptions?account=shop"); res.Code != http.StatusForbidden {
		t.Errorf("the subscriptions of a customer: %d", res.Code)
	}
}
