package cluster

import (
	"context"
	"time"

	"example.com/belfry/cluster/internal/stepdown"
)

// This file sends status reports to nodes other than the leader of the first group, which alone grants
// leases. It sends in the background, one report at a time to each node: a node that does not answer
// must not cost this node its lease, or delay the reports to others.

// tellLeaders reports to the leaders of the other groups, which promote and remove servers there.
// first is the node id of the leader of the first group.
func (n *Node) tellLeaders(ctx context.Context, r nodeReport, first string) {
	told := map[string]bool{first: true, n.o.NodeID: true}
	for _, g := range n.open.all()[1:] {
		if id, ok := g.Leader(); ok && !told[id] {
			told[id] = true
			n.startReport(id, func(addr string) { n.withProbes(ctx, r, first, func() { n.tell(ctx, addr, r) }) })
		}
	}
}

// withProbes runs tell, which reports to a leader. If that is slow, it reports to the other voters
// meanwhile to measure the round trips to them, so that the next report says whether this node would
// be a faster leader.
func (n *Node) withProbes(ctx context.Context, r nodeReport, first string, tell func()) {
	defer time.AfterFunc(stepdown.SlowLatency, func() {
		for _, s := range n.groups[0].otherVoters() {
			if id := nodeOf(s.ID); id != first {
				n.startReport(id, func(addr string) { n.tell(ctx, addr, r) })
			}
		}
	}).Stop()
	tell()
}

// startReport calls tell with a node's address in the background, unless a report to that node is in flight.
func (n *Node) startReport(nodeID string, tell func(addr string)) {
	n.tasks.spawnOnce("report "+nodeID, func() {
		if addr, ok := n.resolve(nodeID); ok {
			tell(addr)
		}
	})
}
