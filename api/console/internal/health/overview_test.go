package health_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

func overviewFixtures() []consoletest.Fixture {
	return []consoletest.Fixture{
		{Screen: "/", Path: "/", Kind: "empty", API: fakeapi.EmptyOverview, Want: []string{"No deliveries yet", "curl"}},
		{Screen: "/", Path: "/", Kind: "one", API: fakeapi.BusyOverview("orders", 1), Want: []string{"orders0", "expires in 9 d 0 h", "40.0 GiB of 100 GiB free", `<span class="tag info">profile update</span>`, "31\u202f234 attempts"}},
		{Screen: "/", Path: "/", Kind: "many", API: fakeapi.BusyOverview("p", 10_000), Want: []string{"p0", "expires in 9 d 0 h", "And 180 more"}},
		{Screen: "/", Path: "/", Kind: "unicode", API: fakeapi.BusyOverview(fakeapi.TextUnicode, 1)},
		{Screen: "/", Path: "/", Kind: "rtl", API: fakeapi.BusyOverview(fakeapi.TextRTL, 1)},
		{Screen: "/", Path: "/", Kind: "long", API: fakeapi.BusyOverview(fakeapi.LongText, 1)},
	}
}

func TestOverview_allAccounts(t *testing.T) {
	t.Parallel()
	for path, query := range map[string]string{"/": "allAccounts=true&limit=10", "/?more=true": "allAccounts=true&limit=200", "/?account=shop": "limit=10"} {
		api := fakeapi.New().Set(fakeapi.HealthRoute, fakeapi.Troubled("orders"))
		body := consoletest.Get(t, consoletest.New(t, api), path).Body.String()
		if got := api.Seen(fakeapi.HealthRoute)[0].Query; got != query {
			t.Errorf("%s asks for %s, want %s", path, got, query)
		}
		if !regexp.MustCompile(`(?s)12 publish requests rejected.*No successful deliveries since.*10:00:00.*orders/health\?account=shop.*Deliveries delayed`).MatchString(body) {
			t.Errorf("%s does not list the worst first:\n%s", path, body)
		}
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
	for path, want := range map[string]string{"/": "Switch account", "/profiles/orders/health?account=shop": "not its settings"} {
		page := consoletest.Get(t, c, path).Body.String()
		if !strings.Contains(page, want) || !strings.Contains(page, "database is down") || strings.Contains(page, "Edit URL") || strings.Contains(page, `href="/console/accounts"`) {
			t.Errorf("%s:\n%s", path, page)
		}
	}
	if got := api.Seen(fakeapi.HealthRoute); !strings.Contains(got[0].Query+got[1].Query, "allAccounts=true") {
		t.Errorf("health was asked by %+v", got)
	}
	if res := consoletest.Get(t, c, "/profiles?account=shop"); res.Code != http.StatusForbidden {
		t.Errorf("the profiles of a customer: %d", res.Code)
	}
}
