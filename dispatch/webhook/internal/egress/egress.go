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
	// Shed must call Yield on idle tunnels, the oldest first, until one stays.
	Shed func()
	// Permits is asked before a tunnel to a witness, whose address was checked long ago.
	Permits func(Destination) bool
	// AskPeers calls MakeWay on the other nodes, and reports whether one does; nil: there are none.
	AskPeers func(ctx context.Context, refused bool) bool
	Logger   hclog.Logger
}

// protocol is the language of a proxy. Both methods fail with an *OutageError, a *RefusalError, or
// the error of the connection.
type protocol interface {
	// tunnel turns c into a connection to host and port, and reads nothing of that.
	tunnel(c net.Conn, credentials model.Secret, host string, port uint16) error
	// greet has the proxy respond without connecting anywhere, and returns the code of that, if it has one.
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
	if p.protocol = (connect{p.address}); strings.HasPrefix(u.Scheme, "socks") {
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

// Destination is where an account wants a tunnel to.
type Destination struct {
	Account string
	Profile string // empty: none
	Host    string // a name or an address
	Port    uint16
}

// address is what the proxy sees of a Destination.
type address struct {
	host string
	port uint16
}

func (d Destination) address() address { return address{d.Host, d.Port} }

var (
	// ErrBusy is the error of a dial for which the proxy has no room.
	ErrBusy = errors.New("the egress proxy is full or overloaded")
	// ErrUnwanted is the error of a dial that nobody needed after it had waited for room.
	ErrUnwanted = errors.New("the tunnel is no longer needed")
)

// Dial opens a tunnel. An *OutageError and ErrBusy are the proxy's fault. Judge tells whose a
// *RefusalError is, and Verify does so for a timeout. wanted is asked after a wait; nil: it is.
func (p *Proxy) Dial(ctx context.Context, to Destination, wanted func() bool) (*Tunnel, error) {
	return p.health.dial(ctx, to, wanted, func(ctx context.Context) (net.Conn, error) { return p.connect(ctx, to) })
}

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

func (p *Proxy) try(ctx context.Context, to Destination) error {
	c, err := p.connect(ctx, to)
	if err == nil {
		_ = c.Close()
	}
	return err
}

func (p *Proxy) occupy(ctx context.Context, lost func()) {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", p.address)
	if err != nil {
		lost()
		return
	}
	context.AfterFunc(ctx, func() { _ = c.Close() })
	go func() {
		if _, _ = c.Read(make([]byte, 1)); ctx.Err() == nil {
			lost()
		}
	}()
}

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

// timedOut is needed beside the context's error, which comes a moment after its deadline.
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
	code     string // of the refusals that are the outage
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

// Kind is what a proxy says about a tunnel that it does not open. Whether that is so, Judge decides.
type Kind int

// The kinds of a RefusalError. From one to the next they say less about the destination.
const (
	Refused     Kind = iota // the destination refused the connection
	TimedOut                // the destination did not respond
	Unresolved              // the name has no address
	Unreachable             // it could not connect, and does not say why
	Denied                  // its rules forbid the destination
	Rejected                // any other response
	Closed                  // it closed the connection without one
	Overloaded              // it asks to come back later
	Unwelcome               // it does not serve this node, or not with tunnels
)

// tried reports whether the proxy says that it has tried to connect.
func (k Kind) tried() bool { return k <= Unreachable }

// RefusalError is the error of a proxy that has opened no tunnel to one destination.
type RefusalError struct {
	Kind Kind
	// Code is what the proxy said, such as "HTTP 503".
	Code string

	about string        // the Reason of an outage, if it says more than Code
	wait  time.Duration // of Overloaded

	to   Destination
	at   time.Time
	took time.Duration
}

// Error implements error.
func (r *RefusalError) Error() string { return "the egress proxy opened no tunnel: " + r.Code }

// vague reports whether it says neither that rules forbid the destination nor that the proxy has
// tried. A redirect may lead to a block page or to a login page.
func (r *RefusalError) vague() bool {
	return r.Kind == Unwelcome || r.Kind == Rejected || strings.HasPrefix(r.Code, "HTTP 3")
}

// reason is that of an outage which consists of such refusals.
func (r *RefusalError) reason() string { return cmp.Or(r.about, "rejects CONNECT with "+r.Code) }

const (
	codeInvalid     = "an invalid response"
	codeBadRequest  = "HTTP 400"
	codeUnavailable = "HTTP 503"
)

// invalid is the refusal of a proxy that leaves its protocol.
func invalid() *RefusalError {
	return &RefusalError{Kind: Rejected, Code: codeInvalid, about: reasonProtocol}
}
