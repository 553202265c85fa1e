package connpool

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// namedServer is a host in memory that responds with its name.
type namedServer struct {
	name   string
	takes  time.Duration
	extra  string // follows each response
	hungUp atomic.Bool
	dials  atomic.Int32
}

func (s *namedServer) Resolve(context.Context) []netip.Addr { return nil }

func (s *namedServer) SilentSince() time.Time { return time.Time{} }

func (s *namedServer) Dial(context.Context, tls.ClientSessionCache, func() bool) (Dialed, error) {
	s.dials.Add(1)
	near, far := net.Pipe()
	go func() {
		for r := bufio.NewReader(far); ; {
			if _, err := http.ReadRequest(r); err != nil {
				return
			}
			time.Sleep(s.takes)
			fmt.Fprint(far, response(s.name)+s.extra)
		}
	}()
	return Dialed{Conn: near, Quiet: func() bool { return !s.hungUp.Load() }}, nil
}

func response(body string) string {
	return fmt.Sprintf("HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

type testPool = Pool[string, int]

// newPool is for a bubble, which fails if a goroutine outlives the pool.
func newPool(t *testing.T) *testPool {
	t.Helper()
	p := New[string, int](Options{MaxConnections: 1000, MaxResting: 1000})
	t.Cleanup(p.Close)
	return p
}

// visit sends a request, and returns the h1Client that sent it.
func (s *namedServer) visit(t *testing.T, p *testPool) *h1Client {
	t.Helper()
	c, _, err := p.Get(t.Context(), Request[string, int]{Key: s.name, Source: s})
	if err != nil {
		t.Error(err)
		return nil
	}
	defer c.Done(IdleTimeout, Accepted)
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+s.name, http.NoBody)
	resp, err := c.RoundTrip(req)
	if err != nil {
		t.Error(err)
		return nil
	}
	defer resp.Body.Close()
	if got, err := io.ReadAll(resp.Body); string(got) != s.name {
		t.Errorf("%s responded with %q, %v", s.name, got, err)
	}
	return c.h1
}

func spares(p *testPool) int {
	p.h1Clients.mu.Lock()
	defer p.h1Clients.mu.Unlock()
	return len(p.h1Clients.spare)
}

// Hosts that take turns keep their connections and share one h1Client. A busy one keeps its own.
func TestH1Client_moves(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t)
		a, b := &namedServer{name: "a"}, &namedServer{name: "b"}
		only := a.visit(t, p)
		for _, s := range []*namedServer{b, a, b, a, a} {
			time.Sleep(busyIdle)
			if s.visit(t, p) != only || s.dials.Load() != 1 || spares(p) != 1 {
				t.Errorf("%s: another h1Client, %d dials or %d spares", s.name, s.dials.Load(), spares(p))
			}
		}
		time.Sleep(busyIdle - 1)
		if a.visit(t, p) != only || b.visit(t, p) == only {
			t.Error("a busy connection has given up its h1Client")
		}
	})
}

// INV connpool-client-carries-nothing.
func TestH1Client_carriesNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t)
		liar, other := &namedServer{name: "liar", extra: response("forged")}, &namedServer{name: "other"}
		for range 20 {
			time.Sleep(busyIdle)
			if liar.visit(t, p) == other.visit(t, p) {
				t.Fatal("an h1Client with unread bytes has moved on")
			}
		}
		if liar.dials.Load() != 20 || other.dials.Load() != 1 {
			t.Errorf("%d and %d dials", liar.dials.Load(), other.dials.Load())
		}
	})
}

// A parked connection that its host has closed gets no request, and is closed without one.
func TestH1Client_closedWhileParked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t)
		gone, stays := &namedServer{name: "gone"}, &namedServer{name: "stays"}
		stays.visit(t, p)
		gone.visit(t, p)
		gone.hungUp.Store(true)
		gone.visit(t, p)
		if gone.dials.Load() != 2 || p.Stats().Open != 2 {
			t.Errorf("%d dials, %+v", gone.dials.Load(), p.Stats())
		}
		time.Sleep(checkInterval + sweepInterval)
		if p.Stats().Open != 1 {
			t.Errorf("%+v", p.Stats())
		}
		time.Sleep(IdleTimeout)
		if p.Stats().Open != 0 || spares(p) != 0 {
			t.Errorf("%+v, %d spares", p.Stats(), spares(p))
		}
	})
}

// After a 101, both the response's body and the client may close the h1Client.
func TestH1Client_closedTwice(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t)
		c, _, err := p.Get(t.Context(), Request[string, int]{Source: &namedServer{}})
		if err != nil {
			t.Fatal(err)
		}
		c.h1.Close()
		synctest.Wait()
		c.Done(IdleTimeout, Rejected)
		if p.Stats().Open != 0 || spares(p) != 0 {
			t.Errorf("%+v, %d spares", p.Stats(), spares(p))
		}
	})
}

func TestH1Client_sparesBounded(t *testing.T) {
	t.Parallel()
	for _, n := range []int{maxSpareClients, maxSpareClients + 1} {
		synctest.Test(t, func(t *testing.T) {
			p := newPool(t)
			s := &namedServer{name: "slow", takes: time.Second}
			var all sync.WaitGroup
			for range n {
				all.Go(func() { s.visit(t, p) })
			}
			all.Wait()
			if p.Stats().Open != n || spares(p) != maxSpareClients {
				t.Errorf("after %d requests: %+v, %d spares", n, p.Stats(), spares(p))
			}
		})
	}
}
