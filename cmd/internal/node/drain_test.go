package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// drainingOn reports whether a node says that another is drained.
func drainingOn(c *nodetest.Cluster, tn *nodetest.Node, id string) bool {
	c.TB.Helper()
	var out struct {
		Nodes []struct {
			NodeID   string
			Draining bool
		}
	}
	if err := json.Unmarshal(c.Must(tn, http.MethodGet, "/cluster/1/nodes", nil).Body, &out); err != nil {
		c.TB.Fatal(err)
	}
	for _, n := range out.Nodes {
		if n.NodeID == id {
			return n.Draining
		}
	}
	return false
}

// drainUnderLoad drains n2 while events with the prefix in their ids are posted. When they
// have reached all webhooks of h, it returns those that arrived more than once.
func drainUnderLoad(c *nodetest.Cluster, h *dispatchtest.Receiver, webhooks int, prefix string) (repeated []string) {
	c.TB.Helper()
	const events = 40
	n1, n2 := c.Nodes[0], c.Nodes[1]
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		for i := range events {
			c.Must(c.Nodes[2], http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprint(prefix, i)))
		}
	}()
	c.Must(n1, http.MethodPost, "/cluster/1/nodes/n2/drain", nil)
	if !drainingOn(c, n1, "n2") {
		c.TB.Error("the list of nodes does not show the drain")
	}
	c.WaitBalanced(n1, "n1", "n3")
	if a := c.Do(n2, http.MethodGet, "/readyz", nil); a.Status != http.StatusServiceUnavailable || !strings.Contains(string(a.Body), "drained failed: an operator has drained this node") {
		c.TB.Errorf("the drained node says %s", a)
	}
	<-sent
	seen := map[string]bool{} // what has waited for the same webhook may come in one request
	for len(seen) < webhooks*events {
		r := h.Next(c.TB)
		for _, id := range nodetest.MessageIDs(c.TB, r.Body) {
			if key := r.Path + " " + id; seen[key] {
				repeated = append(repeated, key)
			} else if strings.HasPrefix(id, prefix) {
				seen[key] = true
			}
		}
	}
	return repeated
}

// TestCluster_drain: a drained node ends what it sends, is given nothing, and
// sends nothing twice; a restart changes nothing; the last one is refused.
func TestCluster_drain(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3, func(cfg *config.Config) { cfg.DrainTimeout = 10 * time.Second })
	n1, n2 := c.Nodes[0], c.Nodes[1]
	c.WaitBalanced(n1, "n1", "n2", "n3")
	h := nodetest.NewHook(t)
	for i := range 20 {
		c.Subscribe(n1, "SMS", fmt.Sprint("dlr", i), h.URL+fmt.Sprint("/", i), "DELIVERY")
	}
	// When a busy machine pauses a node, its partitions move too, and that may repeat deliveries.
	// What counts is a round in which only the drain has moved them.
	epochs := func() (sum int) {
		for _, slot := range n1.Ownership().Table().Slots {
			sum += int(slot.Epoch)
		}
		return sum
	}
	for round := 1; ; round++ {
		before, owned := epochs(), n1.Ownership().Owned("n2")
		repeated := drainUnderLoad(c, h, 20, fmt.Sprintf("r%d-", round))
		if moves := epochs() - before; moves == owned {
			if len(repeated) > 0 {
				t.Errorf("arrived more than once: %v", repeated)
			}
			break
		} else if round == 10 {
			t.Fatalf("%d partitions were moved, want the %d of n2", moves, owned)
		}
		c.Must(n1, http.MethodDelete, "/cluster/1/nodes/n2/drain", nil)
		c.WaitBalanced(n1, "n1", "n2", "n3")
	}

	c.Stop(n2)
	c.Nodes[1] = c.Start(n2.Config)
	n2 = c.Nodes[1]
	c.Eventually("n2 is live again and still drained", func() bool {
		a := c.Do(n2, http.MethodGet, "/readyz", nil)
		return strings.Contains(string(a.Body), "[-]drained") && !strings.Contains(string(a.Body), "[-]cluster") && drainingOn(c, n1, "n2")
	})
	if owners := c.Owners(n2); owners["n2"] > 0 {
		t.Errorf("after its restart n2 owns %d partitions", owners["n2"])
	}
	c.Must(n2, http.MethodPost, "/cluster/1/nodes/n1/drain", nil)
	c.WaitBalanced(n2, "n3")
	c.Eventually("the last one is refused as such", func() bool { // and not as one that does not answer
		a := c.Do(n2, http.MethodPost, "/cluster/1/nodes/n3/drain", nil)
		if a.Status != http.StatusConflict && a.Status != http.StatusServiceUnavailable {
			t.Fatalf("the last one: %s", a)
		}
		return a.Status == http.StatusConflict && strings.Contains(string(a.Body), "is the only live node that delivers")
	})
	c.Must(n2, http.MethodDelete, "/cluster/1/nodes/n1/drain", nil)
	c.Must(n2, http.MethodDelete, "/cluster/1/nodes/n2/drain", nil)
	c.Must(n2, http.MethodDelete, "/cluster/1/nodes/n2/drain", nil)
	c.WaitBalanced(n2, "n1", "n2", "n3")
	c.Eventually("n2 is ready", func() bool { return c.Do(n2, http.MethodGet, "/readyz", nil).Status == http.StatusOK })
}
