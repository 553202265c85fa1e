//go:build browser

package e2e

import (
	"net/http"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// failingCustomer starts a node whose own account delivers, while one webhook of Tinker Ltd fails.
func failingCustomer(t *testing.T) consoleUser {
	t.Helper()
	c := nodetest.NewCluster(t, 1)
	u := onCall(t, c, c.Nodes[0])
	u.hook.On("/c-1041", dispatchtest.Answer{Status: http.StatusServiceUnavailable, Body: []byte("database is down")})
	u.postsIn("default", "/accounts/1/accounts", map[string]any{"accountId": "c-1041", "name": "Tinker Ltd"})
	u.hasWebhook("default", "orders")
	u.getsReports("default", 1)
	u.hasWebhook("c-1041", "reports")
	u.getsReports("c-1041", 3)
	u.awaitsFailing(1)
	return u
}

// Support, on a phone, gets from a customer's name to the whole card of its incident with one click,
// by the palette and by the overview's list.
func TestBrowser_overviewOfCustomer(t *testing.T) {
	t.Parallel()
	u := failingCustomer(t)
	u.signsInAs("nadia", "events:read", "events:resend", "admin:events")
	u.See("Figures for all accounts")
	u.keepsPictures(t, "overview-1-platform")
	u.succeeds(u.tab.As(u.tab.Ctx, browsertest.Narrow))
	arrives := func() {
		t.Helper()
		u.See("Figures for Tinker Ltd")
		u.See("database is down")
		u.Until(`scrollY === 0 && document.querySelector("#attention .incident").getBoundingClientRect().bottom <= innerHeight`)
	}
	u.Fill("#f-q", "tinker")
	u.Until(`location.search.includes("q=tinker") && document.querySelectorAll("#accounts tbody tr").length === 1`)
	u.Press("#accounts tbody a")
	arrives()
	u.Press(`#figures a[href$="account="]`)
	u.See("Figures for all accounts")
	u.Press(".palette-open")
	u.Type("tinker")
	u.Until(`document.querySelector("blf-palette [role=option]")?.innerText.includes("Tinker Ltd")`)
	u.Press("blf-palette [role=option]")
	arrives()
	u.keepsPictures(t, "overview-2-customer")
	u.Press(`#figures a[href*="compare"]`)
	u.See("Failed attempts")
	u.keepsPictures(t, "overview-3-compared")
	u.tab.Quiet(t, u.url())
}

// The list of profiles changes to their figures and back, and its rows can be selected in both.
func TestBrowser_compareProfiles(t *testing.T) {
	t.Parallel()
	u := failingCustomer(t)
	u.Fill("#f-key", nodetest.AdminKey)
	u.Press("form:has(#f-key) button")
	u.See("1 webhook is failing.")
	u.Go(u.url() + "/console/profiles?account=c-1041")
	u.Until(`!document.querySelector("#f-window").checkVisibility()`)
	u.keepsPictures(t, "compare-1-plain")
	u.Choose("#f-compare", "Largest backlog")
	u.Until(`document.querySelector("#list [data-label=Backlog]")?.innerText.startsWith("3")`)
	u.Visible("#f-window")
	u.keepsPictures(t, "compare-2-figures")
	u.Choose("#f-compare", "All profiles")
	u.Visible("#list [data-label=Authentication]")
	u.Go(u.url() + "/console/?account=c-1041")
	u.Type("gb")
	u.Visible("#list [data-label=Backlog]")
	u.Tick(`#list tbody [type=checkbox]`)
	u.Visible("#selection button")
	u.tab.Quiet(t, u.url())
}
