// Package rest is what all routes of the API share: the options and the interfaces to the rest of the
// node, the request and its caller, the route table and the middleware chain, authentication, errors,
// paging and exports.
//
// The packages beside it each return a table of [Route], which package api gives to one [Router].
// It has no handlers of its own. See DESIGN.md.
package rest

import (
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/labstack/echo/v4"

	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// Router runs each request through the middleware chain to the handler of its route. Its exported
// fields are the services that handlers share.
type Router struct {
	Auth     *Authenticator
	Tokens   *credential.Signer
	SignOuts *SignOuts
	Audit    *AccessAudit
	Rates    *RateLimits
	Lists    *Lister
	Exports  *Exporter
	Reviewer *Reviewer
	// Tails and Polls are the live tails and the polls that are open.
	Tails, Polls *fairshare.Slots
	// RefusalLog takes the lines about refused requests.
	RefusalLog *RefusalLog

	o        Options
	log      hclog.Logger
	metrics  *metrics
	bodies   *fairshare.Bytes
	refusals model.Seldom[refusedFor] // lines of the log
	echo     *echo.Echo
	table    []Route
	byPath   map[string]*Route // method + " " + echo path
	methods  string            // of all routes
}

// NewRouter returns a router without routes; see [Router.Register]. The options must be complete.
func NewRouter(o Options) (*Router, error) {
	s := &Router{o: o, log: o.Logger.Named("api"), echo: echo.New(), byPath: map[string]*Route{}, refusals: model.Seldom[refusedFor]{Pause: RefusalPause}}
	s.RefusalLog = &RefusalLog{log: s.log, now: o.Now}
	s.Tokens = &credential.Signer{Keys: o.TokenKeys, Now: o.Now}
	s.SignOuts = newSignOuts(o, s.log)
	s.Audit = newAccessAudit(o, s.log)
	var err error
	if s.Auth, err = newAuthenticator(o, s.Tokens, s.SignOuts, newSignIns(o, s.Audit, s.RefusalLog)); err != nil {
		return nil, err
	}
	s.Rates = newRateLimits(o.Limits, o.Now)
	s.metrics = newMetrics(o.Registerer)
	s.Lists = &Lister{health: o.EventHealth, destinations: o.Destinations, tokens: s.Tokens, turns: model.NewTurns(maxSorting)}
	s.Exports = &Exporter{
		slots: fairshare.NewSlots("export", exportRemedy, o.Limits.Exports, exportAccounts*o.Limits.Exports),
		turns: model.NewTurns(o.Limits.Exports), MaxRows: o.Limits.ExportRows, now: o.Now, log: s.log,
	}
	s.Reviewer = &Reviewer{Config: o.Reader, Now: o.Now}
	s.Tails = fairshare.NewSlots("live tail", "close one, or try again later", o.Limits.AccountTails, o.Limits.Tails)
	s.Polls = fairshare.NewSlots("open poll", "use one poll per profile at a time, or use another server", o.Limits.AccountPolls, maxPolls)
	s.bodies = fairshare.NewBytes(max(maxBodyBytes, 4*o.Limits.EventBody))
	return s, nil
}

// Routes returns the registered routes. The caller must not change them.
func (s *Router) Routes() []Route { return s.table }

// StartingHandler serves a node that cannot make a Router yet: it answers the probes, and all other
// requests with 503.
func StartingHandler(nodeID string, log hclog.Logger, probes []Route) http.Handler {
	s := &Router{log: log, RefusalLog: &RefusalLog{log: log, now: time.Now}}
	return http.HandlerFunc(func(w http.ResponseWriter, hr *http.Request) {
		r := &Request{router: s, HTTP: hr, Response: &responseWriter{ResponseWriter: w}, ID: requestID(hr), Query: hr.URL.Query()}
		setCommonHeaders(w.Header(), r.ID, nodeID)
		var err error = model.Errorf(model.CodeUnavailable, "this node is still starting, and /readyz says why; try again, or use another node")
		for _, probe := range probes {
			if hr.URL.Path == probe.Path && (hr.Method == http.MethodGet || hr.Method == http.MethodHead) {
				err = probe.Handle(r)
			}
		}
		if err != nil {
			r.fail(err)
		}
	})
}
