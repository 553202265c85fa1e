package cluster

import (
	"context"
	"sync"
	"time"

	"example.com/belfry/cluster/internal/stepdown"
)

// reporter sends the reports that get no lease, in the background and one at a time to each
// node: one that does not answer must not cost this node its lease, or others their reports.
type reporter struct {
	n    *Node
	busy sync.Map // by node id
}

// tellLeaders reports to the leaders of the other groups, which promote and remove servers there.
func (x *reporter) tellLeaders(ctx context.Context, r nodeReport, first string) {
	told := map[string]bool{first: true, x.n.o.NodeID: true}
	for _, g := range x.n.open.all()[1:] {
		if id, ok := g.Leader(); ok && !told[id] {
			told[id] = true
			x.start(id, func(addr string) { x.comparing(ctx, r, first, func() { x.n.tell(ctx, addr, r) }) })
		}
	}
}

// comparing runs tell, which reports to a leader. If that is slow, it reports to the other
// voters meanwhile, so that the next report says whether this node would be a faster leader.
func (x *reporter) comparing(ctx context.Context, r nodeReport, first string, tell func()) {
	defer time.AfterFunc(stepdown.Sluggish, func() {
		for _, s := range x.n.groups[0].otherVoters() {
			if id := nodeOf(s.ID); id != first {
				x.start(id, func(addr string) { x.n.tell(ctx, addr, r) })
			}
		}
	}).Stop()
	tell()
}

func (x *reporter) start(nodeID string, tell func(addr string)) {
	if _, busy := x.busy.LoadOrStore(nodeID, true); busy {
		return
	}
	x.n.tasks.spawn(func() {
		defer x.busy.Delete(nodeID)
		if addr, ok := x.n.resolve(nodeID); ok {
			tell(addr)
		}
	})
}
