package cluster

import (
	"context"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

// CommonLevel returns the highest feature level that every member's build supports,
// according to their reports to this node, which leads the first group; 0 while a
// member has not reported. Members that are down count with their last report: one
// that comes back with an older build stops and says why.
func (n *Node) CommonLevel() uint64 {
	servers := n.groups[0].servers()
	n.mu.Lock()
	defer n.mu.Unlock()
	common := n.o.Level
	for _, s := range servers {
		if s.ID == n.self {
			continue
		}
		p, ok := n.heard[nodeOf(s.ID)]
		if !ok || p.report.ServerID != string(s.ID) {
			return 0
		}
		common = min(common, p.report.Level)
	}
	if len(servers) == 0 {
		return 0
	}
	return common
}

// Unchanging runs f, which raises the cluster's level, while this leader of the first
// group adds and removes no members.
func (n *Node) Unchanging(ctx context.Context, f func() error) error {
	g := n.groups[0]
	if g.raft.State() != raft.Leader {
		return errNotLeader
	}
	return g.changing(ctx, f)
}

// admitsLevel refuses a node whose build could not apply the cluster's commands.
func (n *Node) admitsLevel(r joinRequest) error {
	if need := n.o.InForce(); r.Level < need {
		return model.Errorf(model.CodeInvalid,
			"the cluster uses feature level %d, and the version of belfry on node %s supports only %d: start that node with the version that the others run", need, r.NodeID, r.Level)
	}
	if n.o.Identity().Drill && !r.Drills {
		return model.Errorf(model.CodeInvalid, "the cluster is a drill, which the version of belfry on node %s does not support: start that node with the version that the others run", r.NodeID)
	}
	return nil
}
