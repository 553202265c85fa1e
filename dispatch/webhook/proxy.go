package webhook

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"example.com/belfry/dispatch/webhook/internal/egress"
	"example.com/belfry/fsm/model"
)

// A destination that waits for the proxy is tried again after a quarter of the outage so
// far, within these bounds.
const (
	minProxyPause = time.Second
	maxProxyPause = 10 * time.Second
)

// ProxyOptions describe the proxy through which a Sender makes its connections.
type ProxyOptions struct {
	// URL has the scheme http, https, socks5 or socks5h, and no credentials; empty: there
	// is no proxy.
	URL string
	// Credentials are USER:PASSWORD; empty: none.
	Credentials model.Secret
	// RootCAs verify an https proxy; nil: the system's.
	RootCAs *x509.CertPool
	// ExceptNetworks and ExceptDomains are reached directly, under the guard. A domain is in
	// lower case and covers its subdomains; with a leading dot, only those.
	ExceptNetworks []netip.Prefix
	ExceptDomains  []string
	// Resolves leaves it to the proxy to resolve names and to check their addresses.
	Resolves bool
	// AskPeers is called when the node gets no tunnel. It must call MakeWay on the Senders of the
	// other nodes, and report whether one returned true; nil: there are none.
	AskPeers func(ctx context.Context, refused bool) bool
}

const (
	hintProxyDown    = "This is not a problem with your endpoint. Try again later, or contact the operator of this service."
	hintProxyDenied  = "Ask the operator to allow this host and port in the outgoing proxy."
	hintProxyConnect = "Check that the webhook is running, and that firewalls allow connections to this port."
)

// Customers read these, so they say nothing about the proxy itself.
var (
	errProxyDown   = temporary(ErrorProxy, "the outgoing proxy of this service is unavailable", hintProxyDown)
	errProxyClosed = temporary(ErrorConnect, "the outgoing proxy closed the connection without reaching the server", hintClosed)
)

// useProxy has the dialer go through a proxy, if there is one.
func (s *Sender) useProxy(o ProxyOptions) (err error) {
	if o.URL == "" {
		return nil
	}
	s.dialer.proxyResolves, s.dialer.tunnels = o.Resolves, s.metrics.tunnels
	s.dialer.proxy, err = egress.New(s.life, egress.Options{
		URL: o.URL, Access: egress.Access{Credentials: o.Credentials, RootCAs: o.RootCAs},
		ExceptNetworks: o.ExceptNetworks, ExceptDomains: o.ExceptDomains, OnChange: s.metrics.setProxyDown, Shed: s.pool.Shed,
		Permits: s.dialer.permitsTunnel, AskPeers: o.AskPeers, Logger: s.log,
	})
	return err
}

// UseProxyAccess replaces the credentials and RootCAs of ProxyOptions for connections that
// are made from now on.
func (s *Sender) UseProxyAccess(credentials model.Secret, roots *x509.CertPool) {
	if p := s.dialer.proxy; p != nil {
		p.Use(egress.Access{Credentials: credentials, RootCAs: roots})
	}
}

// WatchProxy keeps CheckProxy up to date while nothing is sent, until ctx ends.
func (s *Sender) WatchProxy(ctx context.Context) error {
	if s.dialer.proxy == nil {
		<-ctx.Done()
		return nil
	}
	return s.dialer.proxy.Run(ctx)
}

// MakeWay answers ProxyOptions.AskPeers of another node. It closes idle tunnels if the proxy is full for
// this node too, and reports whether a full proxy may be why the other node gets no tunnel.
func (s *Sender) MakeWay(ctx context.Context, refused bool) bool {
	return s.dialer.proxy != nil && s.dialer.proxy.MakeWay(ctx, refused)
}

// CheckProxy says why the proxy cannot be used, without its address. It does not block.
func (s *Sender) CheckProxy(context.Context) error {
	if o := s.dialer.outage(); o != nil {
		return fmt.Errorf("%w; deliveries of this node wait since %s", o, o.Since.UTC().Format(time.RFC3339))
	}
	if p := s.dialer.proxy; p != nil && p.Busy() {
		return fmt.Errorf("%w; deliveries of this node wait", egress.ErrBusy)
	}
	return nil
}

func (d *dialer) outage() *egress.OutageError {
	if d.proxy == nil {
		return nil
	}
	return d.proxy.Outage()
}

func (d *dialer) proxyLimit() int {
	if d.proxy == nil {
		return 0
	}
	return d.proxy.Limit()
}

// proxyPause is how long a destination waits after ErrorProxy.
func (d *dialer) proxyPause() time.Duration {
	if o := d.outage(); o != nil {
		return max(minProxyPause, min(time.Since(o.Since)/4, maxProxyPause))
	}
	return minProxyPause
}

// leavesToProxy reports whether host is a name that the proxy resolves.
func (d *dialer) leavesToProxy(host string) bool {
	if !d.proxyResolves {
		return false
	}
	a, msg := literal(host)
	return msg == "" && !a.IsValid() && !isLocalhost(host) && !d.proxy.ExceptsName(host)
}

// proxied reports whether the way to an address of host leads through the proxy. The
// address of a name that the proxy resolves is the zero Addr.
//
// INV webhook-proxy-or-nothing: only an exception is dialled directly, whatever the state
// of the proxy is.
func (d *dialer) proxied(host string, a netip.Addr) bool {
	return d.proxy != nil && !d.proxy.ExceptsName(host) && !d.proxy.Excepts(a)
}

// tunnelTo names the address that the guard has permitted, so that the proxy has nothing to
// resolve, or else the host.
func tunnelTo(u user, host string, to netip.AddrPort) egress.Destination {
	if to.Addr().IsValid() {
		host = to.Addr().String()
	}
	return egress.Destination{Account: model.AccountOf(u.account), Profile: u.id, Host: host, Port: to.Port()}
}

// permitsTunnel reports whether the guard still permits a destination that tunnelTo has returned.
func (d *dialer) permitsTunnel(to egress.Destination) bool {
	if a, err := netip.ParseAddr(to.Host); err == nil {
		return d.guard.permits(netip.AddrPortFrom(a, to.Port))
	}
	return d.guard.permitsName(to.Host, to.Port)
}

// tunnel connects through the proxy.
func (d *dialer) tunnel(ctx context.Context, u user, host string, to netip.AddrPort, wanted func() bool) dialed {
	c, err := d.proxy.Dial(ctx, tunnelTo(u, host, to), wanted)
	res, outcome := dialed{at: to.Addr(), err: err}, tunnelFailed
	_, down := errors.AsType[*egress.OutageError](err)
	res.refusal, _ = errors.AsType[*egress.RefusalError](err)
	switch {
	case err == nil:
		res.conn, outcome = c, tunnelOK
	case down:
		res.err, outcome = errProxyDown, tunnelUnavailable
	case errors.Is(err, egress.ErrBusy):
		res.err, outcome = errProxyDown, tunnelBusy
	case errors.Is(err, egress.ErrUnwanted):
		return res
	case res.refusal != nil:
		res.err, outcome = describeRefusal(res.refusal, to.Port()), refusalOutcome(res.refusal.Kind)
	}
	if !errors.Is(ctx.Err(), context.Canceled) { // else another address was faster
		d.tunnels.WithLabelValues(outcome).Inc()
	}
	return res
}

func refusalOutcome(k egress.Kind) string {
	switch k {
	case egress.Denied, egress.Rejected:
		return tunnelDenied
	case egress.Overloaded:
		return tunnelBusy
	case egress.Unwelcome:
		return tunnelUnavailable
	case egress.Refused, egress.TimedOut, egress.Unresolved, egress.Unreachable, egress.Closed:
	}
	return tunnelFailed
}

// describeRefusal returns the failure that a customer sees for the proxy's refusal.
func describeRefusal(r *egress.RefusalError, port uint16) *failure {
	const httpsPort = 443
	said := " (the outgoing proxy returned " + r.Code + ")"
	switch r.Kind {
	case egress.Denied:
		if port != httpsPort {
			said += "; it may allow only https URLs on port 443"
		}
		return &failure{ClassBlocked, ErrorBlocked, textBlocked + said, hintProxyDenied}
	case egress.Unresolved:
		return temporary(ErrorDNS, "the host name cannot be resolved"+said, hintName)
	case egress.Refused:
		return temporary(ErrorConnect, "connection refused"+said, hintRefused)
	case egress.TimedOut:
		return temporary(ErrorConnect, errConnectTimeout.text+said, hintProxyConnect)
	case egress.Closed:
		return errProxyClosed
	case egress.Rejected, egress.Overloaded, egress.Unwelcome:
		return temporary(ErrorConnect, "no connection was made to the host"+said, hintProxyDenied)
	case egress.Unreachable:
	}
	return temporary(ErrorConnect, "the host cannot be reached"+said, hintProxyConnect)
}

// proxyFailed reports whether the proxy is to blame for f, the failure of a request through
// it that began at since. Silence and closed connections look the same from both.
//
// INV webhook-proxy-outage-no-attempt: what the proxy's outage has caused is never the
// failure of a webhook or a token endpoint.
func (d *dialer) proxyFailed(f *failure, since time.Time, connecting bool) bool {
	unclear := f != nil && (f.where == ErrorTimeout || f.where == ErrorReset || f.hint == hintTimeout || f.hint == hintClosed)
	return unclear && d.proxy.Verify(since, connecting)
}

// waitsForProxy reports whether a request to the URL is bound to fail with errProxyDown.
func (s *Sender) waitsForProxy(ctx context.Context, url string) bool {
	d := s.dialer
	if d.proxy == nil || d.proxy.Outage() == nil && !d.proxy.Busy() {
		return false
	}
	to, f := s.target(url)
	if f != nil {
		return false
	}
	addrs, err := d.permitted(ctx, to)
	for _, a := range addrs {
		if !d.proxied(to.Hostname(), a.Addr()) || !d.proxy.Closed(tunnelTo(user{}, to.Hostname(), a)) {
			return false
		}
	}
	return err == nil
}
