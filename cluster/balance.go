package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/job"
)

const (
	// balanceEvery is how often a node checks whether it leads too many groups.
	balanceEvery = time.Second
	// unfitFor is how long a node is given no group after it gave one up because its disk
	// or network was slow.
	unfitFor = 10 * time.Minute
)

// balance spreads the leaders of groups with GroupSpec.Balanced until ctx ends. It acts
// when two checks in a row agree, so a node that is up for a moment gets nothing.
//
// INV cluster-leaders-balanced: no node keeps leading two groups more than another that is fit to.
func (n *Node) balance(ctx context.Context) {
	var before raft.ServerID
	for job.Sleep(ctx, balanceEvery) {
		g, to := n.surplus()
		if g == nil || to.ID != before {
			before = to.ID
			continue
		}
		before = ""
		g.log.Info("transferring leadership to a node that leads fewer groups", "node", nodeOf(to.ID))
		if err := g.transferTo(func() []raft.Server { return []raft.Server{to} }); err != nil {
			// Proposals wait during a transfer, so one that fails must be rare.
			g.log.Warn("leadership transfer failed", "error", err)
			job.Sleep(ctx, slowPause)
		}
	}
}

// surplus returns a group that this node should transfer, and to whom; nil: none. Only the
// node that leads the most acts, so that two do not choose the same target.
func (n *Node) surplus() (g *Group, to raft.Server) {
	led := map[string]int{}
	for _, x := range n.open.all() {
		if !x.spec.Balanced {
			continue
		}
		leader, ok := x.Leader()
		if !ok {
			return nil, to
		}
		led[leader]++
		if leader == n.o.NodeID {
			g = x
		}
	}
	own := led[n.o.NodeID]
	if own < 2 {
		return nil, to
	}
	for id, count := range led {
		if count > own || count == own && id < n.o.NodeID {
			return nil, to
		}
	}
	others := g.otherVoters()
	heard, trip := n.reportsOf(others, time.Now()), n.trips.toQuorum(others)
	others = slices.DeleteFunc(others, func(s raft.Server) bool {
		p := heard[s.ID]
		if muchSlower(n.trips.toQuorum([]raft.Server{s}), trip) {
			return true // it would resign
		}
		return !p.report.Ready || p.report.Draining || p.report.Drained || p.report.Unfit || p.behind || led[nodeOf(s.ID)] > own-2
	})
	if len(others) == 0 {
		return nil, to
	}
	return g, slices.MinFunc(others, func(a, b raft.Server) int { return led[nodeOf(a.ID)] - led[nodeOf(b.ID)] })
}

// unfit reports whether this node would give up a group that it was given to lead.
func (n *Node) unfit() bool {
	if ahead, known := n.ClockAhead(); known && ahead.Abs() > MaxClockSkew {
		return true
	}
	return slices.ContainsFunc(n.open.all(), func(g *Group) bool { return time.Since(g.leaderState.LastResigned()) < unfitFor })
}
