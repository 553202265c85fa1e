package rest

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"runtime/debug"
	"slices"
	"strconv"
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
	// HeaderIgnored names the event types of a subscription that its channel does not have.
	HeaderIgnored = "Belfry-Ignored-Events"
	// headerIgnoredMembers names members of the body that the contract does not have.
	headerIgnoredMembers = "Belfry-Ignored-Members"
	// MaxIgnoredNames is how many names each of these two headers lists.
	MaxIgnoredNames = 20
	// HeaderRemoved names members that a request has removed by not having them. Clients of the
	// contract know no filter, and would not notice that they widen a subscription.
	HeaderRemoved = "Belfry-Removed-Members"
)

// notReached is what echo's router holds for every route: the chain below
// looks the row up itself, so that nothing travels in a context.
func notReached(echo.Context) error { return nil }

// ServeHTTP runs one request through the chain: request id, recover, access
// log, pages of other origins, body limit, authentication, scope, account, rates, leader, ids, spelling,
// linearize, audit record of a look, handler.
func (s *Router) ServeHTTP(w http.ResponseWriter, hr *http.Request) {
	start := s.o.Now()
	r := &Request{router: s, HTTP: hr, Response: &responseWriter{ResponseWriter: w, head: hr.Method == http.MethodHead}, ID: requestID(hr)}
	r.Caller.Remote = s.o.TrustedProxies.Client(hr).Addr
	setCommonHeaders(w.Header(), r.ID, s.o.Cluster.NodeID())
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

func (s *Router) chain(r *Request) error {
	if err := s.match(r); err != nil {
		return err
	}
	if err := r.limitBody(); err != nil {
		return err
	}
	var err error
	if r.Query, err = url.ParseQuery(r.HTTP.URL.RawQuery); err != nil {
		return model.Errorf(model.CodeInvalid, "the query string is not correctly percent-encoded")
	}
	r.Post = r.postingOf()
	if r.Route.Scope != ScopePublic {
		if err := r.Identify(); err != nil {
			return err
		}
		if err := s.Rates.allow(r.Header(), r.Caller, r.Route.Certificates); err != nil {
			return err
		}
	}
	if r.Route.Confidential() && r.Leaderless() { // the credentials were checked against an old state
		if err := r.Recheck(); err != nil {
			return err
		}
	}
	if err := r.checkPathIDs(); err != nil {
		return err
	}
	if err := r.checkSpelling(); err != nil {
		return err
	}
	if r.Route.Linearize {
		if err := s.linearize(r); err != nil {
			return err
		}
	}
	if r.Route.Scope != ScopePublic {
		if err := r.openAccount(); err != nil {
			return err
		}
	}
	if err := r.checkMedia(); err != nil {
		return err
	}
	if r.Route.NoQuery {
		if err := r.StrictQuery().Err(); err != nil {
			return err
		}
	}
	if r.Route.NoBody {
		if err := r.DecodeOptional(&struct{}{}); err != nil {
			return err
		}
	}
	// The refusal of an expression that may be valid gets its own code. In the handler it is a
	// violation like any other, which keeps the request from changing anything.
	err = r.Route.Handle(r)
	if r.overShare == nil {
		return err
	}
	return r.overShare
}

// Identify finds out who the caller is, whether the route is for them, and in which account.
func (r *Request) Identify() error {
	if err := r.router.Auth.authenticate(r); err != nil {
		return err
	}
	if err := r.Route.checkScope(&r.Caller, r.Param(ParamAccount)); err != nil {
		return err
	}
	return r.resolveAccount()
}

// checkScope refuses a caller whom the route is not for. inPath is the account that its path names.
//
// INV api-customers-confined: admin:customers creates accounts and portal links, and no link into
// the operator's account or the caller's own.
func (rt *Route) checkScope(c *Caller, inPath string) error {
	allowed := rt.Scope == ScopeCaller || rt.Scope.Allows(c.Scopes)
	switch {
	case !rt.ForCustomers || !model.ScopeAdminCustomers.Allows(c.Scopes):
	case inPath == c.Account && allowed, model.ScopeAdminAccounts.Allows(c.Scopes):
	case inPath == c.Account, inPath == model.DefaultAccount:
		return model.Errorf(model.CodeForbidden, "the scope %s covers neither the account %s nor the caller's own: specify a customer's account", model.ScopeAdminCustomers, model.DefaultAccount)
	default:
		allowed = true
	}
	if !allowed {
		return model.Errorf(model.CodeForbidden, "the scope %s is required", rt.Scope)
	}
	return nil
}

// opensElsewhere reports whether a caller may name another account on the route although none of
// their scopes would count there: for a customer's portal links, and for the catalogue, which is
// the same in all accounts.
func (rt *Route) opensElsewhere(have []model.Scope) bool {
	shared := rt.Scope == ScopeCaller && rt.Account == NoAccount
	return (shared || rt.ForCustomers) && model.ScopeAdminCustomers.Allows(have) || shared && model.ScopeAdminEvents.Allows(have)
}

// match finds the row of the table and decodes the path parameters.
func (s *Router) match(r *Request) error {
	path := echo.GetPath(r.HTTP)
	c := s.echo.AcquireContext()
	defer s.echo.ReleaseContext(c)
	c.Reset(r.HTTP, r.Response)
	s.echo.Router().Find(r.HTTP.Method, path, c)
	row, ok := s.byPath[r.HTTP.Method+" "+c.Path()]
	if !ok {
		if allow, has := c.Get(echo.ContextKeyHeaderAllow).(string); has && allow != "" {
			r.Header().Set("Allow", allow)
			return model.Errorf(codeMethod, "%s is not allowed here; allowed: %s", safeMethod(r.HTTP.Method), allow)
		}
		return model.Errorf(model.CodeNotFound, "there is no such path")
	}
	r.Route = row
	names, values := c.ParamNames(), c.ParamValues()
	r.params = make(map[string]string, len(names))
	for i, n := range names {
		v := values[i]
		if r.HTTP.URL.RawPath != "" {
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
func (r *Request) checkPathIDs() error {
	if r.Route.Surface != SurfaceContract {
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
func (r *Request) limitBody() error {
	limit := r.maxBody()
	if !HasBody(r.HTTP.Method) {
		limit = maxConfigBody
	}
	if r.HTTP.ContentLength > limit {
		return r.tooLarge()
	}
	body, err := r.decoded(http.MaxBytesReader(r.Response.ResponseWriter, r.HTTP.Body, limit), limit)
	if err != nil {
		return err
	}
	r.counted = countedBody{ReadCloser: body, r: r}
	r.HTTP.Body = &r.counted
	return nil
}

// checkMedia refuses bodies of another content type than the route takes.
func (r *Request) checkMedia() error {
	if !HasBody(r.HTTP.Method) || r.HTTP.ContentLength == 0 || r.Route.ChecksMedia || slices.Equal(r.Route.Media, anyMedia) {
		return nil
	}
	if slices.Contains(r.Route.Media, MediaType(r.HTTP.Header.Get("Content-Type"))) {
		return nil
	}
	return r.UnsupportedMedia()
}

// UnsupportedMedia is the error for a body whose Content-Type the route does not take.
func (r *Request) UnsupportedMedia() error {
	return model.Errorf(CodeMediaType, "the Content-Type must be %s", strings.Join(r.Route.Media, " or "))
}

// linearize makes sure that a read sees every write acknowledged before it,
// unless the caller asked for what this node has.
func (s *Router) linearize(r *Request) error {
	switch vs := r.Query[ParamConsistency]; {
	case len(vs) == 0, len(vs) == 1 && vs[0] == "linearizable":
		return r.CatchUp()
	case len(vs) == 1 && vs[0] == "stale":
		r.ShowStaleness()
		return nil
	default:
		return model.Invalid(ParamConsistency, "must be linearizable or stale")
	}
}

// CatchUp returns once local reads are current.
func (r *Request) CatchUp() error {
	ctx, cancel := context.WithTimeout(r.Context(), linearizeTimeout)
	defer cancel()
	return r.router.o.Cluster.Linearize(ctx)
}

// finish counts the request and writes the access log line: no query string,
// no header, no body. The line is not made when its level is off.
func (s *Router) finish(r *Request, start time.Time) {
	took := s.o.Now().Sub(start)
	s.metrics.observe(r, took)
	if r.EndSpan != nil {
		r.EndSpan(r.Response.status)
	}
	log, on := s.log.Info, s.log.IsInfo
	if r.Response.status >= http.StatusBadRequest {
		log = s.RefusalLog.Info
	}
	// Refusals for a time have a line of their own, see reportRefusal.
	told := r.Response.status < http.StatusBadRequest || r.Response.status == http.StatusTooManyRequests || r.Response.status == http.StatusServiceUnavailable
	if r.preflight || r.Route != nil && (r.Route.Quiet || r.Route.Frequent && told) {
		log, on = s.log.Debug, s.log.IsDebug
	}
	if !on() {
		return
	}
	path := r.HTTP.URL.Path
	if len(path) > maxLoggedPath {
		path = path[:maxLoggedPath]
	}
	log("request", "method", safeMethod(r.HTTP.Method), "path", path, "status", r.Response.status, "durationMs", took.Milliseconds(),
		"bytes", r.Response.bytes, "account", r.Caller.Account, "actor", r.Caller.Actor.Name, "remote", r.Caller.Remote, "requestId", r.ID)
}

// requestID takes the caller's id when it is harmless and makes one otherwise.
func requestID(hr *http.Request) string {
	if id := hr.Header.Get(headerRequestID); len(id) <= maxRequestID && model.CheckID(id) == "" {
		return id
	}
	return uuid.NewString()
}

// staleUnknown is what is said of the age of an answer when there is no bound.
// A word and not a number or nothing, which a client may take for no age at all.
const staleUnknown = "unknown"

// ShowStaleness says how old what follows may be at most, in whole
// milliseconds, rounded up. It must come before the local state is read.
func (r *Request) ShowStaleness() {
	said := staleUnknown
	if age, known := r.router.o.Cluster.StateAge(); known {
		ms := age.Milliseconds()
		if age%time.Millisecond > 0 {
			ms++
		}
		said = strconv.FormatInt(ms, 10)
	}
	r.Header().Set(headerStaleness, said)
}
