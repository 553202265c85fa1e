package e2e

import (
	"net/http"
	"slices"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
)

// Each node in turn is stopped and gets an empty disk. Both logs still have what they had.
//
//test:long
func TestNode_historyOutlivesItsNodes(t *testing.T) {
	t.Parallel()
	c, hook := nodetest.NewCluster(t, 3), nodetest.NewHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "reports", hook.URL, "DELIVERY")
	for id, name := range map[string]string{"delivered": "DELIVERY", "unmatched": "CLICK"} {
		c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", map[string]any{"eventId": id, "channel": "SMS", "event": name, "payload": map[string]any{}})
	}
	hook.Next(t)
	for i := range c.Nodes {
		stays := c.Nodes[(i+1)%len(c.Nodes)]
		c.Eventually("all history is on two nodes", func() bool {
			return nodetest.Decode[client.ClusterHealth](t, c.Must(stays, http.MethodGet, "/cluster/1/health", nil)).History.State == client.HistoryCopied
		})
		c.Stop(c.Nodes[i])
		cfg := c.Nodes[i].Config
		cfg.DataDir, cfg.Bootstrap, cfg.Join = cfg.DataDir+"-new-disk", false, []string{stays.PeerAddr()}
		c.Nodes[i] = c.Start(cfg)
		c.WaitVoters(len(c.Nodes))
	}
	r := nodetest.Decode[event.Record](t, c.Must(c.Nodes[0], http.MethodGet, "/events/1/events/delivered", nil))
	if !slices.ContainsFunc(r.Deliveries, func(d event.Delivery) bool { return d.Status == event.StatusDelivered && len(d.Attempts) > 0 }) {
		t.Errorf("the delivered event is %+v", r)
	}
	if r := nodetest.Decode[event.Record](t, c.Must(c.Nodes[0], http.MethodGet, "/events/1/events/unmatched", nil)); r.Unmatched == nil {
		t.Errorf("the unmatched event is %+v", r)
	}
}
