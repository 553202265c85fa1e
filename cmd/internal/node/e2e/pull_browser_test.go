//go:build browser

package e2e

import (
	"encoding/json"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
)

// A pull profile is made without a URL, shows what was confirmed, and is switched to a
// webhook, which gets the rest.
func TestBrowser_pull(t *testing.T) {
	t.Parallel()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	c, tab := nodetest.NewCluster(t, 1), chromium.Tab(t)
	u := consoleUser{c: c, node: c.Nodes[0], hook: nodetest.NewHook(t), tab: tab, Hands: tab.ByMouse(t)}
	if err := tab.As(tab.Ctx, browsertest.Wide); err != nil {
		t.Fatal(err)
	}
	u.Go(u.url() + "/console/")
	u.signsIn(nodetest.AdminKey)
	u.Go(u.url() + "/console/new-profile")
	u.Tick(`input[name="delivery"][value="PULL"]`)
	u.Until(`!document.querySelector('input[name="webhook.notifyUrl"]').checkVisibility()`)
	u.Fill(`input[name="profileId"]`, "nightly")
	u.Press(`main form button.primary`)
	u.See("/events/1/profiles/nightly/poll")

	c.Must(u.node, "POST", "/subscriptions/1/subscription/SMS", json.RawMessage(`{"subscriptionId":"reports","events":["DELIVERY"],"profile":{"profileId":"nightly"}}`))
	for _, id := range []string{"polled", "pushed"} {
		c.Must(u.node, "POST", "/events/1/events", map[string]any{"eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": map[string]string{"messageId": id}})
	}
	var page event.PollPage
	if err := json.Unmarshal(c.Must(u.node, "GET", "/events/1/profiles/nightly/poll?limit=1", nil).Body, &page); err != nil {
		t.Fatal(err)
	}
	c.Must(u.node, "POST", "/events/1/profiles/nightly/confirm", map[string]string{"cursor": page.Cursor})
	for path, text := range map[string]string{
		"events/polled": "Polled and confirmed", "events/pushed": "Pending until the receiver", "profiles/nightly": "until the receiver polls and confirms them",
		"subscriptions": "polled from nightly",
	} {
		u.Go(u.url() + "/console/" + path)
		u.See(text)
	}

	u.Go(u.url() + "/console/profiles/nightly/edit")
	u.Tick(`input[name="delivery"][value="PUSH"]`)
	u.Fill(`input[name="webhook.notifyUrl"]`, u.hook.URL)
	u.Press(`main form button.primary`)
	if got := string(u.hook.Next(t).Body); got != `{"results":[{"messageId":"pushed"}]}` {
		t.Errorf("the webhook got %s", got)
	}
	tab.Quiet(t, u.url())
}
