// Package apitest runs a whole api.Server over fakes, for the tests of package api and of its areas.
// Every response and every accepted request is checked against openapi.yaml. See DESIGN.md.
package apitest

import (
	"bytes"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Keys that every harness knows. All but KeyAdmin belong to account "acme".
const (
	KeyAdmin   = "admin-key-of-the-tests"      // account default, every scope
	KeyManage  = "manage-key-of-acme-tests"    // subscriptions:manage
	KeyRead    = "read-only-key-of-acme-tests" // subscriptions:read
	KeyReveal  = "reveal-key-of-acme-tests-1"  // manage and reveal
	KeyFull    = "full-key-of-acme-for-tests"  // every scope but admin:*
	KeyNone    = "no-scope-key-of-acme-tests"  // none
	KeyOther   = "manage-key-of-other-account" // account "other", subscriptions:manage
	KeyExpired = "expired-key-of-acme-tests"   // every scope, expired
	KeyOff     = "disabled-key-of-acme-tests"  // every scope, disabled
	KeyElse    = "elsewhere-key-of-acme-tests" // only from 203.0.113.0/24
	Acme       = "acme"
	Other      = "other"
)

// Limits of a server with default options.
const (
	ConfigBodyLimit = 256 << 10
	TokenKeySize    = 32
)

// tokenKeys are those of a server with default options.
func tokenKeys() [][]byte { return [][]byte{bytes.Repeat([]byte("k"), TokenKeySize)} }

// Harness is one Server over a fake store, with a clock that tests move and
// the OpenAPI document that every request and answer is checked against.
type Harness struct {
	*api.Server
	Options  api.Options // as they were passed to New
	Router   *rest.Router
	Config   *FakeConfig
	Cluster  *FakeCluster
	Log      *syncBuffer
	Now      *atomic.Int64
	Registry *prometheus.Registry
}

// New makes a harness; the functions change its Options.
func New(tb testing.TB, change ...func(*api.Options)) *Harness {
	tb.Helper()
	h := &Harness{Log: &syncBuffer{}, Now: &atomic.Int64{}, Cluster: &FakeCluster{}, Registry: prometheus.NewRegistry()}
	h.Now.Store(time.Date(2026, 11, 23, 10, 0, 0, 0, time.UTC).UnixNano())
	clock := func() time.Time { return time.Unix(0, h.Now.Load()).UTC() }
	h.Config = newFakeConfig(clock)
	h.seed(tb)
	o := api.Options{
		Reader: h.Config, Writer: h.Config, Opener: h.Config, SigningSecrets: h.Config, Catalogue: h.Config.Catalogue.Load, Channels: fakeChannels{h.Config},
		Defaults: &fakeDefaults{}, Drops: idle{}, Tester: &FakeTester{}, URLs: idle{}, StoredURLs: idle{},
		Events: &FakeEvents{Events: map[string]*event.Event{}}, Intake: idle{}, Archive: NewFakeArchive(), Watcher: &FakeWatcher{}, Destinations: &FakeDestinations{},
		Resender: fakeResender{}, Room: &FakeRoom{}, EventHealth: idle{}, Finder: fakeFinder{}, Puller: &FakePuller{}, Erasures: NewFakeErasures(),
		PortalLinks: FakePortal{}, SignOuts: idle{}, TokenKeys: tokenKeys,
		Cluster: h.Cluster, Fleet: &FakeFleet{}, EventGroups: &FakeEventGroups{}, JoinTokens: &FakeJoinTokens{}, MasterKeys: &FakeMasterKeys{},
		Backup: FakeBackup{"a backup"}, Drill: func() bool { return false },
		Gatherer: h.Registry, Registerer: h.Registry, Now: clock, Version: "test",
		Logger: hclog.New(&hclog.LoggerOptions{Output: h.Log, Level: hclog.Trace}),
	}
	for _, f := range change {
		f(&o)
	}
	h.start(tb, o)
	return h
}

// start replaces the server of h with a new one.
func (h *Harness) start(tb testing.TB, o api.Options) {
	tb.Helper()
	s, err := api.New(o)
	if err != nil {
		tb.Fatal(err)
	}
	h.Server, h.Options, h.Router = s, o, s.Router()
}

// HTTPServer serves h with the timeouts of a node.
func (h *Harness) HTTPServer() *http.Server {
	server := api.StartingServer("n1", 0, h.Options.Logger, nil)
	server.Handler = h.Server
	return server
}

func (h *Harness) seed(tb testing.TB) {
	tb.Helper()
	ctx, by := tb.Context(), model.Actor{Name: "system"}
	for _, id := range []string{model.DefaultAccount, Acme, Other} {
		if _, err := h.Config.CreateAccount(ctx, by, model.Account{ID: id}); err != nil {
			tb.Fatal(err)
		}
	}
	var full []model.Scope
	for _, s := range model.AllScopes() {
		if !strings.HasPrefix(string(s), "admin:") {
			full = append(full, s)
		}
	}
	manage := []model.Scope{model.ScopeSubscriptionsManage}
	h.AddKey(tb, KeyAdmin, model.Key{Account: model.DefaultAccount, Scopes: model.AllScopes()})
	h.AddKey(tb, KeyManage, model.Key{Account: Acme, Scopes: manage})
	h.AddKey(tb, KeyRead, model.Key{Account: Acme, Scopes: []model.Scope{model.ScopeSubscriptionsRead}})
	h.AddKey(tb, KeyReveal, model.Key{Account: Acme, Scopes: []model.Scope{model.ScopeSubscriptionsManage, model.ScopeSecurityReveal}})
	h.AddKey(tb, KeyFull, model.Key{Account: Acme, Scopes: full})
	h.AddKey(tb, KeyNone, model.Key{Account: Acme})
	h.AddKey(tb, KeyOther, model.Key{Account: Other, Scopes: manage})
	h.AddKey(tb, KeyExpired, model.Key{Account: Acme, Scopes: full, ExpiresAt: time.Unix(0, h.Now.Load())})
	h.AddKey(tb, KeyOff, model.Key{Account: Acme, Scopes: full, Disabled: true})
	h.AddKey(tb, KeyElse, model.Key{Account: Acme, Scopes: full, CIDRs: MustPrefixes("203.0.113.0/24")})
}

// AddKey stores an API key with the secret key.
func (h *Harness) AddKey(tb testing.TB, key string, k model.Key) {
	tb.Helper()
	k.ID, k.Hash = api.HashKey(key)
	if _, err := h.Config.CreateKey(tb.Context(), model.Actor{Name: "system"}, k); err != nil {
		tb.Fatal(err)
	}
}

// Advance moves the server's clock.
func (h *Harness) Advance(d time.Duration) { h.Now.Add(int64(d)) }

// Scenario is one request and what must come of it.
type Scenario struct {
	Name   string
	Method string
	URL    string
	Key    string // App key; empty: no Authorization
	Body   string
	Header map[string]string
	Status int
	// Has and HasNot are looked for in the body of the answer.
	Has, HasNot []string
	// Headers must be in the answer as given; "" means absent.
	Headers map[string]string
	// OffSpec: the request is meant to break the document, so it is not
	// checked against it. Requests that get a 4xx are not checked either.
	OffSpec bool
}

// Run makes the request on a harness of its own.
func (sc Scenario) Run(t *testing.T, change ...func(*api.Options)) {
	t.Helper()
	t.Run(sc.Name, func(t *testing.T) {
		t.Parallel()
		sc.On(t, New(t, change...))
	})
}

// On makes the request on h and returns the answer's body.
func (sc Scenario) On(t *testing.T, h *Harness) string {
	t.Helper()
	res := h.Do(t, sc)
	body := res.Body.String()
	if res.Code != sc.Status {
		t.Fatalf("%s %s = %d, want %d\n%s", sc.Method, sc.URL, res.Code, sc.Status, body)
	}
	for _, want := range sc.Has {
		if !strings.Contains(body, want) {
			t.Errorf("the answer lacks %s\n%s", want, body)
		}
	}
	for _, bad := range sc.HasNot {
		if strings.Contains(body, bad) {
			t.Errorf("the answer has %s\n%s", bad, body)
		}
	}
	for name, want := range sc.Headers {
		if got := res.Header().Get(name); got != want {
			t.Errorf("header %s = %q, want %q", name, got, want)
		}
	}
	return body
}

// Do sends a request through the server and checks request and answer against
// the document.
func (h *Harness) Do(t *testing.T, sc Scenario) *httptest.ResponseRecorder {
	t.Helper()
	req := httptest.NewRequestWithContext(t.Context(), sc.Method, sc.URL, strings.NewReader(sc.Body))
	if sc.Body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	if sc.Key != "" {
		req.Header.Set("Authorization", "App "+sc.Key)
	}
	for k, v := range sc.Header {
		if v == "" {
			req.Header.Del(k)
			continue
		}
		req.Header.Set(k, v)
	}
	res := httptest.NewRecorder()
	h.ServeHTTP(res, req)
	h.checkAgainstDocument(t, req, []byte(sc.Body), res, sc.OffSpec)
	return res
}

// Must makes a request that must get the status, and returns the body.
func (h *Harness) Must(t *testing.T, method, url, key, body string, status int) string {
	t.Helper()
	return Scenario{Method: method, URL: url, Key: key, Body: body, Status: status}.On(t, h)
}

// syncBuffer is an io.Writer that tests read while others write.
type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *syncBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// MustPrefixes parses address ranges.
func MustPrefixes(list ...string) []netip.Prefix {
	out := make([]netip.Prefix, len(list))
	for i, s := range list {
		out[i] = netip.MustParsePrefix(s)
	}
	return out
}

// Issue makes a token of subject ("key:<id>" or "user:<name>") whose row was created at generation, and not changed since.
func Issue(s *credential.Signer, kind, subject string, generation uint64, ttl time.Duration) string {
	return s.Issue(credential.Claims{Kind: kind, Subject: subject, Generation: generation, Version: generation}, ttl)
}

// Signer signs with a key that the server does not have.
func (h *Harness) Signer(key []byte) *credential.Signer {
	return &credential.Signer{Keys: func() [][]byte { return [][]byte{key} }, Now: h.Options.Now}
}

// Rebuilt is h with a new server over the same state, with other options.
func (h *Harness) Rebuilt(tb testing.TB, change func(*api.Options)) *Harness {
	tb.Helper()
	o := h.Options
	o.Registerer = nil
	change(&o)
	h.start(tb, o)
	return h
}

// KeyEverything holds every scope in account acme.
const KeyEverything = "everything-key-of-acme-tests"

// OneConn is a listener of one connection.
type OneConn struct {
	C      net.Conn
	given  bool
	Closed chan struct{}
}

// Accept returns the connection once, and then waits for Close.
func (l *OneConn) Accept() (net.Conn, error) {
	if !l.given {
		l.given = true
		return l.C, nil
	}
	<-l.Closed
	return nil, net.ErrClosed
}

// Close ends a waiting Accept.
func (l *OneConn) Close() error {
	select {
	case <-l.Closed:
	default:
		close(l.Closed)
	}
	return nil
}

// Addr is the local address of the connection.
func (l *OneConn) Addr() net.Addr { return l.C.LocalAddr() }

// WantOurError fails unless err is nil or an error that a client may see, small and in plain text.
func WantOurError(t *testing.T, err error) {
	t.Helper()
	e, ok := errors.AsType[*model.Error](err)
	if err == nil || !ok {
		if err != nil {
			t.Errorf("an error of another kind: %v", err)
		}
		return
	}
	if len(e.Violations()) > model.MaxViolations || len(e.Message) > 4096 {
		t.Errorf("an error that is too large: %d violations, %d bytes", len(e.Violations()), len(e.Message))
	}
	for _, v := range e.Violations() {
		if strings.ContainsFunc(v.Field, func(r rune) bool { return r < 0x20 || r >= 0x7f }) {
			t.Errorf("the field %q is not plain", v.Field)
		}
	}
}

// Repeat makes a JSON list of n times item.
func Repeat(item string, n int) string {
	return "[" + strings.TrimSuffix(strings.Repeat(item+",", n), ",") + "]"
}
