// Package api serves the HTTP API of a node: routes, middleware, authentication and the
// OpenAPI document.
//
// [New] returns a [Server], an http.Handler that reaches the rest of the node only through
// the interfaces in [Options]. Its only durable state is sign-outs that wait for a quorum.
// See DESIGN.md.
package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api/forwarded"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// Limits bounds what one request and one caller can take. A zero member means
// its default.
type Limits struct {
	// ConfigBody is the size of a body on every surface that does not name
	// its own, in bytes. Default 256 KiB.
	ConfigBody int64
	// EventBody is the size of a body with events, in bytes. Default 4 MiB.
	EventBody int64
	// BodyBytes is the size of all bodies under way on this node, in bytes. An account
	// has half of it at most. Default 256 MiB.
	BodyBytes int64
	// CertificateRequests is how many requests a minute an account may make
	// to the seven certificate operations. Default 100, as published.
	CertificateRequests int
	// KeyRequests is how many requests a second one caller may make to all
	// surfaces together. Default DefaultKeyRequests.
	KeyRequests int
	// RateBuckets bounds the rate limiters kept in memory. Default 20,000.
	RateBuckets int
	// TestEvents is how many test events a minute an account may have sent to
	// its profiles. Default 60.
	TestEvents int
	// AccountTails and Tails are how many live tails may be open on this node
	// at a time, for one account and for all. When all are, who has less than
	// another gets one of theirs. Defaults 16, 256.
	AccountTails, Tails int
	// AccountPolls and Polls are the same for polls. Defaults 256, 1024.
	AccountPolls, Polls int
	// ExportRows is how many events, dead letters or records of the audit log
	// one export holds. Default 10,000.
	ExportRows int
	// Exports is how many exports of an account may run on this node at a time, and
	// how many of all accounts look into their lists at once. Default 4.
	Exports int
	// EventBytes is the size of one event, in bytes. Default 256 KiB.
	EventBytes int
	// BatchEvents is how many events one request may hold. Default and most
	// 1000.
	BatchEvents int
	// FailedLogins is how many wrong passwords for one name a remote network
	// may send in FailedLoginWindow; ten times as many for all names
	// together, and for a name that has signed in from there. Defaults 10, 5 min.
	FailedLogins      int
	FailedLoginWindow time.Duration
	// CatalogueBytes bounds the responses of the catalogue that are in flight. One account gets half at most. Default 512 MiB.
	CatalogueBytes int64
	// SessionLifetime and BearerLifetime are those of tokens. Default 1 h.
	SessionLifetime, BearerLifetime time.Duration
	// SessionLimit is how long after the sign-in the tokens of a session can be
	// renewed to last. Default 12 h.
	SessionLimit time.Duration
	// PasswordHashes is how many argon2id computations run at once. Default 2.
	PasswordHashes int
	// LinearizeTimeout is how long a read waits for a current state.
	// Default 5 s.
	LinearizeTimeout time.Duration
	// WriteTimeout is how long a change may take. Default 10 s.
	WriteTimeout time.Duration
	// BackupBytes is how large a backup may be, in bytes. Default 16 GiB.
	BackupBytes int64
	// HeaderTimeout, ReadTimeout, SendTimeout and IdleTimeout are those of
	// our own http.Server. Defaults 5 s, 30 s, 60 s, 120 s.
	HeaderTimeout, ReadTimeout, SendTimeout, IdleTimeout time.Duration
}

const (
	defaultConfigBody          = 256 << 10
	defaultEventBody           = 4 << 20
	defaultCertificateRequests = 100
	defaultTestEvents          = 60
	// DefaultKeyRequests is more than a node answers: a service that posts events
	// with one key does not meet it.
	DefaultKeyRequests  = 100_000
	defaultAccountTails = 16
	defaultTails        = 256
	defaultAccountPolls = 256
	defaultPolls        = 1024
	defaultBackupBytes  = 16 << 30
	// defaultBodyBytes is 64 of the largest requests with events.
	defaultBodyBytes      = 256 << 20
	defaultRateBuckets    = 20_000
	defaultPasswordHashes = 2
	defaultFailedLogins   = 10
	// DefaultSessionLimit is about a working day.
	DefaultSessionLimit = 12 * time.Hour
	// DefaultExportRows is how many rows of a list one export holds, if
	// Limits.ExportRows does not say otherwise.
	DefaultExportRows = 10_000
	// DefaultExports is how many exports of an account run on a node at a time, if
	// Limits.Exports does not say otherwise. As many of all accounts look into their
	// lists at once, by turns: that keeps the store of every node busy.
	DefaultExports     = 4
	defaultBatchEvents = event.MaxBatchEvents
	maxHeaderBytes     = 32 << 10
	minTokenKey        = 32
)

func (l *Limits) fill() {
	def(&l.ConfigBody, defaultConfigBody)
	def(&l.EventBody, defaultEventBody)
	def(&l.BodyBytes, defaultBodyBytes)
	l.BodyBytes = max(l.BodyBytes, 4*l.EventBody) // so that one always fits
	def(&l.CertificateRequests, defaultCertificateRequests)
	def(&l.KeyRequests, DefaultKeyRequests)
	def(&l.TestEvents, defaultTestEvents)
	def(&l.AccountTails, defaultAccountTails)
	def(&l.Tails, defaultTails)
	def(&l.AccountPolls, defaultAccountPolls)
	def(&l.Polls, defaultPolls)
	def(&l.ExportRows, DefaultExportRows)
	def(&l.Exports, DefaultExports)
	def(&l.RateBuckets, defaultRateBuckets)
	def(&l.PasswordHashes, defaultPasswordHashes)
	def(&l.EventBytes, event.DefaultMaxEventBytes)
	def(&l.BatchEvents, defaultBatchEvents)
	l.BatchEvents = min(l.BatchEvents, event.MaxBatchEvents)
	def(&l.BackupBytes, defaultBackupBytes)
	def(&l.FailedLogins, defaultFailedLogins)
	def(&l.FailedLoginWindow, 5*time.Minute)
	def(&l.SessionLifetime, time.Hour)
	def(&l.CatalogueBytes, 512<<20)
	def(&l.BearerLifetime, time.Hour)
	def(&l.SessionLimit, DefaultSessionLimit)
	def(&l.LinearizeTimeout, 5*time.Second)
	def(&l.WriteTimeout, 10*time.Second)
	def(&l.HeaderTimeout, 5*time.Second)
	def(&l.ReadTimeout, 30*time.Second)
	def(&l.SendTimeout, 60*time.Second)
	def(&l.IdleTimeout, 120*time.Second)
}

func def[T comparable](v *T, d T) {
	var zero T
	if *v == zero {
		*v = d
	}
}

// Options says what a Server works with. Reader, Writer and Cluster must be
// set; TokenKey must have at least 32 bytes and be the same on every node. Routes that need
// another dependency return 503 while it is nil, unless its comment says otherwise.
type Options struct {
	Reader      ConfigReader
	Writer      ConfigWriter
	Older       OlderLists // nil: lists with a cursor answer 503
	Opener      Opener     // nil: ?reveal=true answers 503
	Cluster     Cluster
	Events      Events  // nil: publishing and showing one event answer 503
	Archive     Archive // nil: searches, dead letters and replays answer 503
	Watcher     Watcher // nil: the tail, matches, test events and figures answer 503
	Fleet       Fleet   // nil: health and digests of all nodes answer 503
	Finder      Finder  // nil: the search for everything answers 503
	Tracer      Tracer  // nil: no traces
	Intake      Intake  // nil: posts never wait for processors
	Puller      Puller  // nil: polls and confirmations answer 503
	JoinTokens  JoinTokens
	PortalLinks PortalLinks
	// PortalOrigin is what portal links begin with; empty: the origin of the request.
	PortalOrigin string
	EventGroups  EventGroups
	MasterKeys   MasterKeys
	// AuditPeriods nil: the audit log answers from and to with 503.
	AuditPeriods    AuditPeriods
	DeletedAccounts DeletedAccounts
	// DeletedAuditAge is how long the audit logs of deleted accounts are kept.
	DeletedAuditAge time.Duration
	Quotas          Quotas
	Erasures        Erasures
	// Catalogue returns the current catalogue; nil: the built-in channels alone.
	Catalogue      func() *model.Catalogue
	Channels       Channels
	Defaults       Defaults
	SigningSecrets SigningSecrets
	EventHealth    EventHealth
	// Batches nil: lenient posts go to Events, and rejected events are only logged.
	Batches Batches
	Changes Changes
	// Drops nil: the changes of a configuration count no pending deliveries.
	Drops        Drops
	Destinations Destinations
	// Activities nil: the states of destinations have no activity.
	Activities Activities
	// Sorted nil: lists with sortBy answer 503.
	Sorted     SortedLists
	SentBodies SentBodies
	Resender   Resender
	// ReplayAudit nil: other accounts than the caller's answer 503.
	ReplayAudit  ReplayAudit
	Backup       Backup           // nil: backups answer 503
	EventsBackup EventsBackup     // nil: those with events do
	Tester       ConnectionTester // nil: the connection test answers 503
	URLs         URLPolicy        // nil: only the shape of a URL is checked
	SignOuts     SignOutStore     // nil: sign-outs without a quorum are forgotten at a restart
	Ready        []Check
	// Alive returns why only a restart can help, without waiting; nil: never.
	Alive func() error
	// Warnings are checks that GET /readyz tells of without being of another
	// opinion: the node serves, but for what they say.
	Warnings []Check
	// Balancer are the checks that GET /readyz?balancer adds to Ready.
	Balancer []Check
	// Drill reports whether the cluster was restored for practice; nil: it was not.
	Drill func() bool
	// Gatherer is what GET /metrics shows; Registerer takes the metrics of
	// this package. Both may be nil.
	Gatherer   prometheus.Gatherer
	Registerer prometheus.Registerer
	// Metrics says who may read GET /metrics. Default MetricsOpen.
	Metrics MetricsAccess
	// TrustedProxies are believed when they say whom they got a request from.
	TrustedProxies forwarded.Proxies
	// Origins are those whose pages may call the API from a browser, as browsers write
	// them, or AnyOrigin.
	Origins []string
	// Processors are shared by the expressions of all accounts; nil: they take no turns.
	Processors *expr.Processors
	// Memory is how many bytes the process may use, of which compiled schemas get a share; zero: unknown.
	Memory int64
	// FeatureLevel is the one in force; nil: that of this build.
	FeatureLevel func() uint64
	// TokenKey signs session and bearer tokens.
	TokenKey []byte
	// TokenKeys, when it is set, gives at any time the key that signs tokens in
	// TokenKey's place, and behind it those whose tokens are still accepted.
	TokenKeys func() [][]byte
	Logger    hclog.Logger
	Now       func() time.Time // nil: time.Now
	Version   string
	Limits    Limits
}

func (o *Options) validate() error {
	if o.Reader == nil || o.Writer == nil || o.Cluster == nil {
		return errors.New("api: Options needs Reader, Writer and Cluster")
	}
	if len(o.TokenKey) < minTokenKey {
		return fmt.Errorf("api: Options.TokenKey has %d bytes, it needs at least %d", len(o.TokenKey), minTokenKey)
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	def(&o.Version, "dev")
	def(&o.Metrics, MetricsOpen)
	if !slices.Contains([]MetricsAccess{MetricsOpen, MetricsKey, MetricsOff}, o.Metrics) {
		return fmt.Errorf("api: Options.Metrics is %q, it must be open, key or off", o.Metrics)
	}
	o.Limits.fill()
	return nil
}

// Server answers every HTTP surface of a node. It is an http.Handler and safe
// for concurrent use; it has no goroutines of its own but for one beside each
// live tail and poll, which ends with the request.
type Server struct {
	o        Options
	log      hclog.Logger
	router   *router
	tails    *fairshare.Slots
	polls    *fairshare.Slots
	draining atomic.Bool
}

// New makes a Server. It fails when an option is missing or a route of the
// table is not complete.
func New(o Options) (*Server, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	s := &Server{o: o, log: o.Logger.Named("api")}
	var err error
	if s.router, err = newRouter(s.routerOptions()); err != nil {
		return nil, fmt.Errorf("api: %w", err)
	}
	s.tails = fairshare.NewSlots("live tail", "close one, or try again later", o.Limits.AccountTails, o.Limits.Tails)
	s.polls = fairshare.NewSlots("open poll", "use one poll per profile at a time, or use another server", o.Limits.AccountPolls, o.Limits.Polls)
	if err := s.router.register(s.routes()); err != nil {
		return nil, err
	}
	return s, nil
}

// ServeHTTP answers one request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.router.ServeHTTP(w, r) }

// FinishSignOuts ends sessions on every node whose end could not be confirmed
// when it was asked for, as soon as there is a quorum. It returns when ctx ends.
func (s *Server) FinishSignOuts(ctx context.Context) error { return s.router.signOuts.Run(ctx) }

// FinishViews tells the audit log who opened other accounts while it could not be
// written: without a quorum, or during an upgrade. It returns when ctx ends.
func (s *Server) FinishViews(ctx context.Context) error { return s.router.views.Run(ctx) }

// HTTPServer returns an http.Server for addr with the timeouts and limits that
// a public listener needs. The caller starts it and shuts it down.
func (s *Server) HTTPServer(addr string) *http.Server {
	l := s.o.Limits
	return &http.Server{
		Addr:              addr,
		Handler:           s.router,
		ReadHeaderTimeout: l.HeaderTimeout,
		ReadTimeout:       l.ReadTimeout,
		WriteTimeout:      l.SendTimeout,
		IdleTimeout:       l.IdleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ErrorLog:          s.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
		BaseContext:       func(net.Listener) context.Context { return context.Background() },
	}
}
