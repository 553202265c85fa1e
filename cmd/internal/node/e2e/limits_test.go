package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// A node that is out of slots says so, and stays ready.
//
//test:long
func TestNode_limitReached(t *testing.T) {
	t.Parallel()
	h := nodetest.NewHook(t)
	h.Always(dispatchtest.Answer{Hang: true})
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.DeliverySlots = 1 })
	n := c.Nodes[0]
	for i := range 4 { // a timeout each
		c.Subscribe(n, "SMS", fmt.Sprint("dlr", i), h.URL, "DELIVERY")
	}
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	const warning = "deliveries wait for a request slot. The limit is 1, set by --delivery-slots"
	for _, want := range [][2]string{
		{"/cluster/1/health", warning},
		{"/cluster/1/health", `"ready":true`},
		{"/readyz?verbose", warning},
		{"/metrics", `belfry_limit_reached{limit="slots"} 1`},
		{"/metrics", `belfry_dispatch_slots{set_by="flag"} 1`},
	} {
		c.Eventually(want[0]+" says "+want[1], func() bool { return strings.Contains(string(c.Must(n, http.MethodGet, want[0], nil).Body), want[1]) })
	}
	h.Always(dispatchtest.Answer{})
}
