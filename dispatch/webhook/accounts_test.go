package webhook

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/webhook/internal/connpool"
	"example.com/belfry/fsm/model"
)

// of is a destination of an account, whose requests name that account in their query.
func of(r *dispatchtest.Receiver, account string) *Destination {
	d := destination(r)
	d.Account, d.URL = account, d.URL+"?"+account
	return d
}

// wantSeparate fails if an HTTP/1 connection has carried two queries. It returns the number of connections.
func wantSeparate(t *testing.T, r *dispatchtest.Receiver) int {
	t.Helper()
	owners := map[int]string{}
	for _, a := range r.Arrivals() {
		_, account, _ := strings.Cut(a.Path, "?")
		if first, used := owners[a.Conn]; used && first != account && a.Proto != "HTTP/2.0" {
			t.Errorf("connection %d has carried requests of %s and %s", a.Conn, first, account)
		}
		owners[a.Conn] = account
	}
	return len(owners)
}

// INV connpool-http1-one-owner: each account keeps its own HTTP/1 connection, and all share one with HTTP/2.
func TestAccounts_connections(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	withTLS := func() *tls.Config { return &tls.Config{Certificates: []tls.Certificate{ca.Server(t, "127.0.0.1")}} }
	for _, c := range []struct {
		name     string
		receiver func() dispatchtest.Options
		want     int
	}{
		{"plain", func() dispatchtest.Options { return dispatchtest.Options{} }, 3},
		{"tls", func() dispatchtest.Options { return dispatchtest.Options{TLS: withTLS(), HTTP1: true} }, 3},
		{"http2", func() dispatchtest.Options { return dispatchtest.Options{TLS: withTLS()} }, 1},
	} {
		for _, proxied := range []bool{false, true} {
			t.Run(fmt.Sprint(c.name, " proxied=", proxied), func(t *testing.T) {
				t.Parallel()
				r := dispatchtest.New(t, c.receiver())
				s := newSender(t, r, local, trust(ca))
				if proxied {
					s = through(t, dispatchtest.NewProxy(t, nil), trust(ca))
				}
				successor := of(r, "bank.2") // it was given the id of a deleted account
				successor.Account, successor.Owner = "bank", "bank.2"
				for range 3 {
					for _, d := range []*Destination{of(r, "bank"), of(r, "shop"), successor} {
						wantClass(t, send(t, s, d), ClassOK)
					}
				}
				if got := wantSeparate(t, r); got != c.want {
					t.Errorf("%d connections, want %d", got, c.want)
				}
			})
		}
	}
}

// INV connpool-http1-one-owner: token requests contain client secrets.
func TestAccounts_tokenEndpoint(t *testing.T) {
	t.Parallel()
	r := newMemory(t)
	r.Always(dispatchtest.Answer{Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte(`{"access_token":"t","token_type":"Bearer"}`)})
	s := newSender(t, r)
	for _, account := range []string{"bank", "shop"} {
		d := of(r, account)
		d.Auth = &Auth{Type: model.CredentialsOAuth, TokenURL: r.URL + "/token?" + account, GrantType: "client_credentials", ClientID: "c", ClientSecret: model.NewSecret("s")}
		wantClass(t, send(t, s, d), ClassOK)
	}
	wantSeparate(t, r)
	if len(r.Arrivals()) != 4 {
		t.Errorf("%d requests, want two for tokens and two deliveries", len(r.Arrivals()))
	}
}

// INV connpool-http1-one-owner: also behind a load balancer whose servers differ in their protocol, and while
// requests wait for connections. When only one protocol is left, its connections are reused.
func TestAccounts_changingProtocol(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var dials, http1Every atomic.Int32
		ca := dispatchtest.NewCA(t)
		r := secure(t, ca, false, func(c *tls.Config) {
			http1 := &tls.Config{Certificates: c.Certificates, NextProtos: []string{"http/1.1"}}
			c.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
				if dials.Add(1)%http1Every.Load() == 0 {
					return http1, nil
				}
				return nil, nil //nolint:nilnil // crypto/tls then uses c
			}
		})
		r.Always(dispatchtest.Answer{Delay: time.Millisecond})
		s := newSender(t, r, trust(ca))
		const accounts, never = 8, 1 << 30
		burst := func() {
			var all sync.WaitGroup
			for i := range 3 * accounts {
				all.Go(func() {
					for range 4 {
						if res := send(t, s, of(r, strconv.Itoa(i%accounts))); res.Class != ClassOK {
							t.Errorf("%+v", res)
						}
					}
				})
			}
			all.Wait()
		}
		for _, every := range []int32{never, 1, 2, 3, 1, never} {
			http1Every.Store(every)
			burst()
			burst()
			before := dials.Load()
			for i := range accounts {
				wantClass(t, send(t, s, of(r, strconv.Itoa(i))), ClassOK)
			}
			if n := dials.Load() - before; n > 0 && (every == 1 || every == never) {
				t.Errorf("%d new connections with HTTP/1 on every %d", n, every)
			}
			time.Sleep(2 * connpool.IdleTimeout)
			if open := s.Pressure().Open; open != 0 {
				t.Errorf("%d connections are left", open)
			}
		}
		wantSeparate(t, r)
	})
}

// seated is a connection that gives its place at the server back when it is closed.
type seated struct {
	net.Conn

	leave func()
}

func (c seated) Close() error {
	c.leave()
	return c.Conn.Close()
}

// A server that takes few connections serves every account, although the first ones would keep theirs.
func TestAccounts_fullServer(t *testing.T) {
	t.Parallel()
	for _, places := range []int{1, 10} {
		synctest.Test(t, func(t *testing.T) {
			ca, taken := dispatchtest.NewCA(t), make(chan struct{}, places)
			r := secure(t, ca, true)
			s := newSender(t, r, trust(ca), func(o *SenderOptions) {
				o.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
					select {
					case taken <- struct{}{}:
					case <-ctx.Done():
						return nil, ctx.Err()
					}
					c, err := r.Dial(ctx, network, address)
					return seated{c, sync.OnceFunc(func() { <-taken })}, err
				}
			})
			var all sync.WaitGroup
			for i := range 4 * places {
				all.Go(func() {
					if res := send(t, s, of(r, strconv.Itoa(i))); res.Class != ClassOK {
						t.Errorf("%d places: %+v", places, res)
					}
				})
			}
			all.Wait()
			wantSeparate(t, r)
		})
	}
}

// Another account keeps its connection unless the server is silent for connpool.MakeWayAfter.
func TestAccounts_slowServer(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		tls   bool
		delay time.Duration
		kept  bool
	}{{false, connpool.MakeWayAfter - 1, true}, {false, connpool.MakeWayAfter + 1, false}, {true, 5 * connpool.MakeWayAfter, true}} {
		synctest.Test(t, func(t *testing.T) {
			ca, r := dispatchtest.NewCA(t), newMemory(t)
			if c.tls {
				r = secure(t, ca, true)
			}
			s := newSender(t, r, trust(ca))
			r.Script(dispatchtest.Answer{}, dispatchtest.Answer{Delay: c.delay})
			wantClass(t, send(t, s, of(r, "bank")), ClassOK)
			wantClass(t, send(t, s, of(r, "shop")), ClassOK)
			if res := send(t, s, of(r, "bank")); res.Class != ClassOK || res.Timing.Reused != c.kept {
				t.Errorf("%+v: %+v", c, res.Timing)
			}
		})
	}
}

// INV connpool-bounded: accounts on one host are limited like as many hosts. Those that fit keep their
// connections, and the others resume their sessions.
func TestAccounts_limit(t *testing.T) {
	t.Parallel()
	const most = 20
	for accounts, missed := range map[int]int{most: 0, most + 1: 2, 10 * most: 9*most + 1} {
		synctest.Test(t, func(t *testing.T) {
			ca := dispatchtest.NewCA(t)
			r := secure(t, ca, true)
			s := newSender(t, r, trust(ca), func(o *SenderOptions) { o.MaxConnections = most })
			const rounds = 3
			for i := range rounds * accounts {
				wantClass(t, send(t, s, of(r, strconv.Itoa(i%accounts))), ClassOK)
				time.Sleep(10 * time.Millisecond)
				if open := s.Pressure().Open; open > most {
					t.Fatalf("%d connections are open", open)
				}
			}
			full, resumed := count(s.metrics.handshakes.WithLabelValues("false")), count(s.metrics.handshakes.WithLabelValues("true"))
			wantSeparate(t, r)
			if full != accounts || resumed > (rounds-1)*missed {
				t.Errorf("%d accounts: %d full and %d resumed handshakes, want at most %d resumed in a round", accounts, full, resumed, missed)
			}
		})
	}
}
