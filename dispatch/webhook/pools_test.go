package webhook

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/webhook/internal/connpool"
)

// moving is a webhook at two addresses, whose name leads to one of them.
type moving struct {
	*Sender

	old, new *dispatchtest.Receiver
	to       *Destination
	leadsTo  atomic.Pointer[string] // nil: the resolver fails
	lookups  atomic.Int32
	open     atomic.Int32 // connections
}

const oldAddress, newAddress = "8.8.8.8", "8.8.4.4"

type tallied struct {
	net.Conn

	closed atomic.Bool
	open   *atomic.Int32
}

func (c *tallied) Close() error {
	if !c.closed.Swap(true) {
		c.open.Add(-1)
	}
	return c.Conn.Close()
}

// eachProtocol runs a test in virtual time, over HTTP/1.1 and HTTP/2, after a first request.
func eachProtocol(t *testing.T, test func(*testing.T, *moving)) {
	t.Helper()
	for _, http1 := range []bool{true, false} {
		t.Run(fmt.Sprint("http1=", http1), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ca := dispatchtest.NewCA(t)
				named := func(c *tls.Config) { c.Certificates[0] = ca.Server(t, "hook.example") }
				m := &moving{old: secure(t, ca, http1, named), new: secure(t, ca, http1, named)}
				m.leadsTo.Store(new(oldAddress))
				m.Sender = newSender(t, m.old, func(o *SenderOptions) { o.RootCAs, o.LookupNetIP, o.DialContext = ca.Pool, m.lookup, m.dial })
				m.to = &Destination{URL: "https://hook.example/in", ReadTimeout: time.Minute}
				wantClass(t, send(t, m.Sender, m.to), ClassOK)
				test(t, m)
			})
		})
	}
}

func (m *moving) lookup(context.Context, string, string) ([]netip.Addr, error) {
	m.lookups.Add(1)
	if to := m.leadsTo.Load(); to != nil {
		return []netip.Addr{netip.MustParseAddr("::ffff:" + *to)}, nil
	}
	return nil, &net.DNSError{IsTimeout: true}
}

func (m *moving) dial(ctx context.Context, network, address string) (net.Conn, error) {
	to := m.old
	if strings.HasPrefix(address, newAddress) {
		to = m.new
	}
	c, err := to.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	m.open.Add(1)
	return &tallied{Conn: c, open: &m.open}, nil
}

// untilRenewed sends a request each second, and tells when one had a new connection.
func (m *moving) untilRenewed(tb testing.TB) time.Duration {
	tb.Helper()
	for began := time.Now(); ; {
		time.Sleep(time.Second)
		res := send(tb, m.Sender, m.to)
		wantClass(tb, res, ClassOK)
		if !res.Timing.Reused || time.Since(began) > connpool.MaxAge {
			return time.Since(began)
		}
	}
}

func (m *moving) wantOpen(tb testing.TB, n int32) {
	tb.Helper()
	synctest.Wait()
	if got := m.open.Load(); got != n {
		tb.Errorf("%d connections are open, want %d", got, n)
	}
}

// INV webhook-follows-dns: a busy webhook that answers at its old address is left too.
func TestPools_busy(t *testing.T) {
	t.Parallel()
	eachProtocol(t, func(t *testing.T, m *moving) {
		t.Helper()
		m.leadsTo.Store(new(newAddress))
		if age := m.untilRenewed(t); age != connpool.LookUpAge || len(m.new.Arrivals()) != 1 {
			t.Errorf("after %s the new address has %d requests", age, len(m.new.Arrivals()))
		}
		if age := m.untilRenewed(t); age < connpool.MaxAge*3/4 || age > connpool.MaxAge {
			t.Errorf("a connection was used for %s", age)
		}
		m.wantOpen(t, 1)
		time.Sleep(connpool.IdleTimeout + time.Second)
		m.wantOpen(t, 0)
		if open := m.Pressure().Open; open > 0 {
			t.Errorf("%d closed connections are counted", open)
		}
	})
}

// INV webhook-follows-dns: the request after a failure goes to the new address, and one
// that is under way at the old address gets its answer.
func TestPools_failure(t *testing.T) {
	t.Parallel()
	eachProtocol(t, func(t *testing.T, m *moving) {
		t.Helper()
		m.old.Script(dispatchtest.Answer{Status: http.StatusOK, Delay: 30 * time.Second}, dispatchtest.Answer{Status: http.StatusServiceUnavailable})
		slow := make(chan Result)
		go func() { slow <- send(t, m.Sender, m.to) }()
		synctest.Wait()
		wantClass(t, send(t, m.Sender, m.to), ClassTemporary)
		m.leadsTo.Store(new(newAddress))
		for range 3 {
			wantClass(t, send(t, m.Sender, m.to), ClassOK)
		}
		wantClass(t, <-slow, ClassOK)
		if old, now := len(m.old.Arrivals()), len(m.new.Arrivals()); old != 3 || now != 3 {
			t.Errorf("%d requests at the old address and %d at the new one, want 3 each", old, now)
		}
		m.wantOpen(t, 1)
	})
}

func TestPools_asked(t *testing.T) {
	t.Parallel()
	eachProtocol(t, func(t *testing.T, m *moving) {
		t.Helper()
		m.leadsTo.Store(new(newAddress))
		r := request(m.to)
		r.LookUp = true
		wantClass(t, m.Send(t.Context(), r), ClassOK)
		if len(m.new.Arrivals()) != 1 {
			t.Error("the request went to the old address")
		}
	})
}

// Failures cost a lookup in each connpool.LookUpPause, and no connection while the name stays or
// the resolver fails.
func TestPools_unmoved(t *testing.T) {
	t.Parallel()
	eachProtocol(t, func(t *testing.T, m *moving) {
		t.Helper()
		m.old.Always(dispatchtest.Answer{Status: http.StatusServiceUnavailable})
		for i, step := range []struct {
			after   time.Duration
			lookups int32
		}{{0, 1}, {0, 2}, {connpool.LookUpPause - 1, 2}, {1, 3}, {connpool.LookUpPause, 4}} {
			time.Sleep(step.after)
			if i == 4 {
				m.leadsTo.Store(nil)
			}
			res := send(t, m.Sender, m.to)
			if res.StatusCode != http.StatusServiceUnavailable || !res.Timing.Reused || m.lookups.Load() != step.lookups {
				t.Errorf("request %d: %+v after %d lookups, want %d", i, res, m.lookups.Load(), step.lookups)
			}
		}
	})
}

// Both families are tried, however many addresses the first one has.
func TestInTurns(t *testing.T) {
	t.Parallel()
	for families, want := range map[string]string{
		"6": "0", "64": "01", "664": "021", "4466": "0213", "666666664": "08123456", "444444446": "08123456", "6666644444": "05162738", "444444444": "01234567",
	} {
		var addrs []netip.AddrPort
		for i, family := range families {
			addrs = append(addrs, netip.MustParseAddrPort(fmt.Sprintf(map[rune]string{'4': "8.8.8.8:%d", '6': "[2606:4700::1]:%d"}[family], i)))
		}
		var got strings.Builder
		for _, a := range inTurns(addrs) {
			fmt.Fprint(&got, a.Port())
		}
		if got.String() != want {
			t.Errorf("of %s are tried %s, want %s", families, got.String(), want)
		}
	}
}
