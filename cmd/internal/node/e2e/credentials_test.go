package e2e

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// A refresh token that the authorization server replaces is kept through the
// log: the next node, or the next start, must not use the old one.
func TestNode_oauth_keepsRotatedRefreshToken(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	h := nodetest.NewHook(t)
	server := nodetest.NewHook(t)
	server.Always(dispatchtest.Answer{
		Header: http.Header{"Content-Type": {"application/json"}},
		Body:   []byte(`{"access_token":"at-1","token_type":"Bearer","expires_in":3600,"refresh_token":"rt-2"}`),
	})
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/security", map[string]any{
		"authId": "oauth", "type": "OAUTH", "credentials": map[string]any{
			"tokenUrl": server.URL, "grantType": "refresh_token", "clientId": "id", "clientSecret": "cs", "refreshToken": "rt-1",
		},
	})
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "dlr", "events": []string{"DELIVERY"},
		"profile": map[string]any{"profileId": "hook", "webhook": map[string]any{"notifyUrl": h.URL}, "security": map[string]any{"authId": "oauth"}},
	})
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	if got := h.Next(t); got.Header.Get("Authorization") != "Bearer at-1" {
		t.Errorf("Authorization = %q", got.Header.Get("Authorization"))
	}
	if form, err := url.ParseQuery(string(server.Next(t).Body)); err != nil || form.Get("grant_type") != "refresh_token" || form.Get("refresh_token") != "rt-1" {
		t.Errorf("the token was asked for with %v", form)
	}
	stored := func() string {
		return string(c.Must(c.Nodes[0], http.MethodGet, "/subscriptions/1/security/oauth?reveal=true", nil).Body)
	}
	c.Eventually("the new refresh token is stored", func() bool { return strings.Contains(stored(), `"refreshToken":"rt-2"`) })
	c.Restart(0)
	if got := stored(); !strings.Contains(got, `"refreshToken":"rt-2"`) {
		t.Errorf("after a restart: %s", got)
	}
}

// 410 means that the receiver wants no more: the profile is disabled, and
// enabling it starts the deliveries again.
func TestNode_gone_disablesTheProfile(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	h := nodetest.NewHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")
	h.Script(dispatchtest.Answer{Status: http.StatusGone})
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	h.Next(t)
	c.Eventually("the profile is disabled", func() bool {
		body := string(c.Must(c.Nodes[0], http.MethodGet, "/subscriptions/1/profiles/dlr-hook", nil).Body)
		return strings.Contains(body, `"enabled":false`) && strings.Contains(body, "410")
	})
	c.Eventually("the delivery is a dead letter", func() bool {
		return strings.Contains(string(c.Must(c.Nodes[0], http.MethodGet, "/events/1/events/m-1", nil).Body), `"status":"DEAD"`)
	})
	c.Must(c.Nodes[0], http.MethodPut, "/subscriptions/1/profiles/dlr-hook", map[string]any{"enabled": true})
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-2"))
	if got := h.Next(t); !strings.Contains(string(got.Body), "m-2") {
		t.Errorf("after enabling arrived %s", got.Body)
	}
}

// The admin address has no authentication: no webhook may name it, however it
// was configured.
func TestNode_adminAddress_isNoWebhook(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.AdminAddr = "localhost:0" })
	for what, addr := range map[string]string{"admin": c.Nodes[0].AdminAddr(), "API": c.Nodes[0].APIAddr(), "peer": c.Nodes[0].PeerAddr()} {
		a := c.Do(c.Nodes[0], http.MethodPost, "/subscriptions/1/profiles", map[string]any{"profileId": what, "webhook": map[string]any{"notifyUrl": "http://" + addr + "/debug/pprof/"}})
		if a.Status != http.StatusBadRequest || !strings.Contains(string(a.Body), "webhook.notifyUrl") {
			t.Errorf("a webhook on the %s address: %s, want 400 at webhook.notifyUrl", what, a)
		}
	}
}
