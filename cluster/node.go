package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/clock"
	"example.com/belfry/cluster/transport"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
)

// ErrRemoved is what Run returns when the cluster has removed this node.
var ErrRemoved = errors.New("this node was removed from the cluster; to join again, " + datafile.AdviceRejoin)

// Node is this node's part of the cluster. It is safe for concurrent use.
type Node struct {
	o        Options
	log      hclog.Logger
	self     raft.ServerID
	trans    *transport.Transport
	metrics  *nodeMetrics
	groups   []*Group // of Options.Groups; the leader of the first leads the cluster
	open     groupSet // groups, then the added ones
	origin   Origin
	markers  markers
	reasons  reasons
	tasks    tasks
	wasReady atomic.Bool
	kick     chan struct{} // a report is due now

	peers     peerClient
	boot      bootstrapper
	discovery discovery
	rollback  rollbackGuard
	identity  identityCheck
	votes     voteCheck
	clock     clock.Clock
	clockFile clock.File
	contacts  contacts
	trips     trips

	drainMu         sync.Mutex // of setDrained; taken before mu
	mu              sync.Mutex
	terms           map[string]leadership
	leaving         map[string]time.Time // until when a node gets no lease, as it is being removed
	heard           map[string]peer      // by node id
	levels          levels               // what this node had applied
	reports         uint64               // how many this process has made
	view            view                 // the leader's last member list
	grants          []grant              // leases that wait for the local state
	leaseEnd        time.Time            // of the grants whose state this node has
	appliedLeaseEnd time.Time            // see appliedLeaseUntil
	finished        uint64               // see nodeReport.Finished
	freshEnd        time.Time            // until when its leases make this node Fresh
	slow            slowReplies          // to this node's reports
	draining        bool                 // it is about to stop, and wants no work
	drained         bool                 // by an operator
	quiet           bool                 // it is drained and has nothing in flight
	// endQuiesce cancels Options.Quiesce; nil: it is not running.
	endQuiesce context.CancelFunc
	successor  string        // which cluster was recovered from this one; empty: none
	refused    int           // answers in a row that say this node is not a member
	wasIn      bool          // this node has certainly been a member
	changed    chan struct{} // closed and replaced when view changes
	memberCh   chan struct{} // has a value when the candidates may have changed
}

// leadership is a term that this node leads, and when it first noticed.
type leadership struct {
	term   uint64
	since  time.Time
	voters []raft.ServerID // of the first group, at that moment
}

// newNode connects the parts of a node. Open adds the transport and the groups.
func newNode(o Options, self raft.ServerID) *Node {
	n := &Node{
		o: o, log: o.Logger, self: self, markers: markers(o.DataDir), reasons: newReasons(o.Logger),
		open: groupSet{opening: make(chan struct{}, 1)}, tasks: tasks{failed: make(chan error, 1)},
		peers: peerClient{self: self, run: rand.Text()}, clock: clock.Clock{Wall: o.WallClock}, contacts: contacts{log: o.Logger},
		terms: map[string]leadership{}, heard: map[string]peer{}, leaving: map[string]time.Time{},
		kick: make(chan struct{}, 1), changed: make(chan struct{}), memberCh: make(chan struct{}, 1),
	}
	n.boot = bootstrapper{
		o: o, peers: &n.peers, tasks: &n.tasks, reasons: &n.reasons, markers: n.markers,
		decided: make(chan struct{}), called: make(chan caller, 1), rejected: make(chan struct{}, 1), claims: map[string]receivedClaim{},
	}
	n.discovery = discovery{
		log: o.Logger, join: o.Join, timeout: o.LeaseTTL, peers: &n.peers, tasks: &n.tasks,
		probed: map[string]time.Time{}, answered: map[raft.ServerID]time.Time{},
	}
	n.rollback = rollbackGuard{
		log: o.Logger, timeout: o.LeaseTTL, peers: &n.peers, tasks: &n.tasks,
		logs: n.open.trackers, address: n.discovery.address, ownReport: n.ownReport,
	}
	n.identity = identityCheck{o: o, peers: &n.peers, groups: &n.open}
	n.votes = voteCheck{peers: &n.peers, groups: &n.open, members: n.Members}
	return n
}

// Open starts the raft groups and the peer port. The node takes part in
// elections and answers peers at once; it reports, joins and does its duties
// only while Run runs.
func Open(ctx context.Context, o Options) (n *Node, err error) {
	simulated := o.WallClock != nil || o.Network != nil // its time is not the machine's
	if err := o.validate(); err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	incarnation := o.Incarnation
	if o.DataDir != "" {
		if err := cmp.Or(markers(o.DataDir).checkRemoved(), markers(o.DataDir).checkPutBack()); err != nil {
			return nil, err
		}
	}
	if incarnation == "" {
		if incarnation, err = loadIncarnation(o.DataDir); err != nil {
			return nil, err
		}
	}
	n = newNode(o, serverID(o.NodeID, incarnation))
	if n.drained, err = n.markers.exists(drainedFile); err != nil {
		return nil, fmt.Errorf("check whether the node is drained: %w", err)
	}
	n.quiet = n.drained // it does nothing yet
	if n.origin, err = readOrigin(o.DataDir); err != nil {
		return nil, err
	}
	n.boot.recovered = len(n.origin.Servers) > 0 || o.Identity().Drill // a drill runs beside its original
	if o.DataDir != "" && !simulated {
		n.clockFile = n.clock.Resume(filepath.Join(o.DataDir, clockFile), clock.MachineBoot())
		n.saveClock()
	}
	n.tasks.start(ctx)
	n.metrics = newMetrics(o.Registerer, n)
	opened := n // a return with an error has set n to nil
	defer func() {
		if err != nil {
			err = errors.Join(err, opened.Close())
			n = nil
		}
	}()
	n.trans, err = transport.Open(transport.Options{
		NodeID: o.NodeID, ServerID: string(n.self), Listen: o.PeerListen, Advertise: o.PeerAdvertise, Groups: o.groupNames(), TLS: o.TLS, Newcomer: o.Newcomer,
		Misdirected: n.boot.misdirected, Unproven: n.boot.handshakeFailed, Resolve: n.resolve, Network: o.Network, Logger: n.log.Named("peers"), Observe: n.metrics.call,
		Cluster: func() string { return o.Identity().ID },
	})
	if err != nil {
		return nil, err
	}
	n.peers.trans = n.trans
	if err := n.boot.checkConflict(); err != nil {
		return nil, err
	}
	for _, spec := range o.Groups {
		g, err := n.openGroup(spec, nil)
		if err != nil {
			return nil, err
		}
		n.groups, n.boot.groups = append(n.groups, g), append(n.boot.groups, g)
		n.list(g)
	}
	if err := n.openAdded(); err != nil {
		return nil, err
	}
	member := len(n.groups[0].servers()) > 0
	// Only a vote proves it: the entry that adds a server may be lost with its
	// leader, but it gets its vote only after that entry is committed.
	n.wasIn = votes(n.groups[0].servers(), n.self)
	if !member && !o.Bootstrap && len(o.Join) == 0 {
		return nil, errors.New("this data directory does not belong to a cluster: to join one, " + datafile.AdviceJoin + ". " + datafile.AdviceNoCluster)
	}
	n.Handle(methodReport, n.identity.unlessDisabled(n.serveReport))
	n.Handle(methodPing, n.identity.unlessDisabled(n.servePing))
	n.Handle(methodJoin, n.serveJoin)
	n.Handle(methodRemove, n.serveRemove)
	n.Handle(methodDrain, n.serveDrain)
	n.Handle(methodDrainSelf, n.serveDrainSelf)
	n.Handle(methodFound, n.serveFound)
	n.Handle(methodStatus, n.boot.serveStatus)
	n.Handle(methodVotes, n.votes.serve)
	n.Handle(methodSpread, n.serveSpread)
	n.identity.atStart(ctx)
	n.tasks.spawn(func() { n.boot.run(n.tasks.ctx, member, n.identity.isDisabled()) })
	n.rollback.start(!member)
	return n, nil
}

// Founder waits until it is decided whether this node created its cluster, now or at
// an earlier start, or joins one that others created.
func (n *Node) Founder(ctx context.Context) (bool, error) { return n.boot.wait(ctx) }

// Run reports to the leaders, joins the cluster if asked to, and runs the duties of
// the groups that this node leads, until ctx ends (then it returns nil) or the node
// cannot go on: ErrRemoved, ErrSuperseded, ErrPutBack, raftstore.ErrLogFailed, or a refusal to
// join.
func (n *Node) Run(ctx context.Context) error {
	whole := ctx
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if n.identity.isDisabled() {
		cancel(errDisabled)
	}
	var wg sync.WaitGroup
	wg.Go(func() { n.runGroups(ctx) })
	wg.Go(func() {
		if n.awaitStart(ctx) {
			n.reportNow()
		}
	})
	wg.Go(func() { n.balance(ctx) })
	wg.Go(func() {
		select {
		case err := <-n.tasks.failed:
			cancel(err)
		case <-ctx.Done():
		}
	})
	wg.Go(func() { n.report(ctx, cancel) })
	wg.Go(func() { n.join(ctx, cancel) })
	wg.Go(func() { n.watchSuccessor(ctx) })
	wg.Go(func() { n.identity.watch(ctx, cancel) })
	wg.Go(func() { n.watchSize(ctx) })
	wg.Wait()
	cause := context.Cause(ctx)
	if errors.Is(cause, errDisabled) { // the process stays up and says why in readiness
		<-whole.Done()
		return nil
	}
	if errors.Is(cause, ErrPutBack) {
		return errors.Join(cause, n.markers.write(putBackFile, timestamp()))
	}
	if !errors.Is(cause, context.Canceled) && !errors.Is(cause, context.DeadlineExceeded) {
		return cause
	}
	return nil
}

// Close stops the groups and the peer port and waits for their goroutines. It does
// not transfer leadership; see Drain and TransferLeadership.
func (n *Node) Close() error {
	if !n.tasks.stop() {
		return nil
	}
	var errs []error
	for _, g := range slices.Backward(n.open.final()) {
		errs = append(errs, g.close())
	}
	if n.trans != nil {
		errs = append(errs, n.trans.Close())
	}
	n.tasks.wg.Wait()
	return errors.Join(errs...)
}

// Group returns the group of that name. It panics if no such group is open; for added
// groups see AwaitGroup.
func (n *Node) Group(name string) *Group {
	if g := n.open.find(name); g != nil {
		return g
	}
	panic("cluster: no raft group " + name)
}

// NodeID is the id of this node.
func (n *Node) NodeID() string { return n.o.NodeID }

// PeerAddr is the address that peers use.
func (n *Node) PeerAddr() string { return n.trans.Addr() }

// Caller calls other nodes.
func (n *Node) Caller() transport.Caller { return n.trans }

// UseCredentials has every further connection with a peer work with c. No open
// connection ends.
func (n *Node) UseCredentials(c *transport.Credentials) { n.trans.UseCredentials(c) }

// AskAddress calls a method of the node at a peer address, for a node that is not a
// member yet and knows no ids. The method may run twice; errors are those of
// transport.Caller.
func (n *Node) AskAddress(ctx context.Context, addr, method string, body []byte) (reply []byte, err error) {
	return n.trans.QueryAddr(ctx, addr, method, body)
}

// Handle registers a peer method. Names of this package hold a slash or are
// among report, ping, standing, seats, spread, found, join, remove, drain and drain.self.
func (n *Node) Handle(method string, h transport.Handler) { n.trans.Handle(method, h) }

// resolve returns the peer address of a node: from the raft configuration, or from
// the leader's member list.
func (n *Node) resolve(nodeID string) (string, bool) {
	for _, g := range n.groups {
		if s, ok := g.server(nodeID); ok {
			addr := n.discovery.address(s)
			return addr, addr != ""
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if p, ok := n.heard[nodeID]; ok {
		return p.report.PeerAddress, true
	}
	for _, m := range n.view.members {
		if m.NodeID == nodeID {
			return m.PeerAddress, true
		}
	}
	return "", false
}

// catchUp marks the group as caught up once local state has what was
// committed before the start of this node.
func (g *Group) catchUp(ctx context.Context) {
	for ctx.Err() == nil {
		// A current first group says which others there are to catch up with.
		if g.Linearize(ctx) == nil && (g != g.first || g.n.hasAdded()) {
			g.caughtUp.Store(true)
			g.log.Debug("caught up with the group", "index", g.AppliedIndex())
			g.n.reportNow()
			return
		}
		job.Sleep(ctx, lastRetry)
	}
}

func (g *Group) isCaughtUp() bool { return g.caughtUp.Load() }

// catchUpAgain is for a group whose data were rolled back while the node ran.
func (g *Group) catchUpAgain() {
	g.caughtUp.Store(false)
	g.n.tasks.spawn(func() { g.catchUp(g.n.tasks.ctx) })
}

// Ready returns nil when this node knows the leader of every group, has applied what was
// committed when it started, and the other members count it as a voter in every group, at
// its address. Until they have done so once, it asks them.
func (n *Node) Ready(ctx context.Context) error {
	if err := n.serves(); err != nil {
		return err
	}
	return n.votes.confirm(ctx)
}

// serves is Ready without the votes. It is enough to ask for a lease.
func (n *Node) serves() error {
	if err := n.peers.disabled.Load(); err != nil {
		return err
	}
	for _, g := range n.open.all() {
		switch _, ok := g.Leader(); {
		case g.late && !g.caughtUp.Load(): // or all nodes would lose their leases during its first election
		case !g.member():
			return n.reasons.wrap(fmt.Errorf("this node is not a member of group %s yet", g.name))
		case !ok:
			return fmt.Errorf("group %s has no leader", g.name)
		case !g.caughtUp.Load():
			return fmt.Errorf("this node is still catching up with group %s", g.name)
		}
	}
	if !n.hasStarted() {
		return ErrStarting
	}
	n.wasReady.Store(true)
	return nil
}
