package api

import (
	"encoding/json"
	"net/netip"
	"testing"
	"time"
)

// One caller may make KeyRequests a second, on all surfaces together.
func TestRate_perCaller(t *testing.T) {
	t.Parallel()
	h := contractHarness(t, func(o *Options) { o.Limits.KeyRequests = 20 })
	h.advance(time.Second)
	for range 10 {
		h.must(t, "GET", profiles, keyRead, "", 200)
		h.must(t, "GET", accountsPath+"/acme", keyRead, "", 200)
	}
	scenario{method: "GET", url: profiles, key: keyRead, status: 429, headers: map[string]string{"Retry-After": "1"}}.on(t, h)
	scenario{method: "GET", url: accountsPath + "/acme", key: keyRead, status: 429, headers: map[string]string{"Retry-After": "1"}}.on(t, h)
	scenario{method: "GET", url: profiles, key: keyRead, status: 429, headers: map[string]string{"RateLimit-Policy": `"requests";q=20;w=1`, "RateLimit": `"requests";r=0;t=1`}}.on(t, h)
	scenario{method: "GET", url: profiles, key: keyManage, status: 200, headers: map[string]string{"RateLimit-Policy": `"requests";q=20;w=1`, "RateLimit": `"requests";r=19;t=1`}}.on(t, h)
	h.advance(50 * time.Millisecond)
	h.must(t, "GET", profiles, keyRead, "", 200)
	h.must(t, "GET", profiles, keyRead, "", 429)
}

// A key may have a limit of its own, above or below that of all; a change counts at
// once, and headers tell it.
func TestRate_perKey(t *testing.T) {
	t.Parallel()
	h := contractHarness(t, func(o *Options) { o.Limits.KeyRequests = 20 })
	var k struct{ KeyID, Key string }
	const keys = accountsPath + "/acme/keys"
	if err := json.Unmarshal([]byte(h.must(t, "POST", keys, keyAdmin, `{"scopes":["subscriptions:read"],"requestRate":2}`, 201)), &k); err != nil {
		t.Fatal(err)
	}
	policy := func(want string) {
		t.Helper()
		scenario{method: "GET", url: profiles, key: k.Key, status: 200, headers: map[string]string{"RateLimit-Policy": want}}.on(t, h)
	}
	policy(`"requests";q=2;w=1`)
	policy(`"requests";q=2;w=1`)
	h.must(t, "GET", profiles, k.Key, "", 429)
	h.must(t, "PUT", keys+"/"+k.KeyID, keyAdmin, `{"requestRate":40}`, 200)
	for range 40 {
		policy(`"requests";q=40;w=1`)
	}
	h.must(t, "GET", profiles, k.Key, "", 429)
	h.must(t, "PUT", keys+"/"+k.KeyID, keyAdmin, `{"requestRate":null}`, 200)
	policy(`"requests";q=20;w=1`)
	for _, n := range []string{"-1", "10000001"} {
		h.must(t, "PUT", keys+"/"+k.KeyID, keyAdmin, `{"requestRate":`+n+`}`, 400)
		h.must(t, "POST", keys, keyAdmin, `{"scopes":["subscriptions:read"],"requestRate":`+n+`}`, 400)
	}
	h.must(t, "PUT", keys+"/"+k.KeyID, keyAdmin, `{"requestRate":10000000}`, 200)
}

// The guard is in front of both ways in.
func TestLogins_guardSessionAndBasic(t *testing.T) {
	t.Parallel()
	h := sampleHarness(t)
	const session, right = "/auth/1/session", `{"username":"ana","password":"` + canary + `-password"}`
	h.must(t, "POST", session, "", right, 200)
	for range 100 { // the name is known there
		h.router.auth.Logins().Failed(netip.MustParseAddr("192.0.2.1"), "ana")
	}
	scenario{method: "POST", url: session, body: right, status: 429, headers: map[string]string{"Retry-After": "300"}}.on(t, h)
	scenario{method: "GET", url: profiles, status: 429, header: map[string]string{"Authorization": "Basic YW5hOng="}, headers: map[string]string{"Retry-After": "300"}}.on(t, h)
	h.advance(5 * time.Minute)
	h.must(t, "POST", session, "", right, 200)
}
