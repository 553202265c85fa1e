package e2e

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
)

// A plan counts the deliveries of a subscription whose id it changes, unless the new one matches them.
func TestConfiguration_countsDrops(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n := c.Nodes[0]
	const path = "/accounts/1/configuration"
	const shop = `{"profiles":[{"profileId":"p","delivery":"PULL"}],"prune":["subscriptions"],
		"subscriptions":[{"channel":"SMS","subscriptionId":"old","events":[],"profile":{"profileId":"p"}}]}`
	c.Eventually("the node knows the new commands", func() bool { return c.Do(n, http.MethodPut, path, shop).Status == http.StatusOK })
	for _, payload := range []string{`{"n":1}`, `{"n":2}`, `{"n":3}`} {
		c.Must(n, http.MethodPost, "/events/1/events", `{"channel":"SMS","event":"DELIVERY","payload":`+payload+`}`)
	}
	if res := c.Must(n, http.MethodPut, path+"?dryRun=true", strings.Replace(shop, `"old"`, `"new"`, 1)); strings.Contains(string(res.Body), "dropped") {
		t.Errorf("a rename: %s", res)
	}
	for _, query := range []string{"?dryRun=true", ""} {
		res := c.Must(n, http.MethodPut, path+query, strings.Replace(shop, `"old"`, `"new","filter":"payload.n == 1"`, 1))
		if !strings.Contains(string(res.Body), `"id":"old","droppedDeliveries":2}`) {
			t.Errorf("%s: %s", query, res)
		}
	}
}
