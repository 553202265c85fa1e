package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/job"
)

const (
	// promoteLag is how many entries a new server may be behind when it gets
	// its vote.
	promoteLag = 256
	// reconcileEvery is how often a leader checks the members.
	reconcileEvery = 200 * time.Millisecond
)

// reconciler is the duty of every group's leader to promote servers that have caught
// up, to keep addresses current and, except in the first group, to copy the members of
// the first.
type reconciler struct{ g *Group }

// Name names the duty.
func (reconciler) Name() string { return "members" }

// Run reconciles until ctx ends.
func (r reconciler) Run(ctx context.Context, term uint64) error {
	for job.Sleep(ctx, reconcileEvery) {
		if err := r.g.changing(ctx, func() error { return r.g.reconcile(ctx) }); err != nil && ctx.Err() == nil {
			r.g.log.Warn("cannot update the members of the raft group, will retry", "term", term, "error", err, "cause", errors.Unwrap(err))
		}
	}
	return nil
}

// reconcile makes at most one change.
func (g *Group) reconcile(ctx context.Context) error {
	first := g.n.groups[0]
	have := g.servers()
	if g != first {
		want := first.servers()
		if !hasServer(want, g.self) {
			return nil // this node knows too little of the first group
		}
		for _, s := range have {
			if hasServer(want, s.ID) {
				continue
			}
			// The local replica may be behind.
			if err := first.Linearize(ctx); err != nil {
				return err
			}
			if hasServer(first.servers(), s.ID) {
				return nil
			}
			return g.change(func() raft.Future { return g.raft.RemoveServer(s.ID, 0, changeTimeout) })
		}
		// Addresses first: a new server may have the former address of another.
		if s, to, ok := nextMove(have, func(s raft.Server) string {
			w, _ := serverIn(want, s.ID)
			return string(w.Address)
		}); ok {
			return g.readdress(s, to)
		}
		for _, w := range want {
			if !hasServer(have, w.ID) {
				return g.change(func() raft.Future { return g.raft.AddNonvoter(w.ID, w.Address, 0, changeTimeout) })
			}
		}
	} else if s, to, ok := nextMove(have, g.n.discovery.address); ok {
		return g.readdress(s, to)
	}
	return g.promote(have)
}

// reportsOf returns the servers' reports that are not older than a lease.
func (n *Node) reportsOf(servers []raft.Server, now time.Time) map[raft.ServerID]peer {
	n.mu.Lock()
	defer n.mu.Unlock()
	heard := make(map[raft.ServerID]peer, len(servers))
	for _, s := range servers {
		if p := n.heard[nodeOf(s.ID)]; p.report.ServerID == string(s.ID) && now.Sub(p.at) <= n.o.LeaseTTL {
			heard[s.ID] = p
		}
	}
	return heard
}

// promote gives a vote to a server that has caught up.
func (g *Group) promote(have []raft.Server) error {
	now, commit := time.Now(), g.raft.CommitIndex()
	heard := g.n.reportsOf(have, now)
	for _, s := range have {
		p, ok := heard[s.ID]
		if !ok {
			continue
		}
		if s.Suffrage != raft.Voter && p.report.Applied[g.name]+promoteLag >= commit && p.report.Applied[g.name] > 0 {
			g.log.Info("a node has caught up and becomes a voter", "node", nodeOf(s.ID))
			return g.change(func() raft.Future { return g.raft.AddVoter(s.ID, s.Address, 0, changeTimeout) })
		}
	}
	return nil
}

func (g *Group) readdress(s raft.Server, addr raft.ServerAddress) error {
	g.log.Info("a node has a new address", "node", nodeOf(s.ID), "old", s.Address, "new", addr)
	if s.Suffrage == raft.Voter {
		return g.change(func() raft.Future { return g.raft.AddVoter(s.ID, addr, 0, changeTimeout) })
	}
	return g.change(func() raft.Future { return g.raft.AddNonvoter(s.ID, addr, 0, changeTimeout) })
}

// nextMove returns the next step from the addresses in a raft configuration to the
// actual ones; ok is false when there is none. Raft changes one server at a time and
// refuses duplicate addresses, so a server in the way first gets a placeholder: two
// nodes that have swapped addresses take three changes.
func nextMove(have []raft.Server, where func(raft.Server) string) (s raft.Server, to raft.ServerAddress, ok bool) {
	holder := make(map[raft.ServerAddress]raft.Server, len(have))
	for _, s := range have {
		holder[s.Address] = s
	}
	var inTheWay []raft.Server
	for _, s := range have {
		to := raft.ServerAddress(where(s))
		if to == "" || to == s.Address {
			continue
		}
		h, taken := holder[to]
		if !taken {
			return s, to, true
		}
		if where(h) != string(to) { // otherwise both are believed to be there, and one is
			inTheWay = append(inTheWay, h)
		}
	}
	if len(inTheWay) == 0 {
		return raft.Server{}, "", false
	}
	return inTheWay[0], placeholder(inTheWay[0].ID), true
}
