package portal_test

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/portal"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// webhookFixtures has every page twice: the browser opens it as an operator, and as a customer.
func webhookFixtures() (all []consoletest.Fixture) {
	const one = "/profiles/{id}"
	for _, f := range []consoletest.Fixture{
		{Screen: one, Path: "/profiles/live", Kind: "one", API: working, Want: []string{">503<", "Resend", "<strong>shop</strong>"}, Not: []string{"Failing since", "WEBHOOK_SECRET"}},
		{Screen: one, Path: "/profiles/live?tab=settings", Kind: "one", API: working, Want: []string{"invoice.*", "Signing scheme", "Retry policy"}, Not: []string{">503<"}},
		{Screen: one, Path: "/profiles/live?tab=secret", Kind: "one", API: working, Want: []string{"Stripe-Signature", "WEBHOOK_SECRET", `value="BILLING invoice.created"`}, Not: []string{"invoice.sent"}},
		{Screen: one, Path: "/profiles/live?tab=statistics", Kind: "failing", API: failing, Want: []string{"Attempts by result", "Current state"}},
		{Screen: one, Path: "/profiles/live?event=evt_2&delivery=d-2", Kind: "failing", API: failing, Want: []string{"Failing since", "3 deliveries have failed", "A recovery is running", "overloaded", "Next attempt"}},
		{Screen: one, Path: "/profiles/crm", Kind: "disabled", API: fakeapi.Shop().Behind, Want: []string{"was disabled", `value="enabled"`, "Could not load deliveries"}},
		{Screen: one + "/test", Path: "/profiles/live/test?event=BILLING+invoice.sent", Kind: "one", API: working, Want: []string{`value="BILLING invoice.paid"`, `value="BILLING invoice.sent" selected`}},
	} {
		all = append(all, f)
		f.Portal, f.Path = true, f.Path+map[bool]string{false: "?", true: "&"}[strings.Contains(f.Path, "?")]+"as=customer"
		all = append(all, f)
	}
	return all
}

var (
	buttonOrLink = regexp.MustCompile(`</svg>([^<]+)</(?:a|button)>`)
	tabLink      = regexp.MustCompile(`<a href="[^"]*"( aria-current="page")?>(\w+)</a>`)
)

// between returns the part of a page from one text up to the next, or "" if it lacks the first.
func between(page, from, to string) string {
	_, part, _ := strings.Cut(page, from)
	part, _, _ = strings.Cut(part, to)
	return part
}

// offered returns a page's actions: beside the title, in its incident, and in its menu.
func offered(page string) string {
	labels := func(part string) string {
		var out []string
		for _, m := range buttonOrLink.FindAllStringSubmatch(part, -1) {
			out = append(out, m[1])
		}
		return strings.Join(out, ", ")
	}
	main, _, _ := strings.Cut(between(page, `<div class="actions">`, "</div></div>"), "<details")
	return labels(main) + " | " + labels(between(page, `class="incident-actions"`, "</div>")) + " | " + labels(between(page, "webhook-more", "</details>"))
}

// disabledIn returns the health of an account whose webhook live is disabled.
func disabledIn(f *fakeapi.API) event.Health {
	return event.Health{At: fakeapi.Now, Webhooks: []event.WebhookHealth{{Account: f.Caller.AccountID, ProfileID: "live", Trouble: event.TroubleDisabled}}}
}

// INV console-one-main-action, in each state and for each role.
func TestWebhook_actions(t *testing.T) {
	t.Parallel()
	support := []model.Scope{model.ScopeEventsRead, model.ScopeEventsResend}
	halted := func(change func(*client.Profile)) func(*fakeapi.API) {
		return func(f *fakeapi.API) { repaired(change)(f); died(f, 0, 0) }
	}
	for name, tt := range map[string]struct {
		api      func(*fakeapi.API)
		scopes   []model.Scope
		customer bool
		want     string
	}{
		"working":               {api: working, want: "Edit |  | Send test event, Recover events, Replay deliveries, Pause, Disable, Delete"},
		"failing":               {api: failing, want: " | Recover events, Edit | Send test event, Retry now, Replay deliveries, Pause, Disable, Delete"},
		"repaired":              {api: repaired(nil), want: " | Recover events, Edit | Send test event, Replay deliveries, Pause, Disable, Delete"},
		"paused":                {api: halted(paused), want: "Resume |  | Edit, Send test event, Recover events, Replay deliveries, Disable, Delete"},
		"disabled, with loss":   {api: repaired(disabledFor(0)), want: "Enable | Recover events, Edit | Send test event, Replay deliveries, Delete"},
		"a customer's":          {api: working, customer: true, want: "Edit |  | Send test event, Recover events, Pause, Delete"},
		"a customer's failing":  {api: failing, customer: true, want: " | Recover events, Edit | Send test event, Pause, Delete"},
		"for support":           {api: failing, scopes: support, want: " | Recover events | Retry now, Replay deliveries"},
		"disabled, for support": {api: func(f *fakeapi.API) { repaired(nil)(f); f.Set(fakeapi.HealthRoute, disabledIn(f)) }, scopes: support, want: " |  | Replay deliveries"},
		"for a reader":          {api: failing, scopes: support[:1], want: " |  | "},
	} {
		api := fakeapi.New()
		tt.api(api)
		if tt.scopes != nil {
			api.Caller.Scopes = tt.scopes
		}
		page := consoletest.Get(t, consoletest.New(t, api), "/profiles/live").Body.String()
		if tt.customer {
			page = mainOf(t, api, "/endpoints/live")
		}
		if got := offered(between(page, "endpoint-head", "endpoint-tabs")); got != tt.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, tt.want)
		}
	}
}

// INV console-scopes: the tabs follow the scopes, and only the current one is loaded.
func TestWebhook_tabs(t *testing.T) {
	t.Parallel()
	const settings, events = model.ScopeSubscriptionsRead, model.ScopeEventsRead
	for _, tt := range []struct {
		scopes      []model.Scope
		query, want string
	}{
		{[]model.Scope{settings, events}, "", "Deliveries* Settings Secret Statistics"},
		{[]model.Scope{settings, events}, "tab=secret", "Deliveries Settings Secret* Statistics"},
		{[]model.Scope{settings, events}, "window=7d", "Deliveries Settings Secret Statistics*"},
		{[]model.Scope{settings, events}, "tab=none", "Deliveries* Settings Secret Statistics"},
		{[]model.Scope{settings}, "tab=statistics", "Settings* Secret"},
		{[]model.Scope{events}, "tab=settings", "Deliveries* Statistics"},
		{[]model.Scope{model.ScopeEventsWrite}, "", ""},
	} {
		api := fakeapi.New()
		working(api)
		api.Caller.Scopes = tt.scopes
		res := consoletest.Get(t, consoletest.New(t, api), "/profiles/live?"+tt.query)
		var tabs []string
		for _, m := range tabLink.FindAllStringSubmatch(between(res.Body.String(), "endpoint-tabs", "</nav>"), -1) {
			tabs = append(tabs, m[2]+strings.Replace(m[1], ` aria-current="page"`, "*", 1))
		}
		if got := strings.Join(tabs, " "); got != tt.want || (res.Code == http.StatusForbidden) != (tt.want == "") {
			t.Errorf("%v, %q: %d with %q, want %q", tt.scopes, tt.query, res.Code, got, tt.want)
		}
		for tab, route := range map[string]string{"Deliveries*": searchRoute, "Statistics*": fakeapi.SeriesRoute} {
			if read := len(api.Seen(route)) > 0; read != slices.Contains(tabs, tab) {
				t.Errorf("%v, %q: %s was read: %v", tt.scopes, tt.query, route, read)
			}
		}
	}
}

// The addresses of the pages that a webhook has had lead to the one that it has, in the console and in the portal.
func TestWebhook_addresses(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	working(api)
	c := consoletest.New(t, api)
	for from, to := range map[string]string{
		"/endpoints/live?status=failed": "/profiles/live?status=failed",
		"/endpoints/a%2Fb/recover":      "/profiles/a%2Fb/recover",
		"/profiles/live/secret":         "/profiles/live?tab=secret",
	} {
		if got := consoletest.Get(t, c, from).Header().Get("Location"); got != web.Prefix+to {
			t.Errorf("%s leads to %q, want %s", from, got, to)
		}
	}
	got := consoletest.PortalRequest(t, consoletest.New(t, api.AsCustomer()), http.MethodGet, "/profiles/live/secret").Header().Get("Location")
	if got != consoletest.Portal+"/endpoints/live?tab=secret" {
		t.Errorf("a customer is led to %q", got)
	}
}

// The secret is in the response to the POST, beside the region that refreshes and not inside it.
func TestWebhook_secret(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("GET /events/1/profiles/live/signing-secret", map[string]string{"secretKey": "whsec_shown"})
	working(api)
	page := consoletest.Post(t, consoletest.New(t, api), "/profiles/live/secret", url.Values{}).Body.String()
	live, rest, _ := strings.Cut(page, `id="secret"`)
	if !strings.Contains(live, `data-hx-get="/console/profiles/live?tab=secret"`) || strings.Contains(live, "whsec_shown") || !strings.Contains(rest, "whsec_shown") {
		t.Errorf("the page is\n%s", page)
	}
}

// During an incident the page opens with the newest failed response, even behind a page of untried deliveries.
func TestWebhook_opensWithFailure(t *testing.T) {
	t.Parallel()
	for _, untried := range []bool{false, true} {
		api := fakeapi.New()
		failing(api)
		if untried {
			search := api.Answers[searchRoute]
			api.Set(searchRoute, func(r *http.Request) any {
				if !r.URL.Query().Has("status") {
					r.URL.RawQuery += "&status=" + string(event.StatusPending)
				}
				return search.(func(*http.Request) any)(r)
			})
		}
		if page := mainOf(t, api, "/endpoints/live"); !strings.Contains(between(page, `id="delivery"`, "<h3>Request"), "overloaded") || !strings.Contains(page, "delivery=d-2&event=evt_2") {
			t.Errorf("untried %v: the page does not show the failure\n%s", untried, page)
		}
	}
}

// Support may not read profiles, and recovers their events all the same.
func TestRecover_bySupport(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	repaired(nil)(api)
	api.Set(jobRoute, job(event.ReplayDone)).Caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeEventsResend}
	c := consoletest.New(t, api)
	consoletest.HasTexts(t, consoletest.Get(t, c, "/profiles/live/recover").Body.String(), "Recover 12 events")
	consoletest.WantRedirect(t, consoletest.Post(t, c, "/profiles/live/recover", url.Values{"since": {"1h"}}), web.At("/profiles/live/recoveries/r1"))
	consoletest.HasTexts(t, consoletest.Get(t, c, "/profiles/live/recoveries/r1").Body.String(), "All events are on their way")

	api.Set(fakeapi.HealthRoute, disabledIn(api))
	consoletest.HasTexts(t, consoletest.Get(t, c, "/profiles/live/recover").Body.String(), "It must be enabled first")
	if reads := api.Seen("GET /subscriptions/"); len(reads) > 0 {
		t.Errorf("read without the scope: %v", reads)
	}
}

func TestWebhook_subscriptionsShown(t *testing.T) {
	t.Parallel()
	for _, n := range []int{portal.SubscriptionsShown, portal.SubscriptionsShown + 1} {
		api := fakeapi.New()
		working(api)
		subs := fakeapi.Many(n, func(i int) client.Subscription {
			return client.Subscription{SubscriptionID: fmt.Sprint("s", i), Profile: fakeapi.Through("live", "")}
		})
		fakeapi.Account{Profiles: []client.Profile{live()}, Subs: map[string][]client.Subscription{"SMS": subs}}.Behind(api)
		page := consoletest.Get(t, consoletest.New(t, api), "/profiles/live?tab=settings").Body.String()
		if rows := strings.Count(page, "/subscriptions/SMS/s"); rows != portal.SubscriptionsShown || strings.Contains(page, "View all") != (n > rows) {
			t.Errorf("%d subscriptions: %d rows", n, rows)
		}
		if rows := strings.Count(mainOf(t, api, "/endpoints/live?tab=settings"), "/conditions/SMS/s"); rows != n {
			t.Errorf("%d subscriptions: a customer sees %d", n, rows)
		}
	}
}
