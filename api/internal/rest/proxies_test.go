package rest_test

import (
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/forwarded"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
)

// behindProxy is a harness whose tests, which come from 192.0.2.1, are a proxy.
func behindProxy(t *testing.T) *apitest.Harness {
	t.Helper()
	return apitest.UserHarness(t, func(o *api.Options) { o.TrustedProxies = forwarded.Proxies{netip.MustParsePrefix("192.0.2.0/24")} })
}

// ask asks for a session in the name of client, "" for none, and gives the status.
func ask(t *testing.T, h *apitest.Harness, method, authorization, client, body string) int {
	t.Helper()
	req := httptest.NewRequestWithContext(t.Context(), method, apitest.SessionPath, strings.NewReader(body))
	req.Header.Set("Content-Type", apitest.TypeJSON)
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	if client != "" {
		req.Header.Set("X-Forwarded-For", client)
	}
	res := httptest.NewRecorder()
	h.ServeHTTP(res, req)
	return res.Code
}

// Behind a proxy nobody pays for the wrong passwords of others.
func TestProxy_wrongPasswords(t *testing.T) {
	t.Parallel()
	const stranger, customer = "203.0.113.9", "198.51.100.7"
	h := behindProxy(t)
	right, wrong := `{"username":"ana","password":"`+apitest.Password+`"}`, `{"username":"ana","password":"x"}`
	for i := range 11 {
		want := 401
		if i == 10 {
			want = 429
		}
		if got := ask(t, h, "POST", "", stranger, wrong); got != want {
			t.Fatalf("wrong password %d: %d, want %d", i, got, want)
		}
	}
	for range 100 {
		h.Router.Auth.Logins().Failed(netip.MustParseAddr(stranger), "somebody")
	}
	if got := ask(t, h, "POST", "", customer, right); got != 200 {
		t.Errorf("the customer gets %d", got)
	}
	// Others at the customer's own address do not lock them out either.
	for range 100 {
		h.Router.Auth.Logins().Failed(netip.MustParseAddr(customer), "somebody")
	}
	if got := ask(t, h, "POST", "", customer, right); got != 200 {
		t.Errorf("the customer gets %d after failures of others at the address", got)
	}
}

// A key that is bound to its client's address works from there alone, and one
// that is bound to the proxy's from nowhere behind it.
func TestProxy_boundKeys(t *testing.T) {
	t.Parallel()
	h := behindProxy(t)
	for client, want := range map[string]int{"203.0.113.9": 200, "198.51.100.7": 401, "203.0.113.9, 198.51.100.7": 401, "203.0.113.9, garbage": 401, "": 401} {
		if got := ask(t, h, "GET", "App "+apitest.KeyElse, client, ""); got != want {
			t.Errorf("from %q: %d, want %d", client, got, want)
		}
	}
	if got := ask(t, apitest.New(t), "GET", "App "+apitest.KeyElse, "203.0.113.9", ""); got != 401 {
		t.Errorf("somebody who is no trusted proxy is believed: %d", got)
	}
}

func TestMetrics_access(t *testing.T) {
	t.Parallel()
	for access, want := range map[api.MetricsAccess][3]int{"": {200, 200, 200}, rest.MetricsOpen: {200, 200, 200}, rest.MetricsKey: {401, 403, 200}, rest.MetricsOff: {404, 404, 404}} {
		h := apitest.New(t, func(o *api.Options) { o.Metrics = access })
		for i, key := range []string{"", apitest.KeyFull, apitest.KeyAdmin} {
			h.Must(t, "GET", "/metrics", key, "", want[i])
		}
	}
	o := apitest.New(t).Options
	o.Metrics, o.Registerer = "closed", nil
	if _, err := api.New(o); err == nil || !strings.Contains(err.Error(), "open, key or off") {
		t.Errorf("an unknown value: %v", err)
	}
}
