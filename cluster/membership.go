package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	methodPing     = "ping"
	methodJoin     = "join"
	methodRemove   = "remove"
	methodTransfer = "transfer/"

	// joinPause is the wait between two attempts to join; joinRefusals is how many times in
	// a row the cluster must refuse before the node gives up.
	joinPause    = 500 * time.Millisecond
	joinRefusals = 6
	// changeTimeout bounds one change of a raft configuration.
	changeTimeout = 5 * time.Second
	// relieveLimit is how long RemoveNode waits for a node to finish what is in flight,
	// before its caller is told to try again.
	relieveLimit = 12 * time.Second
)

type joinRequest struct {
	NodeID      string   `json:"nodeId"`
	ServerID    string   `json:"serverId"`
	PeerAddress string   `json:"peerAddress"`
	Groups      []string `json:"groups"`
	Hops        int      `json:"hops"`
	Level       uint64   `json:"level,omitempty"`  // feature level of its build
	Drills      bool     `json:"drills,omitempty"` // always true: a drill that release 0.5 leads admits no node without it
}

// join asks the nodes at its join addresses in turn until the cluster has admitted this
// node. A member asks nobody, unless a leader does not know it: the entry that added it
// may have been lost with the previous leader. It never asks again later, as that would
// undo its removal (INV cluster-removed-node-ends).
func (n *Node) join(ctx context.Context, fail context.CancelCauseFunc) {
	if founder, err := n.Founder(ctx); founder || err != nil { // Run has the error too
		return
	}
	addrs := n.boot.joinAddresses()
	if len(addrs) == 0 {
		return
	}
	defer n.reasons.forget()
	var since time.Time // of the first refusal in a row
	refused := 0
	for turn := 0; ctx.Err() == nil; turn++ {
		n.mu.Lock()
		wasIn, stranger := n.wasIn, n.refused > 0
		n.mu.Unlock()
		if wasIn {
			return
		}
		if n.groups[0].member() && !stranger {
			job.Sleep(ctx, joinPause)
			continue
		}
		addr := addrs[turn%len(addrs)]
		err := n.joinThrough(ctx, addr)
		switch model.CodeOf(err) { //nolint:exhaustive // everything else is retried
		//mutant:removed-node-joins-again
		case "":
			n.mu.Lock()
			//mutant:old-refusals-count
			n.wasIn, n.refused = true, 0 // earlier refusals no longer count
			n.mu.Unlock()
			n.log.Info("joined the cluster; fetching its log", "through", addr)
			return
		case model.CodeConflict, model.CodeInvalid, model.CodeLimit:
			if refused++; refused == 1 {
				since = time.Now()
			}
			// A node that lost its disk is refused for as long as its lease may last.
			if errors.Is(err, errBeforeJoin) || refused >= joinRefusals && time.Since(since) > 2*(n.o.LeaseTTL+n.slack()) {
				fail(err)
				return
			}
		}
		if err != nil && ctx.Err() == nil {
			n.reasons.say(addr, reason(err))
		}
		job.Sleep(ctx, joinPause)
	}
}

// joinThrough asks the node at a peer address to admit this one.
func (n *Node) joinThrough(ctx context.Context, addr string) error {
	switch a, err := n.peers.status(ctx, addr, ""); {
	case err != nil: // the request to join gives the reason
	case a.Run == n.peers.run:
		return unavailable("this is the address of this node itself")
	case !a.Member:
		return unavailable("the node at this address does not belong to a cluster yet either")
	}
	if err := n.beforeJoin(ctx, addr); err != nil {
		return err
	}
	body := mustJSON(joinRequest{NodeID: n.o.NodeID, ServerID: string(n.self), PeerAddress: n.trans.Addr(), Groups: n.o.groupNames(), Level: n.o.Level, Drills: true})
	ctx, cancel := context.WithTimeout(ctx, 2*changeTimeout)
	defer cancel()
	_, err := n.trans.QueryAddr(ctx, addr, methodJoin, body)
	return err
}

// errBeforeJoin marks a refusal by Options.BeforeJoin, which a retry would not change.
var errBeforeJoin = errors.New("refused before joining")

func (n *Node) beforeJoin(ctx context.Context, member string) error {
	if n.o.BeforeJoin == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	err := n.o.BeforeJoin(ctx, member)
	if e, ok := errors.AsType[*model.Error](err); ok && (e.Code == model.CodeInvalid || e.Code == model.CodeConflict) {
		return e.WithCause(errors.Join(errBeforeJoin, e.Unwrap()))
	}
	return err
}

// servePing answers with the raft identity of this node.
func (n *Node) servePing(context.Context, string, []byte) ([]byte, error) { return []byte(n.self), nil }

// serveJoin admits a node, or forwards the request to the leader.
func (n *Node) serveJoin(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var r joinRequest
	if err := json.Unmarshal(body, &r); err != nil || !nodeIDPattern.MatchString(r.NodeID) || !strings.HasPrefix(r.ServerID, r.NodeID+".") || r.PeerAddress == "" {
		return nil, model.Errorf(model.CodeInvalid, "the request to join could not be read")
	}
	g := n.groups[0]
	if !g.IsLeader() {
		leader, err := g.otherLeader()
		if err != nil || r.Hops > 0 {
			return nil, errNoLeader
		}
		r.Hops++
		return n.trans.Query(ctx, leader, methodJoin, mustJSON(r))
	}
	if !slices.Equal(r.Groups, n.o.groupNames()) {
		return nil, model.Errorf(model.CodeInvalid, "the cluster has the raft groups %v and node %s has %v: give all nodes the same settings", n.o.groupNames(), r.NodeID, r.Groups)
	}
	if err := n.admitsLevel(r); err != nil {
		return nil, err
	}
	who, err := n.peers.ping(ctx, r.PeerAddress)
	if err != nil {
		return nil, model.Errorf(model.CodeInvalid, "node %s cannot be reached at %s: set --peer-advertise to an address that the other nodes can dial", r.NodeID, r.PeerAddress)
	}
	if string(who) != r.ServerID {
		return nil, model.Errorf(model.CodeInvalid, "the node at %[1]s is not %[2]s: set --peer-advertise of %[2]s to its own address", r.PeerAddress, r.NodeID)
	}
	return nil, g.changing(ctx, func() error { return g.admit(r) })
}

// changing runs f, which changes members, while no other change runs. f continues when
// ctx ends; its outcome is unknown then.
func (g *Group) changing(ctx context.Context, f func() error) error {
	select {
	case g.config <- struct{}{}:
	case <-ctx.Done():
		return unavailable("another membership change is in progress").WithCause(ctx.Err())
	}
	done := make(chan error, 1)
	started := g.n.tasks.spawn(func() {
		defer func() { <-g.config }()
		done <- f()
	})
	if !started {
		<-g.config
		return errStopping
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return errUnknownChange.WithCause(ctx.Err())
	}
}

var errUnknownChange = model.Errorf(model.CodeUnknownOutcome, "it is not known whether the membership change took effect: check the list of nodes")

// admit adds a server as a non-voter, after removing an earlier incarnation of the node.
func (g *Group) admit(r joinRequest) error {
	if old, ok := g.server(r.NodeID); ok {
		if string(old.ID) == r.ServerID { // certain once everything so far is committed
			return g.change(func() raft.Future { return g.raft.Barrier(changeTimeout) })
		}
		// INV cluster-remove-after-lease; also, a new node must not displace a live one.
		if len(g.n.reportsOf([]raft.Server{old}, time.Now())) > 0 {
			return model.Errorf(model.CodeConflict, "node id %s is in use by a node at %s: choose another --node-id, or stop that node first", r.NodeID, old.Address)
		}
		if g.n.mayHoldLease(r.NodeID) {
			return unavailable("node " + r.NodeID + " may still hold a lease from before it lost its data: it can join when that has expired")
		}
		g.log.Warn("a node came back with an empty data directory; removing its earlier membership", "node", r.NodeID, "old", old.ID, "new", r.ServerID)
		if err := g.change(func() raft.Future { return g.raft.RemoveServer(old.ID, 0, changeTimeout) }); err != nil {
			return err
		}
	}
	for _, s := range g.servers() {
		if string(s.Address) != r.PeerAddress {
			continue
		}
		// The new node has just answered there, so s is down or elsewhere.
		if err := g.readdress(s, placeholder(s.ID)); err != nil {
			return err
		}
	}
	if len(g.servers()) >= MaxMembers {
		return model.Errorf(model.CodeLimit, "the cluster has %d nodes, which is the limit: remove one first", MaxMembers)
	}
	g.log.Info("a node is joining", "node", r.NodeID, "address", r.PeerAddress)
	return g.change(func() raft.Future {
		return g.raft.AddNonvoter(raft.ServerID(r.ServerID), raft.ServerAddress(r.PeerAddress), 0, changeTimeout)
	})
}

// retire keeps a node from getting a lease until then, while it is being removed.
func (n *Node) retire(nodeID string, until time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.leaving[nodeID] = until
	maps.DeleteFunc(n.leaving, func(id string, _ time.Time) bool { return !n.leaves(id) })
}

// removeLimit bounds one attempt of RemoveNode; the node keeps its lease for part of it.
func (n *Node) removeLimit() time.Duration { return n.o.LeaderWait + n.o.LeaseTTL + 2*n.slack() }

func (n *Node) mayHoldLease(nodeID string) bool {
	for _, c := range n.Candidates() {
		if c.NodeID == nodeID {
			return !c.LeaseExpired
		}
	}
	return false
}

// change waits for a change of the configuration.
func (g *Group) change(request func() raft.Future) error {
	err := <-g.ask(request)
	switch {
	case err == nil:
		g.n.candidatesChanged()
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout):
		return errNotLeader.WithCause(err)
	default:
		return errUnknownChange.WithCause(err)
	}
}

// RemoveNode removes a node from the cluster when it has finished what is in flight and
// its lease has expired; it can be called on any node. Errors: CodeNotFound, CodeConflict
// when the rest would have no quorum, CodeUnavailable.
func (n *Node) RemoveNode(ctx context.Context, nodeID string) error {
	g, patience := n.groups[0], time.Now().Add(relieveLimit)
	for {
		err := g.until(ctx, n.removeLimit(), func() error {
			_, err := g.askLeader(ctx, n.trans.Call, methodRemove, []byte(nodeID), n.serveRemove)
			return err
		})
		if model.CodeOf(err) != model.CodeUnavailable || ctx.Err() != nil || n.tasks.ctx.Err() != nil || !n.leavesSoon(nodeID) || time.Now().After(patience) {
			return err
		}
	}
}

// leavesSoon reports whether a node is live and drained, so that it can be removed soon.
func (n *Node) leavesSoon(nodeID string) bool {
	return slices.ContainsFunc(n.Members(), func(m Member) bool { return m.NodeID == nodeID && m.Live && m.Drained })
}

func (n *Node) serveRemove(ctx context.Context, _ string, body []byte) ([]byte, error) {
	g := n.groups[0]
	if !g.IsLeader() {
		return nil, errNotLeader
	}
	return nil, g.changing(ctx, func() error { return g.expel(string(body)) })
}

// expel removes a server from the first group; the reconcilers of the other groups
// follow. A leader does not remove itself: it transfers leadership, and the caller asks
// the next one.
func (g *Group) expel(nodeID string) error {
	s, ok := g.server(nodeID)
	if !ok {
		return model.Errorf(model.CodeNotFound, "the cluster has no node %q", nodeID)
	}
	voters, live, working := 0, 0, 0
	servers := g.servers()
	for _, m := range g.n.leaderView(time.Now()) {
		if m.NodeID != nodeID && slices.ContainsFunc(servers, func(s raft.Server) bool { return nodeOf(s.ID) == m.NodeID && s.Suffrage == raft.Voter }) {
			voters++
			if m.Live {
				live++
			}
			if !m.Drained {
				working++
			}
		}
	}
	if s.Suffrage == raft.Voter && live < voters/2+1 && time.Since(g.n.leads(g.name, g.raft.CurrentTerm())) < g.n.o.LeaseTTL {
		return unavailable("the leader was just elected and does not know yet which nodes are live")
	}
	if s.Suffrage == raft.Voter && (voters == 0 || live < voters/2+1) {
		return model.Errorf(model.CodeConflict, "without node %s only %d of %d nodes would be live, which is not a quorum: first start the other nodes, or remove those that are down", nodeID, live, voters)
	}
	if s.Suffrage == raft.Voter && working == 0 {
		return model.Errorf(model.CodeConflict, "without node %s only drained nodes would be left, and none would deliver: end the drain of one first", nodeID)
	}
	if err := g.n.relieve(s); err != nil {
		return err
	}
	if err := g.n.releasedElsewhere(s.ID); err != nil {
		return err
	}
	if s.ID == g.self {
		if err := g.transfer(); err != nil {
			return err
		}
		return errNotLeader
	}
	// INV cluster-remove-after-lease: a server is removed only when it can hold no lease. The
	// next leader would not know of the lease and give the work to others at once.
	g.n.retire(nodeID, time.Now().Add(g.n.o.LeaderWait))
	if g.n.mayHoldLease(nodeID) {
		return unavailable("the node can be removed when its lease has expired")
	}
	g.log.Info("removing a node", "node", nodeID)
	// INV cluster-removed-node-ends: the node is told, and ends, once its removal is committed.
	g.n.retire(nodeID, time.Now().Add(math.MaxInt64))
	defer g.n.retire(nodeID, time.Time{})
	return g.change(func() raft.Future { return g.raft.RemoveServer(s.ID, 0, changeTimeout) })
}

// relieve returns nil when a live node has finished what is in flight: the nodes that
// take over its work would repeat it.
func (n *Node) relieve(s raft.Server) error {
	id := nodeOf(s.ID)
	members := n.leaderView(time.Now())
	i := slices.IndexFunc(members, func(m Member) bool { return m.NodeID == id })
	if s.Suffrage != raft.Voter || i < 0 || !members[i].Live || members[i].Draining {
		return nil
	}
	if !members[i].Drained {
		if err := n.drain(drainRequest{id, true}); err != nil {
			return err
		}
	}
	return unavailable("node " + id + " is being drained and still has requests in flight: try again in a few seconds, or end its drain to keep it")
}

// releasedElsewhere returns nil when the other groups keep working without a server
// that the first group is about to remove, even if it ends at once: it leads none of
// them, and the other members have their votes. Otherwise the error is CodeUnavailable,
// as what is missing comes by itself.
//
// INV cluster-remove-keeps-quorum: a node is taken out only when every group keeps a quorum.
func (n *Node) releasedElsewhere(id raft.ServerID) error {
	if err := n.knowsAllGroups(); err != nil {
		return err
	}
	want := n.groups[0].servers()
	for _, g := range n.open.all()[1:] {
		if leader, ok := g.Leader(); !ok {
			return unavailable("group " + g.name + " has no leader at the moment, so the node cannot be removed from it")
		} else if leader == nodeOf(id) {
			ctx, cancel := context.WithTimeout(n.tasks.ctx, changeTimeout)
			err := n.TransferLeadership(ctx, g.name)
			cancel()
			if err != nil && model.CodeOf(err) != model.CodeConflict {
				return errNotLeader.WithCause(err)
			}
			return unavailable("the node leads group " + g.name + " and has to transfer leadership first")
		}
		have := g.servers()
		for _, w := range want {
			if w.ID != id && w.Suffrage == raft.Voter && !votes(have, w.ID) {
				return unavailable("node " + nodeOf(w.ID) + " has no vote in group " + g.name + " yet")
			}
		}
	}
	return nil
}

// TransferLeadership transfers the leadership of the group to another node; it can be
// called on any node. Errors: CodeConflict when there is no other voter, CodeUnavailable.
func (n *Node) TransferLeadership(ctx context.Context, group string) error {
	g := n.Group(group)
	return g.untilLeader(ctx, func() error {
		_, err := g.askLeader(ctx, n.trans.Call, methodTransfer+g.name, nil, g.serveTransfer)
		return err
	})
}

func (g *Group) serveTransfer(context.Context, string, []byte) ([]byte, error) {
	return nil, g.transfer()
}

// HandOver transfers the leadership of every group that this node leads, if there is
// another voter. It is for a node that is stopping.
func (n *Node) HandOver(ctx context.Context) error {
	var errs []error
	for _, g := range n.open.all() {
		if !g.IsLeader() {
			continue
		}
		done := make(chan error, 1)
		n.tasks.spawn(func() { done <- g.transfer() })
		select {
		case err := <-done:
			if model.CodeOf(err) != model.CodeConflict {
				errs = append(errs, err)
			}
		case <-ctx.Done():
			errs = append(errs, context.Cause(ctx))
		}
	}
	return errors.Join(errs...)
}
