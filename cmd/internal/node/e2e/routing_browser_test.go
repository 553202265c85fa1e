//go:build browser

package e2e

import (
	"net/http"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
)

// A developer is warned of a subscription that can never win, and gives it a keyword.
func TestBrowser_routing(t *testing.T) {
	t.Parallel()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	c, tab := nodetest.NewCluster(t, 1), chromium.Tab(t)
	u := consoleUser{c: c, node: c.Nodes[0], hook: nodetest.NewHook(t), tab: tab, Hands: tab.ByMouse(t)}
	routeBest(c)
	c.Subscribe(u.node, "SMS", "inbox", u.hook.URL, "INBOUND_MESSAGE")
	c.Must(u.node, http.MethodPost, "/subscriptions/1/subscription/SMS", `{"subscriptionId":"desk","events":["INBOUND_MESSAGE"],"profile":{"profileId":"inbox-hook"}}`)
	u.Go(u.url() + "/console/subscriptions/SMS/desk/edit")
	u.Fill("#f-key", nodetest.AdminKey)
	u.Type("\r")
	u.See("can never win in the default group")
	u.Fill("#f-keywords", "HELP ME")
	u.Type("\t")
	u.See("can never match")
	u.Fill("#f-keywords", "HELP")
	u.Press(`[data-hx-target="#review"]`)
	u.See("takes this event from inbox")
	u.Press("#subscription .button.primary")
	u.See("was saved")
	u.Press(`main a[href^="/console/match"]`)
	u.See("desk wins in the default group, because it matches by keyword")
	tab.Quiet(t, u.url())
}
