package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// drainingOn reports whether a node says that another is drained.
func (c *testCluster) drainingOn(tn *testNode, id string) bool {
	c.tb.Helper()
	var out struct {
		Nodes []struct {
			NodeID   string
			Draining bool
		}
	}
	if err := json.Unmarshal(c.must(tn, http.MethodGet, "/cluster/1/nodes", nil).body, &out); err != nil {
		c.tb.Fatal(err)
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
func (c *testCluster) drainUnderLoad(h *dispatchtest.Receiver, webhooks int, prefix string) (repeated []string) {
	c.tb.Helper()
	const events = 40
	n1, n2 := c.nodes[0], c.nodes[1]
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		for i := range events {
			c.must(c.nodes[2], http.MethodPost, "/events/1/events", smsReport(fmt.Sprint(prefix, i)))
		}
	}()
	c.must(n1, http.MethodPost, "/cluster/1/nodes/n2/drain", nil)
	if !c.drainingOn(n1, "n2") {
		c.tb.Error("the list of nodes does not show the drain")
	}
	c.waitBalanced(n1, "n1", "n3")
	if a := c.do(n2, http.MethodGet, "/readyz", nil); a.status != http.StatusServiceUnavailable || !strings.Contains(string(a.body), "drained failed: an operator has drained this node") {
		c.tb.Errorf("the drained node says %s", a)
	}
	<-sent
	seen := map[string]bool{} // what has waited for the same webhook may come in one request
	for len(seen) < webhooks*events {
		r := h.Next(c.tb)
		for _, id := range messageIDs(c.tb, r.Body) {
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
	c := newTestCluster(t, 3, func(cfg *config.Config) { cfg.DrainTimeout = 10 * time.Second })
	n1, n2 := c.nodes[0], c.nodes[1]
	c.waitBalanced(n1, "n1", "n2", "n3")
	h := newHook(t)
	for i := range 20 {
		subscribe(c, n1, "SMS", fmt.Sprint("dlr", i), h.URL+fmt.Sprint("/", i), "DELIVERY")
	}
	// When a busy machine pauses a node, its partitions move too, and that may repeat deliveries.
	// What counts is a round in which only the drain has moved them.
	epochs := func() (sum int) {
		for _, slot := range n1.ownership.Table().Slots {
			sum += int(slot.Epoch)
		}
		return sum
	}
	for round := 1; ; round++ {
		before, owned := epochs(), n1.ownership.Owned("n2")
		repeated := c.drainUnderLoad(h, 20, fmt.Sprintf("r%d-", round))
		if moves := epochs() - before; moves == owned {
			if len(repeated) > 0 {
				t.Errorf("arrived more than once: %v", repeated)
			}
			break
		} else if round == 10 {
			t.Fatalf("%d partitions were moved, want the %d of n2", moves, owned)
		}
		c.must(n1, http.MethodDelete, "/cluster/1/nodes/n2/drain", nil)
		c.waitBalanced(n1, "n1", "n2", "n3")
	}

	c.stop(n2)
	c.nodes[1] = c.start(n2.cfg)
	n2 = c.nodes[1]
	c.eventually("n2 is live again and still drained", func() bool {
		a := c.do(n2, http.MethodGet, "/readyz", nil)
		return strings.Contains(string(a.body), "[-]drained") && !strings.Contains(string(a.body), "[-]cluster") && c.drainingOn(n1, "n2")
	})
	if owners := c.owners(n2); owners["n2"] > 0 {
		t.Errorf("after its restart n2 owns %d partitions", owners["n2"])
	}
	c.must(n2, http.MethodPost, "/cluster/1/nodes/n1/drain", nil)
	c.waitBalanced(n2, "n3")
	c.eventually("the last one is refused as such", func() bool { // and not as one that does not answer
		a := c.do(n2, http.MethodPost, "/cluster/1/nodes/n3/drain", nil)
		if a.status != http.StatusConflict && a.status != http.StatusServiceUnavailable {
			t.Fatalf("the last one: %s", a)
		}
		return a.status == http.StatusConflict && strings.Contains(string(a.body), "is the only live node that delivers")
	})
	c.must(n2, http.MethodDelete, "/cluster/1/nodes/n1/drain", nil)
	c.must(n2, http.MethodDelete, "/cluster/1/nodes/n2/drain", nil)
	c.must(n2, http.MethodDelete, "/cluster/1/nodes/n2/drain", nil)
	c.waitBalanced(n2, "n1", "n2", "n3")
	c.eventually("n2 is ready", func() bool { return c.do(n2, http.MethodGet, "/readyz", nil).status == http.StatusOK })
}
