//go:build browser

package e2e

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

func (u consoleUser) signsInAs(name string, scopes ...string) {
	u.c.TB.Helper()
	u.postsIn("default", "/accounts/1/accounts/default/users", map[string]any{"username": name, "password": "correct horse battery", "scopes": scopes})
	u.Fill("#f-username", name)
	u.Fill("#f-password", "correct horse battery")
	u.Press("form:has(#f-username) button")
}

// The documented support role sees who is in trouble and why, and nothing of their settings.
func TestBrowser_supportRole(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	u := onCall(t, c, c.Nodes[0])
	u.hook.On("/acme", dispatchtest.Answer{Status: http.StatusServiceUnavailable, Body: []byte("database is down")})
	u.hook.On("/omega", dispatchtest.Answer{Status: http.StatusBadGateway})
	u.hook.On("/left", dispatchtest.Answer{Status: http.StatusGone})
	for id, name := range map[string]string{"acme": "Acme", "omega": "Omega", "bank": "Northbank", "left": "Leftover Ltd"} {
		u.postsIn("default", "/accounts/1/accounts", map[string]any{"accountId": id, "name": name})
		u.hasWebhook(id, "reports")
		u.getsReports(id, 1)
	}
	u.postsIn("acme", "/events/1/events", map[string]any{"eventId": "order-7", "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"messageId": "m-4711"}})
	c.Do(u.node, http.MethodDelete, "/subscriptions/1/subscription/SMS/reports", nil, "Belfry-Account", "bank")
	u.getsReports("bank", 5)
	u.awaitsFailing(2)
	u.signsInAs("nadia", "events:read", "admin:events")

	u.See("2 webhooks are failing.")
	u.See("Events from Northbank no longer match")
	u.See("database is down")
	if all := u.Text("main"); regexp.MustCompile(`No failing|Edit URL|Retry now`).MatchString(all) {
		t.Errorf("the overview says: %s", all)
	}
	u.keepsPictures(t, "role-1-all")
	u.Press(`#attention a[href*="UNMATCHED"]`)
	u.See("Viewing Northbank")
	u.Until(`document.querySelectorAll("#list tbody tr").length === 5`)
	u.Go(u.url() + "/console/events?q=m-4711")
	u.Press(".found-also a")
	u.See("Viewing Acme")
	u.See("1 webhook is failing.")
	u.Press(".switch > summary")
	u.keepsPictures(t, "role-2-event")
	u.Go(u.url() + "/console/profiles?account=acme&compare=failing&window=5m")
	u.Press("#list tbody th a")
	u.See("Failing since")
	u.keepsPictures(t, "role-3-health")
	u.tab.Quiet(t, u.url())
	u.Go(u.url() + "/console/audit?account=acme")
	u.See("Access denied")
	if log := c.Must(u.node, http.MethodGet, "/accounts/1/accounts/acme/audit", nil).String(); !strings.Contains(log, "nadia") {
		t.Errorf("the audit log does not name support: %s", log)
	}
}

// A customer tells apart rows that begin alike, finds what one shows, and verifies a batch with the right secret.
func TestBrowser_customerVerifies(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	u := onCall(t, c, c.Nodes[0])
	const long = "delivery-reports-of-the-european-customers-of-the-shop-in-production-"
	for _, region := range []string{"north", "south"} {
		u.postsIn("default", "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": long + region, "events": []string{"DELIVERY"},
			"profile": map[string]any{"profileId": long + region, "maxBucketSize": 10, "webhook": map[string]any{"notifyUrl": u.hook.URL + "/" + long + region}},
		})
	}
	report := func(id string) any {
		return map[string]any{"eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"text": "salt&pepper"}}
	}
	u.postsIn("default", "/events/1/events", strings.ReplaceAll(`[{"eventId":"`+long+`1",R},{"eventId":"short",R}]`, "R", `"channel":"SMS","event":"DELIVERY","payload":{"text":"salt&pepper <b>"}`))
	u.postsIn("default", "/events/1/events", report("01936f2e-7c1a-7b3e-9d55-0c6e1f2a3b4c"))
	secret := regexp.MustCompile(`whsec_[^"]+`).FindString(c.Must(u.node, http.MethodGet, "/events/1/profiles/"+long+"north/signing-secret", nil).String())
	u.signsInAs("dev", "subscriptions:manage", "events:read")
	u.See("Overview")

	u.Go(u.url() + "/console/subscriptions")
	u.Until(`[...document.querySelectorAll("#list .middle")].filter((m) => m.firstChild.scrollWidth > m.firstChild.clientWidth &&
		m.lastChild.getBoundingClientRect().right <= m.closest("td, th").getBoundingClientRect().right).length === 4`)
	u.keepsPictures(t, "customer-1-list")
	u.Fill("#f-q", u.Text(`#list tbody td[data-label="Webhook"]`))
	u.Until(`document.querySelectorAll("#list tbody tr").length === 1`)
	u.Go(u.url() + "/console/events")
	u.keepsPictures(t, "customer-2-events")
	u.Go(u.url() + "/console/events/short")
	u.See("2 delivered")
	u.Press(`.ev-branch:has(h3 a[href$="north"]) .ev-step a`)
	u.See("exactly as sent.")
	u.See("This request contained several events.")
	u.Fill("#v-secret", secret)
	u.Press("[data-check] button")
	u.See("The v1 signature is valid.")
	u.keepsPictures(t, "customer-3-attempt")
	u.tab.Quiet(t, u.url())
}
