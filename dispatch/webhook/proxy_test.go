package webhook

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

type manner = dispatchtest.ProxyManner

const proxyCredentials = "belfry:c4nary p@ss"

// through makes a sender on loopback with a proxy. Every name leads to 127.0.0.1.
func through(t *testing.T, p *dispatchtest.Proxy, change ...func(*SenderOptions)) *Sender {
	t.Helper()
	return newSender(t, nil, append([]func(*SenderOptions){local, func(o *SenderOptions) {
		o.Proxy = ProxyOptions{URL: p.URL, Credentials: model.NewSecret(proxyCredentials)}
		o.LookupNetIP = func(context.Context, string, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
		}
	}}, change...)...)
}

// named is a destination that calls the receiver by a name, and the receiver's address.
func named(r *dispatchtest.Receiver, name string) (*Destination, string) {
	d := destination(r)
	d.URL = strings.Replace(d.URL, "127.0.0.1", name, 1)
	_, address, _ := strings.Cut(r.URL, "://")
	return d, address
}

func wantProxyDown(t *testing.T, r Result) {
	t.Helper()
	if !r.Unsent || r.ErrorClass != ErrorProxy || r.Error != errProxyDown.text || r.Pause < minProxyPause {
		t.Fatalf("want no attempt, got %+v", r)
	}
}

// recovered returns when the sender has found out by itself that its proxy is back.
func recovered(t *testing.T, s *Sender) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	go func() { _ = s.WatchProxy(ctx) }()
	for tick := time.Tick(10 * time.Millisecond); s.CheckProxy(ctx) != nil; <-tick {
		if ctx.Err() != nil {
			t.Fatal(s.CheckProxy(ctx))
		}
	}
}

// INV webhook-guarded-address: the proxy is asked for the address that was checked.
func TestProxy_endToEnd(t *testing.T) {
	t.Parallel()
	ca, proxyCA := dispatchtest.NewCA(t), dispatchtest.NewCA(t)
	for _, cfg := range []*tls.Config{nil, {Certificates: []tls.Certificate{proxyCA.Server(t, "127.0.0.1")}}} {
		p := dispatchtest.NewProxy(t, cfg)
		p.Behave(manner{Credentials: proxyCredentials})
		r := dispatchtest.New(t, dispatchtest.Options{TLS: &tls.Config{
			Certificates: []tls.Certificate{ca.Server(t, "hook.test")}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: ca.Pool,
		}})
		s := through(t, p, func(o *SenderOptions) { o.RootCAs, o.Proxy.RootCAs = ca.Pool, proxyCA.Pool })
		d, address := named(r, "hook.test")
		d.Certificate = new(ca.Client(t, "acme"))
		wantClass(t, send(t, s, d), ClassOK)
		if res := send(t, s, d); res.Class != ClassOK || !res.Timing.Reused {
			t.Errorf("the second request: %+v", res)
		}
		a := r.Next(t)
		if a.Proto != "HTTP/2.0" || a.Certificates[0].Subject.CommonName != "acme" || !strings.HasPrefix(a.Host, "hook.test:") || a.Header.Get("Proxy-Authorization") != "" {
			t.Errorf("arrived: %+v", a)
		}
		if got := s.TestConnection(t.Context(), d); !got.Success {
			t.Errorf("%+v", got)
		}
		if got := p.Targets(); !slices.Equal(got, []string{address, address}) {
			t.Errorf("tunnels to %v, want two to %s", got, address)
		}
	}
}

func TestProxy_guardAndExceptions(t *testing.T) {
	t.Parallel()
	loopback := []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	const direct, blocked = "direct", "blocked"
	for name, tt := range map[string]struct {
		host   string
		proxy  ProxyOptions
		strict bool // the guard permits public addresses only
		want   string
	}{
		"address":                      {"127.0.0.1", ProxyOptions{}, false, "127.0.0.1"},
		"private name":                 {"hook.test", ProxyOptions{}, true, blocked},
		"domain":                       {"Hook.Test.", ProxyOptions{ExceptDomains: []string{"hook.test"}}, false, direct},
		"subdomain":                    {"a.hook.test", ProxyOptions{ExceptDomains: []string{"hook.test"}}, false, direct},
		"subdomains only":              {"hook.test", ProxyOptions{ExceptDomains: []string{".hook.test"}}, false, "127.0.0.1"},
		"same ending":                  {"myhook.test", ProxyOptions{ExceptDomains: []string{"hook.test"}}, false, "127.0.0.1"},
		"network":                      {"hook.test", ProxyOptions{ExceptNetworks: loopback}, false, direct},
		"private exception":            {"hook.test", ProxyOptions{ExceptNetworks: loopback, ExceptDomains: []string{"test"}}, true, blocked},
		"resolves: name":               {"hook.test", ProxyOptions{Resolves: true, ExceptNetworks: loopback}, true, "hook.test"},
		"resolves: private address":    {"127.0.0.1", ProxyOptions{Resolves: true}, true, blocked},
		"resolves: localhost":          {"localhost", ProxyOptions{Resolves: true}, true, blocked},
		"resolves: a node's name":      {"N1.test.", ProxyOptions{Resolves: true}, false, blocked},
		"resolves: exception":          {"hook.test", ProxyOptions{Resolves: true, ExceptDomains: []string{"test"}}, false, direct},
		"resolves: private exception":  {"hook.test", ProxyOptions{Resolves: true, ExceptDomains: []string{"test"}}, true, blocked},
		"resolves: address in network": {"127.0.0.1", ProxyOptions{Resolves: true, ExceptNetworks: loopback}, false, direct},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, r := dispatchtest.NewProxy(t, nil), dispatchtest.New(t, dispatchtest.Options{})
			d, address := named(r, tt.host)
			_, port, _ := net.SplitHostPort(address)
			p.Behave(manner{To: address})
			s := through(t, p, func(o *SenderOptions) {
				own := NewOwnAddresses(func() []string { return []string{"n1.test:" + port} }, hclog.NewNullLogger())
				o.Guard = newGuard(t, GuardOptions{AllowPrivate: !tt.strict, OwnName: own.HasName})
				o.Proxy, o.Proxy.URL = tt.proxy, p.URL
				if tt.want == tt.host {
					o.LookupNetIP = func(context.Context, string, string) ([]netip.Addr, error) {
						t.Error("a name was looked up")
						return nil, errors.New("no DNS")
					}
				}
			})
			class, targets := ClassOK, []string(nil)
			if tt.want == blocked {
				class = ClassBlocked
			} else if tt.want != direct {
				targets = []string{tt.want + ":" + port}
			}
			for range 2 { // the second looks the name up for the kept connection
				q := request(d)
				q.LookUp = true
				wantClass(t, s.Send(t.Context(), q), class)
			}
			if got := p.Targets(); !slices.Equal(got, targets) {
				t.Errorf("tunnels to %v, want %v", got, targets)
			}
		})
	}
}

func TestProxy_severalAddresses(t *testing.T) {
	t.Parallel()
	p, r := dispatchtest.NewProxy(t, nil), dispatchtest.New(t, dispatchtest.Options{})
	d, address := named(r, "hook.test")
	s := through(t, p, func(o *SenderOptions) {
		o.LookupNetIP = func(context.Context, string, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("127.0.0.2"), netip.MustParseAddr("127.0.0.1")}, nil
		}
	})
	wantClass(t, send(t, s, d), ClassOK)
	if got := p.Targets(); len(got) != 2 || !slices.Contains(got, address) {
		t.Errorf("tunnels to %v", got)
	}
}

// INV webhook-proxy-outage-no-attempt, INV webhook-proxy-or-nothing.
func TestProxy_outage(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		manner manner
		says   string
	}{
		"stopped":           {manner{}, "is unreachable"},
		"frozen":            {manner{Frozen: true}, "does not respond"},
		"wrong credentials": {manner{Credentials: "belfry:other"}, "rejects this node's credentials"},
		"no proxy":          {manner{Reply: "405 Not Allowed"}, "rejects CONNECT with HTTP 405"},
		"untrusted":         {manner{}, "certificate that cannot be verified"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ca := dispatchtest.NewCA(t)
			p := dispatchtest.NewProxy(t, &tls.Config{Certificates: []tls.Certificate{ca.Server(t, "127.0.0.1")}})
			r := dispatchtest.New(t, dispatchtest.Options{})
			var log strings.Builder
			s := through(t, p, func(o *SenderOptions) {
				o.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
				if name != "untrusted" {
					o.Proxy.RootCAs = ca.Pool
				}
			})
			p.Behave(tt.manner)
			if name == "stopped" {
				p.Stop()
			}
			// The dials that a frozen proxy never answers count against their account. Several of one account
			// would start a capacity probe, which fails on a busy machine; TestDials_afterFreeze has that case.
			to := func(i int) *Destination {
				d := destination(r)
				if name == "frozen" {
					d.ConnectTimeout = 50 * time.Millisecond
					d.Account += strings.Repeat("x", i)
				}
				return d
			}
			for i := range 3 {
				wantProxyDown(t, send(t, s, to(i)))
			}
			if got := s.TestConnection(t.Context(), to(3)); got.Success || got.FailReasons[0] != errProxyDown.text || got.Hint != hintProxyDown {
				t.Errorf("%+v", got)
			}
			err := s.CheckProxy(t.Context())
			if err == nil || !strings.Contains(err.Error(), tt.says) || strings.Contains(err.Error(), "127.0.0.1") || count(s.metrics.proxyDown) != 1 || r.Unread() != 0 {
				t.Fatalf("check: %v; %d requests arrived", err, r.Unread())
			}

			p.Behave(manner{})
			if name == "stopped" {
				p.Start()
			}
			s.UseProxyAccess(model.NewSecret(proxyCredentials), ca.Pool)
			wantClass(t, send(t, s, destination(r)), ClassOK)
			if err := s.CheckProxy(t.Context()); err != nil || count(s.metrics.proxyDown) != 0 {
				t.Errorf("afterwards: %v", err)
			}
			if out := log.String(); strings.Count(out, "\n") != 2 || !strings.Contains(out, tt.says) || !strings.Contains(out, "works again") || strings.Contains(out, "c4nary") {
				t.Errorf("log:\n%s", out)
			}
		})
	}
}

// INV webhook-proxy-outage-no-attempt: on a busy machine, the time can be up before the dial has begun.
func TestProxy_outageAndNoTime(t *testing.T) {
	t.Parallel()
	p := dispatchtest.NewProxy(t, nil)
	s, d := through(t, p), destination(dispatchtest.New(t, dispatchtest.Options{}))
	p.Stop()
	wantProxyDown(t, send(t, s, d))
	d.ConnectTimeout = time.Nanosecond
	for range 20 {
		wantProxyDown(t, send(t, s, d))
	}
}

// INV egress-outage-needs-evidence: no destination can make the proxy look broken.
func TestProxy_destinationFails(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		manner manner
		answer answerOf
		where  ErrorClass
		text   string
	}{
		"unreachable": {manner{Reply: "502 Bad Gateway"}, answerOf{}, ErrorConnect, "the host cannot be reached (the outgoing proxy returned HTTP 502)"},
		"no name":     {manner{Reply: "503 No\r\nX-Squid-Error: ERR_DNS_FAIL 0"}, answerOf{}, ErrorDNS, "the host name cannot be resolved (the outgoing proxy returned HTTP 503)"},
		"denied":      {manner{Reply: "403 Forbidden"}, answerOf{}, ErrorBlocked, textBlocked + " (the outgoing proxy returned HTTP 403); it may allow only https URLs on port 443"},
		"block page":  {manner{Reply: "307 Temporary Redirect\r\nLocation: http://proxy.test/"}, answerOf{}, ErrorBlocked, ""},
		"odd status":  {manner{Reply: "418 No"}, answerOf{}, ErrorConnect, "no connection was made to the host (the outgoing proxy returned HTTP 418)"},
		"ignored":     {manner{Hang: true}, answerOf{}, ErrorConnect, errConnectTimeout.text},
		"dropped":     {manner{Close: true}, answerOf{}, ErrorConnect, errProxyClosed.text},
		"hangs":       {manner{}, answerOf{Hang: true}, ErrorTimeout, errNoAnswer.text},
		"closes":      {manner{}, answerOf{Close: true}, ErrorReset, errClosedEarly.text},
		"says 407":    {manner{}, answerOf{Status: http.StatusProxyAuthRequired}, ErrorStatus, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, r := dispatchtest.NewProxy(t, nil), dispatchtest.New(t, dispatchtest.Options{})
			_, tt.manner.Only = named(r, "")
			p.Behave(tt.manner)
			r.Always(tt.answer)
			s, d := through(t, p), destination(r)
			if tt.manner.Hang {
				d.ConnectTimeout = 50 * time.Millisecond
			} else if tt.answer.Hang {
				d.ReadTimeout = 50 * time.Millisecond
			}
			res := send(t, s, d)
			if res.Unsent || res.ErrorClass != tt.where || res.Error != cmp.Or(tt.text, res.Error) || s.CheckProxy(t.Context()) != nil {
				t.Errorf("%+v; check: %v", res, s.CheckProxy(t.Context()))
			}
		})
	}
}

// INV egress-one-account-no-outage: a host that wants other credentials fails in every role.
func TestProxy_refusesOneHost(t *testing.T) {
	t.Parallel()
	p, good, bad := dispatchtest.NewProxy(t, nil), dispatchtest.New(t, dispatchtest.Options{}), dispatchtest.New(t, dispatchtest.Options{})
	s := through(t, p)
	d, address := named(bad, "hook.test")
	p.Behave(manner{Only: address, Reply: "407 Proxy Authentication Required"})
	wantClass(t, send(t, s, destination(good)), ClassOK)
	const text = "no connection was made to the host (the outgoing proxy returned HTTP 407)"
	wantError(t, send(t, s, d), ClassTemporary, text)
	if got := s.TestConnection(t.Context(), d); got.Success || got.FailReasons[0] != text {
		t.Errorf("%+v", got)
	}
	withToken := destination(good)
	withToken.Auth = &Auth{Type: model.CredentialsOAuth, GrantType: model.GrantClientCredentials, TokenURL: d.URL, ClientID: "c"}
	if res := send(t, s, withToken); res.Unsent || !strings.Contains(res.Error, text) {
		t.Errorf("%+v", res)
	}
	if err := s.CheckProxy(t.Context()); err != nil || len(good.Arrivals()) != 1 {
		t.Errorf("check: %v; the known-good host has got %d requests", err, len(good.Arrivals()))
	}
}

// INV webhook-guarded-address: a known-good host is not asked for after its profile or its permission has gone.
func TestProxy_goodHostGoes(t *testing.T) {
	t.Parallel()
	for name, tunnels := range map[string]int{"kept": 3, "deleted": 1, "now a node": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, good := dispatchtest.NewProxy(t, nil), dispatchtest.New(t, dispatchtest.Options{})
			d, address := named(good, "hook.test")
			bad, refused := named(dispatchtest.New(t, dispatchtest.Options{}), "hook.test")
			p.Behave(manner{Only: refused, Reply: "418 No"})
			var joined atomic.Bool
			s := through(t, p, func(o *SenderOptions) {
				o.Guard = newGuard(t, GuardOptions{AllowPrivate: true, Own: func() []netip.AddrPort {
					if !joined.Load() {
						return nil
					}
					return []netip.AddrPort{netip.MustParseAddrPort(address)}
				}})
			})
			d.Account, d.ProfileID = "other", name
			wantClass(t, send(t, s, d), ClassOK)
			joined.Store(name == "now a node")
			s.Retain(func(account string, _ model.Entity, id string) bool { return account != "other" || id != "deleted" })
			wantError(t, send(t, s, bad), ClassTemporary, "no connection was made to the host (the outgoing proxy returned HTTP 418)")
			if got := slices.DeleteFunc(p.Targets(), func(to string) bool { return to != address }); len(got) != tunnels {
				t.Errorf("tunnels to %v", p.Targets())
			}
		})
	}
}

// INV webhook-proxy-outage-no-attempt.
func TestProxy_overloaded(t *testing.T) {
	t.Parallel()
	p, r := dispatchtest.NewProxy(t, nil), dispatchtest.New(t, dispatchtest.Options{})
	p.Behave(manner{Reply: "503 Service Unavailable\r\nRetry-After: 60"})
	s := through(t, p)
	for range 3 {
		wantProxyDown(t, send(t, s, destination(r)))
	}
	if err := s.CheckProxy(t.Context()); err == nil || len(p.Targets()) != 1 || count(s.metrics.proxyDown) != 0 {
		t.Errorf("check: %v; tunnels to %v", err, p.Targets())
	}
}

// INV egress-idle-yields.
func TestProxy_full(t *testing.T) {
	t.Parallel()
	for _, whenFull := range []string{"", "403 Forbidden"} {
		t.Run(whenFull, func(t *testing.T) {
			t.Parallel()
			p, ca := dispatchtest.NewProxy(t, nil), dispatchtest.NewCA(t)
			p.Behave(manner{Clients: 4, WhenFull: whenFull})
			s := through(t, p, func(o *SenderOptions) { o.RootCAs = ca.Pool })
			for i := range 10 {
				r := dispatchtest.New(t, dispatchtest.Options{HTTP1: i%3 == 2, TLS: &tls.Config{Certificates: []tls.Certificate{ca.Server(t, "127.0.0.1")}}})
				wantClass(t, send(t, s, destination(r)), ClassOK)
			}
			if limit := s.dialer.proxyLimit(); limit == 0 || s.Pressure().Open > 4 || s.CheckProxy(t.Context()) != nil {
				t.Errorf("limit %d; %+v; check: %v", limit, s.Pressure(), s.CheckProxy(t.Context()))
			}
		})
	}
}

func TestProxy_keptTunnels(t *testing.T) {
	t.Parallel()
	p, r := dispatchtest.NewProxy(t, nil), dispatchtest.New(t, dispatchtest.Options{})
	s, d := through(t, p), destination(r)
	wantClass(t, send(t, s, d), ClassOK)
	p.Stop()
	p.Start()
	wantClass(t, send(t, s, d), ClassOK) // over a new one

	r.Script(answerOf{By: func(dispatchtest.Arrival) answerOf {
		p.Stop()
		return answerOf{}
	}})
	d.ConnectTimeout++ // another transport, so the connection is new and the request not repeated
	wantProxyDown(t, send(t, s, d))
	if n := len(r.Arrivals()); n != 3 {
		t.Errorf("%d requests arrived, want 3", n)
	}
}

func TestProxy_tokens(t *testing.T) {
	t.Parallel()
	p := dispatchtest.NewProxy(t, nil)
	n := &sharing{issuer: &issuer{Receiver: dispatchtest.New(t, dispatchtest.Options{}), t: t}, stored: "r0"}
	n.issue(`,"expires_in":3600,"refresh_token":"r1"`)
	var senders []*Sender
	for range 2 {
		self := &node{sharing: n}
		self.self = through(t, p, func(o *SenderOptions) { o.Renewals = self })
		senders = append(senders, self.self)
	}
	n.owner = senders[0]
	plain, rotating := n.issuer.destination(), n.destination(model.GrantRefreshToken)
	p.Stop()
	for _, s := range senders {
		wantProxyDown(t, send(t, s, plain))
		wantProxyDown(t, send(t, s, rotating))
	}
	if got := senders[0].TestToken(t.Context(), plain); got.Hint != hintProxyDown {
		t.Errorf("%+v", got)
	}
	const many = 200
	for range many {
		wantProxyDown(t, send(t, senders[0], rotating))
	}
	if n.ends > many/2 {
		t.Errorf("the refresh token was reserved %d times", n.ends)
	}
	p.Start()
	recovered(t, senders[0])
	wantClass(t, send(t, senders[0], plain), ClassOK) // without the wait after a failed token request
	wantClass(t, send(t, senders[0], rotating), ClassOK)
	n.want(t, 2, 2, "t1")
	if n.stored != "r1" {
		t.Errorf("the refresh token is %s", n.stored)
	}

	// A 401 is no attempt while no other token can be had.
	s := through(t, p, func(o *SenderOptions) { o.Proxy.ExceptDomains = []string{"hook.test"} })
	plain.URL = strings.Replace(plain.URL, "127.0.0.1", "hook.test", 1)
	wantClass(t, send(t, s, plain), ClassOK)
	p.Stop()
	wantClass(t, send(t, s, plain), ClassOK)
	n.On("/in", answerOf{Status: http.StatusUnauthorized})
	wantProxyDown(t, send(t, s, plain))

	// Nor is a rejected token passed to another node as a new one.
	p.Start()
	first := senders[0].Token(t.Context(), rotating, TokenSum{})
	p.Stop()
	if got := senders[0].Token(t.Context(), rotating, sumOf(first.Access)); first.Access.IsZero() || !got.Later || got.ErrorClass != ErrorProxy {
		t.Errorf("%+v", got)
	}
}
