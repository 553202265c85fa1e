//go:build browser

package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

// countsInput has the page count clicks and typed fields, for all pages of the tab.
const countsInput = `document.readyState === "complete" && (window.counts ??= (
  addEventListener("pointerdown", () => sessionStorage.clicks = Number(sessionStorage.clicks ?? 0) + 1, true),
  addEventListener("input", (e) => e.inputType && (sessionStorage["typed " + e.target.name] = 1), true), true))`

// A customer gets from the link to the result of a test with four clicks and one field, among 300 event
// types, and then uses the rest: on a desktop, on a phone, and with the keyboard.
func TestBrowser_portalEndpoint(t *testing.T) {
	t.Parallel()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	for name, look := range map[string]browsertest.Look{"desktop": browsertest.Wide, "phone": browsertest.Narrow, "keyboard": browsertest.Wide} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.PortalName, cfg.PortalColor = "Northwind", "#0a4fd6" })
			addPortalAccount(c)
			declareShop(c)
			c.Must(c.Nodes[0], http.MethodPut, "/catalogue/1/defaults", `{"signing":{"scheme":"stripe"},"headerPrefix":"NONE","userAgent":"Northwind/1.0"}`)
			hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "thanks from Acme") }))
			t.Cleanup(hook.Close)
			tab := chromium.Tab(t)
			if err := tab.As(tab.Ctx, look); err != nil {
				t.Fatal(err)
			}
			u := tab.ByMouse(t)
			if name == "keyboard" {
				u = tab.ByKeyboard(t)
			}
			arrive := func(text, picture string) {
				t.Helper()
				u.See(text)
				u.Until(countsInput)
				if name != "keyboard" {
					tab.LookAtFrame(t, tab, "portal-"+name+"-"+picture)
				}
			}
			menu := func(path string) {
				t.Helper()
				if name == "phone" {
					u.Press(".drawer > summary")
					u.Press(`.drawer a[href$="` + path + `"]`)
				} else {
					u.Press(`.side a[href$="` + path + `"]`)
				}
			}
			subscribed := func(want string) {
				t.Helper()
				if got := c.InAcme(http.MethodGet, "/subscriptions/1/subscription", nil); !strings.Contains(got, `"events":`+want) {
					t.Fatalf("the subscriptions lack %s: %s", want, got)
				}
			}

			u.Go(portalLink(c, `{}`))
			arrive("Continue", "door")
			u.Press("button.primary")
			arrive("Add your first endpoint", "first")
			u.Type(hook.URL)
			u.Tick(`[value="SHOP invoice.*"]`)
			u.See("20 selected")
			u.Press(".endpoint-form button.primary")
			arrive("whsec_", "secret")
			u.See("stripe-signature")
			u.Press("#test button")
			arrive("thanks from Acme", "tested")
			u.See("Northwind/1.0")
			if name != "keyboard" {
				u.Until(`sessionStorage.clicks === "4" && Object.keys(sessionStorage).filter((k) => k.startsWith("typed")).length === 1`)
			}
			subscribed(`["invoice.*"]`)

			u.Press(`.head a[href$="/edit"]`)
			u.See("20 selected")
			u.Fill(`[name="find"]`, "invoice paid\r")
			u.Until(`[...document.querySelectorAll(".type-tree code")].filter((e) => e.checkVisibility()).length === 2`)
			u.Tick(`[value="SHOP invoice.paid"]`)
			arrive("19 selected", "search")
			u.Press(".endpoint-form button.primary")
			u.See("The endpoint was saved")
			subscribed(`["invoice.archived","invoice.canceled","invoice.closed","invoice.created","invoice.deleted","invoice.expired","invoice.failed","invoice.item.*","invoice.restored","invoice.updated"]`)

			c.InAcme(http.MethodPost, "/events/1/events", `{"eventId":"evt_1042","event":"invoice.item.paid","payload":{}}`)
			c.Eventually("it is delivered", func() bool { return strings.Contains(c.InAcme(http.MethodGet, "/events/1/events", nil), "DELIVERED") })
			menu("/events")
			arrive("evt_1042", "events")
			u.Until(`/invoice.item.paid.*evt_1042.*200.*Resend/s.test(document.querySelector("tbody tr").textContent)`)
			menu("/endpoints")
			arrive("Error rate", "list")
			menu("/event-catalogue")
			arrive("account.archived", "catalogue")
			u.Fill(`[name="q"]`, "refund failed")
			u.Press(`#list a[href$="refund.failed"]`)
			u.See("The unique ID.")
			u.Press("main form button.primary")
			arrive("thanks from Acme", "type")
			tab.Quiet(t, "http://"+c.Nodes[0].APIAddr()+"/portal")
		})
	}
}
