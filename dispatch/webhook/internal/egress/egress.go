// Package egress opens tunnels through the operator's proxy. [Proxy.Judge] finds out whether a
// refusal is about the destination, or the proxy is down or full. The package does not check
// addresses: package webhook does that before it asks for a tunnel. See DESIGN.md.
package egress

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/model"
)

// Access is what it takes to use a proxy. It can change while the node runs.
type Access struct {
	Credentials model.Secret   // USER:PASSWORD; empty: none
	RootCAs     *x509.CertPool // of an https proxy; nil: the system's
}

// Options configure a Proxy.
type Options struct {
	// URL has the scheme http, https, socks5 or socks5h, and no credentials.
	URL    string
	Access Access
	// ExceptNetworks and ExceptDomains are reached without the proxy. A domain covers its
	// subdomains; with a leading dot, only those.
	ExceptNetworks []netip.Prefix
	ExceptDomains  []string
	// OnChange is told when an outage begins and ends. It must not block.
	OnChange func(down bool)
	// Shed must call Yield on the idle tunnels, oldest first, and close each that yields. It stops at the
	// first that does not.
	Shed func()
	// Permits reports whether a destination is still allowed. It is called before a test tunnel to a
	// known-good host, whose address may have been checked long ago.
	Permits func(Destination) bool
	// AskPeers calls MakeWay on the other nodes and reports whether any returned true. It is nil if there
	// are no other nodes.
	AskPeers func(ctx context.Context, refused bool) bool
	Logger   hclog.Logger
}

// protocol is the language of a proxy. Both methods fail with an *OutageError, a *RefusalError, or
// the error of the connection.
type protocol interface {
	// tunnel turns c into a connection to host and port, and reads nothing of that.
	tunnel(c net.Conn, credentials model.Secret, host string, port uint16) error
	// greet makes the proxy respond without connecting anywhere. It returns the response's code, if the
	// protocol has one.
	greet(c net.Conn, credentials model.Secret) (string, error)
}

// Proxy is the way out of one node. It is safe for concurrent use.
type Proxy struct {
	opts     Options
	host     string
	address  string
	secure   bool
	protocol protocol
	access   atomic.Pointer[Access]
	health   *health
}

// New returns a Proxy, which connects to nothing yet. Its probes end with life.
func New(life context.Context, o Options) (*Proxy, error) {
	u, err := url.Parse(o.URL)
	if err != nil || u.Hostname() == "" || u.User != nil {
		return nil, errors.New("egress proxy: the URL must have a scheme and a host, and no credentials")
	}
	p := &Proxy{opts: o, host: u.Hostname(), secure: u.Scheme == "https"}
	port := map[string]string{"http": "80", "https": "443", "socks5": "1080", "socks5h": "1080"}[u.Scheme]
	if port == "" {
		return nil, errors.New("egress proxy: the scheme must be http, https, socks5 or socks5h")
	}
	p.address = net.JoinHostPort(p.host, cmp.Or(u.Port(), port))
	p.protocol = (connect{p.address})
	if strings.HasPrefix(u.Scheme, "socks") {
		p.protocol = socks{}
	}
	p.Use(o.Access)
	o.Logger = o.Logger.With("proxy", u.Scheme+"://"+p.address)
	p.health = newHealth(life, p, o)
	return p, nil
}

// Use replaces the credentials and CAs for the tunnels that are opened from now on.
func (p *Proxy) Use(a Access) { p.access.Store(&a) }

// ExceptsName reports whether the host with this name is reached without the proxy.
func (p *Proxy) ExceptsName(host string) bool {
	host = model.NormalHost(host)
	return slices.ContainsFunc(p.opts.ExceptDomains, func(d string) bool {
		return host == d || strings.HasSuffix(host, "."+strings.TrimPrefix(d, "."))
	})
}

// Excepts reports whether an address is reached without the proxy.
func (p *Proxy) Excepts(a netip.Addr) bool {
	return slices.ContainsFunc(p.opts.ExceptNetworks, func(n netip.Prefix) bool { return n.Contains(a) })
}

// Destination is the host and port to which an account wants a tunnel.
type Destination struct {
	Account string
	Profile string // empty: none
	Host    string // a name or an address
	Port    uint16
}

// address is the part of a Destination that the proxy sees.
type address struct {
	host string
	port uint16
}

func (d Destination) address() address { return address{d.Host, d.Port} }

var (
	// ErrBusy is returned by Dial when the proxy is full or overloaded.
	ErrBusy = errors.New("the egress proxy is full or overloaded")
	// ErrUnwanted is returned by Dial when the tunnel is no longer needed after the wait for a slot.
	ErrUnwanted = errors.New("the tunnel is no longer needed")
)

// Dial opens a tunnel. An *OutageError and ErrBusy are the proxy's fault. To find out who is at fault,
// pass a *RefusalError to Judge, and call Verify after a timeout. If the dial had to wait for a slot,
// wanted is called to ask whether the tunnel is still needed; nil means yes.
func (p *Proxy) Dial(ctx context.Context, to Destination, wanted func() bool) (*Tunnel, error) {
	return p.health.dial(ctx, to, wanted, func(ctx context.Context) (net.Conn, error) { return p.connect(ctx, to) })
}

// connect asks the proxy for a tunnel, bypassing the limiter. A connection that the proxy closes without a
// response becomes a refusal of kind Closed.
func (p *Proxy) connect(ctx context.Context, to Destination) (net.Conn, error) {
	c, err := p.talk(ctx, func(c net.Conn, credentials model.Secret) error {
		return p.protocol.tunnel(c, credentials, to.Host, to.Port)
	})
	_, down := errors.AsType[*OutageError](err)
	_, refused := errors.AsType[*RefusalError](err)
	if err != nil && !down && !refused && ctx.Err() == nil && !timedOut(err) && !noSocket(err) {
		err = &RefusalError{Kind: Closed, Code: "no response"}
	}
	return c, err
}

// try implements prober.
func (p *Proxy) try(ctx context.Context, to Destination) error {
	c, err := p.connect(ctx, to)
	if err == nil {
		_ = c.Close()
	}
	return err
}

// occupy implements prober.
func (p *Proxy) occupy(ctx context.Context, lost func()) {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", p.address)
	if err != nil {
		lost()
		return
	}
	context.AfterFunc(ctx, func() { _ = c.Close() })
	go func() {
		_, _ = c.Read(make([]byte, 1))
		if ctx.Err() == nil {
			lost()
		}
	}()
}

// probe implements prober.
func (p *Proxy) probe(ctx context.Context) (code string, _ error) {
	c, err := p.talk(ctx, func(c net.Conn, credentials model.Secret) (err error) {
		code, err = p.protocol.greet(c, credentials)
		return err
	})
	if err == nil {
		_ = c.Close()
	}
	return code, err
}

// talk connects to the proxy and has a conversation, which ends with ctx.
func (p *Proxy) talk(ctx context.Context, say func(net.Conn, model.Secret) error) (net.Conn, error) {
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", p.address) // the operator's address, so it is not guarded
	switch {
	case err == nil:
	case ctx.Err() != nil, timedOut(err), noSocket(err), errors.Is(err, syscall.ECONNRESET): // the last was accepted
		return nil, err
	default:
		return nil, &OutageError{Reason: reasonUnreachable, cause: err}
	}
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	access, c := p.access.Load(), raw
	if p.secure {
		c, err = secure(ctx, raw, &tls.Config{ServerName: p.host, RootCAs: access.RootCAs, MinVersion: tls.VersionTLS12})
	}
	if err == nil {
		err = say(c, access.Credentials)
	}
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = raw.Close()
		return nil, err
	}
	return c, nil
}

func secure(ctx context.Context, raw net.Conn, cfg *tls.Config) (net.Conn, error) {
	c := tls.Client(raw, cfg)
	err := c.HandshakeContext(ctx)
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return nil, &OutageError{Reason: reasonCertificate, cause: err}
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return nil, &OutageError{Reason: reasonProtocol, cause: err}
	}
	return secured{c}, err
}

// secured is a connection to an https proxy.
type secured struct{ *tls.Conn }

// Close sends no alert, which a proxy that does not read would hold up for seconds.
func (c secured) Close() error { return c.NetConn().Close() }

// SyscallConn lets the caller see whether something has arrived on an idle tunnel.
func (c secured) SyscallConn() (syscall.RawConn, error) {
	return c.NetConn().(syscall.Conn).SyscallConn()
}

// timedOut reports whether err is a network timeout. Checking the context is not enough, because its error
// is set a moment after its deadline.
func timedOut(err error) bool {
	e, ok := errors.AsType[net.Error](err)
	return ok && e.Timeout()
}

// noSocket reports whether this node has run out of file descriptors.
func noSocket(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// OutageError is the error of a proxy that cannot be used, whatever the destination is.
type OutageError struct {
	// Reason completes "the egress proxy …". It holds no address and no secret.
	Reason string
	// Since is when the outage began.
	Since time.Time

	cause error // for the log; nil: Reason says it all
	// responds: the proxy is there and rejects the request, so only a tunnel shows the end.
	responds bool
	code     string // the RefusalError.Code that the proxy gives to every request, if any
}

// Error implements error.
func (o *OutageError) Error() string { return "the egress proxy " + o.Reason }

const (
	reasonUnreachable = "is unreachable"
	reasonSilent      = "does not respond"
	reasonCertificate = "has a certificate that cannot be verified (see --egress-proxy-ca)"
	reasonProtocol    = "does not speak the protocol that --egress-proxy names"
	reasonCredentials = "rejects this node's credentials"
	reasonAnonymous   = "requires credentials (see --egress-proxy-credentials-file)"
	reasonClient      = "does not allow this node's address"
)

func unauthorized(credentials model.Secret) string {
	if credentials.IsZero() {
		return reasonAnonymous
	}
	return reasonCredentials
}

// Kind is the reason that a proxy gives for refusing a tunnel. The reason may be misleading, so Judge
// decides who is at fault.
type Kind int

// The kinds of a RefusalError, ordered from the most specific about the destination to the least.
const (
	Refused     Kind = iota // the destination refused the connection
	TimedOut                // the destination did not respond
	Unresolved              // the name has no address
	Unreachable             // the proxy could not connect, and does not say why
	Denied                  // the proxy's rules forbid the destination
	Rejected                // any other response
	Closed                  // the proxy closed the connection without a response
	Overloaded              // the proxy asks to retry later
	Unwelcome               // the proxy does not serve this node, or does not support tunnels
)

// tried reports whether the proxy says that it has tried to connect to the destination.
func (k Kind) tried() bool { return k <= Unreachable }

// RefusalError is the error of a proxy that has opened no tunnel to one destination.
type RefusalError struct {
	Kind Kind
	// Code is what the proxy said, such as "HTTP 503".
	Code string

	about string        // the Reason of an outage, if it says more than Code
	wait  time.Duration // the Retry-After of an Overloaded refusal

	to   Destination
	at   time.Time     // when the refusal arrived
	took time.Duration // how long the proxy took to refuse
}

// Error implements error.
func (r *RefusalError) Error() string { return "the egress proxy opened no tunnel: " + r.Code }

// vague reports whether the refusal says neither that a rule forbids the destination nor that the proxy
// has tried to connect. A redirect is vague, because it may lead to a block page or to a login page.
func (r *RefusalError) vague() bool {
	return r.Kind == Unwelcome || r.Kind == Rejected || strings.HasPrefix(r.Code, "HTTP 3")
}

// reason returns the OutageError.Reason for a proxy that gives this refusal to every request.
func (r *RefusalError) reason() string { return cmp.Or(r.about, "rejects CONNECT with "+r.Code) }

const (
	codeInvalid     = "an invalid response"
	codeBadRequest  = "HTTP 400"
	codeUnavailable = "HTTP 503"
)

// invalid returns the refusal for a response that violates the protocol.
func invalid() *RefusalError {
	return &RefusalError{Kind: Rejected, Code: codeInvalid, about: reasonProtocol}
}
