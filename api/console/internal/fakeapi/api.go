package fakeapi

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// Now is the fixed current time of all tests.
var Now = time.Date(2026, 11, 26, 12, 0, 0, 0, time.UTC)

// API is a fake of the public API. It responds to each route with the value given to [API.Set].
// Sign-in, readiness, the status line and the platform's defaults are answered unless set; any other route returns 404.
type API struct {
	mu sync.Mutex
	// Answers maps "METHOD /path" to its response. See [API.Set].
	Answers map[string]any
	calls   []Call
	// Caller is the identity of the signed-in user.
	Caller client.Caller
	// Down, if set, is the response to every route that is not in Answers, except readiness and
	// sign-in.
	Down *model.Error
	// NoQuorum makes the fake behave like a node that is cut off from the cluster.
	NoQuorum bool
}

// Call is a request that the fake has received.
type Call struct{ Method, Path, Query, Auth, Remote, Body, Accept string }

// The credentials that the fake accepts: a session token and an API key.
const (
	Token = "token-of-the-tests" //nolint:gosec // only the fake accepts it
	Key   = "key-of-the-console-tests"
)

// New returns a fake whose caller is the user ana of the account acme, with all scopes.
func New() *API {
	return &API{Answers: map[string]any{}, Caller: client.Caller{AccountID: "acme", Username: "ana", Routing: model.RoutingAll, Scopes: model.AllScopes(), TokenExpiresAt: Now.Add(time.Hour)}}
}

// Set sets the response to a route, given as "METHOD /path", and returns f. A *model.Error is sent as
// an error and nil as 204. A func(*http.Request) any is called for the response. [Tagged], [Streamed]
// and [Octets] are sent as they describe, and any other value as JSON.
func (f *API) Set(route string, v any) *API {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Answers[route] = v
	return f
}

// Seen returns the calls whose "METHOD /path" begins with route.
func (f *API) Seen(route string) []Call {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []Call
	for _, c := range f.calls {
		if strings.HasPrefix(c.Method+" "+c.Path, route) {
			out = append(out, c)
		}
	}
	return out
}

// ServeHTTP records the request and writes the response for its route.
func (f *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b, _ := io.ReadAll(r.Body)
	f.mu.Lock()
	f.calls = append(f.calls, Call{r.Method, r.URL.Path, r.URL.RawQuery, r.Header.Get("Authorization"), r.RemoteAddr, string(b), r.Header.Get("Accept")})
	v, ok := f.Answers[r.Method+" "+r.URL.Path]
	down, cut := f.Down, f.NoQuorum
	f.mu.Unlock()
	w.Header().Set("Belfry-Node", "n1")
	switch route := r.Method + " " + r.URL.Path; {
	case route == "GET /readyz" && !ok:
		f.json(w, 200, map[string]any{"status": "ok", "checks": []any{map[string]any{"name": "cluster", "ok": !cut, "error": map[bool]string{true: "group config has no leader"}[cut]}}})
		return
	case ok: // as set
	case !f.known(r, string(b)):
		v = model.Errorf(model.CodeUnauthorized, "the credentials are missing, wrong or expired")
	case route == "GET /auth/1/session":
		v = f.callerOf(r)
	case route == "POST /auth/1/oauth2/token":
		v = map[string]any{"access_token": Token, "expires_in": 3600}
	case route == "POST /auth/1/session":
		v = map[string]any{"token": Token}
	case down != nil:
		v = down
	case route == "GET /catalogue/1/defaults":
		v = client.ProfileDefaults{}
	case calm[route] != nil:
		v = calm[route]
	case cut && needsLeader(r) && r.URL.Query().Get("consistency") != "stale":
		v = model.Errorf(model.CodeUnavailable, "there is no leader")
	default:
		v = model.Errorf(model.CodeNotFound, "there is nothing at %s", r.URL.Path)
	}
	if fn, is := v.(func(*http.Request) any); is {
		r.Body = io.NopCloser(strings.NewReader(string(b)))
		v = fn(r)
	}
	if r.URL.Query().Get("consistency") == "stale" || cut && strings.HasPrefix(r.URL.Path, "/cluster/1/") {
		w.Header().Set("Belfry-Staleness-Ms", "42000")
	}
	if x, is := v.(Tagged); is {
		w.Header().Set("ETag", x.Tag)
		v = x.V
	}
	switch x := v.(type) {
	case *model.Error:
		f.fail(w, x)
	case nil:
		w.WriteHeader(http.StatusNoContent)
	case Octets:
		w.Header().Set("Content-Type", client.BackupForm)
		_, _ = io.WriteString(w, string(x)) //nolint:gosec // the test has set this response
	case Streamed:
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, x.Lines)
		if x.Open {
			<-r.Context().Done()
		}
	default:
		f.json(w, 200, x)
	}
}

// Tagged is the response V with an ETag.
type Tagged struct {
	Tag string
	V   any
}

// Streamed is a response of server-sent events. It ends after Lines or, if Open is set, when the
// request is cancelled.
type Streamed struct {
	Lines string
	Open  bool
}

// known reports whether the request has valid credentials.
func (f *API) known(r *http.Request, body string) bool {
	switch {
	case r.URL.Path == "/auth/1/oauth2/token":
		return true
	case r.URL.Path == "/auth/1/session" && r.Method == http.MethodPost:
		return strings.Contains(body, "right-password")
	}
	a := r.Header.Get("Authorization")
	return a == "IBSSO "+Token || a == "Bearer "+Token || a == "App "+Key
}

func (f *API) json(w http.ResponseWriter, status int, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(b)
}

func (f *API) fail(w http.ResponseWriter, e *model.Error) {
	w.Header().Set("Belfry-Error-Code", string(e.Code))
	var fields []map[string]string
	for _, v := range e.Violations() {
		fields = append(fields, map[string]string{"pointer": v.Field, "detail": v.Message})
	}
	f.json(w, errorStatus[e.Code], map[string]any{"detail": e.Message, "code": e.Code, "errors": fields})
}

// Paged returns a response function that serves the page of all that the query's page and size select.
func Paged[T any](all []T) func(*http.Request) any {
	return func(r *http.Request) any {
		number := func(name string, def int) int {
			n := def
			_, _ = fmt.Sscan(r.URL.Query().Get(name), &n)
			return n
		}
		page, size := number("page", 0), number("size", model.DefaultPageSize)
		from := min(page*size, len(all))
		var p client.Page[T]
		p.Results = append([]T{}, all[from:min(from+size, len(all))]...)
		p.Paging.Page, p.Paging.Size, p.Paging.TotalResults, p.Paging.TotalPages = page, size, len(all), (len(all)+size-1)/size
		return p
	}
}

// needsLeader reports whether r reads the configuration, which the API does through the leader.
func needsLeader(r *http.Request) bool {
	surface, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	return r.Method == http.MethodGet && slices.Contains([]string{"subscriptions", "accounts", "catalogue"}, surface)
}

// errorStatus is the HTTP status of each error code.
var errorStatus = map[model.Code]int{
	model.CodeInvalid: 400, model.CodeQuota: 400, model.CodeUnauthorized: 401, model.CodeForbidden: 403, model.CodeNotFound: 404,
	model.CodeExists: 409, model.CodeInUse: 409, model.CodeConflict: 409, model.CodeChanged: 412, model.CodeTooLarge: 413,
	model.CodeLimit: 429, model.CodeInternal: 500, model.CodeUnavailable: 503, model.CodeUnknownOutcome: 503,
}

// AccountHeader names the account in which a request is made.
const AccountHeader = "Belfry-Account"

// Octets is a response of raw bytes, with the media type of a backup.
type Octets string

// Link is the ID of the portal link that a customer's session comes from.
const Link = "link1"

// AsCustomer makes the caller a portal session with all scopes that a portal link can have, and
// returns f.
func (f *API) AsCustomer() *API {
	f.Caller.Username, f.Caller.Scopes, f.Caller.Portal = "", model.PortalScopes(), client.PortalSession{LinkID: Link, AccountName: "Acme"}
	return f
}

// Created returns a response function that always responds with v, for a POST that creates an object.
func Created(v any) func(*http.Request) any { return func(*http.Request) any { return v } }

// HealthRoute is the route of the delivery health.
const HealthRoute = "GET /events/1/health"

// calm has the default responses for the status line: a healthy cluster.
var calm = map[string]any{
	HealthRoute:             client.EventHealth{},
	"GET /cluster/1/nodes":  map[string]any{"nodes": []client.Node{{NodeID: "n1", Live: true}, {NodeID: "n2", Live: true, APIAddress: "two.example:8600"}, {NodeID: "n3", Live: true}}},
	"GET /cluster/1/health": client.ClusterHealth{},
}

// callerOf returns the response to GET /auth/1/session. Every account exists except "nobody".
func (f *API) callerOf(r *http.Request) any {
	c := f.Caller
	switch id := r.Header.Get(AccountHeader); {
	case id == "" || id == c.AccountID:
	case !model.ScopeAdminEvents.Allows(c.Scopes):
		return model.Errorf(model.CodeForbidden, "the scope admin:accounts is required to open another account")
	case id == "nobody":
		return model.Invalid(AccountHeader, "is not the id of an existing account")
	default:
		c.OwnAccountID, c.AccountID, c.AccountName = c.AccountID, id, strings.ToUpper(id)
		c.Scopes = model.ScopesElsewhere(c.Scopes)
	}
	return c
}
