package cluster

import (
	"cmp"
	"context"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

// Roles of a member.
const (
	RoleLeader   = "LEADER"
	RoleFollower = "FOLLOWER"
)

// Member is one node of the cluster.
type Member struct {
	NodeID string `json:"nodeId"`
	// PeerAddress is empty while another node has its former address, and it
	// has not been found elsewhere.
	PeerAddress string `json:"peerAddress"`
	APIAddress  string `json:"apiAddress"`
	Leader      bool   `json:"leader"` // of the first group
	Voter       bool   `json:"voter"`  // in every group
	// Live: heard from within the lease time.
	Live bool `json:"live"`
	// Awaited: it is not Live, but nothing says that it is down. The leader was elected less than a
	// lease time ago, or this node has no current list from a leader.
	Awaited bool `json:"awaited,omitempty"`
	// Draining: it wants no work, because it is stopping or was drained.
	Draining bool `json:"draining"`
	// Drained: an operator drained it. It may still have work in flight before it is
	// Draining.
	Drained bool `json:"drained"`
	// Commands is the last applied command of the first group.
	Commands uint64 `json:"commands"`
}

// Down reports whether the leader says that the member has had the time to report, and has not.
func (m Member) Down() bool { return !m.Live && !m.Awaited }

// Candidate is a node as the leader of the cluster sees it when it assigns work that
// only one node may do at a time.
type Candidate struct {
	NodeID string
	// Live: it holds a lease and has renewed it lately, with this leader.
	Live bool
	// Draining: it wants no work, or is too far behind.
	Draining bool
	// LeaseExpired: it can no longer hold a lease.
	LeaseExpired bool
}

// silence is how long a node may be silent and still be Live. slack is added to the
// lease time before a lease counts as expired, for clocks that run at different rates.
func (n *Node) silence() time.Duration { return n.o.LeaseTTL * 3 / reportsPerLease }
func (n *Node) slack() time.Duration   { return n.o.LeaseTTL / 10 }

func (n *Node) candidatesChanged() { job.Offer(n.memberCh, struct{}{}) }

// CandidatesChanged has a value when the result of Candidates may have changed.
func (n *Node) CandidatesChanged() <-chan struct{} { return n.memberCh }

// Candidates lists every node that may hold a lease, sorted by id, including removed
// ones. Only the leader of the first group may use it, in a Duty.
func (n *Node) Candidates() []Candidate {
	g := n.groups[0]
	servers := votersIn(g.servers())
	n.mu.Lock()
	led := n.terms[g.name]
	n.mu.Unlock()
	// INV cluster-lease-expiry-by-quorum: the result holds for the last moment at which a quorum
	// followed this node. A leader that was superseded without noticing would otherwise
	// consider every lease expired, as no node reports to it.
	now := g.quorumContact(led.term)
	if now.Before(led.since) {
		now = led.since
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	since := led.since
	var out []Candidate
	voters := map[string]bool{}
	for _, s := range servers {
		id := nodeOf(s.ID)
		voters[id] = true
		p := n.heard[id]
		last := p.lease
		// INV cluster-work-after-report: a lease that may still be valid does not make a node a
		// candidate. Otherwise every new leader would give work to a dead node again.
		told := !last.Before(since)
		if !told {
			last = since // INV cluster-lease-outlives-leader
		}
		quiet := now.Sub(last)
		//mutant:work-for-the-unheard
		out = append(out, Candidate{
			NodeID: id, Live: told && quiet <= n.silence(), Draining: p.report.Draining || n.leaves(id) || n.behind(id, len(servers)),
			LeaseExpired: quiet > n.o.LeaseTTL+n.slack(),
		})
	}
	for id, p := range n.heard {
		if !voters[id] && now.Sub(p.lease) <= n.o.LeaseTTL+n.slack() {
			out = append(out, Candidate{NodeID: id, Draining: true})
		}
	}
	slices.SortFunc(out, func(a, b Candidate) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return out
}

// leaves reports whether a node is about to be removed. n.mu is held.
func (n *Node) leaves(nodeID string) bool { return time.Now().Before(n.leaving[nodeID]) }

// leaderView returns the member list as the leader knows it.
func (n *Node) leaderView(now time.Time) []Member {
	servers, term := n.groups[0].servers(), n.groups[0].Term()
	n.mu.Lock()
	defer n.mu.Unlock()
	led := n.terms[n.groups[0].name]
	members := make([]Member, 0, len(servers))
	for _, s := range servers {
		id := nodeOf(s.ID)
		p := n.heard[id]
		m := Member{
			NodeID: id, PeerAddress: n.discovery.address(s), APIAddress: p.report.APIAddress, Leader: id == n.o.NodeID,
			Voter: n.open.votesInAll(s.ID), Draining: p.report.Draining, Drained: p.report.Drained, Commands: p.report.Commands,
			Live: p.report.ServerID == string(s.ID) && now.Sub(p.at) <= n.o.LeaseTTL,
		}
		m.Awaited = !m.Live && (led.term != term || now.Sub(led.since) < n.o.LeaseTTL)
		members = append(members, m)
	}
	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return members
}

// Members lists the nodes of the cluster, sorted by id. It is the leader's list, at
// most a few hundred milliseconds old; without a leader it is the last one known, with
// only this node live and none down.
func (n *Node) Members() []Member {
	g := n.groups[0]
	leader, known := g.Leader()
	var members []Member
	var fresh bool
	if known && leader == n.o.NodeID {
		members, fresh = n.leaderView(time.Now()), true
	} else {
		n.mu.Lock()
		members, fresh = slices.Clone(n.view.members), time.Since(n.view.at) <= 2*n.o.LeaseTTL
		n.mu.Unlock()
	}
	led := fresh && known && slices.ContainsFunc(members, func(m Member) bool { return m.NodeID == leader && m.Live })
	// Until a leader has answered, raft's configuration has to do.
	for _, s := range g.servers() {
		id := nodeOf(s.ID)
		if !slices.ContainsFunc(members, func(m Member) bool { return m.NodeID == id }) {
			members = append(members, Member{NodeID: id, PeerAddress: n.discovery.address(s), Voter: n.open.votesInAll(s.ID), Awaited: true})
		}
	}
	for i := range members {
		m := &members[i]
		m.Leader = known && m.NodeID == leader
		m.Live = m.Live && fresh
		if m.NodeID == n.o.NodeID {
			m.Drained = n.Drained()
			m.Live, m.APIAddress, m.Commands = true, n.o.APIAddress, g.AppliedIndex()
		}
		m.Awaited = !m.Live && (m.Awaited || !led)
	}
	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return members
}

// AppliedEverywhere reports whether every voter has applied the command at index of the first
// group, except those that are down. They will have applied it before they get work again.
func (n *Node) AppliedEverywhere(index uint64) bool {
	for _, m := range n.Members() {
		if m.Voter && !m.Down() && m.Commands < index {
			return false
		}
	}
	return n.groups[0].AppliedIndex() >= index
}

// Drain asks the leader to give this node no work, and returns when the leader has
// confirmed it. The node finishes what it has.
func (n *Node) Drain(ctx context.Context) error {
	n.mu.Lock()
	n.draining = true
	n.mu.Unlock()
	for {
		n.mu.Lock()
		changed := n.changed
		done := slices.ContainsFunc(n.view.members, func(m Member) bool { return m.NodeID == n.o.NodeID && m.Draining })
		n.mu.Unlock()
		if done {
			return nil
		}
		n.reportNow()
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
