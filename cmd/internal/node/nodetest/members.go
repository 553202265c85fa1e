package nodetest

import (
	"encoding/json"
	"fmt"
	"net/http"
)

// WaitVoters waits until every running node is ready and knows n live voters.
func (c *Cluster) WaitVoters(n int) {
	c.TB.Helper()
	c.Eventually(fmt.Sprintf("%d live voters on every node", n), func() bool {
		for _, tn := range c.Nodes {
			if tn.Stopped {
				continue
			}
			var out struct {
				Nodes []struct{ Voter, Live bool }
			}
			if a := c.Do(tn, http.MethodGet, "/cluster/1/nodes", nil); a.Status != 200 || json.Unmarshal(a.Body, &out) != nil {
				return false
			}
			live := 0
			for _, row := range out.Nodes {
				if row.Voter && row.Live {
					live++
				}
			}
			if live != n || c.Do(tn, http.MethodGet, "/readyz", nil).Status != http.StatusOK {
				return false
			}
		}
		return true
	})
}

// LeaderIndex waits until the running nodes agree on a leader, and returns its index in c.Nodes.
func (c *Cluster) LeaderIndex() int {
	c.TB.Helper()
	found := -1
	c.Eventually("a leader that all running nodes agree on", func() bool {
		found = -1
		for _, tn := range c.Nodes {
			if tn.Stopped {
				continue
			}
			var out struct {
				Nodes []struct{ NodeID, Role string }
			}
			if a := c.Do(tn, http.MethodGet, "/cluster/1/nodes", nil); a.Status != 200 || json.Unmarshal(a.Body, &out) != nil {
				return false
			}
			here := -1
			for _, row := range out.Nodes {
				for i, tn := range c.Nodes {
					if row.Role == "LEADER" && row.NodeID == tn.Config.NodeID {
						here = i
					}
				}
			}
			if here < 0 || c.Nodes[here].Stopped || found >= 0 && found != here {
				return false
			}
			found = here
		}
		return found >= 0
	})
	return found
}

// Owners returns how many partitions each node owns.
func (c *Cluster) Owners(tn *Node) map[string]int {
	c.TB.Helper()
	var out struct {
		Partitions []struct {
			Partition int
			Owner     string
			Epoch     uint64
		}
	}
	if err := json.Unmarshal(c.Must(tn, http.MethodGet, "/cluster/1/partitions", nil).Body, &out); err != nil {
		c.TB.Fatal(err)
	}
	if len(out.Partitions) != 64 {
		c.TB.Fatalf("%d partitions, want 64", len(out.Partitions))
	}
	owners := map[string]int{}
	for _, p := range out.Partitions {
		owners[p.Owner]++
	}
	return owners
}

// WaitBalanced waits until node tn reports that the nodes named in want own equal shares of the partitions.
func (c *Cluster) WaitBalanced(tn *Node, want ...string) {
	c.TB.Helper()
	c.Eventually(fmt.Sprintf("partitions balanced over %v", want), func() bool {
		owners := c.Owners(tn)
		if len(owners) != len(want) {
			return false
		}
		for _, id := range want {
			if n := owners[id]; n < 64/len(want) || n > 64/len(want)+1 {
				return false
			}
		}
		return true
	})
}
