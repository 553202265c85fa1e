package api

import (
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"example.com/belfry/api/forwarded"
)

// behindProxy is a harness whose tests, which come from 192.0.2.1, are a proxy.
func behindProxy(t *testing.T) *harness {
	t.Helper()
	return userHarness(t, func(o *Options) { o.TrustedProxies = forwarded.Proxies{netip.MustParsePrefix("192.0.2.0/24")} })
}

// ask asks for a session in the name of client, "" for none, and gives the status.
func (h *harness) ask(t *testing.T, method, authorization, client, body string) int {
	t.Helper()
	req := httptest.NewRequestWithContext(t.Context(), method, sessionPath, strings.NewReader(body))
	req.Header.Set("Content-Type", typeJSON)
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
	right, wrong := `{"username":"ana","password":"`+password+`"}`, `{"username":"ana","password":"x"}`
	for i := range 11 {
		want := 401
		if i == 10 {
			want = 429
		}
		if got := h.ask(t, "POST", "", stranger, wrong); got != want {
			t.Fatalf("wrong password %d: %d, want %d", i, got, want)
		}
	}
	for range 100 {
		h.router.auth.Logins().Failed(netip.MustParseAddr(stranger), "somebody")
	}
	if got := h.ask(t, "POST", "", customer, right); got != 200 {
		t.Errorf("the customer gets %d", got)
	}
	// Others at the customer's own address do not lock them out either.
	for range 100 {
		h.router.auth.Logins().Failed(netip.MustParseAddr(customer), "somebody")
	}
	if got := h.ask(t, "POST", "", customer, right); got != 200 {
		t.Errorf("the customer gets %d after failures of others at the address", got)
	}
}

// A key that is bound to its client's address works from there alone, and one
// that is bound to the proxy's from nowhere behind it.
func TestProxy_boundKeys(t *testing.T) {
	t.Parallel()
	h := behindProxy(t)
	for client, want := range map[string]int{"203.0.113.9": 200, "198.51.100.7": 401, "203.0.113.9, 198.51.100.7": 401, "203.0.113.9, garbage": 401, "": 401} {
		if got := h.ask(t, "GET", "App "+keyElse, client, ""); got != want {
			t.Errorf("from %q: %d, want %d", client, got, want)
		}
	}
	if got := newHarness(t).ask(t, "GET", "App "+keyElse, "203.0.113.9", ""); got != 401 {
		t.Errorf("somebody who is no trusted proxy is believed: %d", got)
	}
}

func TestMetrics_access(t *testing.T) {
	t.Parallel()
	for access, want := range map[MetricsAccess][3]int{"": {200, 200, 200}, MetricsOpen: {200, 200, 200}, MetricsKey: {401, 403, 200}, MetricsOff: {404, 404, 404}} {
		h := newHarness(t, func(o *Options) { o.Metrics = access })
		for i, key := range []string{"", keyFull, keyAdmin} {
			h.must(t, "GET", "/metrics", key, "", want[i])
		}
	}
	o := newHarness(t).opts
	o.Metrics, o.Registerer = "closed", nil
	if _, err := New(o); err == nil || !strings.Contains(err.Error(), "open, key or off") {
		t.Errorf("an unknown value: %v", err)
	}
}
