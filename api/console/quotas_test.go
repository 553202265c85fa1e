package console

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const clusterQuotas = "GET /accounts/1/quotas"

// quotasOf has n of everything; the certificates are more than allowed.
func quotasOf(n int) client.Quotas {
	qs := client.Quotas{}
	for _, q := range model.ClusterQuotas() {
		qs[q] = client.Quota{Limit: 100_000, Used: n, Default: true}
	}
	qs[model.QuotaCertificates] = client.Quota{Limit: 1, Used: n}
	if n > 1 {
		qs[model.QuotaCertificates] = client.Quota{Limit: 1, Used: n, Note: "there are more than the quota allows"}
	}
	return qs
}

func quotaFixtures() []fixture {
	one := accessOf("Acme Ltd", 2)
	cluster := func(f *fakeAPI) { f.set(clusterQuotas, quotasOf(3)) }
	return []fixture{
		{screen: "/accounts/{account}", path: "/accounts/acme", kind: "own", api: func(f *fakeAPI) { f.caller.Scopes = []model.Scope{model.ScopeSubscriptionsRead}; one(f) }, want: []string{"Notification profiles", "100\u202f000", "more than the quota allows", "A cluster administrator"}},
		{screen: "/accounts/{account}/quotas", path: "/accounts/acme/quotas", kind: "one", api: one, want: []string{"Quotas for", `placeholder="100000"`, `value="1"`, "2 in use"}},
		{screen: "/quotas", path: "/quotas", kind: "one", api: cluster, want: []string{"Default quotas", "3 in use"}},
	}
}

// An empty field gives the default back.
func TestQuotas_change(t *testing.T) {
	t.Parallel()
	api := newFakeAPI().set("PUT /accounts/1/accounts/acme/quotas", quotasOf(2)).set("PUT /accounts/1/quotas", quotasOf(0))
	api.set(clusterQuotas, quotasOf(3))
	accessOf("acme", 2)(api)
	c := newConsole(t, api)
	typed := url.Values{"profiles": {" 5000 "}, "keys": {""}, "users": {"0"}, "subscriptions": {"1"}, "certificates": {"2"}, "securitySettings": {"3"}}
	wantRedirect(t, post(t, c, "/accounts/acme/quotas", typed), Prefix+"/accounts/acme")
	want := map[string]any{"profiles": 5000., "keys": nil, "users": 0., "subscriptions": 1., "certificates": 2., "securitySettings": 3.}
	if d := cmp.Diff(want, bodyOf(t, api, "PUT /accounts/1/accounts/acme/quotas")); d != "" {
		t.Errorf("sent (-want +got):\n%s", d)
	}
	wantRedirect(t, post(t, c, "/quotas", url.Values{"accounts": {"7"}}), Prefix+"/accounts")
	if got := bodyOf(t, api, "PUT /accounts/1/quotas"); got["accounts"] != 7. || len(got) != 7 {
		t.Errorf("sent %v", got)
	}

	if res := post(t, c, "/quotas", url.Values{"accounts": {"many"}}); res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), "Must be a whole number") {
		t.Errorf("no number: %d\n%s", res.Code, res.Body)
	}
	api.set("PUT /accounts/1/quotas", &model.Error{Code: model.CodeInvalid, Field: "/accounts", Message: "must be between 0 and 100000000"})
	if res := post(t, c, "/quotas", url.Values{"accounts": {"-1"}}); res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), `href="#f-accounts"`) {
		t.Errorf("a number that is refused: %d\n%s", res.Code, res.Body)
	}
}

func TestQuotas_changedMeanwhile(t *testing.T) {
	t.Parallel()
	api := newFakeAPI().set("GET /accounts/1/quotas", client.Quotas{model.QuotaProfiles: {Limit: 7}}).set("PUT /accounts/1/quotas", client.Quotas{})
	c := newConsole(t, api)
	page := post(t, c, "/quotas", url.Values{"etag": {"profiles=5"}, "profiles": {"9"}}).Body.String()
	holdsTexts(t, page, "Someone else changed this", `Notification profiles: <bdi class="mono">7`, `value="9"`)
	_, version, _ := strings.Cut(page, `name="etag" value="`)
	version, _, _ = strings.Cut(version, `"`)
	post(t, c, "/quotas", url.Values{"etag": {strings.ReplaceAll(version, "&amp;", "&")}, "profiles": {"9"}})
	holdsTexts(t, ranLast(t, api, "PUT /accounts/1/quotas"), `"profiles":9`)
}
