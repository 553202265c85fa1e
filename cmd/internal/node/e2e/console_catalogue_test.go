package e2e

import (
	"net/url"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
)

// An operator declares a channel and defaults and subscribes, all with the console's forms.
func TestNode_consoleCatalogue(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	base, u := "http://"+c.Nodes[0].APIAddr(), newFormUser(t)
	submit := func(path string, typed url.Values) { u.submit(base+"/console"+path, typed) }
	submit("/sign-in", url.Values{"key": {nodetest.AdminKey}})
	submit("/new-channel", url.Values{"name": {"Shop"}})
	submit("/channels/Shop/new-type", url.Values{"name": {"orders/Create"}, "example": {`{"note": "<&>"}`}})
	submit("/profile-defaults", url.Values{"signing.scheme": {"stripe"}, "headerPrefix": {"Acme-"}})
	submit("/new-subscription?channel=Shop", url.Values{
		"subscriptionId": {"s"}, "events": {"orders/Create"}, "patterns": {"refund.*"}, "profile.profileId": {"p"}, "profile.webhook.notifyUrl": {"http://127.0.0.1:1/"},
	})
	submit("/channels/Shop/archived-type?event=orders%2FCreate", nil)
	submit("/channels/Shop/edit", url.Values{"hidden": {"true"}})
	submit("/profile-defaults", url.Values{"signing.scheme": {"github"}, "headerPrefix": {""}})
	submit("/subscriptions/Shop/s/edit", url.Values{"name": {"Renamed"}})
	submit("/profiles/p/edit", url.Values{"rateLimit": {"5"}})

	api, err := client.New(client.Options{BaseURLs: []string{base}, Key: client.Secret(nodetest.AdminKey)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(api.CloseIdle)
	channel, err := api.Catalogue().Channel(t.Context(), "Shop", client.Read{})
	if err != nil || !channel.Hidden || len(channel.Events) != 1 || !channel.Events[0].Archived || len(channel.Events[0].Example) == 0 {
		t.Errorf("channel = %+v, %v", channel, err)
	}
	s, err := api.Subscription(t.Context(), "Shop", "s", client.Read{})
	if err != nil || s.Name != "Renamed" || !cmp.Equal(s.Events, []client.EventName{{Event: "orders/Create"}, {Event: "refund.*"}}) {
		t.Errorf("subscription = %+v, %v", s, err)
	}
	p, err := api.Profile(t.Context(), "p", client.Read{})
	if err != nil || p.RateLimit != 5 || p.Signing == nil || p.Signing.Scheme != "stripe" || p.HeaderPrefix != "Acme-" {
		t.Errorf("profile = %+v, %v", p, err)
	}
}
