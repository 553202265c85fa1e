package cluster

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

const (
	methodSpread = "spread"
	// maxFresh bounds freshFor, and with it the wait of a change, whatever the lease time.
	maxFresh = 3 * time.Second
	// spreadLook is how often a change that waits checks the member list, which shows what a
	// node has applied even if the call to it fails.
	spreadLook = 20 * time.Millisecond
)

// freshFor is for how long after its beginning a lease lets a node act on its own state of
// the first group. It is below the lease time, so that the lease of a leader that died is
// of no use any more when the next one is elected.
func (n *Node) freshFor() time.Duration { return min(n.silence(), maxFresh) }

// Fresh reports whether the local state of the first group has every command for which
// Spread has returned, on any node. It makes no calls.
func (n *Node) Fresh() bool {
	n.mu.Lock()
	n.useGrants()
	end := n.freshEnd
	n.mu.Unlock()
	return !time.Now().After(end) || n.ageAsLeader() <= n.freshFor()
}

// cannotStayFresh reports whether a follower's leases arrive or take effect too late to keep it
// Fresh, given how long its last report took. Such a node would delay every change in the
// cluster, and still have to ask the leader for many of its requests.
func (n *Node) cannotStayFresh(took time.Duration) bool {
	until := n.appliedLeaseUntil()
	return took > n.silence()/2 || !until.IsZero() && time.Since(until)+n.o.LeaseTTL > n.silence()
}

// Refresh returns when the local state of the first group has every command for which
// Spread had returned before the call: at once on a node that is Fresh. Errors are those
// of Group.Linearize.
func (n *Node) Refresh(ctx context.Context) error {
	if n.Fresh() {
		return nil
	}
	// Linearize waits for all that is committed, so during a long command the next lease comes first.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	caughtUp := make(chan error, 1)
	go func() { caughtUp <- n.groups[0].Linearize(ctx) }()
	for {
		n.mu.Lock()
		replied := n.changed
		n.mu.Unlock()
		if n.Fresh() {
			return nil
		}
		select {
		case <-replied:
		case err := <-caughtUp:
			return err
		}
	}
}

// spreadRequest asks a node to answer when it has applied a command.
type spreadRequest struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"` // of the sender, which has applied Index
}

// spreadReply says that it has. Its times count back from the answer.
type spreadReply struct {
	ServerID raft.ServerID `json:"serverId"`
	// Earlier is when the node last supported a leader of a term before that of the request;
	// absent: it may do so again.
	Earlier *time.Duration `json:"earlierNs,omitempty"`
	// Leases come from the leader of that term.
	Leases *leaseBook `json:"leases,omitempty"`
}

// leaseBook is what a leader knows of the leases that nodes may hold.
type leaseBook struct {
	Elected time.Duration            `json:"electedNs"`
	Voters  []raft.ServerID          `json:"voters"`    // when it was elected
	Granted map[string]time.Duration `json:"grantedNs"` // by node id: the last lease that can make that node Fresh
}

// Spread returns when no node acts on a state of the first group without the command at
// index, which Propose has returned: each has applied it too, or is not Fresh until it
// has. That takes one round of calls, and little more than freshFor when a node falls
// silent. Errors: CodeUnknownOutcome when ctx ends or the node is closed before.
//
// INV cluster-spread-or-stale: after Spread, a node has the command or is not Fresh.
func (n *Node) Spread(ctx context.Context, index uint64) error {
	g := n.groups[0]
	servers := g.servers()
	if len(servers) == 1 && servers[0].ID == n.self {
		return nil
	}
	s := &spreading{
		n: n, request: spreadRequest{index, g.Term()}, begin: time.Now(), lasts: n.freshFor() + n.freshFor()/10,
		answers: make(chan spreadAnswer, len(servers)), asked: map[raft.ServerID]bool{}, earlier: map[raft.ServerID]time.Time{},
		open: without(servers, n.self),
	}
	s.take(spreadAnswer{n.self, n.spreadReply(s.request.Term), time.Now()})
	for {
		left := s.step()
		if left <= 0 {
			return nil
		}
		var err error
		select {
		case a := <-s.answers:
			s.take(a)
		case <-time.After(min(left, spreadLook)):
		case <-ctx.Done():
			err = context.Cause(ctx)
		case <-n.tasks.ctx.Done():
			err = errStopping
		}
		if err != nil {
			return model.Errorf(model.CodeUnknownOutcome, "the change is committed but may not be in effect on every node yet").WithCause(err)
		}
	}
}

// spreading is one call of Spread.
type spreading struct {
	n       *Node
	request spreadRequest
	begin   time.Time     // no lease without the command began later
	lasts   time.Duration // freshFor, with slack for clocks that run at different rates
	open    []raft.Server // may act without the command
	asked   map[raft.ServerID]bool
	answers chan spreadAnswer // has room for all
	earlier map[raft.ServerID]time.Time
	book    *leaseBook
	bookAt  time.Time
}

type spreadAnswer struct {
	from raft.ServerID
	spreadReply
	at time.Time
}

func (s *spreading) take(a spreadAnswer) {
	if a.ServerID != a.from { // another incarnation of the node
		return
	}
	s.open = slices.DeleteFunc(s.open, func(x raft.Server) bool { return x.ID == a.from })
	if a.Earlier != nil {
		s.earlier[a.from] = a.at.Add(-*a.Earlier)
	}
	if a.Leases != nil {
		s.book, s.bookAt = a.Leases, a.at
	}
}

// step asks those that are still open, and returns how long they may act without the command.
func (s *spreading) step() (left time.Duration) {
	members := s.n.Members()
	s.open = slices.DeleteFunc(s.open, func(x raft.Server) bool {
		var m Member
		if i := slices.IndexFunc(members, func(m Member) bool { return m.NodeID == nodeOf(x.ID) }); i >= 0 {
			m = members[i]
		}
		wait := time.Until(s.lastLease(x.ID).Add(s.lasts))
		if wait <= 0 || m.Commands >= s.request.Index {
			return true
		}
		if !s.n.groups[0].answered.by(nodeOf(x.ID), s.request.Index) { // else it is asked only for its leases
			left = max(left, wait)
		}
		// A call that fails costs a new connection, so a silent node is asked
		// only when the leader has not ruled out that it has a lease.
		if !s.asked[x.ID] && (m.Live || m.Leader || s.book != nil || time.Since(s.begin) >= spreadLook) {
			s.asked[x.ID] = true
			s.n.tasks.spawn(func() { s.ask(x.ID) })
		}
		return false
	})
	return left
}

// lastLease returns the latest moment at which a lease of a server without the command can
// have begun.
func (s *spreading) lastLease(id raft.ServerID) time.Time {
	if s.book == nil {
		return s.begin
	}
	last := s.earlierLeaders()
	if ago, ok := s.book.Granted[nodeOf(id)]; ok && s.bookAt.Add(-ago).After(last) {
		last = s.bookAt.Add(-ago)
	}
	if last.After(s.begin) {
		return s.begin
	}
	return last
}

// earlierLeaders returns the latest moment at which a quorum can have followed an earlier
// leader, whose leases begin no later. Any quorum has a node of that one.
func (s *spreading) earlierLeaders() time.Time {
	var times []time.Time
	for _, id := range s.book.Voters {
		if at, ok := s.earlier[id]; ok {
			times = append(times, at)
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	elected := s.bookAt.Add(-s.book.Elected) // INV cluster-lease-outlives-leader
	if quorum := len(s.book.Voters)/2 + 1; len(times) >= quorum && times[quorum-1].Before(elected) {
		return times[quorum-1]
	}
	return elected
}

// ask delivers the answer of a server, if it gives one.
func (s *spreading) ask(id raft.ServerID) {
	ctx, cancel := context.WithTimeout(s.n.tasks.ctx, s.lasts)
	defer cancel()
	reply, err := s.n.trans.Query(ctx, nodeOf(id), methodSpread, mustJSON(s.request))
	a := spreadAnswer{from: id, at: time.Now()}
	if err == nil && json.Unmarshal(reply, &a.spreadReply) == nil {
		s.answers <- a
	}
}

func (n *Node) serveSpread(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var r spreadRequest
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, model.Errorf(model.CodeInvalid, "the request could not be read")
	}
	if err := n.groups[0].keepUp(ctx, r.Index); err != nil {
		return nil, unavailable("this node has not caught up with the leader in time").WithCause(err)
	}
	return json.Marshal(n.spreadReply(r.Term))
}

// spreadReply is the answer of a node that has applied the command in question.
func (n *Node) spreadReply(term uint64) spreadReply {
	g, a := n.groups[0], spreadReply{ServerID: n.self}
	if g.Term() < term {
		return a
	}
	earlier := time.Since(g.support.before(term))
	a.Earlier = &earlier
	if g.Term() != term || !g.IsLeader() || g.Term() != term {
		return a
	}
	n.leads(g.name, term)
	n.mu.Lock()
	defer n.mu.Unlock()
	led := n.terms[g.name]
	if led.term != term {
		return a
	}
	a.Leases = &leaseBook{Elected: time.Since(led.since), Voters: led.voters, Granted: map[string]time.Duration{}}
	for id, p := range n.heard { // INV cluster-lease-after-note
		if !p.fresh.IsZero() {
			a.Leases.Granted[id] = time.Since(p.fresh)
		}
	}
	return a
}

// answered is the last proposal of this node that a leader has answered, and so applied.
type answered struct {
	mu     sync.Mutex
	leader string
	index  uint64
}

func (a *answered) note(leader string, index uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if index > a.index {
		a.leader, a.index = leader, index
	}
}

// by reports whether that shows that a node has applied index.
func (a *answered) by(nodeID string, index uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.leader == nodeID && a.index >= index
}

// support is when this node last counted towards the quorum of a leader, as its follower
// or as that leader. It is noted before it can count.
type support struct {
	mu      sync.Mutex
	term    uint64    // the highest
	at      time.Time // in that term; at first the start, as an earlier process may have counted
	earlier time.Time // in any before
}

func (s *support) note(term uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	switch {
	case term < s.term:
		s.earlier = now
	case term == s.term:
		s.at = now
	default:
		s.term, s.at, s.earlier = term, now, s.last()
	}
}

// before returns when a leader of a term before the given one was last supported, or a
// later moment.
func (s *support) before(term uint64) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.term < term {
		return s.last()
	}
	return s.earlier
}

func (s *support) last() time.Time {
	if s.earlier.After(s.at) {
		return s.earlier
	}
	return s.at
}

// supports notes a request that this node may be about to acknowledge.
func (g *Group) supports(rpc raft.RPC) {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if ok && g == g.first && (!g.started.Load() || req.Term >= g.raft.CurrentTerm()) {
		g.support.note(req.Term)
	}
}
