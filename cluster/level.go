package cluster

import (
	"context"
	"slices"
	"time"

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

// MemberSilence is how long a member has not reported when it counts as silent.
const MemberSilence = 5 * time.Second

// OlderMember returns a member whose build does not support level, or "". Members report only
// to leaders, and silent ones do not count.
func (n *Node) OlderMember(level uint64) string {
	for _, s := range n.groups[0].servers() {
		if r, ok := n.recentReport(s.ID); ok && r.Level < level {
			return r.NodeID
		}
	}
	return ""
}

// KnowsBuilds reports whether this node leads the first group and knows the build of every
// member that runs: a majority of the voters reports to it, and the rest has been silent.
func (n *Node) KnowsBuilds() bool {
	g := n.groups[0]
	term := g.raft.CurrentTerm()
	if g.raft.State() != raft.Leader {
		return false
	}
	silent := slices.DeleteFunc(slices.Clone(g.servers()), func(s raft.Server) bool {
		_, reports := n.recentReport(s.ID)
		return reports || s.ID == n.self
	})
	if len(silent) == 0 {
		return true
	}
	return time.Since(n.leads(g.name, term)) >= MemberSilence && 2*len(votersIn(silent)) < len(votersIn(g.servers()))
}

// recentReport returns the last report of a server, unless it is silent.
func (n *Node) recentReport(id raft.ServerID) (nodeReport, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	p := n.heard[nodeOf(id)]
	return p.report, p.report.ServerID == string(id) && time.Since(p.at) < MemberSilence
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
	return nil
}
