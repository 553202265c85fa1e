package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/transport"
)

// ErrRemoved is what Run returns when the cluster has removed this node.
var ErrRemoved = errors.New("this node was removed from the cluster; to join again, empty its data directory and start it with --join")

// removedFile in the data directory says when the node was removed, and its second
// line, if any, is the error of the next start.
const removedFile = "removed"

// Node is this node's part of the cluster. It is safe for concurrent use.
type Node struct {
	o       Options
	log     hclog.Logger
	self    raft.ServerID
	trans   *transport.Transport
	metrics *nodeMetrics
	groups  []*Group // of Options.Groups; the leader of the first leads the cluster
	known   bool     // this node belonged to a cluster when it was opened
	origin  Origin
	run     string // random, of this process

	open     atomic.Pointer[[]*Group] // groups, then the added ones
	opened   indexWaiter              // how many those are
	opening  chan struct{}            // a lock, held while groups are opened or stopped
	wasReady atomic.Bool

	founding founding
	reasons  reasons

	ctx    context.Context //nolint:containedctx // the life of the node, from Open to Close
	cancel context.CancelFunc
	life   sync.Mutex // of closed and background
	closed bool
	wg     sync.WaitGroup
	kick   chan struct{} // a report is due now
	broken chan error    // has a value when the node cannot go on

	drainMu  sync.Mutex // of setDrained; taken before mu
	clock    agreedClock
	where    whereabouts
	contacts contacts
	trips    trips
	memory   memory
	mu       sync.Mutex
	terms    map[string]leadership
	leaving  map[string]time.Time // until when a node gets no lease, as it is being removed
	heard    map[string]peer      // by node id
	levels   levels               // what this node had applied
	reports  uint64               // how many this process has made
	view     view                 // the leader's last member list
	grants   []grant              // leases that wait for the local state
	leaseEnd time.Time            // of the grants whose state this node has
	disabled error                // see disable
	draining bool                 // it is about to stop, and wants no work
	drained  bool                 // by an operator
	quiet    bool                 // it is drained and has nothing in flight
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

// Open starts the raft groups and the peer port. The node takes part in
// elections and answers peers at once; it reports, joins and does its duties
// only while Run runs.
func Open(ctx context.Context, o Options) (n *Node, err error) {
	if err := o.validate(); err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	incarnation := o.Incarnation
	if o.DataDir != "" {
		if err := wasRemoved(o.DataDir); err != nil {
			return nil, err
		}
	}
	if incarnation == "" {
		if incarnation, err = loadIncarnation(o.DataDir); err != nil {
			return nil, err
		}
	}
	n = &Node{
		o: o, log: o.Logger, self: serverID(o.NodeID, incarnation),
		terms: map[string]leadership{}, heard: map[string]peer{}, leaving: map[string]time.Time{},
		opening: make(chan struct{}, 1), run: rand.Text(), founding: newFounding(), reasons: newReasons(o.Logger),
		kick: make(chan struct{}, 1), broken: make(chan error, 1), changed: make(chan struct{}), memberCh: make(chan struct{}, 1),
	}
	n.contacts.log = n.log
	if n.drained, err = wasDrained(o.DataDir); err != nil {
		return nil, err
	}
	n.quiet = n.drained // it does nothing yet
	if n.origin, err = readOrigin(o.DataDir); err != nil {
		return nil, err
	}
	n.ctx, n.cancel = context.WithCancel(context.WithoutCancel(ctx))
	n.metrics = newMetrics(o.Registerer, n)
	opened := n // a return with an error has set n to nil
	defer func() {
		if err != nil {
			err = errors.Join(err, opened.Close())
			n = nil
		}
	}()
	names := make([]string, 0, len(o.Groups))
	for _, g := range o.Groups {
		names = append(names, g.Name)
	}
	n.trans, err = transport.Open(transport.Options{
		NodeID: o.NodeID, ServerID: string(n.self), Listen: o.PeerListen, Advertise: o.PeerAdvertise, Groups: names, TLS: o.TLS, Newcomer: o.Newcomer,
		Misdirected: n.misdirected, Unproven: n.unproven, Resolve: n.resolve, Network: o.Network, Logger: n.log.Named("peers"), Observe: n.metrics.call,
	})
	if err != nil {
		return nil, err
	}
	if err := n.stillCalled(); err != nil {
		return nil, err
	}
	for _, spec := range o.Groups {
		g, err := n.openGroup(spec, nil)
		if err != nil {
			return nil, err
		}
		n.groups = append(n.groups, g)
		n.list(g)
	}
	if err := n.openAdded(); err != nil {
		return nil, err
	}
	n.known = len(n.groups[0].servers()) > 0
	// Only a vote proves it: the entry that adds a server may be lost with its
	// leader, but it gets its vote only after that entry is committed.
	n.wasIn = votes(n.groups[0].servers(), n.self)
	if !n.known && !o.Bootstrap && len(o.Join) == 0 {
		return nil, errors.New("this data directory belongs to no cluster: start the first node with --bootstrap and the others with --join ADDRESS")
	}
	n.Handle(methodReport, n.serveReport)
	n.Handle(methodPing, n.servePing)
	n.Handle(methodJoin, n.serveJoin)
	n.Handle(methodRemove, n.serveRemove)
	n.Handle(methodDrain, n.serveDrain)
	n.Handle(methodDrainSelf, n.serveDrainSelf)
	n.Handle(methodFound, n.serveFound)
	n.Handle(methodStanding, n.serveStanding)
	n.Handle(methodSeats, n.serveSeats)
	n.Handle(methodSpread, n.serveSpread)
	n.identify(ctx)
	n.background(n.resolveFounding)
	n.remember()
	return n, nil
}

// Run reports to the leaders, joins the cluster if asked to, and runs the duties of
// the groups that this node leads, until ctx ends (then it returns nil) or the node
// cannot go on: ErrRemoved, ErrSuperseded, ErrPutBack, ErrLogFailed, or a refusal to
// join.
func (n *Node) Run(ctx context.Context) error {
	whole := ctx
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if n.isDisabled() {
		cancel(errDisabled)
	}
	var wg sync.WaitGroup
	wg.Go(func() { n.runGroups(ctx) })
	wg.Go(func() { n.balance(ctx) })
	wg.Go(func() {
		select {
		case err := <-n.broken:
			cancel(err)
		case <-ctx.Done():
		}
	})
	wg.Go(func() { n.report(ctx, cancel) })
	wg.Go(func() { n.join(ctx, cancel) })
	wg.Go(func() { n.watchSuccessor(ctx) })
	wg.Go(func() { n.watchIdentity(ctx, cancel) })
	wg.Go(func() { n.watchSize(ctx) })
	wg.Wait()
	cause := context.Cause(ctx)
	if errors.Is(cause, errDisabled) { // the process stays up and says why in readiness
		<-whole.Done()
		return nil
	}
	if !errors.Is(cause, context.Canceled) && !errors.Is(cause, context.DeadlineExceeded) {
		return cause
	}
	return nil
}

// Close stops the groups and the peer port and waits for their goroutines. It does
// not transfer leadership; see Drain and TransferLeadership.
func (n *Node) Close() error {
	n.life.Lock()
	if n.closed {
		n.life.Unlock()
		return nil
	}
	n.closed = true
	n.life.Unlock()
	n.cancel()
	var errs []error
	for _, g := range slices.Backward(n.final()) {
		errs = append(errs, g.close())
	}
	if n.trans != nil {
		errs = append(errs, n.trans.Close())
	}
	n.wg.Wait()
	return errors.Join(errs...)
}

// background runs f unless the node is closed; Close waits for it.
func (n *Node) background(f func()) bool {
	n.life.Lock()
	defer n.life.Unlock()
	if n.closed {
		return false
	}
	n.wg.Go(f)
	return true
}

// Group returns the group of that name. It panics if no such group is open; for added
// groups see AwaitGroup.
func (n *Node) Group(name string) *Group {
	if g := n.find(name); g != nil {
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
			addr := n.whereIs(s)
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
		sleep(ctx, lastRetry)
	}
}

// Ready returns nil when this node knows the leader of every group, has applied what was
// committed when it started, and the other members count it as a voter in every group, at
// its address. Until they have done so once, it asks them.
func (n *Node) Ready(ctx context.Context) error {
	if err := n.serves(); err != nil {
		return err
	}
	return n.seated(ctx)
}

// serves is Ready without the votes. It is enough to ask for a lease.
func (n *Node) serves() error {
	if err := n.fault(); err != nil {
		return err
	}
	for _, g := range n.all() {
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
	n.wasReady.Store(true)
	return nil
}
