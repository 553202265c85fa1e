//go:build browser

package e2e

import (
	"net/http"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
)

// A developer tries a filter and a transform in their forms, saves them, corrects the filter when it
// fails, and sees what was sent.
func TestBrowser_expressions(t *testing.T) {
	t.Parallel()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	c, tab := nodetest.NewCluster(t, 1), chromium.Tab(t)
	u := consoleUser{c: c, node: c.Nodes[0], hook: nodetest.NewHook(t), tab: tab, Hands: tab.ByMouse(t)}
	c.Subscribe(u.node, "SMS", "dlr", u.hook.URL, "DELIVERY")
	post := func(id string, price any) {
		c.Must(u.node, http.MethodPost, "/events/1/events", map[string]any{"eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"price": price}})
	}
	post("cheap", 0.01)
	u.hook.Next(t)
	post("dear", 0.5)
	u.hook.Next(t)
	u.Go(u.url() + "/console/subscriptions/SMS/dlr/edit")
	u.Fill("#f-key", nodetest.AdminKey)
	u.Type("\r")
	u.Fill("#f-filter", "price > 0.05")
	u.Press(`[data-hx-target="#tried-filter"]`)
	u.See("fields begin with payload.")
	u.Fill("#f-filter", "payload.price > 0.05")
	u.Press(`[data-hx-target="#tried-filter"]`)
	u.See("1 of 2 events")
	u.See("payload.price is 0.01")
	u.Press("#subscription .button.primary")
	u.See("was saved")

	u.Go(u.url() + "/console/profiles/dlr-hook/edit")
	u.Press("details:has(#f-transform) > summary")
	u.Fill("#f-transform", `{"amount": payload.price}`)
	u.Press(`[data-hx-target="#tried-transform"]`)
	u.See(`"amount": 0.5`)
	u.Press("main form .button.primary")
	u.See("was saved")

	post("odd", "free")
	u.Go(u.url() + "/console/events/odd")
	u.See("cannot evaluate string > double")
	u.Press(`form[action$="/resend"] button`)
	u.See("its filter still fails")
	if n := u.hook.Unread(); n != 0 {
		t.Fatalf("the webhook got %d requests for an event whose filter fails", n)
	}

	u.Go(u.url() + "/console/subscriptions/SMS/dlr/edit")
	u.Fill("#f-filter", `payload.price == "free" || payload.price > 0.05`)
	u.Press("#subscription .button.primary")
	u.See("was saved")
	u.Go(u.url() + "/console/events/odd")
	u.Press(`form[action$="/resend"] button`)
	u.See("queued for resending")
	c.Eventually("the attempt", func() bool {
		return len(nodetest.Decode[struct{ Deliveries []struct{ Attempts []any } }](t, c.Must(u.node, http.MethodGet, "/events/1/events/odd", nil)).Deliveries[0].Attempts) > 0
	})
	u.Go(u.url() + "/console/events/odd")
	u.Press(`main ol a[href^="/console/events/odd/"]`)
	u.See(`{"results":[{"amount":"free"}]}`)
	c.Must(u.node, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", map[string]any{"transform": "[payload]"})
	u.Go(u.url() + u.Path())
	u.See(`{"results":[{"amount":"free"}]}`) // what was sent, not what the new transform makes
	tab.Quiet(t, u.url(), "422 (Unprocessable Entity)", "409 (Conflict) "+u.url()+"/console/events/odd/resend")
}
