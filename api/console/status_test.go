package console

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const healthRoute = "GET /events/1/health"

// calm is what the fake API tells the status line unless a test sets something else.
var calm = map[string]any{
	healthRoute:             client.EventHealth{},
	"GET /cluster/1/nodes":  map[string]any{"nodes": []client.Node{{NodeID: "n1", Live: true}, {NodeID: "n2", Live: true, APIAddress: "two.example:8600"}, {NodeID: "n3", Live: true}}},
	"GET /cluster/1/health": client.ClusterHealth{},
}

// troubled has every kind of trouble.
func troubled(name string) event.Health {
	return event.Health{
		At: now, Failing: 1, Pending: 2141,
		Webhooks: []event.WebhookHealth{
			{Account: "shop", AccountName: name, ProfileID: name, Trouble: event.TroubleFailing, Pending: 141, WaitingSince: now.Add(-2 * time.Hour), Channel: "SMS", Event: "DELIVERY"},
			{Account: "bank", Trouble: event.TroubleBacklog, Pending: 2000, WaitingSince: now.Add(-4 * time.Minute), Channel: "SMS", Event: "CLICK"},
		},
		Refusals: []event.Refusal{{Account: "bank", Requests: 12, Since: now.Add(-time.Minute), LastAt: now, Code: string(model.CodeLimit), Reason: "the account sends more than 100 events per second to this node"}},
	}
}

// INV console-no-false-green, and only operators read of nodes.
func TestStatus(t *testing.T) {
	t.Parallel()
	const fleetRoute = "GET /cluster/1/health"
	refused := func(ago time.Duration) event.Health {
		return event.Health{At: now, Refusals: []event.Refusal{{Account: "bank", LastAt: now.Add(-ago), Code: string(model.CodeUnavailable), Reason: "there is no leader"}}}
	}
	check := func(name, member, text string) any {
		return map[string]any{"checks": []any{map[string]any{"name": name, member: text}}}
	}
	ending := client.NodeHealth{NodeID: "n2", Ready: true, Certificates: []client.CertificateHealth{{Use: "api", NotAfter: now.Add(72 * time.Hour), EndsSoon: true}}}
	internals, tags := regexp.MustCompile(`(?i)node|quorum|leader|cluster|\bn\d\b|two\.example`), regexp.MustCompile(`<[^>]*>`)
	for _, tt := range []struct {
		route              string
		answer             any
		operator, customer string // the tone, and a part of the line
	}{
		{"", nil, "ok 3 nodes are up", "ok No failing webhooks."},
		{healthRoute, troubled("p"), "bad 1 webhook is failing", "bad rejected. The account sends more than 100 events per second."},
		{healthRoute, event.Health{Degraded: 2}, "warn to 2 webhooks", "warn to 2 webhooks"},
		{healthRoute, event.Health{Webhooks: troubled("p").Webhooks[1:]}, "warn delayed", "warn delayed"},
		{healthRoute, refused(refusingFor), "bad Events from bank are being rejected. There is no leader", "bad temporarily unavailable"},
		{healthRoute, refused(refusingFor + time.Second), "ok in any account", "ok No failing webhooks"},
		{healthRoute, event.Health{Unreachable: []string{"n2"}}, "warn incomplete", "warn incomplete"},
		{healthRoute, client.EventHealth{ExpiringCertificates: 1}, "warn certificate expires", "warn certificate expires"},
		{healthRoute, client.EventHealth{ExpiredCertificates: 2}, "bad have expired", "bad have expired"},
		{healthRoute, model.Errorf(model.CodeUnavailable, "no"), "warn is unknown", "warn is unknown"},
		{fleetRoute, model.Errorf(model.CodeUnavailable, "no"), "warn is unknown", "ok No failing webhooks"},
		{fleetRoute, client.ClusterHealth{Unreachable: []string{"n2"}}, "bad 1 of 3 nodes down: n2", "ok No failing webhooks"},
		{fleetRoute, client.ClusterHealth{Nodes: []client.NodeHealth{ending}}, "warn API certificate of n2: expires in 3 d", "ok No failing webhooks"},
		{"GET /readyz", check("cluster", "error", "no leader"), "bad rejected. This node has no quorum: no leader", "bad Read-only"},
		{"GET /readyz", check("disk", "warning", "the node's disk is full"), "bad disk is full", "bad Events are being rejected"},
	} {
		for i, want := range []string{tt.operator, tt.customer} {
			api, customer := newFakeAPI().set(tt.route, tt.answer), i == 1
			if customer {
				api.caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeSubscriptionsRead}
			}
			line := get(t, newConsole(t, api), statePath).Body.String()
			tone, text, _ := strings.Cut(want, " ")
			if !strings.Contains(line, `"status `+tone+`"`) || !strings.Contains(tags.ReplaceAllString(line, ""), text) ||
				tone != "ok" && strings.Contains(line, "dot ok") || customer && internals.MatchString(line) {
				t.Errorf("want %q, got\n%s", want, line)
			}
		}
	}
}

func TestOverview_allAccounts(t *testing.T) {
	t.Parallel()
	for path, query := range map[string]string{"/": "allAccounts=true&limit=10", "/?more=true": "allAccounts=true&limit=200", "/?account=shop": "limit=10"} {
		api := newFakeAPI().set(healthRoute, troubled("orders"))
		body := get(t, newConsole(t, api), path).Body.String()
		if got := api.seen(healthRoute)[0].Query; got != query {
			t.Errorf("%s asks for %s, want %s", path, got, query)
		}
		if !regexp.MustCompile(`(?s)12 publish requests rejected.*No successful deliveries since.*10:00:00.*orders/health\?account=shop.*Deliveries delayed`).MatchString(body) {
			t.Errorf("%s does not list the worst first:\n%s", path, body)
		}
	}
}

func TestCharts_firstMinute(t *testing.T) {
	t.Parallel()
	s := series(0)
	s.Points[60] = series(600).Points[60]
	for _, c := range chartsOf(s, true) {
		if last := c.Rows[len(c.Rows)-1]; !last.At.Equal(now) || last.Values[0] == "" {
			t.Errorf("%s ends with %v", c.Title, last)
		}
	}
	if flow := chartsOf(series(600), true)[0]; len(flow.Rows) != 60 {
		t.Errorf("a busy hour has %d rates: the minute that has only begun is among them", len(flow.Rows))
	}
}
