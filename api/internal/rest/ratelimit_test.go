package rest_test

import (
	"encoding/json"
	"net/netip"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
)

// One caller may make KeyRequests a second, on all surfaces together.
func TestRate_perCaller(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t, func(o *api.Options) { o.Limits.KeyRequests = 20 })
	h.Advance(time.Second)
	for range 10 {
		h.Must(t, "GET", apitest.Profiles, apitest.KeyRead, "", 200)
		h.Must(t, "GET", apitest.AccountsPath+"/acme", apitest.KeyRead, "", 200)
	}
	apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: apitest.KeyRead, Status: 429, Headers: map[string]string{"Retry-After": "1"}}.On(t, h)
	apitest.Scenario{Method: "GET", URL: apitest.AccountsPath + "/acme", Key: apitest.KeyRead, Status: 429, Headers: map[string]string{"Retry-After": "1"}}.On(t, h)
	apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: apitest.KeyRead, Status: 429, Headers: map[string]string{"RateLimit-Policy": `"requests";q=20;w=1`, "RateLimit": `"requests";r=0;t=1`}}.On(t, h)
	apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: apitest.KeyManage, Status: 200, Headers: map[string]string{"RateLimit-Policy": `"requests";q=20;w=1`, "RateLimit": `"requests";r=19;t=1`}}.On(t, h)
	h.Advance(50 * time.Millisecond)
	h.Must(t, "GET", apitest.Profiles, apitest.KeyRead, "", 200)
	h.Must(t, "GET", apitest.Profiles, apitest.KeyRead, "", 429)
}

// A key may have a limit of its own, above or below that of all; a change counts at
// once, and headers tell it.
func TestRate_perKey(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t, func(o *api.Options) { o.Limits.KeyRequests = 20 })
	var k struct{ KeyID, Key string }
	const keys = apitest.AccountsPath + "/acme/keys"
	if err := json.Unmarshal([]byte(h.Must(t, "POST", keys, apitest.KeyAdmin, `{"scopes":["subscriptions:read"],"requestRate":2}`, 201)), &k); err != nil {
		t.Fatal(err)
	}
	policy := func(want string) {
		t.Helper()
		apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: k.Key, Status: 200, Headers: map[string]string{"RateLimit-Policy": want}}.On(t, h)
	}
	policy(`"requests";q=2;w=1`)
	policy(`"requests";q=2;w=1`)
	h.Must(t, "GET", apitest.Profiles, k.Key, "", 429)
	h.Must(t, "PUT", keys+"/"+k.KeyID, apitest.KeyAdmin, `{"requestRate":40}`, 200)
	for range 40 {
		policy(`"requests";q=40;w=1`)
	}
	h.Must(t, "GET", apitest.Profiles, k.Key, "", 429)
	h.Must(t, "PUT", keys+"/"+k.KeyID, apitest.KeyAdmin, `{"requestRate":null}`, 200)
	policy(`"requests";q=20;w=1`)
	for _, n := range []string{"-1", "10000001"} {
		h.Must(t, "PUT", keys+"/"+k.KeyID, apitest.KeyAdmin, `{"requestRate":`+n+`}`, 400)
		h.Must(t, "POST", keys, apitest.KeyAdmin, `{"scopes":["subscriptions:read"],"requestRate":`+n+`}`, 400)
	}
	h.Must(t, "PUT", keys+"/"+k.KeyID, apitest.KeyAdmin, `{"requestRate":10000000}`, 200)
}

// The guard is in front of both ways in.
func TestLogins_guardSessionAndBasic(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	const session, right = "/auth/1/session", `{"username":"ana","password":"` + apitest.Canary + `-password"}`
	h.Must(t, "POST", session, "", right, 200)
	for range 100 { // the name is known there
		h.Router.Auth.Logins().Failed(netip.MustParseAddr("192.0.2.1"), "ana")
	}
	apitest.Scenario{Method: "POST", URL: session, Body: right, Status: 429, Headers: map[string]string{"Retry-After": "300"}}.On(t, h)
	apitest.Scenario{Method: "GET", URL: apitest.Profiles, Status: 429, Header: map[string]string{"Authorization": "Basic YW5hOng="}, Headers: map[string]string{"Retry-After": "300"}}.On(t, h)
	h.Advance(5 * time.Minute)
	h.Must(t, "POST", session, "", right, 200)
}
