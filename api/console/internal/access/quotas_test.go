package access_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const clusterQuotas = "GET /accounts/1/quotas"

func quotaFixtures() []consoletest.Fixture {
	one := fakeapi.AccessOf("Acme Ltd", 2)
	cluster := func(f *fakeapi.API) { f.Set(clusterQuotas, fakeapi.QuotasOf(3)) }
	return []consoletest.Fixture{
		{Screen: "/accounts/{account}", Path: "/accounts/acme", Kind: "own", API: func(f *fakeapi.API) { f.Caller.Scopes = []model.Scope{model.ScopeSubscriptionsRead}; one(f) }, Want: []string{"Notification profiles", "100\u202f000", "more than the quota allows", "A cluster administrator"}},
		{Screen: "/accounts/{account}/quotas", Path: "/accounts/acme/quotas", Kind: "one", API: one, Want: []string{"Quotas for", `placeholder="100000"`, `value="1"`, "2 in use"}},
		{Screen: "/quotas", Path: "/quotas", Kind: "one", API: cluster, Want: []string{"Default quotas", "3 in use"}},
	}
}

// An empty field gives the default back.
func TestQuotas_change(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("PUT /accounts/1/accounts/acme/quotas", fakeapi.QuotasOf(2)).Set("PUT /accounts/1/quotas", fakeapi.QuotasOf(0))
	api.Set(clusterQuotas, fakeapi.QuotasOf(3))
	fakeapi.AccessOf("acme", 2)(api)
	c := consoletest.New(t, api)
	typed := url.Values{"profiles": {" 5000 "}, "keys": {""}, "users": {"0"}, "subscriptions": {"1"}, "certificates": {"2"}, "securitySettings": {"3"}}
	consoletest.WantRedirect(t, consoletest.Post(t, c, "/accounts/acme/quotas", typed), web.Prefix+"/accounts/acme")
	want := map[string]any{"profiles": 5000., "keys": nil, "users": 0., "subscriptions": 1., "certificates": 2., "securitySettings": 3.}
	if d := cmp.Diff(want, fakeapi.BodyOf(t, api, "PUT /accounts/1/accounts/acme/quotas")); d != "" {
		t.Errorf("sent (-want +got):\n%s", d)
	}
	consoletest.WantRedirect(t, consoletest.Post(t, c, "/quotas", url.Values{"accounts": {"7"}}), web.Prefix+"/accounts")
	if got := fakeapi.BodyOf(t, api, "PUT /accounts/1/quotas"); got["accounts"] != 7. || len(got) != 7 {
		t.Errorf("sent %v", got)
	}

	if res := consoletest.Post(t, c, "/quotas", url.Values{"accounts": {"many"}}); res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), "Must be a whole number") {
		t.Errorf("no number: %d\n%s", res.Code, res.Body)
	}
	api.Set("PUT /accounts/1/quotas", &model.Error{Code: model.CodeInvalid, Field: "/accounts", Message: "must be between 0 and 100000000"})
	if res := consoletest.Post(t, c, "/quotas", url.Values{"accounts": {"-1"}}); res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), `href="#f-accounts"`) {
		t.Errorf("a number that is refused: %d\n%s", res.Code, res.Body)
	}
}

func TestQuotas_changedMeanwhile(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("GET /accounts/1/quotas", client.Quotas{model.QuotaProfiles: {Limit: 7}}).Set("PUT /accounts/1/quotas", client.Quotas{})
	c := consoletest.New(t, api)
	page := consoletest.Post(t, c, "/quotas", url.Values{"etag": {"profiles=5"}, "profiles": {"9"}}).Body.String()
	consoletest.HasTexts(t, page, "Someone else changed this", `Notification profiles: <bdi class="mono">7`, `value="9"`)
	_, version, _ := strings.Cut(page, `name="etag" value="`)
	version, _, _ = strings.Cut(version, `"`)
	consoletest.Post(t, c, "/quotas", url.Values{"etag": {strings.ReplaceAll(version, "&amp;", "&")}, "profiles": {"9"}})
	consoletest.HasTexts(t, fakeapi.OnlyBody(t, api, "PUT /accounts/1/quotas"), `"profiles":9`)
}
