package api

import (
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/labstack/echo/v4"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api/forwarded"
	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// routerOptions says what a router works with. The fields are those of api.Options, with their defaults filled in.
type routerOptions struct {
	Reader  ConfigReader
	Writer  ConfigWriter
	Cluster Cluster
	// These may be nil.
	Freshness   Freshness
	PortalLinks PortalLinks
	SignOuts    SignOutStore
	ReplayAudit ReplayAudit
	Batches     Batches
	EventHealth EventHealth
	Older       OlderLists
	Sorted      SortedLists
	Activities  Activities
	Catalogue   func() *model.Catalogue
	Registerer  prometheus.Registerer

	TrustedProxies forwarded.Proxies
	Origins        []string
	TokenKeys      func() [][]byte
	Logger         hclog.Logger
	Now            func() time.Time
	Limits         routerLimits
}

// routerLimits are those of api.Limits that hold for all routes. None may be zero.
type routerLimits struct {
	ConfigBody, BodyBytes                        int64
	KeyRequests, CertificateRequests, TestEvents int
	RateBuckets, PasswordHashes, FailedLogins    int
	Exports, ExportRows                          int
	FailedLoginWindow                            time.Duration
	LinearizeTimeout, WriteTimeout               time.Duration
}

// router runs each request through the middleware chain to the handler of its route. Its exported
// fields are the services that handlers share.
type router struct {
	auth     *authenticator
	tokens   *authtoken.Signer
	signOuts *signOuts
	views    *views
	limits   *rateLimits
	lists    *lister
	exports  *exporter

	o        routerOptions
	log      hclog.Logger
	metrics  *metrics
	bodies   *fairshare.Bytes
	refusals model.Seldom[refusedFor] // lines of the log
	echo     *echo.Echo
	table    []route
	byPath   map[string]*route // method + " " + echo path
	methods  string            // of all routes
}

// newRouter returns a router without routes; see [Router.Register].
func newRouter(o routerOptions) (*router, error) {
	s := &router{o: o, log: o.Logger, echo: echo.New(), byPath: map[string]*route{}, refusals: model.Seldom[refusedFor]{Pause: refusalPause}}
	s.tokens = &authtoken.Signer{Keys: o.TokenKeys, Now: o.Now}
	s.signOuts = newSignOuts(o, s.log)
	var err error
	if s.auth, err = newAuthenticator(o, s.tokens, s.signOuts); err != nil {
		return nil, err
	}
	s.limits = newRateLimits(o.Limits, o.Now)
	s.metrics = newMetrics(o.Registerer)
	s.views = newViews(o, s.log)
	s.lists = &lister{older: o.Older, health: o.EventHealth, activities: o.Activities, sorted: o.Sorted, tokens: s.tokens, turns: model.NewTurns(maxSorting)}
	s.exports = &exporter{
		slots: fairshare.NewSlots("export", exportRemedy, o.Limits.Exports, exportAccounts*o.Limits.Exports),
		turns: model.NewTurns(o.Limits.Exports), maxRows: o.Limits.ExportRows, now: o.Now, log: s.log,
	}
	s.bodies = fairshare.NewBytes(o.Limits.BodyBytes)
	return s, nil
}

// Routes returns the registered routes. The caller must not change them.
func (s *router) Routes() []route { return s.table }

// startingHandler serves a node that cannot make a Router yet: it answers the probes, and all other
// requests with 503.
func startingHandler(nodeID string, log hclog.Logger, probes []route) http.Handler {
	s := &router{log: log}
	return http.HandlerFunc(func(w http.ResponseWriter, hr *http.Request) {
		r := &request{router: s, http: hr, w: &responseWriter{ResponseWriter: w}, id: requestID(hr), query: hr.URL.Query()}
		setCommonHeaders(w.Header(), r.id, nodeID)
		var err error = model.Errorf(model.CodeUnavailable, "this node is still starting, and /readyz says why; try again, or use another node")
		for _, probe := range probes {
			if hr.URL.Path == probe.path && (hr.Method == http.MethodGet || hr.Method == http.MethodHead) {
				err = probe.handle(r)
			}
		}
		if err != nil {
			r.fail(err)
		}
	})
}
