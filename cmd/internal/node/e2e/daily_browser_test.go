//go:build browser

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// atConsole starts a node and signs in to its console.
func atConsole(t *testing.T) consoleUser {
	t.Helper()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	c, tab := nodetest.NewCluster(t, 1), chromium.Tab(t)
	u := consoleUser{c: c, node: c.Nodes[0], hook: nodetest.NewHook(t), tab: tab, Hands: tab.ByMouse(t)}
	u.succeeds(tab.As(tab.Ctx, browsertest.Wide))
	u.Go(u.url() + "/console/")
	u.Fill("#f-key", nodetest.AdminKey+"\r")
	u.at("/console/")
	return u
}

func (u consoleUser) succeeds(err error) {
	u.c.TB.Helper()
	if err != nil {
		u.c.TB.Fatal(err)
	}
}

// isSound has axe look at the page as it is now.
func (u consoleUser) isSound() {
	u.c.TB.Helper()
	flaws, err := u.tab.Flaws(u.tab.Ctx, browsertest.AllRules)
	if err != nil || len(flaws) > 0 {
		u.c.TB.Errorf("%v %s", err, strings.Join(flaws, "\n"))
	}
}

// poses takes pictures of the window if BELFRY_WALKS names a directory for them.
func (u consoleUser) poses(name string) {
	u.c.TB.Helper()
	dir := os.Getenv("BELFRY_WALKS")
	if dir == "" {
		return
	}
	for _, look := range []browsertest.Look{browsertest.Narrow, browsertest.Wide} {
		for _, look.Theme = range []string{"dark", "light"} {
			u.succeeds(u.tab.As(u.tab.Ctx, look))
			picture, err := chromedp.Run(u.tab.Ctx, chromedp.CaptureScreenshot())
			u.succeeds(err)
			u.succeeds(os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-%d-%s.png", name, look.Width, look.Theme)), picture, 0o600))
		}
	}
}

// tally are hands that count what a person has to do. A list takes two clicks, one to
// open it and one to choose, and a field takes one before it is typed into.
type tally struct {
	*browsertest.Hands
	clicks, fields int
}

func (h *tally) Press(selector string)        { h.clicks++; h.Hands.Press(selector) }
func (h *tally) Choose(selector, text string) { h.clicks += 2; h.Hands.Choose(selector, text) }
func (h *tally) Fill(selector, text string)   { h.clicks++; h.fields++; h.Hands.Fill(selector, text) }

// A customer's developer gets from an empty account to a test event at their webhook.
func TestBrowser_firstSubscription(t *testing.T) {
	t.Parallel()
	u := atConsole(t)
	u.c.Must(u.node, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "acme"})
	u.c.Must(u.node, http.MethodPost, "/accounts/1/accounts/acme/users", map[string]any{
		"username": "dev", "password": "correct horse battery", "scopes": []string{"subscriptions:read", "subscriptions:manage", "events:read", "events:test"},
	})
	u.Press("details.menu > summary")
	u.Press(".menu-body form button")
	u.Fill("#f-username", "dev")
	u.Fill("#f-password", "correct horse battery\r")
	u.at("/console/")

	const save, url = "#subscription .actions .primary", "#f-profile-webhook-notifyUrl"
	h := &tally{Hands: u.Hands}
	h.Press(`main a[href="/console/new-subscription"]`)
	u.at("/console/new-subscription")
	h.Choose("#f-channel", "SMS")
	h.Press(`input[name="events"][value="DELIVERY"]`)
	h.Fill(url, u.hook.URL+"/sms")
	u.Until(`document.querySelector("#f-subscriptionId").placeholder === "sms-delivery"`)
	u.poses("form")
	h.Press(save)
	u.See("The subscription sms-delivery was created.")
	h.Press(`.head a[href*="/test"]`)
	u.Until(`document.querySelector("#f-event")?.value === "SMS DELIVERY"`)
	h.Press("main form .primary")
	u.Until(`[...document.querySelectorAll("main h3")].some(h => h.textContent === "Request")`)
	u.poses("tested")
	t.Logf("%d clicks, %d typed", h.clicks, h.fields)
	if got := u.hook.Next(t); got.Path != "/sms" || h.clicks > 8 || h.fields > 3 {
		t.Errorf("the event reached %s after %d clicks and %d fields, want /sms after at most 8 and 3", got.Path, h.clicks, h.fields)
	}

	// An incomplete form names its fields, until they are filled.
	u.Go(u.url() + "/console/new-subscription")
	u.Tick(`input[name="profileMode"][value="new"]`)
	u.Press(save)
	u.See("Webhook URL: Enter a webhook URL")
	u.poses("errors")
	u.Fill(url, "h")
	u.See("Channel: Choose a channel.")
	u.Choose("#f-channel", "SMS")
	u.Until(`!document.querySelector("main .banner.bad, .field-errors, [aria-invalid]")`)

	// Copy buttons outlast the refresh of a live page.
	u.c.Must(u.node, http.MethodPost, "/events/1/events", map[string]any{"accountId": "acme", "eventId": "e1", "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	u.Go(u.url() + "/console/events/e1")
	u.Until(`(document.querySelector("main").dataset.old = 1, htmx.ajax("GET", location.href, {target: "main", select: "main", swap: "outerMorph"}), true)`)
	u.Until(`!document.querySelector("main[data-old], blf-copy:empty")`)
	u.Until(`(Object.defineProperty(navigator, "clipboard", {}), true)`) // as without TLS
	u.Press("main blf-copy button")
	u.See("Copied")

	u.menu("subscriptions")
	u.Press("#list a[data-dialog]")
	u.Tick(`dialog input[name="unused"]`)
	u.poses("delete")
	u.Fill("#f-confirm", "sms\r")
	u.Until(`!!document.querySelector("dialog[open] #f-confirm:invalid")`)
	u.Type("-delivery\r")
	u.See("Also deleted: the profile webhook.")
	u.tab.Quiet(t, u.url(), "422 (Unprocessable Entity)")
}

// Somebody looks after 300 subscriptions with long names in many scripts.
func TestBrowser_dailyWork(t *testing.T) {
	t.Parallel()
	u := atConsole(t)
	u.hasMany(t)
	first := func(id string) {
		t.Helper()
		u.Until(`document.readyState === "complete" && document.querySelector("#list tbody small")?.innerText === "` + id + `"`)
	}
	for _, list := range []string{"profiles", "subscriptions"} {
		u.menu(list)
		rows, err := chromedp.Run(u.tab.Ctx, chromedp.Evaluate[int](`[...document.querySelectorAll("#list tbody tr")].filter(r => r.getBoundingClientRect().bottom + scrollY <= 900).length`))
		t.Logf("%s: %d rows", list, rows)
		if err != nil || rows < 25 {
			t.Errorf("%s: %d rows in 900 px, want 25 (%v)", list, rows, err)
		}
		u.Until(`(e => e.scrollWidth === e.clientWidth)(document.querySelector("#list .scroll"))`)
		u.poses(list)
	}

	// Nothing of what a subscription takes is cut off.
	u.c.Must(u.node, http.MethodPost, "/subscriptions/1/subscription/APPLE_MESSAGES_FOR_BUSINESS", map[string]any{
		"subscriptionId": "wide", "name": "Zurich", "events": []string{"DELIVERY", "INBOUND_MESSAGE"}, "criteria": []any{map[string]any{"applicationId": "shop", "entityId": "europe"}},
		"filter":  `payload.status.groupName in ["UNDELIVERABLE", "REJECTED", "EXPIRED"] && payload.price.pricePerMessage > 0.01 && payload.to.startsWith("41")`,
		"profile": map[string]any{"profileId": "delivery-reports-for-the-stores-in-switzerland", "webhook": map[string]any{"notifyUrl": u.hook.URL + "/zurich"}},
	})
	u.menu("subscriptions")
	u.See(`application shop and entity europe; if payload.status`)
	u.Until(`[...document.querySelectorAll("#list td:is(.channel, .events, .profile, .below), #list thead a")].every(c => c.scrollWidth <= c.clientWidth)`)
	u.isSound()
	u.poses("wide")
	u.c.Must(u.node, http.MethodDelete, "/subscriptions/1/subscription/APPLE_MESSAGES_FOR_BUSINESS/wide", nil)

	// The rows that come first were on the last page.
	u.Press(`a[href$="sort=health"]`)
	first("shop-1")
	u.See("failing")
	u.Press(`a[href$="sort=-last_delivery"]`)
	first("shop-2")
	u.See("healthy")
	u.poses("sorted")
	u.Press(`a[href$="sort=name"]`)
	first("shop-0")
	u.Fill("#f-q", "ОТЧ")
	first("shop-1")

	// The second and third row move to one of the oldest profiles.
	u.Type(kb.ArrowDown + "jjxkx")
	u.See("2 selected")
	u.poses("selected")
	u.Type("a\r")
	u.See("Move 2 subscriptions?")
	u.Type("/stores/4/")
	u.Until(`document.querySelectorAll("dialog .picker li").length === 1`)
	u.isSound()
	u.poses("move")
	u.Type(kb.ArrowDown + "\r\r")
	u.See("Moved 2 subscriptions.")
	u.Until(`document.querySelectorAll('#list [data-label=Webhook] a[href="/console/profiles/store-4"]').length === 2`)

	// A colleague is faster.
	u.Type("jje")
	u.at("/console/subscriptions/SMS/shop-7/edit")
	u.c.Must(u.node, http.MethodPut, "/subscriptions/1/subscription/SMS/shop-7", map[string]any{"name": "Theirs", "events": []string{"CLICK"}, "profile": map[string]any{"profileId": "store-4"}})
	u.Fill("#f-name", "Mine\r")
	u.See("Someone else changed this")
	u.poses("conflict")
	if got := u.Text("main .banner.bad ul"); got != "Name: Theirs" {
		t.Errorf("the difference is %q", got)
	}

	u.Go(u.url() + "/console/subscriptions?profileId=store-4")
	u.Tick("input[data-all]")
	u.Press("#selection .danger")
	u.Tick("dialog #f-unused")
	u.poses("delete-several")
	u.Fill("#f-confirm", "3\r")
	u.See("Deleted 3 subscriptions.")
	if a := u.c.Do(u.node, http.MethodGet, "/subscriptions/1/profiles/store-4", nil); a.Status != http.StatusNotFound {
		t.Errorf("their profile: %s", a)
	}

	// Of all profiles on the first page, one is not in use.
	u.menu("profiles")
	u.Tick("input[data-all]")
	u.Press("#selection .danger")
	u.See("These 49 items are in use and will not be deleted.")
	u.isSound()
	u.poses("delete-in-use")
	u.Fill("#f-confirm", "1\r")
	u.See("Deleted 1 profile.")
	u.tab.Quiet(t, u.url(), "412 (Precondition Failed)")
}

// hasMany makes 300 subscriptions. The webhook of shop-1 fails, and that of shop-2 has
// taken an event.
func (u consoleUser) hasMany(t *testing.T) {
	t.Helper()
	names := []string{
		"Änderungen der Zustellberichte für die Großkundenabteilung Süd", "Отчёты о доставке для регионального склада", "東京本社の注文確認メッセージの配信レポートと通知",
		"تقارير تسليم الرسائل لفرع المبيعات الرئيسي", "Αναφορές παράδοσης καταστήματος", "Billing",
	}
	down := nodetest.NewHook(t)
	down.Script(dispatchtest.Answer{Status: http.StatusServiceUnavailable})
	for i := range 300 {
		host, takes := u.hook.URL, "CLICK"
		switch i {
		case 1:
			host, takes = down.URL, "DELIVERY"
		case 2:
			takes = "DELIVERY"
		}
		u.c.Must(u.node, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": fmt.Sprint("shop-", i), "name": fmt.Sprint(names[i%len(names)], " ", i), "events": []string{takes},
			"profile": map[string]any{
				"profileId": fmt.Sprint("store-", i), "webhook": map[string]any{"notifyUrl": fmt.Sprint(host, "/stores/", i, "/reports")},
				"retry": map[string]any{"policy": "custom", "schedule": []int{3600}},
			},
		})
	}
	u.c.Must(u.node, http.MethodPost, "/events/1/events", map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	u.c.Eventually("both webhooks have answered", func() bool {
		got := string(u.c.Must(u.node, http.MethodGet, "/events/1/destinations?profileId=store-1&profileId=store-2", nil).Body)
		return strings.Contains(got, "failingSince") && strings.Contains(got, "lastDeliveredAt")
	})
}
