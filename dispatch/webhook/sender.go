package webhook

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"runtime"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/internal/bufpool"
	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/webhook/internal/connpool"
	"example.com/belfry/fsm/model"
)

// Defaults of SenderOptions.
const (
	DefaultUserAgent = "belfry"
	DefaultMaxTokens = 4096
	// DefaultMaxConnections and DefaultMaxSessions suit a small machine. A node sizes
	// them by its own.
	DefaultMaxConnections = 4096
	DefaultMaxSessions    = 16_384
)

// maxAttemptDuration bounds one Send, all included. It is the sum of the longest connectTimeout and the longest
// readTimeout of the contract, and ends what sends a byte now and then for ever.
const maxAttemptDuration = 2 * time.Minute

// The fractions 1/n of the processors that TLS handshakes and compressed responses may use.
const handshakeShare, unpackShare = 2, 2

// SenderOptions of NewSender. Guard and Renewals are required.
type SenderOptions struct {
	Guard    *Guard
	Renewals Renewals
	Proxy    ProxyOptions
	// Drill reports whether the cluster was restored from a backup for practice. If so, no request
	// resolves a name or opens a connection. A nil Drill means false.
	Drill func() bool

	// HMACHeader and HMACEncoding ("hex" or "base64") are for security
	// settings that do not name their own. Without either name, the signature
	// is in DefaultHMACHeader and in X-Hub-Signature.
	HMACHeader, HMACEncoding string
	UserAgent                string
	RootCAs                  *x509.CertPool // nil: the system's
	// Now is the time in signatures, and the one that a Retry-After date is compared with; nil: time.Now.
	Now func() time.Time

	MaxTokens int // access tokens kept; 0: DefaultMaxTokens
	// MaxConnections is the number of open connections above which idle ones are closed.
	// A request never waits for it. 0: DefaultMaxConnections.
	MaxConnections int
	MaxSessions    int // TLS sessions kept for resumption; 0: DefaultMaxSessions

	// LookupNetIP and DialContext replace the system's, in tests. DialContext
	// is given addresses that the guard has permitted. Neither is used to reach a proxy.
	LookupNetIP func(ctx context.Context, network, host string) ([]netip.Addr, error)
	DialContext func(ctx context.Context, network, address string) (net.Conn, error)

	Registerer prometheus.Registerer // nil: none
	Logger     hclog.Logger          // nil: none
}

func (o *SenderOptions) validate() error {
	if o.Guard == nil || o.Renewals == nil {
		return errors.New("webhook: SenderOptions.Guard and Renewals are required")
	}
	if o.MaxTokens < 0 || o.MaxConnections < 0 || o.MaxSessions < 0 {
		return errors.New("webhook: SenderOptions must not be negative")
	}
	if o.HMACHeader != "" && !model.ValidHeader(o.HMACHeader, "") || model.ReservedHeader(o.HMACHeader) {
		return errors.New("webhook: the header of the HMAC signature must be the name of a header that belfry does not set otherwise")
	}
	switch o.HMACEncoding {
	case "":
		o.HMACEncoding = DefaultHMACEncoding
	case encodingHex, encodingBase64:
	default:
		return errors.New("webhook: the encoding of the HMAC signature must be hex or base64")
	}
	o.UserAgent = cmp.Or(o.UserAgent, DefaultUserAgent)
	if !model.ValidHeader("User-Agent", o.UserAgent) {
		return errors.New("webhook: the user agent cannot be sent in a header")
	}
	o.MaxConnections = cmp.Or(o.MaxConnections, DefaultMaxConnections)
	o.MaxSessions = cmp.Or(o.MaxSessions, DefaultMaxSessions)
	o.MaxTokens = cmp.Or(o.MaxTokens, DefaultMaxTokens)
	if o.Drill == nil {
		o.Drill = func() bool { return false }
	}
	if o.LookupNetIP == nil {
		o.LookupNetIP = net.DefaultResolver.LookupNetIP
	}
	if o.DialContext == nil {
		o.DialContext = systemDial(o.Guard)
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	return nil
}

// Sender makes attempts. It is safe for concurrent use.
type Sender struct {
	opts       SenderOptions
	hmacHeader string // canonical
	log        hclog.Logger
	metrics    *metrics
	dialer     *dialer
	pool       *connpool.Pool[transportKey, user]
	tokens     *tokens
	refusals   *refusals // with 401
	forbidden  *refusals // with 403
	regexes    *regexes
	quirks     *quirkCache
	unpacker   *unpacker
	targets    *cache.Expiring[string, *target]
	watches    bufpool.Pool[watch]
	headers    sync.Pool // of empty http.Header; a map needs no pointer to it, as in bufpool.Pool

	// life ends with Close; token requests, which no single attempt owns, end
	// with it. Those that use up a refresh token end with ends, closeGrace later.
	life, ends context.Context
	end, cut   context.CancelFunc

	mu     sync.Mutex
	closed bool
	work   sync.WaitGroup // goroutines that Close waits for
	dates  dates
}

// NewSender makes a Sender. It connects to nothing yet.
func NewSender(o SenderOptions) (*Sender, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	s := &Sender{opts: o, hmacHeader: http.CanonicalHeaderKey(cmp.Or(o.HMACHeader, DefaultHMACHeader)), log: o.Logger, metrics: newMetrics(o.Registerer)}
	s.dialer = &dialer{
		guard: o.Guard, drill: o.Drill, lookup: o.LookupNetIP, dial: o.DialContext, blocked: s.metrics.blocked,
		joined: cache.NewExpiring[joinKey, *x509.CertPool](maxJoined, joinedIdle),
		gate:   connpool.NewGate(runtime.GOMAXPROCS(0) / handshakeShare), handshakes: s.metrics.handshakes,
	}
	s.dialer.roots.Store(o.RootCAs)
	s.pool = connpool.New[transportKey, user](connpool.Options{MaxConnections: o.MaxConnections, MaxResting: o.MaxSessions, MaxHeaderBytes: maxHeaderBytes})
	s.targets = cache.NewExpiring[string, *target](maxTargets, targetIdle)
	s.regexes, s.quirks, s.unpacker = newRegexes(), newQuirkCache(), newUnpacker(runtime.GOMAXPROCS(0)/unpackShare)
	s.life, s.end = context.WithCancel(context.Background())
	s.ends, s.cut = context.WithCancel(context.Background())
	if err := s.useProxy(o.Proxy); err != nil {
		return nil, err
	}
	registerPressure(o.Registerer, s.Pressure, s.dialer.proxyLimit)
	s.tokens = &tokens{s: s, grants: cache.New[tokenKey, *grant](o.MaxTokens, nil)}
	s.refusals = newRefusals(o.MaxTokens, minRefusedWait)
	s.forbidden = newRefusals(o.MaxTokens, minForbiddenWait)
	return s, nil
}

// UseAuthorities replaces SenderOptions.RootCAs for connections that are made from
// now on; nil: the system's.
func (s *Sender) UseAuthorities(roots *x509.CertPool) {
	s.dialer.roots.Store(roots)
	s.pool.Drop(func(transportKey, user, time.Time) bool { return true })
}

// Pressure says how close a Sender is to its limits.
type Pressure struct {
	Open              int    // connections, and dials under way
	Evicted           uint64 // idle connections closed because of MaxConnections, since the start
	WaitingHandshakes int    // for a processor
}

// Pressure returns the current figures.
func (s *Sender) Pressure() Pressure {
	stats := s.pool.Stats()
	return Pressure{stats.Open, stats.Evicted, s.dialer.gate.Waiting()}
}

// Close ends token requests and closes the connections that are not in use.
// Attempts that are under way end by their own context; none begins any more.
func (s *Sender) Close() error {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.end()
	late := time.AfterFunc(closeGrace, s.cut)
	s.work.Wait()
	late.Stop()
	s.cut()
	s.pool.Close()
	return nil
}

// begin has Close wait for work.Done; false: the sender is closed.
func (s *Sender) begin() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.work.Add(1)
	}
	return !s.closed
}

// Send makes one attempt and says what came of it. It does not take longer
// than maxAttemptDuration and never panics on what is configured. When ctx ends
// it the result is ClassTemporary, without a status.
func (s *Sender) Send(ctx context.Context, r *Request) Result {
	started := time.Now()
	res := s.send(ctx, r)
	if res.ErrorClass == ErrorProxy {
		res.Pause = s.dialer.proxyPause()
	}
	res.Started, res.Duration = started, time.Since(started)
	return res
}

// plan is what a destination comes to before anything is sent.
type plan struct {
	url   *target
	rules rules
	via   route
	gap   time.Duration
	ends  time.Time // of the attempt
}

func (s *Sender) send(ctx context.Context, r *Request) Result {
	p, f := s.plan(r.Destination)
	if f != nil {
		return f.result()
	}
	// INV webhook-bounded-attempt: whatever the receiver does, the attempt ends, and has read
	// no more than the limits say.
	p.ends = time.Now().Add(maxAttemptDuration)
	if r.Destination.Auth == nil || r.Destination.Auth.Type != model.CredentialsOAuth {
		return s.post(ctx, r, p, model.Secret{})
	}
	ctx, cancel := context.WithDeadlineCause(ctx, p.ends, errTooLong) // for the wait for a token
	defer cancel()
	return s.postWithToken(ctx, r, p)
}

// plan checks what must be right before credentials are fetched or sent.
func (s *Sender) plan(d *Destination) (plan, *failure) {
	if s.life.Err() != nil {
		return plan{}, errClosed
	}
	if s.opts.Drill() {
		return plan{}, errDrill
	}
	if d == nil {
		return plan{}, failed(ClassTemporary, "there is no destination")
	}
	u, f := s.target(d.URL)
	if f != nil {
		return plan{}, f
	}
	// INV webhook-bound-hosts: credentials go to the hosts that they are bound to, or nowhere.
	if d.Auth != nil && !model.AllowsHost(d.Auth.Hosts, model.NormalHost(u.Hostname())) {
		return plan{}, failed(ClassAuth, "the authentication settings are restricted to other hosts; nothing was sent")
	}
	if f := checkCertificate(d, u.URL, time.Now()); f != nil {
		return plan{}, f
	}
	re, f := s.regexes.rules(d)
	if f != nil {
		return plan{}, f
	}
	key := transportKey{certificate: certificateKey(d), minTLS: d.MinTLS, maxTLS: d.MaxTLS, connect: connectTimeout(d)}
	if d.MaxTLS != 0 && d.MaxTLS < max(d.MinTLS, tls.VersionTLS12) {
		return plan{}, failed(ClassTemporary, "no TLS version is enabled; nothing was sent")
	}
	return plan{url: u, rules: re, via: newRoute(key, d.Certificate, d), gap: readTimeout(d)}, nil
}

// checkCertificate refuses what would go out without the certificate that is
// configured.
func checkCertificate(d *Destination, u *url.URL, now time.Time) *failure {
	switch {
	case d.Certificate == nil && d.CertificateKey == "":
		return nil
	case d.Certificate == nil || len(d.Certificate.Certificate) == 0 || d.Certificate.PrivateKey == nil:
		return failed(ClassAuth, "the client certificate or its private key is missing")
	case u.Scheme != "https":
		return failed(ClassAuth, "a client certificate requires an https URL")
	}
	if leaf := leafOf(d.Certificate); leaf != nil && now.After(leaf.NotAfter) {
		return failed(ClassAuth, "the client certificate has expired")
	}
	return nil
}

func leafOf(c *tls.Certificate) *x509.Certificate {
	if c.Leaf != nil {
		return c.Leaf
	}
	leaf, err := x509.ParseCertificate(c.Certificate[0])
	if err != nil {
		return nil // the handshake will say so
	}
	return leaf
}

func connectTimeout(d *Destination) time.Duration {
	if d.ConnectTimeout <= 0 {
		return model.DefaultConnectTimeoutMs * time.Millisecond
	}
	return d.ConnectTimeout
}

func readTimeout(d *Destination) time.Duration {
	if d.ReadTimeout <= 0 {
		return model.DefaultReadTimeoutMs * time.Millisecond
	}
	return d.ReadTimeout
}

// post signs, sends and judges.
func (s *Sender) post(ctx context.Context, r *Request, p plan, bearer model.Secret) Result {
	now := s.opts.Now()
	h, f := s.header(r, bearer)
	if f == nil {
		p.url, f = addSignatures(h, r, p.url, now)
	}
	if f != nil {
		return f.result()
	}
	a, f := s.exchange(ctx, p.via, &outgoing{
		url: p.url, header: h, body: r.Body, gap: p.gap, ends: p.ends, limit: bodyLimit, decides: p.rules.body != nil, permit: r.Permit,
		lookUp: r.LookUp, retry: r.LookUp, fresh: r.Fresh,
	})
	secrets := withSecretHeaders(secretsOf(r.Destination.Auth, bearer, h), r.Destination.Headers)
	m := newMasker(append(secrets, model.URLSecrets(r.Destination.URL)...))
	m.signing = r.Destination.Signing
	var res Result
	if f != nil {
		res = f.result()
		res.Timing = a.timing
	} else {
		res = p.rules.judge(a, now)
		res.Body = m.body(a.body)
	}
	if a.unasked && mayWantCertificate(&res) {
		res.Error += textUnasked
	}
	if res.Timing != nil { // else nothing was sent
		s.showHeaders(&res, r, h, a.header, m)
	}
	res.Released = a.over
	if a.over {
		clear(h)
		s.headers.Put(h)
	}
	return res
}
