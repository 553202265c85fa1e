//go:build browser

package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// looksAs opens the sign-in page of a new node in a window of the given look.
func looksAs(t *testing.T, look browsertest.Look) consoleUser {
	t.Helper()
	c := nodetest.NewCluster(t, 1)
	u := onCall(t, c, c.Nodes[0])
	if err := u.tab.As(u.tab.Ctx, look); err != nil {
		t.Fatal(err)
	}
	return u
}

// arrives waits for a page with a text, has it count clicks, and checks its accessibility.
func (u consoleUser) arrives(t *testing.T, text, picture string) {
	t.Helper()
	u.See(text)
	u.Until(countsInput)
	u.tab.LookAtFrame(t, u.tab, strings.ReplaceAll(t.Name(), "/", "-")+"-"+picture)
}

// Support knows only the name of a customer who is not among the worst. Four clicks, with the one on
// Search, lead past the whole failed response to a recovery.
func TestBrowser_fourClicks(t *testing.T) {
	t.Parallel()
	const worse, missed = 4, 2
	response := "<h1>Service Unavailable</h1>" + strings.Repeat("\n<!-- -->", 20) + "the pool has no connection left"
	for name, look := range map[string]browsertest.Look{"desktop": browsertest.Wide, "phone": browsertest.Narrow} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := looksAs(t, look)
			fails := func(id, name string, events int) {
				u.hook.On("/"+id, dispatchtest.Answer{Status: http.StatusServiceUnavailable, Body: []byte(response)})
				u.postsIn("default", "/accounts/1/accounts", map[string]any{"accountId": id, "name": name})
				u.hasWebhook(id, "reports")
				u.getsReports(id, events)
			}
			for i := range worse {
				fails(fmt.Sprint("c-", i), fmt.Sprint("Shop ", i), 2*missed)
			}
			fails("c-1041", "Acme Ltd", missed)
			u.awaitsFailing(worse + 1)
			u.hook.On("/c-1041", dispatchtest.Answer{})
			u.signsInAs("nadia", "events:read", "events:resend", "admin:events")
			u.arrives(t, "5 webhooks are failing", "1-all")

			u.Press(".palette-open")
			u.Type("acme")
			u.Until(`document.querySelector("blf-palette [role=option]")?.innerText.includes("Acme Ltd")`)
			u.Type("\r")
			u.arrives(t, "1 webhook is failing", "2-account")
			u.Press(`.incident a[href*="/profiles/reports?"]`)
			u.arrives(t, "the pool has no connection left", "3-webhook")
			u.Press(`#trouble a[href*="/recover"]`)
			u.arrives(t, fmt.Sprintf("Recover %d events", missed), "4-recover")
			u.Press("#start-recovery")
			u.arrives(t, "No deliveries are waiting now", "5-recovered")
			u.Until(`sessionStorage.clicks === "4"`)
			delivered := u.c.Must(u.node, http.MethodGet, "/events/1/events?accountId=c-1041&status=DELIVERED", nil).String()
			if n := strings.Count(delivered, `"status":"DELIVERED"`); n != missed {
				t.Errorf("%d of %d were delivered: %s", n, missed, delivered)
			}
			u.tab.Quiet(t, u.url())
		})
	}
}

// A customer's developer uses every tab and the menu, while the page keeps itself true.
func TestBrowser_webhookPage(t *testing.T) {
	t.Parallel()
	for name, look := range map[string]browsertest.Look{"desktop": browsertest.Wide, "phone": browsertest.Narrow} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := looksAs(t, look)
			u.hasWebhook("default", "reports")
			u.signsInAs("dev", "subscriptions:manage", "signing:reveal", "events:read", "events:test", "events:resend")
			u.See("Overview")
			u.Go(u.url() + "/console/endpoints/reports")
			u.at("/console/profiles/reports")
			u.See("No deliveries yet")

			// An open menu stays open while a refresh brings a delivery.
			u.Press(".webhook-more > summary")
			u.getsReports("default", 1)
			u.See("healthy")
			u.Press(`.webhook-more[open] button[value="paused"]`)
			u.arrives(t, "This profile is paused", "2-paused")
			u.Press(`.head button.primary[value="resumed"]`)
			u.See("The profile was resumed")

			u.Press(`.endpoint-tabs a[href$="settings"]`)
			u.arrives(t, "Retry policy", "3-settings")
			u.Press(`.endpoint-tabs a[href$="statistics"]`)
			u.Visible("blf-chart canvas")
			u.arrives(t, "Attempts by result", "4-statistics")
			u.Press(`.endpoint-tabs a[href$="secret"]`)
			u.Press("#secret form button")
			u.See("Hide")
			u.Press("#test button")
			u.arrives(t, "Test result", "5-secret")

			// The state follows, the secret stays, and Back sends no second test.
			u.c.Must(u.node, http.MethodPut, "/subscriptions/1/profiles/reports", `{"paused":true}`)
			u.See("This profile is paused")
			u.Until(`document.querySelector("#secret > .code").innerText.startsWith("whsec_")`)
			u.Press(".endpoint-tabs a")
			u.Visible("#deliveries")
			u.Until(`(history.back(), true)`)
			u.Visible("#secret")
			if n := len(u.hook.Arrivals()); n != 2 {
				t.Errorf("the webhook got %d requests, want the event and one test", n)
			}
			u.tab.Quiet(t, u.url())
		})
	}
}
