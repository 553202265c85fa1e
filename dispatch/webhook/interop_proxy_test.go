//go:build interop

package webhook_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

const proxyCredentials = "belfry:s3cret"

// realProxy is a program that listens on a port of loopback, and that may not connect to
// the port denied if it has rules.
type realProxy struct {
	port, denied int
	ca           *dispatchtest.CA
}

// manual returns the configuration of a program that docs/operations/egress-proxy.md shows, with
// some texts replaced.
func manual(t *testing.T, program string, oldNew ...string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/operations/egress-proxy.md")
	block := regexp.MustCompile("(?s)```" + program + "\n(.*?)```").FindSubmatch(page)
	if block == nil {
		t.Fatalf("the manual has no configuration of %s: %v", program, err)
	}
	for i := 0; i < len(oldNew); i += 2 {
		if !strings.Contains(string(block[1]), oldNew[i]) {
			t.Fatalf("the manual's configuration of %s lacks %q", program, oldNew[i])
		}
	}
	return strings.NewReplacer(oldNew...).Replace(string(block[1]))
}

// publicFiles writes files that anybody can read and run: started by root, squid becomes nobody.
func publicFiles(t *testing.T) (dir string, write func(name, text string) string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "belfry-proxy") //nolint:usetesting // the parent of t.TempDir is private
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	check(err)
	t.Cleanup(func() { check(os.RemoveAll(dir)) })
	check(os.Chmod(dir, 0o755))
	return dir, func(name, text string) string {
		path := filepath.Join(dir, name)
		check(os.WriteFile(path, []byte(text), 0o600))
		check(os.Chmod(path, 0o755))
		return path
	}
}

func (p realProxy) address() string { return "127.0.0.1:" + strconv.Itoa(p.port) }

func (p realProxy) start(t *testing.T, program string, args ...string) {
	t.Helper()
	alive := start(t, need(t, program), args...)
	poll(alive, t, program+" listens", func() bool { return listens(t, p.address()) })
}

func (p realProxy) tinyproxy(t *testing.T, allow string, oldNew ...string) {
	t.Helper()
	_, write := publicFiles(t)
	conf := manual(t, "tinyproxy", append(oldNew, "8888", strconv.Itoa(p.port), "10.0.0.0/8", allow, "PASSWORD", "s3cret")...)
	// The upstream keeps it from asking the machine's DNS server for the canary.
	conf += fmt.Sprintf("Listen 127.0.0.1\nLogLevel Warning\nUpstream http 127.0.0.1:%d \".invalid\"\n", p.denied)
	p.start(t, "tinyproxy", "-d", "-c", write("conf", conf))
}

// squid knows the name hook.test, and asks no name server. oldNew changes the manual's rules.
func (p realProxy) squid(t *testing.T, secure bool, oldNew ...string) {
	t.Helper()
	dir, write := publicFiles(t)
	listen := "http_port " + p.address()
	if secure {
		cert, file := p.ca.Server(t, "127.0.0.1"), write("proxy.pem", "")
		writePEM(t, file, cert.Certificate, cert.PrivateKey)
		listen = "https_port " + p.address() + " tls-cert=" + file
	}
	passwords := write("passwords", "while read -r line; do [ \"$line\" = 'belfry s3cret' ] && echo OK || echo ERR; done\n")
	conf := manual(t, "squid", append(oldNew, "http_port 3128", listen, "/usr/lib/squid/basic_ncsa_auth /etc/squid/passwords", "/bin/sh "+passwords)...) + fmt.Sprintf(`
visible_hostname proxy.test
hosts_file %s
dns_nameservers 127.0.0.1
acl unknown dstdomain -n .invalid
never_direct allow unknown
cache_effective_user nobody
pid_filename none
cache_log /dev/null
access_log none
netdb_filename none
pinger_enable off
cache_mem 0
mime_table /dev/null
err_page_stylesheet /dev/null
icon_directory %[2]s
error_directory %[2]s
unlinkd_program /bin/true
shutdown_lifetime 0 seconds
`, write("hosts", "127.0.0.1 hook.test\n"), dir)
	p.start(t, "squid", "-N", "-d", "1", "-n", "belfry"+strconv.Itoa(p.port), "-f", write("conf", conf))
}

// sender resolves every name to 127.0.0.1, unless the proxy resolves.
func (p realProxy) sender(t *testing.T, scheme, credentials string, resolves bool, more ...func(*webhook.ProxyOptions)) *webhook.Sender {
	t.Helper()
	return newSender(t, func(o *webhook.SenderOptions) {
		o.RootCAs = p.ca.Pool
		o.Proxy = webhook.ProxyOptions{URL: scheme + "://" + p.address(), Credentials: model.NewSecret(credentials), RootCAs: p.ca.Pool, Resolves: resolves}
		for _, change := range more {
			change(&o.Proxy)
		}
		o.DialContext = func(context.Context, string, string) (net.Conn, error) {
			t.Error("a direct connection")
			return nil, net.ErrClosed
		}
		o.LookupNetIP = func(context.Context, string, string) ([]netip.Addr, error) {
			if resolves {
				t.Error("a name was looked up")
			}
			return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
		}
	})
}

func newRealProxy(t *testing.T) realProxy {
	t.Helper()
	return realProxy{dispatchtest.ReservePort(t), dispatchtest.ReservePort(t), dispatchtest.NewCA(t)}
}

func byName(url string) *webhook.Destination {
	return newDestination(strings.Replace(url, "127.0.0.1", "hook.test", 1))
}

func wantOutage(t *testing.T, s *webhook.Sender, d *webhook.Destination, reason string) {
	t.Helper()
	res := send(t, s, d, "outage")
	if err := s.CheckProxy(t.Context()); !res.Unsent || res.ErrorClass != webhook.ErrorProxy || !strings.Contains(fmt.Sprint(err), reason) {
		t.Errorf("%+v; check: %v, want %q", res, err, reason)
	}
}

func wantAttempt(t *testing.T, s *webhook.Sender, d *webhook.Destination, class webhook.ErrorClass, text string) {
	t.Helper()
	res := send(t, s, d, "attempt")
	if err := s.CheckProxy(t.Context()); res.Unsent || res.ErrorClass != class || !strings.Contains(res.Error, text) || err != nil {
		t.Errorf("%+v; check: %v; want %s with %q", res, err, class, text)
	}
}

func TestInterop_proxies(t *testing.T) {
	t.Parallel()
	squid := func(secure bool) func(*testing.T, realProxy) {
		return func(t *testing.T, p realProxy) { // the receivers of the test are on loopback
			t.Helper()
			p.squid(t, secure, "http_access deny internal", fmt.Sprintf("acl closed port %d\nhttp_access deny closed", p.denied))
		}
	}
	const squidRefused = "connection refused (the outgoing proxy returned HTTP 503)"
	for _, tt := range []struct {
		name, scheme string
		start        func(*testing.T, realProxy)
		refused      string
	}{
		{"tinyproxy", "http", func(t *testing.T, p realProxy) {
			t.Helper()
			p.tinyproxy(t, "127.0.0.1")
		}, "the host cannot be reached (the outgoing proxy returned HTTP 500)"},
		{"squid", "http", squid(false), squidRefused},
		{"squid with TLS", "https", squid(true), squidRefused},
		{"microsocks", "socks5", func(t *testing.T, p realProxy) {
			t.Helper()
			p.start(t, "microsocks", "-i", "127.0.0.1", "-p", strconv.Itoa(p.port), "-u", "belfry", "-P", "s3cret")
		}, "connection refused (the outgoing proxy returned SOCKS reply 5)"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			p, plain := newRealProxy(t), dispatchtest.New(t, dispatchtest.Options{})
			s, d := p.sender(t, tt.scheme, proxyCredentials, false), byName(plain.URL)
			wantOutage(t, s, d, "is unreachable")
			tt.start(t, p)
			wantOK(t, send(t, s, d, "plain"))
			if a := plain.Next(t); "http://"+a.Host != d.URL || a.Header.Get("Proxy-Authorization")+a.Header.Get("Via") != "" {
				t.Errorf("arrived: %+v", a)
			}
			all(t, s, d, "burst", 200, 10)

			mutual := dispatchtest.New(t, dispatchtest.Options{TLS: &tls.Config{
				Certificates: []tls.Certificate{p.ca.Server(t, "hook.test")}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: p.ca.Pool,
			}})
			mutual.On("/token", dispatchtest.Answer{Body: []byte(`{"access_token":"t1"}`)})
			secure := byName(mutual.URL)
			secure.Certificate = new(p.ca.Client(t, "acme"))
			secure.Auth = &webhook.Auth{Type: model.CredentialsOAuth, GrantType: model.GrantClientCredentials, TokenURL: secure.URL + "/token", ClientID: "c"}
			wantOK(t, send(t, s, secure, "mutual"))
			if a := mutual.Arrivals()[1]; a.Proto != "HTTP/2.0" || a.Certificates[0].Subject.CommonName != "acme" || a.Header.Get("Authorization") != "Bearer t1" {
				t.Errorf("arrived: %+v", a)
			}
			if got := s.TestConnection(t.Context(), secure); !got.Success {
				t.Errorf("%+v", got)
			}

			wantAttempt(t, s, byName("http://"+dispatchtest.ReserveAddress(t)), webhook.ErrorConnect, tt.refused)
			plain.On("/closes", dispatchtest.Answer{Close: true})
			wantAttempt(t, s, byName(plain.URL+"/closes"), webhook.ErrorReset, "by the server") // the proxy has passed the probe
			wantOutage(t, p.sender(t, tt.scheme, "belfry:wrong", false), d, "rejects this node's credentials")
			wantOutage(t, p.sender(t, tt.scheme, "", false), d, "requires credentials")
			if strings.HasPrefix(tt.name, "squid") {
				wantAttempt(t, s, byName("http://127.0.0.1:"+strconv.Itoa(p.denied)), webhook.ErrorBlocked, "HTTP 403); it may allow only https URLs on port 443")
				wantOK(t, send(t, p.sender(t, tt.scheme, proxyCredentials, true), secure, "resolved"))
			}
		})
	}
}

// With the manual's rules squid can take over the check of addresses.
func TestInterop_proxySquidChecks(t *testing.T) {
	t.Parallel()
	p, r := newRealProxy(t), dispatchtest.New(t, dispatchtest.Options{})
	p.squid(t, false)
	wantAttempt(t, p.sender(t, "http", proxyCredentials, true), byName(r.URL), webhook.ErrorBlocked, "HTTP 403")
	if r.Unread() != 0 {
		t.Error("the request arrived")
	}
}

// However squid denies a host, that is the failure of this host.
func TestInterop_proxySquidDenies(t *testing.T) {
	t.Parallel()
	p, good := newRealProxy(t), dispatchtest.New(t, dispatchtest.Options{})
	denials := []struct {
		info, also string
		class      webhook.ErrorClass
		text       string
	}{
		{"http://proxy.test/blocked", "", webhook.ErrorBlocked, "HTTP 307"},
		{"302:http://proxy.test/blocked", "", webhook.ErrorBlocked, "HTTP 302"},
		{"TCP_RESET", "", webhook.ErrorConnect, "closed the connection"},
		{"429:ERR_ACCESS_DENIED", "", webhook.ErrorConnect, "HTTP 429"},
		{"", " belfry", webhook.ErrorConnect, "HTTP 407"}, // a rule that ends with a user looks like a wrong password
	}
	ports, rules := reservePorts(t, len(denials)), ""
	for i, d := range denials {
		rules += fmt.Sprintf("acl no%d port %d\nhttp_access deny no%[1]d%[3]s\n", i, ports[i], d.also)
		if d.info != "" {
			rules += fmt.Sprintf("deny_info %s no%d\n", d.info, i)
		}
	}
	p.squid(t, false, "http_access deny internal", rules)
	s := p.sender(t, "http", proxyCredentials, false)
	wantOK(t, send(t, s, byName(good.URL), "good"))
	for i, d := range denials {
		denied := byName("http://127.0.0.1:" + strconv.Itoa(ports[i]))
		wantAttempt(t, p.sender(t, "http", proxyCredentials, false), denied, d.class, d.text) // the first traffic of a node
		wantAttempt(t, s, denied, d.class, d.text)
	}
	if res := send(t, s, byName(good.URL), "kept"); res.Class != webhook.ClassOK || !res.Timing.Reused {
		t.Errorf("%+v", res)
	}
}

// A proxy that redirects everything uses no attempts, and is down when a second account meets it.
func TestInterop_proxySquidRedirectsAll(t *testing.T) {
	t.Parallel()
	p, r := newRealProxy(t), dispatchtest.New(t, dispatchtest.Options{})
	p.squid(t, false, "http_access deny internal", "http_access deny all\ndeny_info http://proxy.test/login all")
	s, d := p.sender(t, "http", proxyCredentials, false), byName(r.URL)
	if res := send(t, s, d, "one account"); !res.Unsent || s.CheckProxy(t.Context()) != nil {
		t.Errorf("%+v; check: %v", res, s.CheckProxy(t.Context()))
	}
	other := byName("http://127.0.0.1:" + strconv.Itoa(p.denied))
	other.Account = "other"
	wantOutage(t, s, other, "rejects CONNECT with HTTP 30")
}

// cluster returns senders that make way for each other.
func (p realProxy) cluster(t *testing.T, size int) []*webhook.Sender {
	t.Helper()
	nodes := make([]*webhook.Sender, size)
	for i := range nodes {
		nodes[i] = p.sender(t, "http", proxyCredentials, false, func(o *webhook.ProxyOptions) {
			o.AskPeers = func(ctx context.Context, refused bool) (made bool) {
				for j, peer := range nodes {
					made = j != i && peer.MakeWay(ctx, refused) || made
				}
				return made
			}
		})
	}
	return nodes
}

// deliverAll sends to all webhooks at once, and wants no attempt to fail.
func deliverAll(t *testing.T, deadline time.Time, hooks []*webhook.Destination, nodes ...*webhook.Sender) {
	t.Helper()
	var all sync.WaitGroup
	for i, d := range hooks {
		all.Go(func() {
			s := nodes[i%len(nodes)]
			res := send(t, s, d, "full")
			for res.Unsent && time.Now().Before(deadline) { // as the dispatcher does
				time.Sleep(res.Pause)
				res = send(t, s, d, "full")
			}
			if res.Class != webhook.ClassOK {
				t.Errorf("%+v", res)
			}
		})
	}
	all.Wait()
}

// The proxy takes 10 connections, and 15 webhooks get an event each, twice. In a cluster, the idle
// tunnels of one node have filled it before the others begin.
func TestInterop_proxyFull(t *testing.T) {
	t.Parallel()
	for name, rules := range map[string]string{
		"tinyproxy":                       "",
		"squid maxconn":                   "acl many maxconn 10\nhttp_access deny many",
		"squid client_ip_max_connections": "client_ip_max_connections 10",
	} {
		setUp := func(t *testing.T, size int) (hooks []*webhook.Destination, _ []*webhook.Sender) {
			t.Helper()
			p := newRealProxy(t)
			if rules == "" {
				p.tinyproxy(t, "127.0.0.1", "MaxClients 2000", "MaxClients 10")
			} else {
				p.squid(t, false, "http_access deny internal", rules)
			}
			for i := range 15 {
				cfg := &tls.Config{Certificates: []tls.Certificate{p.ca.Server(t, "hook.test")}}
				hooks = append(hooks, byName(dispatchtest.New(t, dispatchtest.Options{TLS: cfg, HTTP1: i%2 == 0}).URL))
			}
			return hooks, p.cluster(t, size)
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			hooks, nodes := setUp(t, 1)
			s, deadline := nodes[0], time.Now().Add(within)
			deliverAll(t, deadline, hooks, s)
			deliverAll(t, deadline, hooks, s)
			if err := s.CheckProxy(t.Context()); err != nil || s.Pressure().Open > 11 {
				t.Errorf("check: %v; %+v", err, s.Pressure())
			}
		})
		t.Run(name+" in a cluster", func(t *testing.T) {
			t.Parallel()
			hooks, nodes := setUp(t, 3)
			deliverAll(t, time.Now().Add(within), hooks[:10], nodes[0])
			deliverAll(t, time.Now().Add(within), hooks, nodes[1:]...)
			deliverAll(t, time.Now().Add(within), hooks, nodes...)
		})
	}
}

// INV egress-dials-leave-room: both programs go on with a dial when its client has left.
func TestInterop_proxyDeadHosts(t *testing.T) {
	t.Parallel()
	for name, rules := range map[string]string{"tinyproxy": "", "squid": "acl many maxconn 10\nhttp_access deny many"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newRealProxy(t)
			if rules == "" { // the upstream spares it a name server
				p.tinyproxy(t, "127.0.0.1", "MaxClients 2000", "MaxClients 10")
			} else {
				p.squid(t, false, "http_access deny internal", rules)
			}
			s := p.sender(t, "http", proxyCredentials, false)
			var all sync.WaitGroup
			for range 15 {
				d := byName("http://" + deadHost(t))
				d.Account, d.ConnectTimeout = "other", 3*time.Second
				all.Go(func() { send(t, s, d, "dead") })
			}
			all.Wait()
			wantOK(t, send(t, s, byName(dispatchtest.New(t, dispatchtest.Options{}).URL), "good"))
			if err := s.CheckProxy(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

// deadHost returns an address whose accept queue is full, so that Linux ignores connections to it.
func deadHost(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	raw, err := l.(syscall.Conn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	_ = raw.Control(func(fd uintptr) { err = syscall.Listen(int(fd), 0) })
	c, dialErr := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
	if err != nil || dialErr != nil {
		t.Fatal(err, dialErr)
	}
	t.Cleanup(func() { _ = c.Close() })
	return l.Addr().String()
}

func TestInterop_proxyRejectsNode(t *testing.T) {
	t.Parallel()
	p, r := newRealProxy(t), dispatchtest.New(t, dispatchtest.Options{})
	p.tinyproxy(t, "127.0.0.2")
	wantOutage(t, p.sender(t, "http", proxyCredentials, false), byName(r.URL), "does not allow this node's address")
}
