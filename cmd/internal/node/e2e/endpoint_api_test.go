package e2e

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/fsm/model"
)

// With no more than a portal link's scopes, an endpoint changes as a whole or not at all, and keeps
// its secrets and other fields.
func TestEndpoint_atomic(t *testing.T) {
	t.Parallel()
	s, ctx := newShell(t), t.Context()
	s.apply(`profiles: [{profileId: p, paused: true, rateLimit: 7, headers: {X-Api-Key: k-4711}, signing: {scheme: stripe, secret: the-secret-that-the-shop-has}, webhook: {notifyUrl: "http://127.0.0.1:9/old"}}]
subscriptions: [{channel: SMS, subscriptionId: old, events: [], profile: {profileId: p}}]`, 0)
	ok := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	connect := func(key string) *client.Client {
		c, err := client.New(client.Options{BaseURLs: []string{s.url}, Key: client.Secret(key)})
		ok(c, err)
		t.Cleanup(c.CloseIdle)
		return c
	}
	admin := connect(nodetest.AdminKey)
	key, err := admin.CreateKey(ctx, model.DefaultAccount, client.NewKey{Scopes: model.DefaultPortalScopes()})
	ok(key, err)
	ok(nil, admin.Do(ctx, "POST", "/events/1/events", map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]int{"n": 1}}, nil))
	c, tag := connect(key.Secret.Reveal()), ""
	before, err := c.Endpoint(client.KeepETag(ctx, &tag), "p", client.Read{})
	ok(before, err)
	seen := client.IfMatch(ctx, tag)
	on := func(channel string) client.ChannelSubscription {
		return client.ChannelSubscription{Channel: channel, Subscription: client.Subscription{SubscriptionID: "new", Events: []client.EventName{}, Profile: client.Profile{ProfileID: "p"}}}
	}
	u := client.EndpointUpdate{
		Profile:       client.ProfileUpdate{Description: model.Some("Shop"), Webhook: model.Some(client.Webhook{NotifyURL: "http://127.0.0.1:9/new"})},
		Subscriptions: []client.ChannelSubscription{on("EMAIL"), on(model.ChannelNotices)}, Remove: []client.SubscriptionRef{{Channel: "SMS", SubscriptionID: "old"}},
	}
	u.Subscriptions[1].AllAccounts = true // which only Apply refuses, after the other steps
	if _, err := c.UpdateEndpoint(seen, "p", u); model.CodeOf(err) != model.CodeForbidden {
		t.Errorf("with allAccounts: %v", err)
	}
	u.Subscriptions = u.Subscriptions[:1]
	plan, err := c.CompareEndpoint(seen, "p", u)
	if err != nil || !slices.ContainsFunc(plan, func(c client.ConfigurationChange) bool { return c.ID == "old" && c.DroppedDeliveries == 1 }) {
		t.Errorf("the dry run says %+v, %v", plan, err)
	}
	ok(c.UpdateEndpoint(seen, "p", u)) // the tag still fits, so neither has changed anything
	after, err := c.Endpoint(ctx, "p", client.Read{})
	before.Profile.Description, before.Profile.Webhook.NotifyURL = "Shop", "http://127.0.0.1:9/new"
	if diff := cmp.Diff(before.Profile, after.Profile); err != nil || diff != "" || len(after.Subscriptions) != 1 || after.Subscriptions[0].Channel != "EMAIL" {
		t.Errorf("%v, %+v\n%s", err, after.Subscriptions, diff)
	}
	s.run("export --signing-secrets", 0, "the-secret-that-the-shop-has")
	if _, err := c.DeleteEndpoint(seen, "p"); model.CodeOf(err) != model.CodeChanged {
		t.Errorf("with the old tag: %v", err)
	}
	ok(c.DeleteEndpoint(ctx, "p"))
	s.run("export", 0, "{}")
}
