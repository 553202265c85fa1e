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
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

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
	// KeyCreators nil: the keys of a user answer 503, and removing a user warns of none.
	KeyCreators  KeyCreators
	SingleSignOn SingleSignOn
	Quotas       Quotas
	Erasures     Erasures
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
	// StoredURLs checks the URLs of profiles and token endpoints, and may take longer than URLs; nil: URLs does.
	StoredURLs URLPolicy
	SignOuts   SignOutStore // nil: sign-outs without a quorum are forgotten at a restart
	Ready      []Check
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
	if s := o.SingleSignOn; s.Provider != nil && (s.Users == nil || s.Issuer == "" || s.SessionLimit <= 0) {
		return errors.New("api: Options.SingleSignOn needs Users, Issuer and SessionLimit")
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
	router   *rest.Router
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
	if s.router, err = rest.NewRouter(s.routerOptions()); err != nil {
		return nil, fmt.Errorf("api: %w", err)
	}
	s.tails = fairshare.NewSlots("live tail", "close one, or try again later", o.Limits.AccountTails, o.Limits.Tails)
	s.polls = fairshare.NewSlots("open poll", "use one poll per profile at a time, or use another server", o.Limits.AccountPolls, o.Limits.Polls)
	if err := s.router.Register(s.routes()); err != nil {
		return nil, err
	}
	return s, nil
}

// ServeHTTP answers one request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.router.ServeHTTP(w, r) }

// FinishSignOuts ends sessions on every node whose end could not be confirmed
// when it was asked for, as soon as there is a quorum. It returns when ctx ends.
func (s *Server) FinishSignOuts(ctx context.Context) error { return s.router.SignOuts.Run(ctx) }

// FinishViews tells the audit log who signed in or opened other accounts while it could not be
// written for want of a quorum. It returns when ctx ends.
func (s *Server) FinishViews(ctx context.Context) error { return s.router.Audit.Run(ctx) }

// CountLeftOut logs how many lines about refused requests were left out. It returns when ctx ends.
func (s *Server) CountLeftOut(ctx context.Context) error { return s.router.RefusalLog.Run(ctx) }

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
