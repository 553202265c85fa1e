package e2e

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
)

// A plan counts the deliveries that wait for a subscription whose id it changes.
func TestConfiguration_countsDrops(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n := c.Nodes[0]
	const path = "/accounts/1/configuration"
	const shop = `{"profiles":[{"profileId":"p","delivery":"PULL"}],"prune":["subscriptions"],
		"subscriptions":[{"channel":"SMS","subscriptionId":"old","events":[],"profile":{"profileId":"p"}}]}`
	c.Eventually("the node knows the new commands", func() bool { return c.Do(n, http.MethodPut, path, shop).Status == http.StatusOK })
	for range 3 {
		c.Must(n, http.MethodPost, "/events/1/events", `{"channel":"SMS","event":"DELIVERY","payload":{}}`)
	}
	for _, query := range []string{"?dryRun=true", ""} {
		res := c.Must(n, http.MethodPut, path+query, strings.Replace(shop, `"old"`, `"new"`, 1))
		if !strings.Contains(string(res.Body), `"id":"old","droppedDeliveries":3}`) {
			t.Errorf("%s: %s", query, res)
		}
	}
}
