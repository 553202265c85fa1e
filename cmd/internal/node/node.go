// Package node wires all other packages into one running belfry node.
//
// [New] checks the options. [Node.Start] opens the stores, raft groups and listeners in order,
// and [Node.Stop] closes them in reverse. See DESIGN.md for the order and its reasons.
package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"example.com/belfry/api"
	"example.com/belfry/cluster"
	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cmd/internal/node/autobackup"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/destination"
	"example.com/belfry/cmd/internal/node/diskguard"
	"example.com/belfry/cmd/internal/node/identity"
	"example.com/belfry/cmd/internal/node/lifecycle"
	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/config"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/capacity"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/history/archive"
	"example.com/belfry/dispatch/history/erasure"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/history/repair"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/intake"
	"example.com/belfry/dispatch/observe"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/plainhttp"
	"example.com/belfry/dispatch/publish"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/dispatch/tail"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/keyring"
	"example.com/belfry/fsm/model"
)

// Options says what a node is made of.
type Options struct {
	Config  config.Config
	Logger  hclog.Logger
	Version string
	// DroppedLogLines returns how many lines of Logger have not reached the reader. It is nil if Logger drops none.
	DroppedLogLines func() int
	// FounderWait is that of cluster.Options.
	FounderWait time.Duration
}

// Node is one belfry node. Make it with New, run it with Start, end it with
// Stop. The methods that tell addresses are valid after Start.
type Node struct {
	cfg     config.Config
	log     hclog.Logger
	version string
	listen  time.Duration // see Options.FounderWait
	reg     *prometheus.Registry
	began   time.Time // of Start
	machine machine
	time    clusterTime

	closers closers
	// historyClosers run after the cluster has stopped: until then other nodes read the history.
	historyClosers closers
	reloader       job.Reloader
	watchdog       lifecycle.Watchdog
	failure        context.Context // ends with the error of a part that has ended by itself
	fail           context.CancelCauseFunc
	certificates   *nodetls.Certificates
	done           chan error
	index          *index.Index
	processors     *expr.Processors
	store          *fsm.Store
	identity       *identity.Cluster
	outboxes       *outbox.Set
	repair         *repair.Buffer
	attempts       *history.Log
	unmatched      history.Unmatched
	archive        *archive.Archive     // nil: there is none
	backups        *autobackup.Schedule // nil: there is none
	sizes          capacity.Sizes
	plainHTTP      *plainhttp.Set
	descriptors    *diskguard.Descriptors
	disk           *diskguard.Watch
	cluster        *cluster.Node
	keys           *keyring.Keyring
	writer         *fsm.Writer
	resolver       *destination.Resolver
	ownership      *observe.Ownership
	drainer        *cluster.DrainGate
	waker          *observe.Waker
	sweeper        *upkeep.Sweeper
	members        members
	guard          *webhook.Guard
	sender         *webhook.Sender
	erasures       *erasure.Service
	publisher      *publish.Publisher
	intake         *intake.Gate
	questions      *query.Service
	started        chan struct{} // closed when the node can deliver, and do the duties of a leader
	dispatcher     *dispatch.Dispatcher
	temporaries    *upkeep.TemporaryProfiles
	platform       *upkeep.Platform
	stats          *stats.Recorder
	statsFile      *stats.File
	tail           *tail.Ring
	tracer         tracer // nil: no traces

	startup            lifecycle.Startup
	apiTLS             apiTLS
	apiServer          *http.Server
	adminListener      net.Listener // nil without --admin-addr
	apiAddr, adminAddr string
	bootstrapKey       string
	bootstrapsAlone    bool        // by the operator's settings, to which prepareTLS adds
	begun              atomic.Bool // bootstrap is over
}

// machine holds a node's access to the network and the disks, which the simulation replaces.
type machine struct {
	listen      func(ctx context.Context, flag, addr string) (net.Listener, error)
	openCluster func(context.Context, cluster.Options) (*cluster.Node, error)
	dial        func(ctx context.Context, network, addr string) (net.Conn, error) // webhooks; nil: the system's
	outbox      outbox.Hooks
	freeDisk    func() int64 // nil: the system's
}

// groupConfig is the raft group of the configuration.
const groupConfig = datadir.GroupConfig

// New checks the options. It opens nothing.
func New(o Options) (*Node, error) {
	if err := o.Config.Validate(); err != nil {
		return nil, err
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	reg := prometheus.NewRegistry()
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "belfry_build_info", Help: "1, with the version of belfry and of Go.",
		ConstLabels: prometheus.Labels{"version": o.Version, "goversion": runtime.Version()},
	})
	info.Set(1)
	if o.DroppedLogLines == nil {
		o.DroppedLogLines = func() int { return 0 }
	}
	reg.MustRegister(info, prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "belfry_log_lines_dropped_total", Help: "Log lines that were dropped because standard error was not read or could not be written.",
	}, func() float64 { return float64(o.DroppedLogLines()) }))
	n := &Node{started: make(chan struct{}), cfg: o.Config, log: o.Logger, version: o.Version, listen: o.FounderWait, reg: reg, done: make(chan error, 1)}
	n.bootstrapsAlone = o.Config.BootstrapsAlone()
	n.machine = machine{listen: lifecycle.Listen, openCluster: cluster.Open}
	n.failure, n.fail = context.WithCancelCause(context.Background())
	return n, nil
}

// APIAddr is the address the API listens on.
func (n *Node) APIAddr() string { return n.apiAddr }

// PeerAddr is the address that peers use.
func (n *Node) PeerAddr() string { return n.cluster.PeerAddr() }

// Memory returns the bytes that a node in this process may use: the lowest of the machine's
// memory, its cgroup limit and GOMEMLIMIT.
func Memory() uint64 { return uint64(capacity.Memory()) } //nolint:gosec // it is positive

// AdminAddr is the address of pprof and metrics, or empty.
func (n *Node) AdminAddr() string { return n.adminAddr }

// BootstrapKey is the admin key that this start made because none was given.
// It is also in Config.FirstKeyFile.
func (n *Node) BootstrapKey() (string, bool) { return n.bootstrapKey, n.bootstrapKey != "" }

// Done delivers the error of a part that ended by itself. The node is of no
// use then: Stop it.
func (n *Node) Done() <-chan error { return n.done }

// Alive returns nil while the node works, even if it is slow or without a
// quorum. The error names a part that hangs, which only a restart can fix.
func (n *Node) Alive() error { return n.watchdog.Alive() }

// Reload has every part of the node read its files again. A part whose files
// cannot be used keeps what it has, and the error says why.
func (n *Node) Reload(ctx context.Context) error { return n.reloader.Reload(ctx) }

// OnReload has run called at every Reload, and when one of the files has
// changed. Call it before Start.
func (n *Node) OnReload(name string, run func(ctx context.Context) error, files ...string) {
	n.reloader.Add(name, run, files...)
}

// Start opens the node and returns when it serves. When it fails, everything
// it had opened is closed again. ctx bounds the start, not the life of the node.
func (n *Node) Start(ctx context.Context) error {
	n.began = time.Now()
	if err := n.start(ctx); err != nil {
		stopCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.cfg.DrainTimeout)
		defer cancel()
		return errors.Join(datadir.Advise(err, n.cfg), n.Stop(stopCtx))
	}
	return nil
}

// The straight line below is long on purpose: it is the order in which a node
// comes up, and splitting it would hide that order.
func (n *Node) start(ctx context.Context) (err error) {
	// If the address is taken, openCluster tries again and reports it. By then an earlier process
	// has ended, or its lock on the data directory has given the better reason.
	_ = n.openAPI(ctx)
	if _, err := readSSO(n.cfg); err != nil { // before a mistake there can use up a join token or hide the first key
		return err
	}
	if err := datadir.CheckBackupKey(n.cfg); err != nil {
		return err
	}
	if !n.cfg.JoinToken.IsZero() {
		n.startup.Step("waiting for the cluster to accept its join token", nil)
	}
	if n.cfg, err = prepareTLS(ctx, n.cfg, n.log); err != nil {
		return err
	}
	n.startup.Step("reading its keys, certificates and data directory", nil)
	keyFile, err := keyring.LoadFile(keyFileOptions(n.cfg))
	if err != nil {
		return err
	}
	if err := os.MkdirAll(n.cfg.DataDir, 0o700); err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	if err := datadir.CheckRecovery(n.cfg.DataDir); err != nil {
		return err
	}
	rejoin := datadir.RejoinUnless(n.cfg.RejoinUnless)
	if err := rejoin.Prepare(n.cfg.DataDir, n.log); err != nil {
		return err
	}
	if !n.cfg.AutoTLS {
		if err := n.openCertificates(); err != nil {
			return err
		}
	}
	n.sizes = capacity.Choose(n.cfg.DeliverySlots, int64(n.cfg.MemoryBudget), n.log)
	n.dataDir().FitLimits(ctx, &n.cfg, capacity.Memory())
	n.dataDir().DropHistoryIfFull()
	// INV node-read-is-durable: what a node has read at its start survives a power failure.
	//mutant:read-before-durable
	if err := boltfile.RewriteEnds(n.cfg.DataDir, datadir.KeptPrefix); err != nil {
		return err
	}
	if err := datadir.Opened(n.cfg.DataDir, func() error { return n.openStores(keyFile) }); err != nil {
		return err
	}
	if err := n.keys.Check(); err != nil {
		return err
	}
	if n.cfg.AutoTLS { // the state has the CA, which can replace a damaged certificate
		if err := n.openCertificates(); err != nil {
			return err
		}
	}
	n.run("outbox writer", n.outboxes.Run)
	n.startup.Step("opening its Raft logs and contacting the other nodes", nil)
	if err := datadir.Opened(n.cfg.DataDir, func() error { return n.openCluster(ctx) }); err != nil {
		return err
	}
	if rejoin != "" {
		n.run("--rejoin-unless", func(ctx context.Context) error { return rejoin.Run(ctx, n.cluster.Ready) })
	}
	n.startup.Step("waiting for the cluster, to create, fetch or check the master key", n.cluster.Ready)
	if err := n.openKeys(ctx); err != nil {
		return err
	}
	if err := n.passGate(ctx); err != nil {
		return err
	}
	n.startup.Step("starting its deliveries", nil)
	if err := datadir.Opened(n.cfg.DataDir, n.openHistory); err != nil {
		return err
	}
	n.runHistory()
	n.watchDisk()
	n.tracer = n.openTracer(ctx)
	if err := n.openArchive(); err != nil {
		return err
	}
	if err := n.openDelivery(); err != nil {
		return err
	}
	close(n.started)
	if err := n.openBackups(); err != nil {
		return err
	}
	if err := n.serveHTTP(); err != nil {
		return err
	}
	if err := n.bootstrap(ctx); err != nil {
		return err
	}
	if err := n.startRenewer(ctx); err != nil {
		return err
	}
	n.begun.Store(true)
	requests := upkeep.AdminKeyRequests{DataDir: n.cfg.DataDir, NodeID: n.cfg.NodeID, Store: n.store, Writer: n.writer, Now: n.cluster.Now, Logger: n.log}
	n.run("admin key requests", requests.Run)
	return nil
}

// openStores opens what lies in the data directory.
func (n *Node) openStores(keyFile keyring.File) error {
	if err := datadir.CheckFiles(n.cfg.DataDir); err != nil {
		return err
	}
	if err := errors.Join(n.dataDir().DropUnfinished(), n.dataDir().ReleaseFreePages()); err != nil {
		return err
	}
	allow, err := n.cfg.AllowedNetworks()
	if err != nil {
		return err
	}
	n.index, n.processors = index.New(), expr.NewProcessors(0, n.reg)
	n.plainHTTP = plainhttp.New(webhook.PlainRule{RequireHTTPS: n.cfg.RequireHTTPS, Allow: allow})
	n.ownership = observe.NewOwnership()
	n.waker, n.sweeper = &observe.Waker{}, upkeep.NewSweeper()
	destinations, accounts := destination.NewCache(), keyring.NewChanges()
	destinations.Grow(n.sizes.Sessions) // one for each host that is remembered
	n.stats = n.newStats()
	n.tail = tail.New()
	var audit observe.AuditFeed
	if n.cfg.LogAudit {
		log := n.log.Named("audit")
		audit.Record = func(r model.AuditRecord) { api.LogAuditRecord(log, r) }
	}
	store, err := fsm.Open(fsm.Options{
		Path:   filepath.Join(n.cfg.DataDir, "config.db"),
		Logger: n.log.Named("fsm"),
		// The order matters: see destination.Cache, plainhttp.Set and observe.Waker.
		Observers: []fsm.Observer{destinations, n.plainHTTP, n.index, n.ownership, accounts, &observe.StatsReset{Stats: n.stats}, n.sweeper, n.waker, audit},
	})
	if err != nil {
		return err
	}
	n.closers.add("config store", func(context.Context) error { return store.Close() })
	n.store = store
	n.identity = &identity.Cluster{Read: fsm.Shared{Store: store}.Identity, Logger: n.log}
	n.keys = keyring.New(keyring.Options{File: keyFile, Store: store, Changes: accounts, Logger: n.log})
	n.resolver = &destination.Resolver{Config: fsm.Shared{Store: store}, Secrets: n.keys.Sealer(), Cache: destinations}

	n.repair = repair.New(int(n.cfg.MemoryBudget / 2))
	first, err := outbox.Open(outbox.Options{
		Path: filepath.Join(n.cfg.DataDir, "outbox.db"), Hooks: n.machine.outbox, MemoryBytes: int(n.cfg.MemoryBudget), IdempotencyWindow: n.cfg.IdempotencyWindow,
		Witness: n.repair, Now: n.time.Now, Logger: n.log, Registerer: n.reg,
	})
	if err != nil {
		return err
	}
	n.outboxes = outbox.NewSet(first, groupProposers(func() *cluster.Node { return n.cluster }))
	n.outboxes.Levels.Config = store.FeatureLevel
	n.closers.add("outbox", func(context.Context) error { return n.outboxes.Close() })

	n.closers.add("history", func(ctx context.Context) error { return n.historyClosers.close(ctx, n.log) })
	if n.levelInForce() < model.MinLevel {
		return nil // the history opens after the gate
	}
	// Before the log is applied, because the outbox's next flush waits only briefly for the history.
	return n.openHistory()
}

// runHistory starts the writers of the history and the statistics.
func (n *Node) runHistory() {
	n.statsFile = stats.NewFile(n.stats, filepath.Join(n.cfg.DataDir, datadir.StatsFile), n.log)
	n.statsFile.Spare = n.dataDir().Spare
	n.run("statistics file", n.statsFile.Run)
	n.run("writer of attempts", n.attempts.Run)
	n.run("writer of unmatched events", n.unmatched.Run)
	n.run("retention times", n.retention().Run)
	// It stops after all that records history and before the cluster, so it can send the last records.
	n.members.copies = n.newCopies()
	n.run("copies of the history", n.members.copies.Run)
}

// run starts a part that lives until the node takes it down: the closer
// cancels it and waits for its end. A part that ends earlier takes the node
// down.
func (n *Node) run(name string, part func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		err := part(ctx)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			err = errors.New("stopped unexpectedly")
		}
		n.fail(datadir.Advise(fmt.Errorf("%s: %w", name, err), n.cfg))
		job.Offer(n.done, context.Cause(n.failure)) // the first one is the cause
	}()
	n.closers.add(name, func(stopCtx context.Context) error {
		cancel()
		select {
		case <-ended:
			return nil
		case <-stopCtx.Done():
			return stopCtx.Err()
		}
	})
}

// untilFailure returns a context that also ends when a part fails, with its error as the cause.
func (n *Node) untilFailure(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(n.failure, func() { cancel(context.Cause(n.failure)) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// Stop takes the node down: it stops taking requests, moves its partitions
// away, hands leadership over, finishes and settles what is in flight, and
// closes everything. It is bounded by ctx and may be called twice.
func (n *Node) Stop(ctx context.Context) error { return n.closers.close(ctx, n.log) }

// serve runs an HTTP server until its closer shuts it down, which waits for
// the requests that are under way.
func (n *Node) serve(name string, srv *http.Server, accept func() error) {
	n.run(name, func(ctx context.Context) error {
		if err := accept(); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		<-ctx.Done() // accept returns at the beginning of Shutdown
		return nil
	})
	n.closers.add(name+" requests", finishRequests(srv))
}

// finishRequests returns the shutdown step of an HTTP server. The step may run twice.
func finishRequests(srv *http.Server) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := srv.Shutdown(ctx); err != nil {
			return errors.Join(err, srv.Close())
		}
		return nil
	}
}
