package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/chaos/history"
	"example.com/belfry/cluster"
	"example.com/belfry/cluster/clustertest"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/destination"
	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/event"
	nodehistory "example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/observe"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/publish"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/dispatch/tail"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// sim is a whole cluster in virtual time: raft groups, stores, index,
// publishers, dispatchers and the duty of the partitions are the real ones;
// wires, disks of raft, clocks and webhooks are not.
type sim struct {
	*clustertest.Cluster

	t    *testing.T
	seed uint64
	ring *seal.Ring
	log  hclog.Logger

	whole *simWhole // nil: the nodes are wired by hand

	history  *simHistory
	inside   *insider
	webhooks *simWebhooks
	timed    atomic.Pointer[simStopwatch] // gets the requests instead of webhooks
	handover atomic.Pointer[simHandover]  // likewise

	nodes map[string]*simNode
	ids   []string
	load  *simLoad
	knobs simKnobs
	clock map[string]*atomic.Int64 // by how much, in ns, a node's wall clock is off

	rounds int
	// growth is the number of event groups that is asked for as each round begins.
	growth []int
	begin  time.Time
	did    []string // what was done, with its time

	mu      sync.Mutex
	newest  model.PartitionTable // that any node has applied
	moved   [model.Partitions]time.Time
	crashes int // of any node
	aborts  int // of these, by a disk that failed
	clocks  int // how often a clock was set

	clocksBefore int // until the last round
	faults       int // rounds with a fault
}

// simKnobs are what a seed decides of the cluster and of the load.
type simKnobs struct {
	heartbeat, lease    time.Duration
	threshold, trailing uint64
	calm                int  // the pauses of clients are so many times as long
	late                bool // some deliveries take more than an hour
}

func newKnobs(seed uint64) simKnobs {
	rng := simRand(seed, "knobs")
	pick := func(ds ...time.Duration) time.Duration { return ds[rng.IntN(len(ds))] }
	k := simKnobs{
		heartbeat: pick(300*time.Millisecond, 300*time.Millisecond, 500*time.Millisecond, time.Second),
		lease:     pick(cluster.DefaultLeaseTTL, cluster.DefaultLeaseTTL, 2*time.Second),
		threshold: []uint64{64, 128, 1024}[rng.IntN(3)], trailing: []uint64{32, 64, 128}[rng.IntN(3)],
		calm: []int{1, 4, 15}[rng.IntN(3)], late: seed%2 == 0,
	}
	if k.late { // fewer heartbeats make long waits cheap
		k.heartbeat, k.lease = time.Second, 2*time.Second
	}
	return k
}

// simNode is one node. It is made anew at every start, on the same directory.
type simNode struct {
	s       *sim
	id, dir string

	cluster    *cluster.Node
	store      *fsm.Store
	outboxes   *outbox.Set
	index      *index.Index
	resolver   *destination.Resolver
	ownership  *observe.Ownership
	waker      *observe.Waker
	sealer     *seal.Sealer
	writer     *fsm.Writer
	publisher  *publish.Publisher
	dispatcher *dispatch.Dispatcher
	attempts   *nodehistory.Log // only of a whole node

	serving atomic.Bool // it has started, and may have ended since

	down   atomic.Bool
	dead   chan struct{} // closed then
	kill   func()        // makes it so; only the first call does anything
	jammed atomic.Bool   // the file of the outbox cannot be written
	cancel context.CancelFunc
	parts  sync.WaitGroup

	mu     sync.Mutex
	paused chan struct{} // nil: it runs; closed when it goes on
}

// between draws a pause of a client, of so many milliseconds where it is not
// calm.
func (k simKnobs) between(rng *rand.Rand, from, to int) time.Duration {
	return time.Duration(k.calm*(from+rng.IntN(to-from))) * time.Millisecond
}

// newSimWithoutCluster is what all simulations begin with.
func newSimWithoutCluster(t *testing.T, nodes int, seed uint64) *sim {
	t.Helper()
	s := &sim{
		t: t, seed: seed, rounds: simRounds(), begin: time.Now(), knobs: newKnobs(seed),
		nodes: map[string]*simNode{}, log: hclog.NewNullLogger(), clock: map[string]*atomic.Int64{},
		history: &simHistory{Clock: history.NewClock()}, webhooks: &simWebhooks{rng: simRand(seed, "webhooks")},
	}
	s.inside = newInsider(s.knobs.lease, func(text string) { t.Error(text) })
	if os.Getenv(envSimSeed) != "" {
		s.log = hclog.New(&hclog.LoggerOptions{Level: hclog.Debug, Output: os.Stderr})
	}
	var err error
	if s.ring, err = seal.NewRing(); err != nil {
		t.Fatal(err)
	}
	s.ids = simIDs(nodes)
	for _, id := range s.ids {
		s.clock[id] = &atomic.Int64{}
	}
	return s
}

// newNode makes a node that has yet to start.
func (s *sim) newNode(id, dir string) *simNode {
	n := &simNode{s: s, id: id, dir: dir, dead: make(chan struct{})}
	n.kill = sync.OnceFunc(func() {
		n.down.Store(true)
		close(n.dead)
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes[id] = n
	return n
}

func (s *sim) aborted(id string) {
	s.log.Info("ABORT", "node", id)
	s.mu.Lock()
	s.aborts++
	s.mu.Unlock()
	s.node(id).kill()
}

// wallClock is that of a node's machine.
func (s *sim) wallClock(id string) func() time.Time {
	off := s.clock[id]
	return func() time.Time { return time.Now().Add(time.Duration(off.Load())) }
}

// outboxHooks fail the writes of a node that is jammed.
func (n *simNode) outboxHooks() outbox.Hooks {
	return outbox.Hooks{BeforeCommit: func() error {
		if n.jammed.Load() {
			return clustertest.ErrDisk
		}
		return nil
	}}
}

func newSim(t *testing.T, nodes int, seed uint64) *sim {
	t.Helper()
	s, root := newSimWithoutCluster(t, nodes, seed), t.TempDir()
	for _, id := range s.ids {
		if err := os.Mkdir(filepath.Join(root, id), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	s.Cluster = clustertest.New(t, clustertest.Options{
		Nodes: nodes, Seed: seed, Logger: s.log,
		Groups: func(id string) []cluster.GroupSpec {
			n := s.newNode(id, filepath.Join(root, id))
			n.down.Store(true) // until it has started
			n.openStores()
			// Snapshots are frequent and logs short, so that who was away for a
			// while comes back through a snapshot.
			k := s.knobs
			return []cluster.GroupSpec{
				{Name: groupConfig, FSM: n.store, Stamp: fsm.Stamp, SnapshotThreshold: k.threshold / 2, SnapshotInterval: 3 * time.Second, TrailingLogs: k.trailing / 2},
				n.eventGroupSpec(0),
			}
		},
		Change: func(o *cluster.Options) {
			o.HeartbeatTimeout, o.LeaseTTL = s.knobs.heartbeat, s.knobs.lease
			o.Level = model.FeatureLevel
			n := s.node(o.NodeID)
			o.Added = addedGroups{Store: n.store, Outboxes: n.outboxes, Spec: func(g int) (cluster.GroupSpec, error) { return n.eventGroupSpec(g), nil }}
			o.WallClock = s.wallClock(o.NodeID)
		},
		Started: func(c *cluster.Node) { s.node(c.NodeID()).start(c) },
		Aborted: s.aborted,
	})
	s.Net.Latency(time.Millisecond, time.Millisecond)
	return s
}

func simIDs(nodes int) (ids []string) {
	for i := range nodes {
		ids = append(ids, fmt.Sprintf("n%d", i+1))
	}
	return ids
}

// String sums up what was done to the cluster and what came of it.
func (s *sim) String() string {
	failures := 0
	for _, id := range s.ids {
		failures += s.Disk(id).Failures()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return fmt.Sprintf("%d crashes, %d nodes ended as one of %d failed writes; %s", s.crashes, s.aborts, failures, s.inside)
}

// simRand is a stream of random numbers of its own for every purpose.
func simRand(seed uint64, purpose string) *rand.Rand {
	h := uint64(14695981039346656037)
	for i := range len(purpose) {
		h = (h ^ uint64(purpose[i])) * 1099511628211
	}
	return rand.New(rand.NewPCG(seed, h))
}

func (s *sim) node(id string) *simNode {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.nodes[id]
}

func (s *sim) close() {
	if s.load != nil {
		s.load.end()
	}
	for _, id := range s.Running() {
		s.crash(id)
	}
}

// openStores opens what lies in the directory, as Node.openStores does.
func (n *simNode) openStores() {
	t := n.s.t
	t.Helper()
	n.index, n.ownership, n.waker = index.New(), observe.NewOwnership(), &observe.Waker{}
	destinations := destination.NewCache()
	var err error
	n.store, err = fsm.Open(fsm.Options{
		Path: filepath.Join(n.dir, "config.db"), NoSync: true,
		Observers: []fsm.Observer{destinations, n.index, n.ownership, tableWatch{n.s}, n.waker},
	})
	if err != nil {
		t.Fatal(err)
	}
	n.sealer = seal.NewSealer(n.s.ring, n.store.DataKey)
	n.resolver = &destination.Resolver{Config: n.store, Secrets: n.sealer, Cache: destinations}
	first, err := outbox.Open(outbox.Options{
		Path: filepath.Join(n.dir, "outbox.db"), NoSync: true, MemoryBytes: 1 << 20, Logger: n.s.log.Named(n.id),
		Hooks: n.outboxHooks(),
	})
	if err != nil {
		t.Fatal(err)
	}
	n.outboxes = outbox.NewSet(first, func(g int) outbox.Proposer { return mortal{n, model.EventGroupName(g)} })
	n.outboxes.Levels.Config = n.store.FeatureLevel
}

func (n *simNode) eventGroupSpec(g int) cluster.GroupSpec {
	k := n.s.knobs
	return cluster.GroupSpec{
		Name: model.EventGroupName(g), FSM: n.outboxes.Store(g), Stamp: outbox.Stamp, Flush: n.outboxes.Store(g).Flush,
		SnapshotThreshold: k.threshold, SnapshotInterval: 3 * time.Second, TrailingLogs: k.trailing,
		Balanced: true, Duties: []cluster.Duty{upkeep.ConfigFollower{Store: n.store, Outboxes: n.outboxes, Group: g}},
	}
}

// outboxFiles lists those of all event groups.
func (n *simNode) outboxFiles() []string {
	files, err := filepath.Glob(filepath.Join(n.dir, datadir.OutboxFiles))
	if err != nil {
		n.s.t.Fatal(err)
	}
	return files
}

// start starts what Node.openCluster, openKeys and openDelivery do.
func (n *simNode) start(c *cluster.Node) {
	t := n.s.t
	t.Helper()
	n.cluster = c
	n.writer = fsm.NewWriter(fsm.WriterOptions{Proposer: spreadingProposer{Group: mortal{n, groupConfig}, Cluster: c}, Sealer: n.sealer, Store: n.store, Now: n.cluster.Now, CatchUp: n.catchUp})
	lease := n.s.knobs.lease
	duty, err := partition.NewDuty(partition.DutyOptions{
		Members: candidates{c}, Tables: n.ownership, Proposer: n.writer, Changed: c.CandidatesChanged(), Logger: n.s.log.Named(n.id),
		LeaseTTL: lease, Holders: cluster.ServeHolders(c, n.waker.Holding, cluster.MaxHoldingPatience),
	})
	if err != nil {
		t.Fatal(err)
	}
	c.AddDuty(groupConfig, duty)
	c.AddDuty(groupConfig, upkeep.LevelRaiser{Cluster: c, Store: n.store, Writer: n.writer, Logger: n.s.log.Named(n.id)})
	if n.publisher, err = publish.New(publish.Options{
		NodeID: n.id, Index: n.index, Groups: n.outboxes, Staleness: c.StateAge, Refresh: c.Refresh, Logger: n.s.log.Named(n.id),
		First: func(context.Context, string, string) (event.Record, error) {
			return event.Record{}, model.Errorf(model.CodeNotFound, "there is no such event")
		},
		Profile: n.resolver.Profile, StopKeeping: n.writer.StopKeeping, Censors: func(*event.Event, time.Time) bool { return false },
		Tail: tail.New(), History: noHistory{}, Figures: stats.New(stats.Options{}), Unmatched: func(*event.Event) {},
	}); err != nil {
		t.Fatal(err)
	}
	if n.dispatcher, err = dispatch.NewDispatcher(dispatch.DispatcherOptions{
		NodeID: n.id, Groups: n.outboxes, Attempts: noHistory{}, Sender: simSender{n}, Resolver: n.resolver, Subscriptions: n.index,
		Lease: c, Ownership: n.ownership, DrainTimeout: time.Millisecond,
		OnWebhookGone: n.gone, Catalogue: n.store.Catalogue, Logger: n.s.log.Named(n.id),
		Figures: stats.New(stats.Options{}), Tail: tail.New(), OnAbandoned: func(string, model.Abandoned) {},
		NoticeSample: func(_, _, _ string) []byte { return nil }, CheckProxy: func(context.Context) error { return nil }, PlainHTTP: func(_, _ string) bool { return false },
	}); err != nil {
		t.Fatal(err)
	}
	n.waker.Attach(n.dispatcher)
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	n.serving.Store(true)
	select {
	case <-n.dead: // its disk has failed already
	default:
		n.down.Store(false)
	}
	for _, part := range []func(context.Context) error{n.outboxes.Run, n.publisher.Run, n.dispatcher.Run} {
		n.parts.Go(func() {
			if err := part(ctx); err != nil {
				t.Errorf("%s: %v", n.id, err)
			}
		})
	}
}

// crash ends a node without a goodbye, or what is left of one that ended by
// itself: what the outbox has not flushed is gone, what raft has on its disk is
// not.
func (s *sim) crash(id string) {
	s.t.Helper()
	if s.whole != nil {
		s.whole.crash(id)
		return
	}
	n := s.node(id)
	synctest.Wait() // no flush is under way, so the copy is a file that a crash leaves
	left := map[string][]byte{}
	for _, file := range n.outboxFiles() {
		var err error
		if left[file], err = os.ReadFile(file); err != nil {
			s.t.Fatal(err)
		}
	}
	s.mu.Lock()
	s.crashes++
	s.mu.Unlock()
	n.kill()
	n.cancel()
	n.jammed.Store(false)
	s.Crash(id)
	n.parts.Wait()
	err := errors.Join(n.store.Close(), n.outboxes.Close())
	for file, content := range left {
		err = errors.Join(err, os.WriteFile(file, content, 0o600))
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// ended lists the nodes that have ended by themselves.
func (s *sim) ended() (ids []string) {
	for _, id := range s.Running() {
		over, err := s.Over(id)
		if over {
			s.log.Info("OVER", "node", id, "error", err)
		}
		if over || s.node(id).down.Load() {
			ids = append(ids, id)
		}
	}
	return ids
}

// wipe empties the disk of a node that has crashed.
func (s *sim) wipe(id string) {
	s.t.Helper()
	s.Wipe(id)
	if s.whole != nil {
		s.whole.wipe(id)
		return
	}
	for _, file := range append(s.node(id).outboxFiles(), filepath.Join(s.node(id).dir, "config.db")) {
		if err := os.Remove(file); err != nil {
			s.t.Fatal(err)
		}
	}
}

// tableWatch notes the newest partition table of all nodes.
type tableWatch struct{ s *sim }

// Committed looks at the table.
func (w tableWatch) Committed(v model.View, _ model.ChangeSet) { w.Restored(v) }

// Restored looks at the table.
func (w tableWatch) Restored(v model.View) {
	t := v.Partitions()
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	if t.Version <= w.s.newest.Version {
		return
	}
	for p := range t.Slots {
		if t.Slots[p] != w.s.newest.Slots[p] {
			w.s.moved[p] = time.Now()
		}
	}
	w.s.newest = t
}

// noHistory is a history that forgets.
type noHistory struct{}

func (noHistory) Crowded() bool { return false }

func (noHistory) Record(*event.Event, nodehistory.Entry) {}

func (noHistory) Lookup(string, string) (event.Record, bool, error) {
	return event.Record{}, false, nil
}
