package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	methodReport = "report"
	// refusalsUntilRemoved is how many times in a row the leader must say that this
	// node is not a member before the node believes it.
	refusalsUntilRemoved = 3
	// gossipPer, times the number of members, is how often the leader tells each how far
	// the others' logs were: in small clusters with every report.
	gossipPer = 50 * time.Millisecond
)

// nodeReport is what a node sends to leaders several times per lease. A ready report
// asks for a lease.
type nodeReport struct {
	NodeID      string            `json:"nodeId"`
	ServerID    string            `json:"serverId"`
	PeerAddress string            `json:"peerAddress"`
	APIAddress  string            `json:"apiAddress"`
	Draining    bool              `json:"draining"` // it wants no work, and its own given to others
	Drained     bool              `json:"drained"`  // by an operator
	Ready       bool              `json:"ready"`
	Commands    uint64            `json:"commands"` // last applied command of the first group
	Applied     map[string]uint64 `json:"applied"`  // raft index by group
	// Finished is the index of the last slow command that the sender has stored, see awaitSlower;
	// absent: none.
	Finished uint64 `json:"finished,omitempty"`
	// WriteNs is how long its log takes to write, by group; absent: not known.
	WriteNs map[string]int64 `json:"writeNs,omitempty"`
	// TripNs is how long it would wait for a quorum as a leader; absent: not known.
	TripNs int64 `json:"tripNs,omitempty"`
	// SlowTo names the leader whose leases reach the sender too late, see slowReplies.
	SlowTo string `json:"slowTo,omitempty"`
	// Stale says that the lease for this report will not make the sender Fresh, so Spread need not
	// wait for it.
	Stale bool `json:"stale,omitempty"`
	// Unfit: it should be given no group to lead, see Node.unfit.
	Unfit bool `json:"unfit,omitempty"`
	// Level is the feature level of its build; absent: 0.
	Level uint64 `json:"level,omitempty"`
	// ClockNs is the sender's wall clock, in Unix ns; absent: not known. ClockJumped says that the
	// clock has jumped, and that ClockNs leaves the jump out.
	ClockNs     int64 `json:"clockNs,omitempty"`
	ClockJumped bool  `json:"clockJumped,omitempty"`
	// ClockAgreed says that the sender's wall clock matches the agreed time.
	ClockAgreed bool `json:"clockAgreed,omitempty"`
	// Known are addresses of other members, from a node that looks for the leader.
	Known []string `json:"known,omitempty"`
	// Cluster is the sender's Identity.ID; absent: not known.
	Cluster string `json:"cluster,omitempty"`
	// Self is the generation and the log positions of the sender.
	Self logSummary `json:"self,omitzero"`
	// Run names the process, and Number counts its reports; absent: their order is not known.
	Run    string `json:"run,omitempty"`
	Number uint64 `json:"number,omitempty"`
}

// latest returns the later of a report that arrives and the one before. Reports travel on
// several connections and overtake each other.
//
// INV cluster-reports-in-order: what a process has reported is not undone by an earlier report.
func latest(arrived, before nodeReport) nodeReport {
	if arrived.Run == before.Run && arrived.Number < before.Number {
		return before
	}
	return arrived
}

// reportReply is the answer. Granted grants a lease that began Behind before
// the report was sent, to a node whose state of the first group has Commands.
type reportReply struct {
	Leader        string   `json:"leader,omitempty"` // of the first group, when that is another node
	LeaderAddress string   `json:"leaderAddress,omitempty"`
	Stranger      bool     `json:"stranger,omitempty"` // the sender is not a member
	Granted       bool     `json:"granted,omitempty"`
	BehindNs      int64    `json:"behindNs,omitempty"`
	Commands      uint64   `json:"commands,omitempty"` // last command that is committed
	Members       []Member `json:"members,omitempty"`
	// Applying is how far Commands is ahead of the last command that any node has applied; absent: not
	// at all, or not known.
	Applying uint64 `json:"applying,omitempty"`
	// Slowest is one above the last command that all other fresh members have stored; absent: there are none, or not known.
	Slowest uint64 `json:"slowest,omitempty"`
	// ClockNs is the time that the members agree on, in Unix ns.
	ClockNs int64 `json:"clockNs,omitempty"`
	// Known is the address of the answering node and, if it does not lead, of the others.
	Known []string `json:"known,omitempty"`
	// Successor says which cluster was recovered from that of the reporting node;
	// absent: none, as far as the answering node knows.
	Successor string `json:"successor,omitempty"`
	// ServerID is that of the answering node, Yours what it knows of the reporting one,
	// and Others, sometimes from a leader, what it knows of the rest. Release 0.1 sends
	// none of them.
	ServerID string                `json:"serverId,omitempty"`
	Yours    *logSummary           `json:"yours,omitempty"`
	Others   map[string]logSummary `json:"others,omitempty"`
}

// peer is what this node heard from another.
type peer struct {
	report nodeReport
	at     time.Time // of any report
	lease  time.Time // of the last one that asked for a lease
	fresh  time.Time // of the last one that asked for a lease and was not Stale
	behind bool      // see levels
	told   time.Time // when it was last sent the others' log positions
}

// grant is a lease with the command that the state of its holder must have.
type grant struct {
	end      time.Time
	commands uint64
	applied  uint64 // the last command that the node needs to be Fresh, see lastAppliedAnywhere
	stale    bool   // see nodeReport.Stale
}

// view is the leader's member list.
type view struct {
	members []Member
	at      time.Time
	slowest uint64 // see reportReply.Slowest
}

// leads records that this node leads in a term, and returns when it first noticed.
// INV cluster-lease-outlives-leader: leases that an earlier leader may have granted end within the
// lease time from that moment.
func (n *Node) leads(group string, term uint64) time.Time {
	servers := n.groups[0].servers()
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.terms[group]
	if l.term != term {
		l = leadership{term: term, since: time.Now()}
		for _, s := range votersIn(servers) {
			l.voters = append(l.voters, s.ID)
		}
		n.terms[group] = l
	}
	return l.since
}

// reportNow has the next report sent at once.
func (n *Node) reportNow() { job.Offer(n.kick, struct{}{}) }

func (n *Node) ownReport() nodeReport {
	own, jump := n.clock.Own()
	ahead, known := n.clock.Ahead()
	r := nodeReport{
		NodeID: n.o.NodeID, ServerID: string(n.self), PeerAddress: n.trans.Addr(), APIAddress: n.o.APIAddress,
		Ready: n.serves() == nil, Commands: n.groups[0].AppliedIndex(), Applied: map[string]uint64{}, WriteNs: map[string]int64{},
		Level: n.o.Level, Unfit: n.unfit(), TripNs: int64(n.trips.toQuorum(n.groups[0].otherVoters())),
		ClockNs: own.UnixNano(), ClockJumped: jump != 0, ClockAgreed: known && ahead.Abs() <= MaxClockSkew,
	}
	for _, g := range n.open.all() {
		r.Applied[g.name] = g.raft.AppliedIndex()
		if d := g.writes.usual(time.Now()); d > 0 {
			r.WriteNs[g.name] = int64(d)
		}
	}
	r.Self, r.Cluster = n.rollback.ownSummary(), n.o.Identity().ID
	r.SlowTo, r.Stale = n.slow.from(), !n.groups[0].IsLeader() && n.cannotStayFresh(n.slow.latest())
	n.mu.Lock()
	defer n.mu.Unlock()
	n.reports++
	r.Finished = n.finished
	r.Run, r.Number, r.Draining, r.Drained = n.peers.run, n.reports, n.draining || n.quiet, n.drained
	n.levels.note(time.Now(), r.Applied)
	return r
}

// report sends this node's report to the leaders, reportsPerLease times per lease.
func (n *Node) report(ctx context.Context, fail context.CancelCauseFunc) {
	tick := time.NewTicker(n.o.LeaseTTL / reportsPerLease)
	defer tick.Stop()
	turn, led := 0, false
	for {
		r := n.ownReport()
		leader, known := n.groups[0].Leader()
		switch {
		case known && leader == n.o.NodeID:
			n.discovery.endSearch()
			n.slow.note(leader, 0, n.silence())
			n.take(r.PeerAddress, time.Now(), r.Stale, n.receive(r))
			// A successor may get this report, or those of the search for it, long after its
			// election. They must not make changes wait for this node.
			r.Stale, led = true, true
		case known:
			n.discovery.endSearch()
			sent := time.Now()
			n.withProbes(ctx, r, leader, func() { n.tellLeader(ctx, leader, r) })
			n.slow.note(leader, time.Since(sent), n.silence())
			led = false
		default: // ask all known nodes; their answers name the leader
			r.Stale = r.Stale || led
			n.discovery.search(turn, r, func(addr string, r nodeReport) string { return n.tell(ctx, addr, r) })
			turn++
		}
		n.tellLeaders(ctx, r, leader)
		if err := n.wasSuperseded(); err != nil {
			n.log.Error("this node is stopping", "error", err)
			fail(err)
			return
		}
		if n.removed() {
			n.log.Error("this node was removed from the cluster")
			fail(errors.Join(ErrRemoved, n.markers.writeRemoved("")))
			return
		}
		select {
		case <-tick.C:
		case <-n.kick:
		case <-ctx.Done():
			return
		}
	}
}

// tellLeader reports to the leader of the cluster, until there is another.
func (n *Node) tellLeader(ctx context.Context, leader string, r nodeReport) {
	addr, ok := n.resolve(leader)
	if !ok {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	term := n.groups[0].Term()
	go func() {
		defer cancel()
		n.groups[0].awaitSuccessor(ctx, leader, term)
	}()
	n.tell(ctx, addr, r)
}

// tell sends one report and returns the address of the leader, if the answer has it.
func (n *Node) tell(ctx context.Context, addr string, r nodeReport) (hint string) {
	ctx, cancel := context.WithTimeout(ctx, n.o.LeaseTTL)
	defer cancel()
	sent := time.Now()
	a, err := n.peers.report(ctx, addr, r)
	if err != nil {
		n.metrics.reports.WithLabelValues("lost").Inc()
		return ""
	}
	if a.Stranger && a.ServerID == "" { // release 0.1, which may lead another cluster: see sameCluster
		id, err := n.peers.ping(ctx, addr)
		a.ServerID, a.Stranger = string(id), err == nil
	}
	n.trips.note(raft.ServerID(a.ServerID), sent)
	if a.ClockNs != 0 {
		took := time.Since(sent)
		n.clock.Set(time.Unix(0, a.ClockNs).Add(took/2), sent.Add(took))
	}
	n.take(addr, sent, r.Stale, a)
	if a.Yours != nil {
		n.rollback.check(raft.ServerID(a.ServerID), a.Yours)
	}
	for id, s := range a.Others {
		n.rollback.record(raft.ServerID(id), s)
	}
	n.discovery.verify(a.Known...)
	return a.LeaderAddress
}

// take handles the answer to a report that was sent to addr at sent.
func (n *Node) take(addr string, sent time.Time, stale bool, a reportReply) {
	ours := n.discovery.sameCluster(addr, a)
	n.mu.Lock()
	defer n.mu.Unlock()
	if a.Granted {
		n.metrics.reports.WithLabelValues("granted").Inc()
		// INV cluster-lease-from-question: a lease is counted from before the question was sent,
		// on this node's monotonic clock.
		//mutant:lease-by-wall-clock
		n.grants = append(n.grants, grant{sent.Add(n.o.LeaseTTL - time.Duration(a.BehindNs)), a.Commands, a.Commands - a.Applying, stale})
		n.useGrants()
	} else {
		n.metrics.reports.WithLabelValues("refused").Inc()
	}
	n.successor = cmp.Or(n.successor, a.Successor)
	switch {
	case a.Stranger && !ours && n.wasIn: // the answering node may lead another cluster
	case a.Stranger:
		n.refused++
	case a.Members != nil:
		n.refused = 0
		n.wasIn = n.wasIn || a.Granted // only voters get leases, and only what is committed makes a voter
	}
	if a.Members != nil {
		n.view = view{a.Members, time.Now(), a.Slowest}
		close(n.changed)
		n.changed = make(chan struct{})
	}
}

func (n *Node) removed() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.wasIn && n.refused >= refusalsUntilRemoved
}

// serveReport answers the report of another node.
func (n *Node) serveReport(_ context.Context, _ string, body []byte) ([]byte, error) {
	var r nodeReport
	if err := json.Unmarshal(body, &r); err != nil || r.NodeID == "" || !strings.HasPrefix(r.ServerID, r.NodeID+".") {
		return nil, model.Errorf(model.CodeInvalid, "the report could not be read")
	}
	if err := n.refuseForeign(r); err != nil {
		return nil, err
	}
	a := n.receive(r)
	a.Known, a.Successor = append(a.Known, n.trans.Addr()), n.origin.superseded(r.ServerID)
	n.addWatermarks(r, &a)
	return json.Marshal(a)
}

// addWatermarks adds to the reply to a report what this node has recorded of its sender and,
// as the leader, of the others, so that more than one node knows it.
func (n *Node) addWatermarks(r nodeReport, a *reportReply) {
	sender := raft.ServerID(r.ServerID)
	known := n.rollback.summaryOf(sender)
	known.Terms = map[string]uint64{}
	for _, g := range n.open.all() {
		known.Terms[g.name] = g.raft.CurrentTerm()
	}
	a.ServerID, a.Yours = string(n.self), &known
	servers := n.groups[0].servers()
	if !hasServer(servers, sender) {
		return
	}
	n.rollback.record(sender, r.Self)
	n.mu.Lock()
	p := n.heard[r.NodeID]
	due := a.Members != nil && time.Since(p.told) >= time.Duration(len(servers))*gossipPer
	if due {
		p.told = time.Now()
		n.heard[r.NodeID] = p
	}
	n.mu.Unlock()
	if !due {
		return
	}
	a.Others = map[string]logSummary{string(n.self): n.rollback.ownSummary()}
	for _, s := range servers {
		if s.ID != n.self && s.ID != sender {
			a.Others[string(s.ID)] = n.rollback.summaryOf(s.ID)
		}
	}
}

// receive records a report and, on the leader of the cluster, answers it with a lease
// and the member list.
func (n *Node) receive(r nodeReport) reportReply {
	now := time.Now()
	g := n.groups[0]
	term := g.raft.CurrentTerm()
	server, isMember := g.server(r.NodeID)
	isMember = isMember && string(server.ID) == r.ServerID
	leading := g.raft.State() == raft.Leader
	if leading {
		n.leads(g.name, term)
	}
	excused := g.stoppedLeading(term) || n.ownLinksSlow(r.NodeID)
	voters := len(votersIn(g.servers()))
	n.mu.Lock()
	p, leaves, lags, leased := n.heard[r.NodeID], n.leaves(r.NodeID), false, false
	stale := r.Stale // of this report, even if it was overtaken: its answer may still arrive
	r = latest(r, p.report)
	news := p.report.Draining != r.Draining || p.report.Drained != r.Drained || p.report.Ready != r.Ready || p.report.ServerID != r.ServerID
	if isMember || p.report.ServerID != "" && p.report.ServerID == r.ServerID {
		far := r.SlowTo == n.o.NodeID || leading && r.Stale && n.tooSlowForWork(r.NodeID, now)
		p.report, p.at, p.behind = r, now, n.levels.behind(now, r.Applied, p.behind) || far && (p.behind || !excused)
		lags = p.behind != n.heard[r.NodeID].behind
		n.heard[r.NodeID] = p
		leased = r.Ready && isMember && !leaves && !n.delaysFirstLease(r.NodeID, voters, now)
	}
	if leased {
		p.lease = now // INV cluster-lease-after-note: a report is recorded before its lease is granted
		if !stale {
			p.fresh = now
		}
		n.heard[r.NodeID] = p
	}
	n.mu.Unlock()
	if lags && leading && r.Ready {
		if p.behind {
			g.log.Warn("a node has fallen behind; it delivers nothing until it has caught up, unless most nodes are behind", "node", r.NodeID)
		} else {
			g.log.Info("a node that had fallen behind has caught up", "node", r.NodeID)
		}
	}
	if news || lags {
		n.candidatesChanged()
	}
	if isMember {
		n.discovery.verify(r.PeerAddress)
	}
	n.discovery.verify(r.Known...)
	if !leading {
		a := reportReply{Known: n.discovery.addresses()}
		if id, ok := g.Leader(); ok && id != n.o.NodeID {
			a.Leader = id
			a.LeaderAddress, _ = n.resolve(id)
		}
		return a
	}
	quorum := g.quorumContact(term)
	if quorum.IsZero() || time.Since(quorum) > n.o.LeaseTTL || g.raft.CurrentTerm() != term || g.raft.State() != raft.Leader {
		return reportReply{}
	}
	if !isMember {
		// INV cluster-removed-node-ends: a node is told only once its removal is committed.
		removed := !leaves && g.barrier.Load() == term
		// A node whose address a live member has taken over cannot be asked.
		replaced := slices.ContainsFunc(n.leaderView(now), func(m Member) bool { return m.Live && m.PeerAddress == r.PeerAddress })
		return reportReply{Stranger: removed && (replaced || n.rollback.mayDeny(raft.ServerID(r.ServerID), r.PeerAddress))}
	}
	a := reportReply{Members: n.leaderView(now), Slowest: n.slowestStored(r.NodeID)}
	// INV cluster-lease-with-time: no node gets a lease without the agreed time. By a clock that is
	// ahead, it would give up deliveries as too old.
	if !g.knowsTime() {
		return a
	}
	a.ClockNs = n.Now().UnixNano()
	// Before the barrier of its term the leader may lack what an earlier one has
	// committed.
	if leased && server.Suffrage == raft.Voter && g.barrier.Load() == term {
		//mutant:lease-on-what-is-applied
		commands, err := g.committed()
		if err != nil {
			g.log.Warn("cannot grant leases because the raft log cannot be read", "error", err)
			return a
		}
		a.Granted, a.BehindNs, a.Commands = true, max(0, now.Sub(quorum).Nanoseconds()), commands
		a.Applying = commands - min(commands, n.lastAppliedAnywhere())
	}
	return a
}

// useGrants puts the leases into effect whose state this node has applied. n.mu is held.
//
// INV cluster-lease-on-current-state: a lease takes effect only when the node has applied everything
// that the leader had when it granted the lease. Otherwise a node that comes back would
// continue with work that it does not know it has lost.
func (n *Node) useGrants() {
	now, have := time.Now(), n.groups[0].AppliedIndex()
	n.grants = slices.DeleteFunc(n.grants, func(g grant) bool {
		if g.commands <= have && g.end.After(n.leaseEnd) {
			n.leaseEnd = g.end
		}
		if g.applied <= have && g.end.After(n.appliedLeaseEnd) {
			n.appliedLeaseEnd = g.end
		}
		if end := g.end.Add(n.freshFor() - n.o.LeaseTTL); g.applied <= have && !g.stale && end.After(n.freshEnd) {
			n.freshEnd = end
		}
		return g.commands <= have || !now.Before(g.end)
	})
}

// Lease reports whether this node may start deliveries, and until when: it has heard
// from a leader within the lease time, and has caught up with the state that the leader
// had then. until is on the monotonic clock.
func (n *Node) Lease() (valid bool, until time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.useGrants()
	//mutant:lease-always-valid
	return time.Now().Before(n.leaseEnd), n.leaseEnd
}

// StateAge bounds how old the local state of the first group is: it has everything that
// was acknowledged on any node longer ago than that. Before the first lease there is no
// bound, and it returns math.MaxInt64, as the node may have been away for any time. A
// contact with the leader gives no bound either: heartbeats arrive before the entries
// that are still to be sent.
func (n *Node) StateAge() time.Duration {
	age := time.Duration(math.MaxInt64)
	//mutant:age-since-a-heartbeat
	if _, until := n.Lease(); !until.IsZero() {
		age = time.Since(until) + n.o.LeaseTTL
	}
	return min(age, n.ageAsLeader())
}

// ageAsLeader bounds the age of the local state of the first group without using leases, or returns
// math.MaxInt64. After the barrier of its term, a leader that has applied all committed commands has
// everything that was acknowledged while a quorum followed it.
func (n *Node) ageAsLeader() time.Duration {
	g := n.groups[0]
	term := g.raft.CurrentTerm()
	if g.raft.State() == raft.Leader && g.barrier.Load() == term {
		quorum := g.quorumContact(term)
		commands, err := g.committed()
		//mutant:age-of-a-leader-behind
		if err == nil && commands <= g.AppliedIndex() && !quorum.IsZero() {
			return time.Since(quorum)
		}
	}
	return math.MaxInt64
}
