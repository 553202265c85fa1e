// Package api serves the HTTP API of a node. It has the server and its options, the probes, the metrics,
// and the OpenAPI document with the home page and /docs; the other routes are in the packages below it.
//
// [New] returns a [Server], an http.Handler that reaches the rest of the node only through
// the interfaces in [Options]. Its only durable state is sign-outs that wait for a quorum.
// See DESIGN.md.
package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/cluster"
	"example.com/belfry/api/internal/events"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/subscriptions"
)

// Server answers every HTTP surface of a node. It is an http.Handler and safe
// for concurrent use; it has no goroutines of its own but for one beside each
// live tail and poll, which ends with the request.
type Server struct {
	log      hclog.Logger
	router   *rest.Router
	draining atomic.Bool
}

// New makes a Server. It fails when an option is missing or a route of the
// table is not complete.
func New(o Options) (*Server, error) {
	if err := o.Complete(); err != nil {
		return nil, err
	}
	s := &Server{log: o.Logger.Named("api")}
	var err error
	if s.router, err = rest.NewRouter(o); err != nil {
		return nil, fmt.Errorf("api: %w", err)
	}
	if err := s.router.Register(s.routes(o)); err != nil {
		return nil, err
	}
	return s, nil
}

// routes joins the tables of all areas. /docs lists the operations of a group in this order.
func (s *Server) routes(o Options) []rest.Route {
	probes := &healthHandler{checks: o.Ready, balancer: o.Balancer, warnings: o.Warnings, alive: o.Alive, draining: &s.draining}
	return slices.Concat(
		events.Routes(o, s.router),
		subscriptions.Routes(o, s.router),
		accounts.Routes(o, s.router),
		cluster.Routes(o),
		rest.WithAccount(rest.NoAccount, documentRoutes(), probes.routes(), metricsRoutes(o.Metrics, o.Gatherer, s.log), docsRoutes(s.router.Routes, o.Version)),
	)
}

// Router is the server's handler, with the services that its routes share.
func (s *Server) Router() *rest.Router { return s.router }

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

// The limits of the public listener.
const (
	headerTimeout  = 5 * time.Second
	readTimeout    = 30 * time.Second
	sendTimeout    = 60 * time.Second
	maxHeaderBytes = 32 << 10
)

// StartingServer returns the http.Server of a node, with the timeouts and limits that a public listener
// needs. Its handler is for the time before the node can call [New]: GET /livez succeeds, GET /readyz
// fails with the error of reason, and all other requests get 503 with Retry-After.
func StartingServer(nodeID string, idleTimeout time.Duration, log hclog.Logger, reason func(context.Context) error) *http.Server {
	log = log.Named("api")
	probes := &healthHandler{checks: []Check{{Name: "start", Run: reason}}, draining: new(atomic.Bool)}
	return &http.Server{
		Handler:           rest.StartingHandler(nodeID, log, probes.routes()),
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      sendTimeout,
		IdleTimeout:       cmp.Or(idleTimeout, 2*time.Minute),
		MaxHeaderBytes:    maxHeaderBytes,
		ErrorLog:          log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
}
