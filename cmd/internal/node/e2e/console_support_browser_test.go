//go:build browser

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

// onCall opens the sign-in page of a node.
func onCall(t *testing.T, c *nodetest.Cluster, node *nodetest.Node) consoleUser {
	t.Helper()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	tab := chromium.Tab(t)
	u := consoleUser{c: c, node: node, hook: nodetest.NewHook(t), tab: tab, Hands: tab.ByMouse(t)}
	if err := tab.As(tab.Ctx, browsertest.Wide); err != nil {
		t.Fatal(err)
	}
	u.Go(u.url() + "/console/")
	return u
}

// keepsPictures checks the page in every look and writes pictures of it, if BELFRY_WALKS names a directory.
func (u consoleUser) keepsPictures(t *testing.T, name string) {
	t.Helper()
	dir := os.Getenv("BELFRY_WALKS")
	for _, look := range append(browsertest.Looks()[1:], browsertest.Wide) {
		if dir == "" || look.Forced {
			continue
		}
		if err := u.tab.As(u.tab.Ctx, look); err != nil {
			t.Fatal(err)
		}
		if flaws, err := u.tab.Flaws(u.tab.Ctx, look.Breaks()); err != nil || len(flaws) > 0 {
			t.Errorf("%s, %s: %q, %v", name, look, flaws, err)
		}
		shot, err := chromedp.Run(u.tab.Ctx, chromedp.FullScreenshot(100))
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name+"-"+look.String()+".png"), shot, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// postsIn makes a request of the administrator in an account.
func (u consoleUser) postsIn(account, path string, body any) {
	u.c.TB.Helper()
	if a := u.c.Do(u.node, http.MethodPost, path, body, "Belfry-Account", account); a.Status >= http.StatusMultipleChoices {
		u.c.TB.Fatalf("%s in %s: %s", path, account, a)
	}
}

// hasWebhook subscribes a profile to delivery reports, at /ACCOUNT of the receiver.
func (u consoleUser) hasWebhook(account, profile string) {
	u.c.TB.Helper()
	u.postsIn(account, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": profile, "events": []string{"DELIVERY"},
		"profile": map[string]any{"profileId": profile, "webhook": map[string]any{"notifyUrl": u.hook.URL + "/" + account}, "retry": map[string]any{"policy": "custom", "schedule": []int{3600}}},
	})
}

func (u consoleUser) getsReports(account string, n int) {
	u.c.TB.Helper()
	for range n {
		u.postsIn(account, "/events/1/events", map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	}
}

// awaitsFailing waits until so many webhooks have failed for long enough to be failing.
func (u consoleUser) awaitsFailing(n int) {
	u.c.TB.Helper()
	u.c.Eventually("the webhooks are failing", func() bool {
		return strings.Contains(string(u.c.Must(u.node, http.MethodGet, "/events/1/health?allAccounts=true", nil).Body), `"failing":`+strconv.Itoa(n))
	})
}

// Acme calls at night: no delivery reports have come for hours. Support, who knows nothing but
// that name, finds since when and why, and has them sent.
func TestBrowser_supportAtNight(t *testing.T) {
	t.Parallel()
	const maxScreens = 3
	c := nodetest.NewCluster(t, 1)
	u := onCall(t, c, c.Nodes[0])
	u.hook.On("/c-1041", dispatchtest.Answer{Status: http.StatusServiceUnavailable, Body: []byte("database is down")})
	u.hook.On("/c-7", dispatchtest.Answer{Status: http.StatusBadGateway})
	for i, customer := range [][2]string{{"c-7", "Ωμέγα Τράπεζα"}, {"c-88", "Northbank"}, {"c-1041", "Acme"}} {
		u.postsIn("default", "/accounts/1/accounts", map[string]any{"accountId": customer[0], "name": customer[1]})
		u.hasWebhook(customer[0], "reports")
		u.getsReports(customer[0], 1+3*i)
	}
	u.postsIn("default", "/accounts/1/accounts/default/users", map[string]any{
		"username": "nadia", "password": "correct horse battery", "scopes": []string{"admin:accounts", "subscriptions:read", "events:read", "events:write"},
	})
	u.awaitsFailing(2)
	u.Fill("#f-username", "nadia")
	u.Fill("#f-password", "correct horse battery")
	u.Until(`!!(sessionStorage.before = history.length)`)
	u.Press("form:has(#f-username) button")

	u.See("2 webhooks are failing.")
	u.Until(`/^Acme.*reports.*Failing since.*7 pending/s.test(document.querySelector("#attention .incident").innerText)`)
	u.See("database is down")
	if all := u.Text("#attention") + u.Text("#state"); strings.Contains(all, "Northbank") || strings.Contains(all, "node") {
		t.Errorf("support reads of a customer who is well, or of nodes: %s", all)
	}
	u.keepsPictures(t, "support-1-all")
	u.Press(`#accounts a[href$="account=c-1041"]`)
	u.See("Viewing Acme")
	u.See("1 webhook is failing.")
	u.See("database is down")
	u.keepsPictures(t, "support-2-acme")
	u.Press(`.side a[href="/console/events?account=c-1041"]`)
	u.Until(`document.querySelectorAll("#list tbody tr").length === 7`)
	u.Until(`history.length - sessionStorage.before <= ` + strconv.Itoa(maxScreens))

	// A filter stays with Acme, whose log says who looked.
	u.Choose("#f-status", "Dead")
	u.Until(`location.search.includes("DEAD") && new URLSearchParams(location.search).getAll("account").join() === "c-1041"`)
	u.Press(`.side a[href^="/console/audit"]`)
	u.See("account view")
	if log := u.Text("main"); strings.Count(log, "nadia") != 1 {
		t.Errorf("the audit log does not name support exactly once: %s", log)
	}
	u.Press(".switch > summary")
	u.keepsPictures(t, "support-3-audit")
	u.Press(".switch a.button")

	u.hook.On("/c-1041", dispatchtest.Answer{})
	u.Press(`#attention a[href$="/recover?account=c-1041"]`)
	u.Press("#start-recovery")
	u.See("All events are on their way")
	u.Go(u.url() + "/console/")
	u.Until(`document.querySelector("#attention")?.innerText.includes("Ωμέγα") && !document.querySelector("#attention").innerText.includes("Acme")`)
	u.tab.Quiet(t, u.url())
}

// An operator watches the overview while its node stops, goes on at another, and loses a second.
// INV console-no-false-green.
func TestBrowser_operator(t *testing.T) {
	t.Parallel()
	const profiles, reports = 12, 3 // so that every node delivers
	c := nodetest.NewCluster(t, 3)
	first, second, last := c.Nodes[1], c.Nodes[2], c.Nodes[0]
	u := onCall(t, c, first)
	u.postsIn("default", "/accounts/1/accounts", map[string]any{"accountId": "acme", "name": "Acme"})
	for i := range profiles {
		u.hasWebhook("default", "shop-"+strconv.Itoa(i))
	}
	u.getsReports("default", reports)
	figures := func() {
		t.Helper()
		// A partition that moves may repeat a delivery.
		u.Until(fmt.Sprint(`Number(document.querySelector(".tiles")?.innerText.match(/(\d+)\s+deliveries/)?.[1]) >= `, profiles*reports))
		u.Until(fmt.Sprintf(`/Accepted\s+%d\s+events/.test(document.querySelector(".tiles").innerText)`, reports))
	}
	u.Fill("#f-key", nodetest.AdminKey)
	u.Press("form:has(#f-key) button")
	figures()
	u.See("3 nodes are up.")
	u.keepsPictures(t, "operator-1-well")
	// A node answers for this window from its copies of the others' figures.
	c.Eventually("the last node has the figures of the others", func() bool {
		st := nodetest.Decode[event.Stats](t, c.Must(last, http.MethodGet, "/events/1/stats?window=30d", nil))
		return len(st.Unreachable) == 0 && st.Total.Delivered >= profiles*reports
	})

	c.Stop(first)
	u.See("Node " + first.Config.NodeID + " is not responding.")
	u.Until(`getComputedStyle(document.querySelector("#live")).filter === "grayscale(1)" && !document.querySelector("#state .dot.ok")`)
	u.keepsPictures(t, "operator-2-gone")
	u.Press(`#state a[href="http://` + last.APIAddr() + `/console/"]`)
	u.See("1 of 3 nodes down: " + first.Config.NodeID)
	figures()
	u.keepsPictures(t, "operator-3-one-down")

	c.Stop(second)
	u.See("2 of 3 nodes down")
	u.See("Events are being rejected. This node has no quorum")
	u.See("This page shows data from")
	figures()
	u.keepsPictures(t, "operator-4-two-down")
	u.Press(".switch > summary")
	u.Fill("#switch-to", "acme")
	u.Type("\r")
	u.See("Viewing Acme")

	c.Restart(1)
	c.Eventually("the audit log says who looked during the outage", func() bool {
		return strings.Contains(string(c.Do(last, http.MethodGet, "/accounts/1/accounts/acme/audit", nil).Body), "account.view")
	})
}
