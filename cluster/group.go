package cluster

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/stepdown"
	"example.com/belfry/cluster/internal/watermark"
	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cluster/transport"
	"example.com/belfry/fsm/model"
)

// Group is one raft group on this node. It is safe for concurrent use.
type Group struct {
	name        string
	spec        GroupSpec
	n           *Node
	first       *Group // of the node; it may be this one
	log         hclog.Logger
	self        raft.ServerID
	selfAddr    raft.ServerAddress // see ServerAddr
	raft        *raft.Raft
	machine     *machine
	acks        *acks
	support     support
	gate        gate // of proposals to the local raft
	answered    answered
	leaderState stepdown.LeaderState
	// clockTransfer rate-limits the leadership transfers because of this node's clock, and clockTold
	// the log line about the clocks of other nodes.
	clockTransfer, clockTold seldom
	stamp                    func(cmd []byte) (time.Time, bool) // see GroupSpec.Stamp
	writes                   pace                               // of its log
	stores                   raftstore.Stores
	tracker                  *logTracker
	trans                    *raft.NetworkTransport
	metrics                  *groupMetrics

	// barrier is the last term of which this node, as its leader, has applied
	// every entry of earlier terms.
	barrier     atomic.Uint64
	caughtUp    atomic.Bool
	hints       *hints
	inbox       *inbox
	leaderReads rounds
	reads       rounds
	lastCommand lastCommand
	// config is a lock, held while it has a value: it serializes this leader's
	// membership changes.
	config chan struct{}
	// started: raft may be asked for its configuration.
	started atomic.Bool
	// listed: Node.open includes it, so the rollbackGuard covers its log.
	listed atomic.Bool
	// voteConfirmed: see voteCheck.
	voteConfirmed atomic.Bool
	// late: it was added after this node had become ready.
	late bool

	asked sync.WaitGroup // requests to raft that are not answered yet

	mu      sync.Mutex
	changed chan struct{} // closed and replaced when the leader may have changed
	duties  []Duty
	closing bool // raft gets no more requests
	dialled map[raft.ServerID]raft.ServerAddress
}

var (
	errNotLeader = unavailable("this node is not the leader")
	errNoQuorum  = unavailable("a quorum of the cluster is not reachable")
	errNoLeader  = unavailable("no leader is known")
	errStopping  = unavailable("this node is stopping")
)

func unavailable(text string) *model.Error {
	return &model.Error{Code: model.CodeUnavailable, Message: text, RetryAfter: 1}
}

// openGroup starts a group. Only added groups have founders.
func (n *Node) openGroup(spec GroupSpec, founders []model.Founder) (g *Group, err error) {
	log := n.log.Named(spec.Name)
	g = &Group{
		name: spec.Name, spec: spec, duties: slices.Clone(spec.Duties), late: n.wasReady.Load(),
		n: n, log: log, self: n.self, acks: newAcks(), changed: make(chan struct{}), config: make(chan struct{}, 1), dialled: map[raft.ServerID]raft.ServerAddress{},
		machine: newMachine(spec.FSM), metrics: n.metrics.group(spec.Name), stamp: spec.Stamp,
	}
	g.first = g
	if len(n.groups) > 0 {
		g.first = n.groups[0]
	} else {
		n.discovery.group = g
		g.machine.finished = func(last uint64, took time.Duration) { n.awaitSlower(last, took) }
	}
	g.leaderReads.run, g.reads.run = g.leaderRead, g.read
	g.support.at = time.Now()
	g.hints = newHints(g)
	g.machine.committed = g.hints.committed
	if n.o.Stores != nil {
		g.stores, err = n.o.Stores(spec.Name)
	} else {
		g.stores, err = raftstore.Open(raftstore.Options{Dir: filepath.Join(n.o.DataDir, "raft", spec.Name), Log: spec.Log, SegmentBytes: spec.SegmentBytes, PagesChecked: spec.PagesChecked, Logger: log})
	}
	if err != nil {
		return nil, fmt.Errorf("raft group %s: %w", spec.Name, err)
	}
	opened := g // a return with an error has set g to nil
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("raft group %s: %w", spec.Name, err), opened.close())
			g = nil
		}
	}()
	g.tracker = &logTracker{group: g, self: g.self, log: log}
	if g.tracker.marks, err = watermark.Open(g.stores.Notes); err != nil {
		return nil, err
	}
	g.stores.Log = &watermark.PeakLog{LogStore: g.stores.Log, Record: g.tracker.recordPeak}
	//mutant:written-after-a-failure
	g.stores.Log = &slowLog{LogStore: raftstore.NewFailStopLog(g.stores.Log, g.logFailed), writes: &g.writes}
	conf := raft.DefaultConfig()
	conf.LocalID = g.self
	conf.HeartbeatTimeout, conf.ElectionTimeout = n.o.HeartbeatTimeout, n.o.ElectionTimeout
	conf.LeaderLeaseTimeout = n.o.HeartbeatTimeout
	conf.CommitTimeout = n.o.CommitTimeout
	conf.MaxAppendEntries, conf.BatchApplyCh = spec.MaxAppend, true
	conf.SnapshotThreshold, conf.SnapshotInterval, conf.TrailingLogs = spec.SnapshotThreshold, spec.SnapshotInterval, spec.TrailingLogs
	conf.Logger = raftLogger{log.Named("raft")}
	conf.NoLegacyTelemetry = true
	conf.ShutdownOnRemove = false // Run ends with ErrRemoved
	if conf.NoSnapshotRestoreOnStart, err = skipRestore(spec.FSM, g.stores); err != nil {
		return nil, err
	}
	g.machine.restored = func() {
		if err := dropSuperseded(opened.stores.Log, opened.stores.Snapshots); err != nil {
			n.tasks.fail(fmt.Errorf("raft group %s: delete the entries that a snapshot replaced: %w", spec.Name, err))
		}
	}
	g.machine.restored() // the last process may have ended just before it
	if err := g.writeFounders(founders); err != nil {
		return nil, err
	}
	stream, err := n.trans.Raft(spec.Name)
	if err != nil {
		return nil, err
	}
	g.selfAddr = raft.ServerAddress(transport.RaftAddress(string(g.self), stream.Addr().String()))
	g.trans = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: stream, MaxPool: 3, Timeout: rpcTimeout(n.o.HeartbeatTimeout), Logger: raftLogger{log.Named("net")}, MsgpackUseNewTimeFormat: true,
		ServerAddressProvider: g,
	})
	g.inbox = newInbox(g, g.trans.Consumer())
	trans := &ackTransport{g.trans, g.acks, g, g.inbox}
	snapshots := g.stores.Snapshots
	if spec.Flush != nil {
		g.machine.flush = spec.Flush
		snapshots = &markStore{SnapshotStore: snapshots, whole: g.wholeSnapshot}
	}
	if g.raft, err = raft.NewRaft(conf, g.machine, g.stores.Log, remedyStable{g.stores.Stable, n.o.Remedy}, snapshots, trans); err != nil {
		if why := g.machine.restoreErr; why != nil {
			err = fmt.Errorf("%w: %w", err, why)
		}
		return nil, raftstore.Damaged("start raft", err)
	}
	g.started.Store(true)
	g.voteConfirmed.Store(g.votesAtOwnAddress()) // from an earlier start, or as a founder
	g.raft.RegisterObserver(raft.NewObserver(nil, false, func(*raft.Observation) bool {
		g.notify()
		return false
	}))
	n.metrics.watch(g)
	return g, nil
}

// bootstrap makes this node the only member of the group.
func (g *Group) bootstrap() error {
	first := raft.Configuration{Servers: []raft.Server{{ID: g.self, Address: g.trans.LocalAddr()}}}
	if err := <-g.ask(func() raft.Future { return g.raft.BootstrapCluster(first) }); err != nil {
		return fmt.Errorf("create raft group %s: %w", g.name, err)
	}
	return nil
}

// logFailed has Run end, as this node cannot store entries any more.
func (g *Group) logFailed(err error) {
	g.log.Error("cannot write the raft log; this node is stopping", "error", err)
	g.n.tasks.fail(fmt.Errorf("raft group %s: %w", g.name, err))
}

// ServerAddr makes raft dial a server by its identity and not only by its
// address; see transport.RaftAddress. It is for raft.
func (g *Group) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	if id == g.self { // raft asks for it with every answer, also before this node is a member
		return g.selfAddr, nil
	}
	var addr string
	// The configuration of the first group is the first to have a new address.
	if s, ok := serverIn(g.first.servers(), id); ok {
		addr = g.n.discovery.address(s)
	} else if s, ok := serverIn(g.servers(), id); ok {
		addr = g.n.discovery.address(s)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if addr != "" {
		g.dialled[id] = raft.ServerAddress(addr)
	}
	// A server that was taken out is still sent the entry that says so.
	if addr, ok := g.dialled[id]; ok {
		return raft.ServerAddress(transport.RaftAddress(string(id), string(addr))), nil
	}
	// Raft then uses the plain address, which the transport refuses.
	return "", fmt.Errorf("the address of server %s is not known", id)
}

// rpcTimeout bounds one raft request. It is above the election timeout, so that a
// node with a slow disk does not count as dead.
func rpcTimeout(heartbeat time.Duration) time.Duration { return max(2*time.Second, 4*heartbeat) }

// stop ends this node's part in the group; its state can still be read.
func (g *Group) stop() error {
	g.mu.Lock()
	g.closing = true
	g.mu.Unlock()
	g.awaitAnswers()
	return g.raft.Shutdown().Error()
}

// close ends what openGroup opened, in the reverse order.
func (g *Group) close() error {
	var errs []error
	if g.raft != nil {
		errs = append(errs, g.stop())
	}
	if g.trans != nil {
		g.trans.CloseStreams()
		errs = append(errs, g.trans.Close())
	}
	if g.inbox != nil {
		g.inbox.close()
		g.inbox = nil
	}
	if g.stores.Close != nil {
		errs = append(errs, g.stores.Close())
		g.stores.Close = nil
	}
	return errors.Join(errs...)
}

// awaitAnswers waits for the pending requests to raft. A leader whose followers are up
// but cannot write would not answer as long as it leads, so it is disconnected from
// them after two leader leases.
func (g *Group) awaitAnswers() {
	done := make(chan struct{})
	go func() {
		defer close(done)
		g.asked.Wait()
	}()
	select {
	case <-done:
	case <-time.After(2 * g.n.o.HeartbeatTimeout):
		_ = g.trans.Close() // again in close, where errors count
		g.trans.CloseStreams()
		<-done
	}
}

func (g *Group) notify() {
	g.mu.Lock()
	defer g.mu.Unlock()
	close(g.changed)
	g.changed = make(chan struct{})
}

// LeaderChanged returns a channel that closes when the leader or the role of
// this node may have changed. Take it before looking.
func (g *Group) LeaderChanged() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.changed
}

// Name is the name of the group.
func (g *Group) Name() string { return g.name }

// Leader returns the leader that this node knows.
func (g *Group) Leader() (nodeID string, ok bool) {
	_, id := g.raft.LeaderWithID()
	return nodeOf(id), id != ""
}

// IsLeader reports whether this node believes that it leads. It may be wrong for as
// long as the heartbeat timeout; only Linearize is certain.
func (g *Group) IsLeader() bool { return g.raft.State() == raft.Leader }

// Term is the current raft term.
func (g *Group) Term() uint64 { return g.raft.CurrentTerm() }

// AppliedIndex is the index of the last command the local state has.
func (g *Group) AppliedIndex() uint64 { return g.machine.applied.index() }

// WaitApplied returns when the local state has the command at index, or the
// error of ctx, or CodeUnavailable when the node is closed. index must be one
// that Propose returned.
func (g *Group) WaitApplied(ctx context.Context, index uint64) error {
	if g.AppliedIndex() >= index {
		return nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(g.n.tasks.ctx, func() { cancel(errStopping) })()
	return g.machine.applied.wait(ctx, index)
}

// keepUp is WaitApplied for LeaderWait at most: a node that is cut off may not
// have the index for a long time.
func (g *Group) keepUp(ctx context.Context, index uint64) error {
	if g.AppliedIndex() >= index { // as on every leader
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, g.n.o.LeaderWait)
	defer cancel()
	return g.WaitApplied(ctx, index)
}

// servers returns the latest configuration of the group.
func (g *Group) servers() []raft.Server {
	if !g.started.Load() {
		return nil
	}
	f := g.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return f.Configuration().Servers
}

func (g *Group) server(nodeID string) (raft.Server, bool) {
	for _, s := range g.servers() {
		if nodeOf(s.ID) == nodeID {
			return s, true
		}
	}
	return raft.Server{}, false
}

// lastPosition returns the end of this node's log, or of its snapshot.
func (g *Group) lastPosition() watermark.Position {
	if !g.started.Load() { // raft may ask for votes before NewRaft has returned
		return watermark.Position{}
	}
	stats := g.raft.Stats()
	end := func(of string) (p watermark.Position) {
		var termErr, indexErr error
		p.Term, termErr = strconv.ParseUint(stats[of+"_term"], 10, 64)
		p.Index, indexErr = strconv.ParseUint(stats[of+"_index"], 10, 64)
		if err := errors.Join(termErr, indexErr); err != nil { // raft writes numbers
			panic(err)
		}
		return p
	}
	return watermark.Max(end("last_log"), end("last_snapshot"))
}

// Snapshot takes a snapshot now, if there is anything new.
func (g *Group) Snapshot() error {
	if err := <-g.ask(func() raft.Future { return g.raft.Snapshot() }); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return fmt.Errorf("snapshot of group %s: %w", g.name, err)
	}
	return nil
}

// wholeSnapshot takes a snapshot that is not a mark. It is for the leader.
func (g *Group) wholeSnapshot() error {
	g.machine.wanted.Add(1)
	defer g.machine.wanted.Add(-1)
	// Raft takes none before the state machine has seen an entry of this life,
	// and the latest change of the members.
	if err := <-g.ask(func() raft.Future { return g.raft.Barrier(g.n.o.LeaderWait) }); err != nil {
		return err
	}
	return <-g.ask(func() raft.Future { return g.raft.Snapshot() })
}

// Members is how many servers the group has, as this node knows it.
func (g *Group) Members() int { return len(g.servers()) }

// member reports whether this incarnation belongs to the group.
func (g *Group) member() bool {
	s, ok := g.server(g.n.o.NodeID)
	return ok && s.ID == g.self
}

// passBarrier waits until everything of earlier terms is applied. It must precede the
// first read of a term and every duty.
func (g *Group) passBarrier(ctx context.Context, term uint64) error {
	if g.barrier.Load() == term {
		return nil
	}
	if err := g.wait(ctx, func() raft.Future { return g.raft.Barrier(g.n.o.LeaderWait) }); err != nil {
		return errNotLeader.WithCause(err)
	}
	if g.raft.CurrentTerm() != term {
		return errNotLeader
	}
	g.barrier.Store(term)
	return nil
}

// enter counts a call into raft in asked, unless the group is closing.
func (g *Group) enter() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.closing {
		g.asked.Add(1)
	}
	return !g.closing
}

// ask sends a request to raft and delivers its answer. Raft never answers requests
// that are queued when it shuts down, so close waits for the answers first: they take
// no longer than the leader lease.
func (g *Group) ask(request func() raft.Future) <-chan error {
	done := make(chan error, 1)
	if !g.enter() {
		done <- raft.ErrNotLeader
		return done
	}
	f := request()
	go func() {
		defer g.asked.Done()
		done <- f.Error()
	}()
	return done
}

// wait asks raft and waits for the answer or ctx.
func (g *Group) wait(ctx context.Context, request func() raft.Future) error {
	select {
	case err := <-g.ask(request):
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
