package cluster

import (
	"context"
	"time"

	"example.com/belfry/cluster/internal/stepdown"
)

// reporter sends status reports to nodes other than the leader of the first group, which alone grants
// leases. It sends in the background, one report at a time to each node: a node that does not answer
// must not cost this node its lease, or delay the reports to others.
type reporter struct{ n *Node }

// tellLeaders reports to the leaders of the other groups, which promote and remove servers there.
// first is the node id of the leader of the first group.
func (x *reporter) tellLeaders(ctx context.Context, r nodeReport, first string) {
	told := map[string]bool{first: true, x.n.o.NodeID: true}
	for _, g := range x.n.open.all()[1:] {
		if id, ok := g.Leader(); ok && !told[id] {
			told[id] = true
			x.start(id, func(addr string) { x.withProbes(ctx, r, first, func() { x.n.tell(ctx, addr, r) }) })
		}
	}
}

// withProbes runs tell, which reports to a leader. If that is slow, it reports to the other voters
// meanwhile to measure the round trips to them, so that the next report says whether this node would
// be a faster leader.
func (x *reporter) withProbes(ctx context.Context, r nodeReport, first string, tell func()) {
	defer time.AfterFunc(stepdown.SlowLatency, func() {
		for _, s := range x.n.groups[0].otherVoters() {
			if id := nodeOf(s.ID); id != first {
				x.start(id, func(addr string) { x.n.tell(ctx, addr, r) })
			}
		}
	}).Stop()
	tell()
}

// start calls tell with a node's address in the background, unless a report to that node is in flight.
func (x *reporter) start(nodeID string, tell func(addr string)) {
	x.n.tasks.spawnOnce("report "+nodeID, func() {
		if addr, ok := x.n.resolve(nodeID); ok {
			tell(addr)
		}
	})
}
