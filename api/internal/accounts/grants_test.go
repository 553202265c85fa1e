package accounts_test

import (
	"net/netip"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// INV api-no-escalation: a key that works from some addresses, or until some day, makes and
// changes no credentials that work from others, or longer. What takes nothing
// more in is allowed as ever.
func TestGrants_reach(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	const here, ending, admin = "manager-key-of-these-addresses", "manager-key-that-ends-soon", "operator-key-that-ends-soon"
	manage := []model.Scope{model.ScopeAccountsManage, model.ScopeEventsRead}
	addresses := []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24"), netip.MustParsePrefix("127.0.0.0/8")}
	end := time.Unix(0, h.Now.Load()).UTC().Add(time.Hour).Truncate(time.Second)
	h.AddKey(t, here, model.Key{Account: apitest.Acme, Scopes: manage, CIDRs: addresses})
	h.AddKey(t, ending, model.Key{Account: apitest.Acme, Scopes: manage, ExpiresAt: end})
	h.AddKey(t, admin, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminAccounts}, ExpiresAt: end})
	h.AddKey(t, "some-key-without-any-limits", model.Key{Account: apitest.Acme})
	h.AddKey(t, "some-key-that-is-disabled", model.Key{Account: apitest.Acme, Disabled: true})
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "eve", Scopes: manage})
	id := func(key string) string { id, _ := api.HashKey(key); return id }
	const keys, users = apitest.AccountsPath + "/acme/keys", apitest.AccountsPath + "/acme/users"
	const password = `"password":"` + apitest.Canary + `-password"`
	sooner, later := end.Add(-time.Minute).Format(time.RFC3339), end.Add(time.Minute).Format(time.RFC3339)
	for _, row := range []struct {
		key, method, url, body string
		status                 int
	}{
		{here, "POST", keys, `{"scopes":[]}`, 403},
		{here, "POST", keys, `{"scopes":[],"cidrs":["198.51.100.1"]}`, 403},
		{here, "POST", keys, `{"scopes":[],"cidrs":["192.0.2.7","127.0.0.1"]}`, 201},
		{here, "PUT", keys + "/" + id(here), `{"cidrs":null}`, 403},
		{here, "PUT", keys + "/" + id(here), `{"name":"mine"}`, 200},
		{here, "PUT", keys + "/" + id("some-key-without-any-limits"), `{"name":"theirs"}`, 200},
		{here, "PUT", keys + "/" + id("some-key-without-any-limits"), `{"scopes":["events:read"]}`, 403},
		{here, "PUT", keys + "/" + id("some-key-that-is-disabled"), `{"disabled":false}`, 403},
		{here, "POST", users, `{"username":"u",` + password + `,"scopes":[]}`, 403},
		{here, "PUT", users + "/eve", `{` + password + `}`, 403},
		{here, "PUT", users + "/eve", `{"scopes":["events:read"]}`, 200},
		{here, "PUT", users + "/eve", `{"scopes":["events:read","accounts:manage"]}`, 403},
		{here, "PUT", users + "/eve", `{"disabled":true}`, 200},
		{ending, "POST", keys, `{"scopes":[]}`, 403},
		{ending, "POST", keys, `{"scopes":[],"expiresAt":"` + later + `"}`, 403},
		{ending, "POST", keys, `{"scopes":[],"expiresAt":"` + sooner + `"}`, 201},
		{ending, "PUT", keys + "/" + id(ending), `{"expiresAt":null}`, 403},
		{ending, "PUT", keys + "/" + id(ending), `{"expiresAt":"` + later + `"}`, 403},
		{ending, "PUT", keys + "/" + id(ending), `{"expiresAt":"` + sooner + `"}`, 200},
		{admin, "POST", keys, `{"scopes":["events:write","events:test","security:reveal"]}`, 201},
		{admin, "POST", apitest.AccountsPath + "/default/keys", `{"scopes":["admin:accounts","admin:cluster"]}`, 201},
	} {
		h.Must(t, row.method, row.url, row.key, row.body, row.status)
	}
}
