package web_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV console-no-false-green, and only operators read of nodes.
func TestStatus(t *testing.T) {
	t.Parallel()
	const fleetRoute = "GET /cluster/1/health"
	refused := func(ago time.Duration) event.Health {
		return event.Health{At: fakeapi.Now, Refusals: []event.Refusal{{Account: "bank", LastAt: fakeapi.Now.Add(-ago), Code: string(model.CodeUnavailable), Reason: "there is no leader"}}}
	}
	rejected := func(ago time.Duration) event.Health {
		r := event.Rejection{Account: "bank", LastAt: fakeapi.Now.Add(-ago), Field: "/user", Reason: "must be a string"}
		return event.Health{At: fakeapi.Now, Rejections: []event.Rejection{r, r}}
	}
	check := func(name, member, text string) any {
		return map[string]any{"checks": []any{map[string]any{"name": name, member: text}}}
	}
	ending := client.NodeHealth{NodeID: "n2", Ready: true, Certificates: []client.CertificateHealth{{Use: "api", NotAfter: fakeapi.Now.Add(72 * time.Hour), EndsSoon: true}}}
	internals, tags := regexp.MustCompile(`(?i)node|quorum|leader|cluster|\bn\d\b|two\.example`), regexp.MustCompile(`<[^>]*>`)
	for _, tt := range []struct {
		route              string
		answer             any
		operator, customer string // the tone, and a part of the line
	}{
		{"", nil, "ok 3 nodes are up", "ok No failing webhooks."},
		{fakeapi.HealthRoute, fakeapi.Troubled("p"), "bad 1 webhook is failing", "bad rejected. The account sends more than 100 events per second to this server."},
		{fakeapi.HealthRoute, event.Health{Degraded: 2}, "warn to 2 webhooks", "warn to 2 webhooks"},
		{fakeapi.HealthRoute, event.Health{Webhooks: fakeapi.Troubled("p").Webhooks[1:]}, "warn delayed", "warn delayed"},
		{fakeapi.HealthRoute, refused(web.RefusingFor), "bad Events from bank are being rejected. There is no leader", "bad temporarily unavailable"},
		{fakeapi.HealthRoute, refused(web.RefusingFor + time.Second), "ok in any account", "ok No failing webhooks"},
		{fakeapi.HealthRoute, rejected(web.RefusingFor), "bad Events from bank are being rejected. The field user must be a string.", "bad Events are being rejected."},
		{fakeapi.HealthRoute, rejected(web.RefusingFor + time.Second), "ok in any account", "ok No failing webhooks"},
		{fakeapi.HealthRoute, event.Health{Unreachable: []string{"n2"}}, "warn incomplete", "warn incomplete"},
		{fakeapi.HealthRoute, client.EventHealth{ExpiringCertificates: 1}, "warn certificate expires", "warn certificate expires"},
		{fakeapi.HealthRoute, client.EventHealth{ExpiredCertificates: 2}, "bad have expired", "bad have expired"},
		{fakeapi.HealthRoute, model.Errorf(model.CodeUnavailable, "no"), "warn is unknown", "warn is unknown"},
		{fleetRoute, model.Errorf(model.CodeUnavailable, "no"), "warn is unknown", "ok No failing webhooks"},
		{fleetRoute, client.ClusterHealth{Unreachable: []string{"n2"}}, "bad 1 of 3 nodes down: n2", "ok No failing webhooks"},
		{fleetRoute, client.ClusterHealth{Nodes: []client.NodeHealth{ending}}, "warn API certificate of n2: expires in 3 d", "ok No failing webhooks"},
		{"GET /readyz", check("cluster", "error", "no leader"), "bad rejected. This node has no quorum: no leader", "bad Read-only"},
		{"GET /readyz", check("disk", "warning", "the node's disk is full"), "bad disk is full", "bad Events are being rejected"},
	} {
		for i, want := range []string{tt.operator, tt.customer} {
			api, customer := fakeapi.New().Set(tt.route, tt.answer), i == 1
			if customer {
				api.Caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeSubscriptionsRead}
			}
			line := consoletest.Get(t, consoletest.New(t, api), web.StatePath).Body.String()
			tone, text, _ := strings.Cut(want, " ")
			if !strings.Contains(line, `"status `+tone+`"`) || !strings.Contains(tags.ReplaceAllString(line, ""), text) ||
				tone != "ok" && strings.Contains(line, "dot ok") || customer && internals.MatchString(line) {
				t.Errorf("want %q, got\n%s", want, line)
			}
		}
	}
}

// A customer can do nothing about the events that the platform posts.
func TestStatus_portalRejections(t *testing.T) {
	t.Parallel()
	h := event.Health{At: fakeapi.Now, Rejections: []event.Rejection{{Account: "bank", LastAt: fakeapi.Now, Field: "/user", Reason: "must be a string"}}}
	api := fakeapi.New().AsCustomer().Set(fakeapi.HealthRoute, h)
	if line := consoletest.PortalRequest(t, consoletest.New(t, api), "GET", web.StatePath).Body.String(); !strings.Contains(line, "No failing endpoints") {
		t.Error(line)
	}
}

// In the portal the line speaks of endpoints, and links only to a customer's screens that the link may open.
func TestStatus_portal(t *testing.T) {
	t.Parallel()
	hrefs := regexp.MustCompile(`href="` + consoletest.Portal + `([^"]*)"`)
	for scope, want := range map[model.Scope]string{model.ScopeSubscriptionsRead: "/endpoints/certificates", model.ScopeEventsTest: ""} {
		h := client.EventHealth{Health: fakeapi.Troubled("p"), ExpiringCertificates: 1}
		api := fakeapi.New().AsCustomer().Set(fakeapi.HealthRoute, h)
		api.Caller.Scopes = []model.Scope{model.ScopeEventsRead, scope}
		line, got := consoletest.PortalRequest(t, consoletest.New(t, api), "GET", web.StatePath).Body.String(), ""
		for _, m := range hrefs.FindAllStringSubmatch(line, -1) {
			got += m[1]
		}
		if got != want || !strings.Contains(line, "1 endpoint is failing") {
			t.Errorf("with %s the links are %q, want %q:\n%s", scope, got, want, line)
		}
	}
}
