package bench

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
)

// site is where the hosts of a fleet listen. Each is an origin of its own, so that no two share a
// connection: by a name if --advertise has a wildcard, by an address on Linux's loopback
// interface, and otherwise by a port.
type site struct {
	address, name     string // of --listen, and as the nodes know it
	port, namedPort   int    // the first; 0: any, and the one that is listened on
	byName, byAddress bool
}

func newSite(ctx context.Context, listen, advertise string) (site, error) {
	address, port, err := net.SplitHostPort(listen)
	if err != nil {
		return site{}, fmt.Errorf("--listen: %w", err)
	}
	s := site{address: address, name: address}
	if s.port, err = strconv.Atoi(port); err != nil {
		return site{}, errors.New("--listen must end in a port number")
	}
	if advertise == "" {
		if address == "" || net.ParseIP(address).IsUnspecified() {
			return site{}, errors.New("--listen names no address that the nodes can reach: add --advertise")
		}
		s.byAddress = address == loopback && hasLoopbackNetwork(ctx)
		return s, nil
	}
	u, err := url.Parse(advertise)
	if err != nil || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" {
		return site{}, errors.New("--advertise must be a URL without a path, such as https://10.0.0.9 or https://*.bench.example.com")
	}
	s.name, s.byName = u.Hostname(), strings.HasPrefix(u.Hostname(), "*.")
	s.namedPort, _ = strconv.Atoi(u.Port())
	return s, nil
}

func (s site) nameOf(host int) string {
	switch {
	case s.byName:
		return "h" + strconv.Itoa(host) + s.name[1:]
	case s.byAddress:
		return netip.AddrFrom4([4]byte{127, byte(1 + host/250/256), byte(host / 250), byte(1 + host%250)}).String() //nolint:gosec // below MaxHosts
	}
	return s.name
}

// nameIn is the name of the host that a client has dialled.
func (s site) nameIn(hello *tls.ClientHelloInfo) string {
	switch {
	case s.byName:
		return hello.ServerName
	case s.byAddress:
		return hello.Conn.LocalAddr().(*net.TCPAddr).IP.String()
	}
	return s.name
}

// listen opens the n-th listener, and returns it with its port as the nodes know it.
func (s site) listen(ctx context.Context, n int) (net.Listener, string, error) {
	config, network, address, port := net.ListenConfig{}, "tcp", s.address, 0
	if s.byAddress {
		config.Control, network, address = onlyLoopback, "tcp4", ""
	}
	if s.port != 0 {
		port = s.port + n
	}
	l, err := config.Listen(ctx, network, net.JoinHostPort(address, strconv.Itoa(port)))
	if errors.Is(err, syscall.EMFILE) {
		return nil, "", fmt.Errorf("--hosts: no file descriptor left after %d hosts: lower it, or raise the limit (ulimit -n)", n)
	} else if err != nil {
		return nil, "", fmt.Errorf("--listen: %w", err)
	}
	port = l.Addr().(*net.TCPAddr).Port
	if s.namedPort != 0 {
		port = s.namedPort + n
	}
	return l, strconv.Itoa(port), nil
}

// listenAsFleet starts the hosts: a server for each kind.
func listenAsFleet(ctx context.Context, listen, advertise string, f Fleet, a *Authority) (_ *receiver, err error) {
	s, err := newSite(ctx, listen, advertise)
	if err != nil {
		return nil, err
	}
	r, kinds := newReceiver(), f.kinds()
	r.answer = f.Answer
	defer func() {
		if err != nil {
			r.close()
		}
	}()
	configs := make([]*tls.Config, len(kinds))
	for i, k := range kinds {
		r.addServer(k.keepAlive)
		configs[i] = r.tlsConfig(k, s, a)
	}
	ports := make([]string, f.Hosts)
	if s.byName || s.byAddress {
		ports = ports[:min(len(kinds), f.Hosts)]
	}
	for n := range ports {
		var l net.Listener
		if l, ports[n], err = s.listen(ctx, n); err != nil {
			return nil, err
		}
		l = (watchedListener{l, &r.unaccepted})
		if configs[n%len(kinds)] != nil {
			l = tls.NewListener(l, configs[n%len(kinds)])
		}
		r.serve(n%len(kinds), l)
	}
	for host := range f.Hosts {
		scheme, name := "http://", s.nameOf(host)
		if keyType := kinds[host%len(kinds)].tls; keyType != tlsNone {
			scheme = "https://"
			if _, err := a.leaf(keyType, name); err != nil || ctx.Err() != nil { // now, and not while a round is timed
				return nil, cmp.Or(err, ctx.Err())
			}
		}
		origin := scheme + net.JoinHostPort(name, ports[host%len(ports)])
		r.url, r.hosts = cmp.Or(r.url, origin), append(r.hosts, origin+f.path(host))
	}
	return r, nil
}

// tlsConfig is nil for a kind without TLS.
func (r *receiver) tlsConfig(k kind, s site, a *Authority) *tls.Config {
	if k.tls == tlsNone {
		return nil
	}
	c := &tls.Config{
		MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if chain, ok := a.leaves.Load(leafKey{k.tls, s.nameIn(hello)}); ok {
				return chain.(*tls.Certificate), nil
			}
			return nil, errors.New("no such host")
		},
		VerifyConnection: func(state tls.ConnectionState) error {
			r.handshakes.Add(1)
			if state.DidResume {
				r.resumed.Add(1)
			}
			return nil
		},
	}
	if k.http == http2 {
		c.NextProtos = []string{"h2", "http/1.1"}
	}
	return c
}

// watchedListener counts the times that no file descriptor was left for a connection, which
// would otherwise look like a slow cluster.
type watchedListener struct {
	net.Listener
	unaccepted *atomic.Int64
}

// Accept implements net.Listener.
func (l watchedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		l.unaccepted.Add(1)
	}
	return c, err
}

// hasLoopbackNetwork reports whether one listener can serve all loopback addresses and no others.
func hasLoopbackNetwork(ctx context.Context) bool {
	l, _, err := site{byAddress: true}.listen(ctx, 0)
	return err == nil && l.Close() == nil
}
