package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/labstack/echo/v4"

	"example.com/belfry/fsm/model"
)

const (
	headerRequestID = "X-Request-Id"
	headerNode      = "Belfry-Node"
	headerStaleness = "Belfry-Staleness-Ms"
	maxRequestID    = 64
	maxLoggedPath   = 256
)

// The headers that list the parts of a request that had no effect, or an effect that may surprise.
const (
	// headerIgnored names the event types of a subscription that its channel does not have.
	headerIgnored = "Belfry-Ignored-Events"
	// headerIgnoredMembers names members of the body that the contract does not have.
	headerIgnoredMembers = "Belfry-Ignored-Members"
	// maxIgnoredNames is how many names each of these two headers lists.
	maxIgnoredNames = 20
	// headerRemoved names members that a request has removed by not having them. Clients of the
	// contract know no filter, and would not notice that they widen a subscription.
	headerRemoved = "Belfry-Removed-Members"
)

// notReached is what echo's router holds for every route: the chain below
// looks the row up itself, so that nothing travels in a context.
func notReached(echo.Context) error { return nil }

// ServeHTTP runs one request through the chain: request id, recover, access
// log, pages of other origins, body limit, authentication, scope, account, rates, ids, spelling,
// linearize, audit record of a look, handler.
func (s *router) ServeHTTP(w http.ResponseWriter, hr *http.Request) {
	start := s.o.Now()
	r := &request{router: s, http: hr, w: &responseWriter{ResponseWriter: w, head: hr.Method == http.MethodHead}, id: requestID(hr)}
	r.caller.remote = s.o.TrustedProxies.Client(hr).Addr
	setCommonHeaders(w.Header(), r.id, s.o.Cluster.NodeID())
	defer s.finish(r, start)
	defer r.counted.done()
	defer func() {
		if p := recover(); p != nil {
			if p == http.ErrAbortHandler { //nolint:errorlint // a panic value that net/http compares the same way
				panic(p)
			}
			r.fail(fmt.Errorf("panic: %v\n%s", p, debug.Stack()))
		}
	}()
	if r.preflight = s.cors(r); r.preflight {
		return
	}
	if err := s.chain(r); err != nil {
		r.fail(err)
	}
}

// setCommonHeaders sets the headers that every response has.
func setCommonHeaders(h http.Header, id, nodeID string) {
	values := []string{id, nodeID, "no-store", "nosniff"} // one allocation
	for i, name := range [...]string{headerRequestID, headerNode, "Cache-Control", "X-Content-Type-Options"} {
		h[name] = values[i : i+1 : i+1]
	}
}

func (s *router) chain(r *request) error {
	if err := s.match(r); err != nil {
		return err
	}
	if err := r.limitBody(); err != nil {
		return err
	}
	var err error
	if r.query, err = url.ParseQuery(r.http.URL.RawQuery); err != nil {
		return model.Errorf(model.CodeInvalid, "the query string is not correctly percent-encoded")
	}
	r.post = r.postingOf()
	if r.route.scope != scopePublic {
		if err := r.identify(); err != nil {
			return err
		}
		if err := s.limits.allow(r.header(), r.caller, r.route.certificates); err != nil {
			return err
		}
	}
	if err := r.checkPathIDs(); err != nil {
		return err
	}
	if err := r.checkSpelling(); err != nil {
		return err
	}
	if r.route.read {
		if err := s.linearize(r); err != nil {
			return err
		}
	}
	if r.route.scope != scopePublic {
		if err := r.openAccount(); err != nil {
			return err
		}
	}
	if err := r.checkMedia(); err != nil {
		return err
	}
	if r.route.unavailable != "" {
		return model.Errorf(model.CodeUnavailable, "%s", r.route.unavailable)
	}
	if r.route.noQuery {
		if err := r.strictQuery().err(); err != nil {
			return err
		}
	}
	if r.route.noBody {
		if err := r.decodeOptional(&struct{}{}); err != nil {
			return err
		}
	}
	return r.expressionError(r.route.handle(r))
}

// identify finds out who the caller is, whether the route is for them, and in which account.
func (r *request) identify() error {
	if err := r.router.auth.authenticate(r); err != nil {
		return err
	}
	if err := r.route.checkScope(&r.caller, r.param(paramAccount)); err != nil {
		return err
	}
	return r.resolveAccount()
}

// checkScope refuses a caller whom the route is not for. inPath is the account that its path names.
//
// INV api-customers-confined: admin:customers creates accounts and portal links, and no link into
// the operator's account or the caller's own.
func (rt *route) checkScope(c *caller, inPath string) error {
	allowed := rt.scope == scopeCaller || rt.scope.Allows(c.scopes)
	switch {
	case !rt.forCustomers || !model.ScopeAdminCustomers.Allows(c.scopes):
	case inPath == c.account && allowed, model.ScopeAdminAccounts.Allows(c.scopes):
	case inPath == c.account, inPath == model.DefaultAccount:
		return model.Errorf(model.CodeForbidden, "the scope %s covers neither the account %s nor the caller's own: specify a customer's account", model.ScopeAdminCustomers, model.DefaultAccount)
	default:
		allowed = true
	}
	if !allowed {
		return model.Errorf(model.CodeForbidden, "the scope %s is required", rt.scope)
	}
	return nil
}

// opensElsewhere reports whether a caller may name another account on the route although none of
// their scopes would count there: for a customer's portal links, and for the catalogue, which is
// the same in all accounts.
func (rt *route) opensElsewhere(have []model.Scope) bool {
	shared := rt.scope == scopeCaller && rt.account == noAccount
	return (shared || rt.forCustomers) && model.ScopeAdminCustomers.Allows(have) || shared && model.ScopeAdminEvents.Allows(have)
}

// match finds the row of the table and decodes the path parameters.
func (s *router) match(r *request) error {
	path := echo.GetPath(r.http)
	c := s.echo.AcquireContext()
	defer s.echo.ReleaseContext(c)
	c.Reset(r.http, r.w)
	s.echo.Router().Find(r.http.Method, path, c)
	row, ok := s.byPath[r.http.Method+" "+c.Path()]
	if !ok {
		if allow, has := c.Get(echo.ContextKeyHeaderAllow).(string); has && allow != "" {
			r.header().Set("Allow", allow)
			return model.Errorf(codeMethod, "%s is not allowed here; allowed: %s", safeMethod(r.http.Method), allow)
		}
		return model.Errorf(model.CodeNotFound, "there is no such path")
	}
	r.route = row
	names, values := c.ParamNames(), c.ParamValues()
	r.params = make(map[string]string, len(names))
	for i, n := range names {
		v := values[i]
		if r.http.URL.RawPath != "" {
			var err error
			if v, err = url.PathUnescape(v); err != nil {
				return model.Invalid(n, "is not correctly percent-encoded")
			}
		}
		r.params[n] = v
	}
	return nil
}

// checkPathIDs answers an id that nobody can have created, so that neither
// storage nor an error text sees what is in it.
//
// INV api-ids-checked: storage is never asked for an id that CheckID refuses.
func (r *request) checkPathIDs() error {
	if r.route.surface != surfaceContract {
		return nil // the own surfaces name no object in their errors
	}
	for name, v := range r.params {
		if name != "channel" && model.CheckID(v) != "" {
			return model.Errorf(model.CodeNotFound, "there is no object with this id")
		}
	}
	return nil
}

// commonMethods are those that answers, log and metrics name.
var commonMethods = []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}

const otherMethod = "this method"

// safeMethod keeps an invented method out of our answers.
func safeMethod(m string) string {
	if slices.Contains(commonMethods, m) {
		return m
	}
	return otherMethod
}

// limitBody refuses a body that says it is too large before reading any of it
// and bounds all others.
func (r *request) limitBody() error {
	limit := r.maxBody()
	if !hasBody(r.http.Method) {
		limit = r.router.o.Limits.ConfigBody
	}
	if r.http.ContentLength > limit {
		return r.tooLarge()
	}
	body, err := r.decoded(http.MaxBytesReader(r.w.ResponseWriter, r.http.Body, limit), limit)
	if err != nil {
		return err
	}
	r.counted = countedBody{ReadCloser: body, r: r}
	r.http.Body = &r.counted
	return nil
}

// checkMedia refuses bodies of another content type than the route takes.
func (r *request) checkMedia() error {
	if !hasBody(r.http.Method) || r.http.ContentLength == 0 || r.route.checksMedia || slices.Equal(r.route.media, anyMedia) {
		return nil
	}
	if slices.Contains(r.route.media, mediaType(r.http.Header.Get("Content-Type"))) {
		return nil
	}
	return r.badMedia()
}

func (r *request) badMedia() error {
	return model.Errorf(codeMediaType, "the Content-Type must be %s", strings.Join(r.route.media, " or "))
}

// linearize makes sure that a read sees every write acknowledged before it,
// unless the caller asked for what this node has.
func (s *router) linearize(r *request) error {
	switch vs := r.query[paramConsistency]; {
	case len(vs) == 0, len(vs) == 1 && vs[0] == "linearizable":
		return r.catchUp()
	case len(vs) == 1 && vs[0] == "stale":
		r.showStaleness()
		return nil
	default:
		return model.Invalid(paramConsistency, "must be linearizable or stale")
	}
}

// catchUp returns once local reads are current.
func (r *request) catchUp() error {
	ctx, cancel := context.WithTimeout(r.ctx(), r.router.o.Limits.LinearizeTimeout)
	defer cancel()
	return r.router.o.Cluster.Linearize(ctx)
}

// finish counts the request and writes the access log line: no query string,
// no header, no body. The line is not made when its level is off.
func (s *router) finish(r *request, start time.Time) {
	took := s.o.Now().Sub(start)
	s.metrics.observe(r, took)
	if r.endSpan != nil {
		r.endSpan(r.w.status)
	}
	log, on := s.log.Info, s.log.IsInfo
	// Refusals for a time have a line of their own, see tellRefusal.
	told := r.w.status < http.StatusBadRequest || r.w.status == http.StatusTooManyRequests || r.w.status == http.StatusServiceUnavailable
	if r.preflight || r.route != nil && (r.route.quiet || r.route.frequent && told) {
		log, on = s.log.Debug, s.log.IsDebug
	}
	if !on() {
		return
	}
	path := r.http.URL.Path
	if len(path) > maxLoggedPath {
		path = path[:maxLoggedPath]
	}
	log("request", "method", safeMethod(r.http.Method), "path", path, "status", r.w.status, "durationMs", took.Milliseconds(),
		"bytes", r.w.bytes, "account", r.caller.account, "actor", r.caller.actor.Name, "remote", r.caller.remote, "requestId", r.id)
}

// requestID takes the caller's id when it is harmless and makes one otherwise.
func requestID(hr *http.Request) string {
	if id := hr.Header.Get(headerRequestID); len(id) <= maxRequestID && model.CheckID(id) == "" {
		return id
	}
	return uuid.NewString()
}
