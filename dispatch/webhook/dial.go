package webhook

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/webhook/internal/connpool"
	"example.com/belfry/dispatch/webhook/internal/egress"
)

const (
	// maxAddresses is how many addresses of one name are tried.
	maxAddresses = 8
	// fallbackDelay is the head start of one address before the next
	// (RFC 8305, section 5).
	fallbackDelay = 300 * time.Millisecond
)

// dialer makes every outgoing connection of the package.
type dialer struct {
	guard   *Guard
	drill   func() bool
	lookup  func(ctx context.Context, network, host string) ([]netip.Addr, error)
	dial    func(ctx context.Context, network, address string) (net.Conn, error)
	blocked prometheus.Counter

	roots      atomic.Pointer[x509.CertPool] // nil: the system's
	joined     *joinedRoots
	gate       *connpool.Gate
	handshakes *prometheus.CounterVec

	proxy         *egress.Proxy // nil: none
	proxyResolves bool
	tunnels       *prometheus.CounterVec
}

// systemDial connects to an address that the guard has permitted. The guard is
// asked once more by the socket itself, should anything on the way turn the
// address into another one.
func systemDial(g *Guard) func(ctx context.Context, network, address string) (net.Conn, error) {
	d := &net.Dialer{ControlContext: func(_ context.Context, _, address string, _ syscall.RawConn) error {
		ap, err := netip.ParseAddrPort(address)
		if err != nil || !g.permits(ap) {
			return errBlocked
		}
		return nil
	}}
	return d.DialContext
}

// connect resolves the host, has the guard judge what came out, and connects to
// a permitted address. Nothing is cached: a name is judged by what it means now.
func (s *source) connect(ctx context.Context, wanted func() bool) (*meteredConn, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.key.connect, errConnectTimeout)
	defer cancel()
	d, host := s.dialer, s.to.Hostname()
	began := time.Now()
	permitted, err := d.permitted(ctx, s.to)
	resolved := time.Now()
	if err != nil {
		return nil, err
	}
	s.began.Store(&resolved)
	won := s.race(ctx, host, inTurns(permitted), wanted)
	if err := won.err; err != nil {
		s.refusal.Store(won.refusal)
		f := describe(ctx, err, connecting)
		if f == errBlocked {
			d.blocked.Inc()
		}
		return nil, f
	}
	born := time.Now()
	m := newMeteredConn(won.conn, born)
	m.resolving, m.connecting = resolved.Sub(began), born.Sub(resolved)
	m.at, m.proxied = won.at, d.proxied(host, won.at)
	s.conn.Store(m)
	return m, nil
}

// permitted returns the addresses to which a request for the target may go, at least one.
//
// INV webhook-plain-stays-listed: where HTTPS is required, plain HTTP goes only to addresses in the allow-list.
func (d *dialer) permitted(ctx context.Context, to *target) ([]netip.AddrPort, error) {
	addrs, err := d.guarded(ctx, to.Hostname(), portOf(to.URL))
	if err != nil || to.Scheme == "https" {
		return addrs, err
	}
	addrs = slices.DeleteFunc(addrs, func(a netip.AddrPort) bool { return !d.guard.plain.permits(a.Addr()) })
	if len(addrs) == 0 {
		d.blocked.Inc()
		return nil, errPlainHTTP
	}
	return addrs, nil
}

// guarded returns the addresses of host that the guard permits, at least one. A name
// that the proxy resolves has one, with the zero Addr.
func (d *dialer) guarded(ctx context.Context, host string, port uint16) (permitted []netip.AddrPort, _ error) {
	if d.drill() { // INV webhook-drill-dials-nothing: every connection and tunnel needs an address from here.
		return nil, errDrill
	}
	if d.leavesToProxy(host) && d.guard.permitsName(host, port) {
		return []netip.AddrPort{netip.AddrPortFrom(netip.Addr{}, port)}, nil
	}
	addrs, err := d.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	for _, a := range addrs {
		// A resolver may hand IPv4 addresses out in their mapped form.
		if ap := netip.AddrPortFrom(a.Unmap(), port); d.guard.permits(ap) {
			permitted = append(permitted, ap)
		}
	}
	if len(permitted) == 0 {
		d.blocked.Inc()
		return nil, errBlocked
	}
	return permitted, nil
}

// inTurns returns the addresses to try: the two families in turns, beginning with
// that of the first (RFC 8305, section 4).
func inTurns(addrs []netip.AddrPort) []netip.AddrPort {
	byIs4 := map[bool][]netip.AddrPort{}
	for _, a := range addrs {
		byIs4[a.Addr().Is4()] = append(byIs4[a.Addr().Is4()], a)
	}
	var out []netip.AddrPort
	for is4 := addrs[0].Addr().Is4(); len(out) < min(len(addrs), maxAddresses); is4 = !is4 {
		if left := byIs4[is4]; len(left) > 0 {
			out, byIs4[is4] = append(out, left[0]), left[1:]
		}
	}
	return out
}

// resolve returns the addresses of host, and none for a name that the proxy resolves.
func (d *dialer) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	a, msg := literal(host)
	if msg != "" {
		return nil, errBlocked
	}
	if a.IsValid() {
		return []netip.Addr{a}, nil
	}
	if d.leavesToProxy(host) {
		return nil, nil
	}
	addrs, err := d.lookup(ctx, "ip", host)
	switch {
	case ctx.Err() != nil:
		return nil, describe(ctx, err, connecting).during(ErrorDNS)
	case err != nil || len(addrs) == 0:
		return nil, describeDNS(err)
	}
	return addrs, nil
}

type dialed struct {
	conn    net.Conn
	at      netip.Addr
	err     error
	refusal *egress.RefusalError // nil: the proxy has refused nothing
}

// race tries the addresses in order, each with a head start before the next,
// and returns the first connection. The error is that of the first address, unless
// the proxy has failed for one: that one might have worked. Of several refusals, that is
// returned which says least about the destination.
func (s *source) race(ctx context.Context, host string, addrs []netip.AddrPort, wanted func() bool) dialed {
	d := s.dialer
	ctx, cancel := context.WithCancel(ctx)
	results := make(chan dialed, len(addrs)) // one for each, so that no dial is left waiting
	started, ended := 0, 0
	defer func() {
		cancel()
		if left := started - ended; left > 0 {
			go func() {
				for range left {
					if r := <-results; r.err == nil {
						_ = r.conn.Close()
					}
				}
			}()
		}
	}()
	start := func() {
		address := addrs[started]
		started++
		proxied := d.proxied(host, address.Addr())
		if proxied { // here, because the time may be up before the dial runs
			s.proxied.Store(true)
		}
		go func() {
			r := dialed{at: address.Addr()}
			if proxied {
				r = d.tunnel(ctx, s.user, host, address, wanted)
			} else {
				r.conn, r.err = d.dial(ctx, "tcp", address.String())
			}
			results <- r
		}()
	}
	start()
	timer := time.NewTimer(fallbackDelay)
	defer timer.Stop()
	var firstErr error
	var refusal *egress.RefusalError
	for {
		select {
		case r := <-results:
			ended++
			if r.err == nil {
				return r
			}
			if firstErr == nil || errors.Is(r.err, errProxyDown) {
				firstErr = r.err
			}
			if r.refusal != nil && (refusal == nil || r.refusal.Kind > refusal.Kind) {
				refusal = r.refusal
			}
			if started == ended && started == len(addrs) {
				return dialed{err: firstErr, refusal: refusal}
			}
		case <-timer.C:
		case <-ctx.Done():
			if errors.Is(firstErr, errProxyDown) {
				return dialed{err: firstErr}
			}
			return dialed{err: context.Cause(ctx)}
		}
		if started < len(addrs) {
			start()
			timer.Reset(fallbackDelay)
		}
	}
}

// connectTLS connects and shakes hands, both within one connectTimeout.
func (s *source) connectTLS(ctx context.Context, cfg *tls.Config, wanted func() bool) (connpool.Dialed, error) {
	var raw *meteredConn
	cfg.ServerName = strings.TrimSuffix(s.to.Hostname(), ".")
	show := cfg.GetClientCertificate
	if show != nil {
		cfg.GetClientCertificate = func(info *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			raw.unasked.Store(false)
			return show(info)
		}
	}
	// A session is kept only if the receiver has asked for the client certificate, so that it has
	// asked wherever one is resumed. crypto/tls discards it after any failure, even to connect.
	cfg.ClientSessionCache = &filteredSessions{cfg.ClientSessionCache, func(session *tls.ClientSessionState) bool {
		return raw != nil && (session == nil || !raw.unasked.Load())
	}}
	c, err := s.dialer.gate.Client(ctx, connpool.Handshake{
		Account: s.user.account, Config: cfg, Wanted: wanted, Timeout: s.key.connect,
		Connect: func() (_ net.Conn, err error) {
			if raw, err = s.connect(ctx, wanted); err != nil {
				return nil, err
			}
			raw.unasked.Store(show != nil)
			return raw, nil
		},
	})
	if err != nil {
		return connpool.Dialed{}, describeHandshake(ctx, err)
	}
	if s.authorities != nil {
		// Each connection might hold a pool of its own. A renegotiation verifies nothing: it
		// requires the same certificate.
		cfg.RootCAs = x509.NewCertPool()
	}
	state := c.ConnectionState()
	if state.Version != tls.VersionTLS13 || state.DidResume {
		raw.unasked.Store(false)
	}
	s.dialer.handshakes.WithLabelValues(strconv.FormatBool(state.DidResume)).Inc()
	raw.handshake = time.Since(raw.born)
	return raw.dialed(c), nil
}

// filteredSessions passes on the changes that it accepts; a nil session discards the one that is kept.
type filteredSessions struct {
	tls.ClientSessionCache
	accepts func(*tls.ClientSessionState) bool
}

// Put implements tls.ClientSessionCache.
func (s *filteredSessions) Put(key string, session *tls.ClientSessionState) {
	if s.accepts(session) {
		s.ClientSessionCache.Put(key, session)
	}
}
