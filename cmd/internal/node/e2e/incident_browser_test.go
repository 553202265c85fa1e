//go:build browser

package e2e

import (
	"net/http"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// A webhook has a wrong URL, then its database is down, and then it works.
func TestBrowser_incident(t *testing.T) {
	t.Parallel()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	c, tab := nodetest.NewCluster(t, 1), chromium.Tab(t)
	u := consoleUser{c: c, node: c.Nodes[0], hook: nodetest.NewHook(t), tab: tab, Hands: tab.ByMouse(t)}
	u.hook.On("/wrong/sms", dispatchtest.Answer{Status: http.StatusNotFound})
	u.hook.On("/sms", dispatchtest.Answer{Status: http.StatusServiceUnavailable, Body: []byte("database is down")})
	c.Subscribe(u.node, "SMS", "reports", u.hook.URL+"/wrong/sms", "DELIVERY")
	c.Must(u.node, http.MethodPost, "/events/1/events", map[string]any{"eventId": "e", "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	u.Go(u.url() + "/console/subscriptions/SMS/reports")
	u.Fill("#f-key", nodetest.AdminKey)
	u.Type("\r")
	u.See("No endpoint was found at /wrong/sms.")
	u.Press(`.incident a[href$="/edit"]`)
	u.Fill("#f-webhook-notifyUrl", u.hook.URL+"/sms")
	u.Type("\r")
	u.See("The profile reports-hook was saved.")
	u.hook.Next(t)
	u.hook.Next(t)

	u.Go(u.url() + "/console/events/e")
	u.See("503 ‘database is down’ · 1 pending · next attempt")
	retry := func() {
		t.Helper()
		u.Press(`.incident a[href$="/profiles/reports-hook"]`)
		u.Press(".webhook-more > summary")
		u.Press(`form[action$="/retry"] button`)
	}
	u.Go(u.url() + "/console/")
	retry()
	u.See("A retry of reports-hook was started.")
	u.See("Attempt 3")
	u.hook.Next(t)

	u.Go(u.url() + "/console/events/e")
	u.See("Attempt 3")
	u.hook.On("/sms", dispatchtest.Answer{Status: http.StatusOK})
	retry()
	u.Until(`!document.querySelector(".incident") && document.querySelector(".delivery-status")?.innerText === "Delivered"`)
}
