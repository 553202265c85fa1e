package node

import (
	"net/http"
	"slices"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/dispatch/event"
)

// Each node in turn is stopped and gets an empty disk. Both logs still have what they had.
//
//test:long
func TestNode_historyOutlivesItsNodes(t *testing.T) {
	t.Parallel()
	c, hook := newTestCluster(t, 3), newHook(t)
	subscribe(c, c.nodes[0], "SMS", "reports", hook.URL, "DELIVERY")
	for id, name := range map[string]string{"delivered": "DELIVERY", "unmatched": "CLICK"} {
		c.must(c.nodes[0], http.MethodPost, "/events/1/events", map[string]any{"eventId": id, "channel": "SMS", "event": name, "payload": map[string]any{}})
	}
	hook.Next(t)
	for i := range c.nodes {
		stays := c.nodes[(i+1)%len(c.nodes)]
		c.eventually("all history is on two nodes", func() bool {
			return decode[api.ClusterHealth](t, c.must(stays, http.MethodGet, "/cluster/1/health", nil)).History.State == api.HistoryCopied
		})
		c.stop(c.nodes[i])
		cfg := c.nodes[i].cfg
		cfg.DataDir, cfg.Bootstrap, cfg.Join = cfg.DataDir+"-new-disk", false, []string{stays.PeerAddr()}
		c.nodes[i] = c.start(cfg)
		c.waitVoters(len(c.nodes))
	}
	r := decode[event.Record](t, c.must(c.nodes[0], http.MethodGet, "/events/1/events/delivered", nil))
	if !slices.ContainsFunc(r.Deliveries, func(d event.Delivery) bool { return d.Status == event.StatusDelivered && len(d.Attempts) > 0 }) {
		t.Errorf("the delivered event is %+v", r)
	}
	if r := decode[event.Record](t, c.must(c.nodes[0], http.MethodGet, "/events/1/events/unmatched", nil)); r.Unmatched == nil {
		t.Errorf("the unmatched event is %+v", r)
	}
}
