//go:build browser

package e2e

import (
	"net/http"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
)

// Support is given a phone number, and learns why the customer has had no event for it.
func TestBrowser_search(t *testing.T) {
	t.Parallel()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	c, tab := nodetest.NewCluster(t, 1), chromium.Tab(t)
	u := consoleUser{c: c, node: c.Nodes[0], tab: tab, Hands: tab.ByMouse(t)}
	if err := tab.As(tab.Ctx, browsertest.Wide); err != nil {
		t.Fatal(err)
	}
	if _, err := chromedp.Call(tab.Ctx, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Tokyo"}); err != nil {
		t.Fatal(err)
	}
	c.Must(u.node, http.MethodPost, "/accounts/1/accounts", `{"accountId":"acme"}`)
	c.PostMessage(u.node, "acme", "lonely", "CLICK")
	u.Go(u.url() + "/console/")
	u.Fill("#f-key", nodetest.AdminKey)
	u.Type("\r")
	u.Press(".palette-open")
	u.Type("+49 155 5010 0001\r")
	u.at("/console/events/lonely")
	u.See("Channel SMS has no subscriptions")

	// Times are typed in the zone that is shown, which is the local one at first, and sent in UTC.
	u.Go(u.url() + "/console/events?from=2026-01-31T20:00")
	u.See("From (Asia/Tokyo)")
	u.Until(`document.getElementById("f-from").value === "2026-02-01T05:00"`)
	u.Until(`Object.assign(document.getElementById("f-to"), {value: "2026-02-01T14:00"}).dispatchEvent(new Event("input", {bubbles: true}))`)
	u.Until(`decodeURIComponent(location.search).includes("from=2026-01-31T20:00&to=2026-02-01T05:00")`)
	u.Press("blf-clock button")
	u.See("From (UTC)")
	u.Go(u.url() + "/console/events?from=2026-01-31T20:00")
	u.Until(`document.querySelector("blf-clock").innerText === "UTC" && document.getElementById("f-from").value === "2026-01-31T20:00"`)
	tab.Quiet(t, u.url())
}
