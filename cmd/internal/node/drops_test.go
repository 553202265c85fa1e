package node

import (
	"net/http"
	"strings"
	"testing"
)

// A plan counts the deliveries that wait for a subscription whose id it changes.
func TestConfiguration_countsDrops(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	n := c.nodes[0]
	const path = "/accounts/1/configuration"
	const shop = `{"profiles":[{"profileId":"p","delivery":"PULL"}],"prune":["subscriptions"],
		"subscriptions":[{"channel":"SMS","subscriptionId":"old","events":[],"profile":{"profileId":"p"}}]}`
	c.eventually("the node knows the new commands", func() bool { return c.do(n, http.MethodPut, path, shop).status == http.StatusOK })
	for range 3 {
		c.must(n, http.MethodPost, "/events/1/events", `{"channel":"SMS","event":"DELIVERY","payload":{}}`)
	}
	for _, query := range []string{"?dryRun=true", ""} {
		res := c.must(n, http.MethodPut, path+query, strings.Replace(shop, `"old"`, `"new"`, 1))
		if !strings.Contains(string(res.body), `"id":"old","droppedDeliveries":3}`) {
			t.Errorf("%s: %s", query, res)
		}
	}
}
