package webhook

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/webhook/internal/connpool"
)

// narrow is a server in memory that takes few connections. It notices a closed one only after a while.
type narrow struct {
	*dispatchtest.Receiver

	ca     *dispatchtest.CA
	tls    *tls.Config // nil: plain HTTP
	manner string      // of turning a connection away
	seats  chan struct{}
	dials  atomic.Int32
	down   atomic.Bool // it turns all new connections away
}

var narrowManners = []string{"refuses", "closes", "reads and closes", "shakes hands and closes"}

func newNarrow(t *testing.T, protocol, manner string, seats int) (*narrow, *Sender) {
	t.Helper()
	n := &narrow{ca: dispatchtest.NewCA(t), manner: manner, seats: make(chan struct{}, seats)}
	if protocol != "plain" {
		n.tls = &tls.Config{Certificates: []tls.Certificate{n.ca.Server(t, dispatchtest.MemoryAddress)}, NextProtos: []string{protocol}, SessionTicketsDisabled: true}
	}
	n.Receiver = dispatchtest.New(t, dispatchtest.Options{Memory: true, TLS: n.tls, HTTP1: protocol != "h2"})
	return n, newSender(t, n.Receiver, trust(n.ca), func(o *SenderOptions) { o.DialContext = n.dial })
}

func (n *narrow) dial(ctx context.Context, network, address string) (net.Conn, error) {
	n.dials.Add(1)
	if !n.down.Load() {
		select {
		case n.seats <- struct{}{}:
			c, err := n.Dial(ctx, network, address)
			return seated{c, sync.OnceFunc(func() { time.AfterFunc(connpool.MakeWayPause-1, func() { <-n.seats }) })}, err
		default:
		}
	}
	if n.manner == "refuses" {
		return nil, syscall.ECONNREFUSED
	}
	client, server := net.Pipe()
	go func() {
		defer func() { _ = server.Close() }()
		from := server
		if n.tls != nil && n.manner == "shakes hands and closes" {
			from = tls.Server(server, n.tls)
		}
		if n.manner != "closes" {
			_, _ = from.Read(make([]byte, 1<<16))
		}
	}()
	return client, nil
}

// dropsHTTP2 reports whether the connections that it turns away get as far as HTTP/2.
func (n *narrow) dropsHTTP2() bool {
	return n.tls != nil && n.tls.NextProtos[0] == "h2" && n.manner == "shakes hands and closes"
}

// apart is a destination that shares no connection with other accounts, even with HTTP/2.
func (n *narrow) apart(account int) *Destination {
	d := of(n.Receiver, strconv.Itoa(account))
	d.ConnectTimeout += time.Duration(account) * time.Second
	return d
}

// eachNarrow runs a test in virtual time for each protocol and each manner of turning a connection away.
func eachNarrow(t *testing.T, seats int, test func(*testing.T, *narrow, *Sender)) {
	t.Helper()
	for _, protocol := range []string{"plain", "http/1.1", "h2"} {
		for _, manner := range narrowManners {
			t.Run(protocol+" "+manner, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					n, s := newNarrow(t, protocol, manner, seats)
					test(t, n, s)
					wantSeparate(t, n.Receiver)
					time.Sleep(2 * connpool.IdleTimeout)
					if stats := s.pool.Stats(); stats.Open+stats.Servers != 0 {
						t.Errorf("left in the pool: %+v", stats)
					}
				})
			})
		}
	}
}

// Accounts that take turns are all served at their first attempt, and one connection makes way at a time.
func TestMakeWay_idle(t *testing.T) {
	t.Parallel()
	eachNarrow(t, 3, func(t *testing.T, n *narrow, s *Sender) {
		t.Helper()
		for i := range 15 {
			wantClass(t, send(t, s, n.apart(i%5)), ClassOK)
			time.Sleep(time.Second)
			if open := s.Pressure().Open; open != min(i+1, 3) {
				t.Fatalf("%d connections are left after request %d", open, i)
			}
		}
	})
}

// Accounts that never pause make way too, and do not take the room back.
func TestMakeWay_busy(t *testing.T) {
	t.Parallel()
	eachNarrow(t, 1, func(t *testing.T, n *narrow, s *Sender) {
		t.Helper()
		n.Always(dispatchtest.Answer{Delay: 7 * time.Millisecond})
		var busy sync.WaitGroup
		busy.Go(func() {
			for range 100 {
				wantClass(t, send(t, s, n.apart(0)), ClassOK)
			}
		})
		time.Sleep(50 * time.Millisecond)
		res := send(t, s, n.apart(1))
		busy.Wait()
		wantClass(t, res, ClassOK)
	})
}

// The requests that an account gathers while it has no connection share its next one.
func TestMakeWay_steadyLoad(t *testing.T) {
	t.Parallel()
	eachNarrow(t, 3, func(t *testing.T, n *narrow, s *Sender) {
		t.Helper()
		n.Always(dispatchtest.Answer{Delay: 5 * time.Millisecond})
		const accounts, each = 5, 20
		var failed atomic.Int32
		var all sync.WaitGroup
		for i := range accounts * each {
			all.Go(func() {
				if send(t, s, n.apart(i%accounts)).Class != ClassOK {
					failed.Add(1)
				}
			})
			time.Sleep(11 * time.Millisecond)
		}
		all.Wait()
		served := map[string]bool{}
		for _, a := range n.Arrivals() {
			served[a.Path] = true
		}
		// Dials at the same instant can take each other's room. Requests that shared a dropped connection have also
		// used their one repetition when they are dropped again.
		if len(served) != accounts || failed.Load() > accounts*each/10 && !n.dropsHTTP2() {
			t.Errorf("%d of %d attempts failed, and %d accounts were served", failed.Load(), accounts*each, len(served))
		}
	})
}

// A request waits at most connpool.MakeWayAfter for a busy connection.
func TestMakeWay_longestWait(t *testing.T) {
	t.Parallel()
	for delay, want := range map[time.Duration]Class{connpool.MakeWayAfter - 1: ClassOK, connpool.MakeWayAfter + 1: ClassTemporary} {
		synctest.Test(t, func(t *testing.T) {
			n, s := newNarrow(t, "plain", "refuses", 1)
			n.Script(dispatchtest.Answer{Delay: delay})
			var slow sync.WaitGroup
			slow.Go(func() { send(t, s, n.apart(0)) })
			synctest.Wait()
			res := send(t, s, n.apart(1))
			slow.Wait()
			time.Sleep(time.Second)
			wantClass(t, res, want)
		})
	}
}

// A server that is down costs each attempt one connection and no wait, however many accounts try it.
func TestMakeWay_down(t *testing.T) {
	t.Parallel()
	eachNarrow(t, 3, func(t *testing.T, n *narrow, s *Sender) {
		t.Helper()
		n.down.Store(true)
		wantClass(t, send(t, s, n.apart(0)), ClassTemporary)
		const accounts = 10
		began := time.Now()
		var all sync.WaitGroup
		for i := range accounts {
			all.Go(func() { wantClass(t, send(t, s, n.apart(i)), ClassTemporary) })
		}
		all.Wait()
		// An HTTP/2 connection that has ended before its first request is dialled again in any case.
		if dials, took := n.dials.Load(), time.Since(began); dials != 1+accounts && !n.dropsHTTP2() || took > 0 {
			t.Errorf("%d dials in %s", dials, took)
		}
	})
}

// The idle connections of a server that has died are no sign that it is full.
func TestMakeWay_died(t *testing.T) {
	t.Parallel()
	r := dispatchtest.New(t, dispatchtest.Options{})
	var dials atomic.Int32
	var kept net.Conn
	s := newSender(t, r, local, func(o *SenderOptions) {
		o.DialContext = func(ctx context.Context, network, address string) (c net.Conn, err error) {
			if dials.Add(1) > 1 {
				return nil, syscall.ECONNREFUSED
			}
			kept, err = new(net.Dialer).DialContext(ctx, network, address)
			return kept, err
		}
	})
	wantClass(t, send(t, s, of(r, "bank")), ClassOK)
	r.Close()
	_ = kept.SetReadDeadline(time.Time{})
	_, _ = kept.Read(make([]byte, 1)) // until the end has arrived
	wantError(t, send(t, s, of(r, "shop")), ClassTemporary, "connection refused")
	if canPeek && dials.Load() != 2 {
		t.Errorf("%d dials, want 2", dials.Load())
	}
}

// INV webhook-safe-repeat: a request that makes the server close its connection is sent twice at most, and costs the
// other accounts one connection at most. One that must not be sent twice is not.
func TestMakeWay_repeatsOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name         string
		kept, alone  bool
		sent, others int
	}{{"new", false, false, 2, 2}, {"kept", true, false, 2, 3}, {"alone", false, true, 1, 3}} {
		synctest.Test(t, func(t *testing.T) {
			n, s := newNarrow(t, "plain", "refuses", 10)
			for i := range 3 {
				wantClass(t, send(t, s, n.apart(i)), ClassOK)
			}
			d := n.apart(3)
			if c.kept {
				wantClass(t, send(t, s, d), ClassOK)
			}
			n.Always(dispatchtest.Answer{Close: true})
			before := len(n.Arrivals())
			to, _ := s.target(d.URL)
			_, f := s.exchange(t.Context(), newRoute(transportKey{connect: d.ConnectTimeout}, nil, d), &outgoing{url: to, header: map[string][]string{}, body: []byte("{}"), gap: time.Minute, alone: c.alone})
			time.Sleep(time.Second)
			if sent, open := len(n.Arrivals())-before, s.Pressure().Open; f == nil || sent != c.sent || open != c.others {
				t.Errorf("%s: sent %d times, %d connections are left, failure %v", c.name, sent, open, f)
			}
			time.Sleep(2 * connpool.IdleTimeout)
		})
	}
}

// An idle connection also makes way for an ignored one of other settings, with HTTP/2 too.
func TestMakeWay_ignoredWithOtherSettings(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ca, seat := dispatchtest.NewCA(t), make(chan struct{}, 1)
		n := &narrow{Receiver: secure(t, ca, false)}
		s := newSender(t, n.Receiver, trust(ca), func(o *SenderOptions) {
			o.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
				select {
				case seat <- struct{}{}:
				case <-ctx.Done():
					return nil, ctx.Err()
				}
				c, err := n.Dial(ctx, network, address)
				return seated{c, sync.OnceFunc(func() { <-seat })}, err
			}
		})
		for i := range 3 {
			wantClass(t, send(t, s, n.apart(i)), ClassOK)
		}
	})
}

// A proxy tells of a refused connection with a status of its own.
func TestMakeWay_refusedBehindProxy(t *testing.T) {
	t.Parallel()
	r, p := dispatchtest.New(t, dispatchtest.Options{}), dispatchtest.NewProxy(t, nil)
	s := through(t, p)
	_, address := named(r, "")
	wantClass(t, send(t, s, of(r, "bank")), ClassOK)
	p.Behave(dispatchtest.ProxyManner{Only: address, Reply: "503 Service Unavailable"})
	wantClass(t, send(t, s, of(r, "shop")), ClassTemporary)
	if open := s.Pressure().Open; open != 0 {
		t.Errorf("%d connections are open: the idle one has not made way", open)
	}
}

// secondTurnedAway listens in front of r, and closes its second connection after turnAway. It passes on all others, so
// that nothing depends on how fast it would notice a closed one.
func secondTurnedAway(t *testing.T, r *dispatchtest.Receiver, turnAway func(*net.TCPConn)) (url string) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	scheme, behind, _ := strings.Cut(r.URL, "://")
	go func() {
		for i := 0; ; i++ {
			c, err := l.Accept()
			if err != nil {
				return
			}
			if i == 1 {
				turnAway(c.(*net.TCPConn))
				_ = c.Close()
				continue
			}
			go func() {
				defer func() { _ = c.Close() }()
				if to, err := new(net.Dialer).DialContext(t.Context(), "tcp", behind); err == nil {
					go func() { _, _ = io.Copy(c, to) }()
					_, _ = io.Copy(to, c)
					_ = to.Close()
				}
			}()
		}
	}()
	return scheme + "://" + l.Addr().String()
}

// The same holds on sockets, where a connection ends with FIN or RST, and through a proxy.
func TestMakeWay_sockets(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	read := func(c *net.TCPConn) { _, _ = c.Read(make([]byte, 1<<16)) }
	for manner, turnAway := range map[string]func(*net.TCPConn){
		"FIN":          func(*net.TCPConn) {},
		"read and FIN": read,
		"read and RST": func(c *net.TCPConn) {
			read(c)
			_ = c.SetLinger(0)
		},
	} {
		for _, cfg := range []*tls.Config{nil, {Certificates: []tls.Certificate{ca.Server(t, "127.0.0.1")}}} {
			for _, proxied := range []bool{false, true} {
				t.Run(fmt.Sprint(manner, " tls=", cfg != nil, " proxied=", proxied), func(t *testing.T) {
					t.Parallel()
					r := dispatchtest.New(t, dispatchtest.Options{TLS: cfg, HTTP1: true})
					s := newSender(t, r, local, trust(ca))
					if proxied {
						s = through(t, dispatchtest.NewProxy(t, nil), trust(ca))
					}
					r.URL = secondTurnedAway(t, r, turnAway)
					wantClass(t, send(t, s, of(r, "bank")), ClassOK)
					wantClass(t, send(t, s, of(r, "shop")), ClassOK)
					wantSeparate(t, r)
				})
			}
		}
	}
}
