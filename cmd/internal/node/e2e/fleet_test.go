package e2e

import (
	"encoding/json"
	"math"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
)

// A real cluster says how it is from any node, and all states have one digest.
func TestCluster_healthAndDigests(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	c.WaitBalanced(c.Nodes[0], "n1", "n2", "n3")
	h := nodetest.NewHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("e1")) // the node that has the subscription
	h.Next(t)

	var health client.ClusterHealth
	if err := json.Unmarshal(c.Must(c.Nodes[1], http.MethodGet, "/cluster/1/health", nil).Body, &health); err != nil {
		t.Fatal(err)
	}
	if len(health.Nodes) != 3 || len(health.Unreachable) != 0 {
		t.Fatalf("the health is %+v", health)
	}
	leads := map[string]int{}
	for _, n := range health.Nodes {
		if !n.Ready || n.Draining || n.Version != "test" || n.UptimeSeconds <= 0 || n.Partitions < 21 || len(n.Groups) != 2 {
			t.Errorf("a node is %+v", n)
		}
		if d := n.Disk; d.Error != "" || d.FreeBytes <= 0 || d.RaftBytes <= 0 || d.ConfigBytes <= 0 || d.OutboxBytes <= 0 || d.AttemptsBytes <= 0 {
			t.Errorf("the disk of %s is %+v", n.NodeID, d)
		}
		if asked := n.NodeID == "n2"; asked != (n.ClockOffsetMs == nil) || !asked && math.Abs(*n.ClockOffsetMs) > *n.ClockErrorMs+50 {
			t.Errorf("the clock of %s: %+v", n.NodeID, n)
		}
		for _, g := range n.Groups {
			if g.Role == "LEADER" {
				leads[g.Group]++
			}
			if g.Leader == "" || g.Term == 0 || g.AppliedIndex == 0 || g.Lag == nil || g.LeaderContactMs == nil || *g.LeaderContactMs > 10_000 {
				t.Errorf("group %s on %s is %+v", g.Group, n.NodeID, g)
			}
		}
	}
	if diff := cmp.Diff(map[string]int{datadir.GroupConfig: 1, datadir.GroupEvents: 1}, leads); diff != "" {
		t.Errorf("leaders (-want +got):\n%s", diff)
	}

	for _, group := range []string{"config", "events"} {
		c.Eventually("three equal indices of "+group, func() bool {
			var d client.Digests
			if err := json.Unmarshal(c.Must(c.Nodes[2], http.MethodGet, "/cluster/1/digests?group="+group, nil).Body, &d); err != nil {
				t.Fatal(err)
			}
			if len(d.Digests) != 3 || d.Digests[0].Index != d.Digests[1].Index || d.Digests[0].Index != d.Digests[2].Index {
				return false
			}
			if a := d.Digests[0].SHA256; len(a) != 64 || a != d.Digests[1].SHA256 || a != d.Digests[2].SHA256 {
				t.Errorf("the digests of %s differ: %+v", group, d)
			}
			return true
		})
	}

	c.Stop(c.Nodes[0])
	c.Eventually("n1 is named as unreachable", func() bool {
		var h client.ClusterHealth
		err := json.Unmarshal(c.Must(c.Nodes[2], http.MethodGet, "/cluster/1/health", nil).Body, &h)
		return err == nil && len(h.Nodes) == 2 && len(h.Unreachable) == 1 && h.Unreachable[0] == "n1"
	})
}
