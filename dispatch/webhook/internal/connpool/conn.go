package connpool

import (
	"container/list"
	"context"
	"crypto/tls"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"
)

// Conn is a connection that Get has granted to a request.
type Conn[K comparable, U any] struct {
	Raw    net.Conn // as it was dialled
	Shared bool     // it speaks HTTP/2

	// With HTTP/1, only the request that holds the connection changes these two fields.
	client *http.ClientConn // nil: the connection is parked
	h1     *h1Client        // the h1Client that owns client; nil with HTTP/2

	conn    attachedConn
	quiet   func() bool // Dialed.Quiet; nil: the connection is never parked
	host    *host[K, U]
	server  *server[K, U]
	addr    netip.Addr
	yield   func(idle bool) bool // Dialed.Yield
	number  int                  // the sequence number of its dial within the host
	lookups int                  // of the host, when the dial began
	until   time.Time            // when it is too old; zero: it is for one request

	answered atomic.Bool // a response has come since the last request got it

	// The pool's lock guards the rest.
	requests, limit int
	used            bool
	trial           bool          // it was dialled for a renewal, and has had no outcome yet
	asked           bool          // the renewal was requested with Request.Fresh
	free            bool          // it is in host.free
	gone            bool          // it is not counted any more
	idle            *list.Element // nil: it has a request
	idleSince       time.Time
	expires         time.Time
	checked         time.Time // when the connection was last known to be open
	busy            bool      // its latest request came within busyIdle of the one before
}

// start hands a dialled connection to net/http. alone says that it serves one request only.
func (c *Conn[K, U]) start(ctx context.Context, d Dialed, alone bool) (err error) {
	c.Raw, c.addr, c.yield = d.Raw, d.Addr, d.Yield
	if !alone {
		c.until = time.Now().Add(MaxAge - rand.N(MaxAge/4)) //nolint:gosec // spreads handshakes; no need for secure randomness
	}
	c.conn = attachedConn{d.Conn, func() { c.update(c.forget) }}
	if t, ok := d.Conn.(*tls.Conn); ok && t.ConnectionState().NegotiatedProtocol == "h2" {
		c.Shared = true
		c.client, err = newClient(ctx, c.host.pool.h1Clients.protocol, t, "https", c.conn.ended)
		return err
	}
	c.quiet = d.Quiet
	return c.unpark()
}

// unpark attaches an h1Client to the connection.
func (c *Conn[K, U]) unpark() (err error) {
	if c.h1, err = c.host.pool.h1Clients.attach(&c.conn); err == nil {
		c.client = c.h1.client
	}
	return err
}

// park returns the connection's h1Client to the pool, unless the next request is likely to come at once.
// It reports whether the connection is still open.
func (c *Conn[K, U]) park() bool {
	if c.quiet == nil || c.busy {
		return true
	}
	if !c.h1.detach() {
		return false
	}
	c.host.pool.h1Clients.put(c.h1)
	c.client, c.h1 = nil, nil
	return true
}

// RoundTrip sends the request. It is never repeated, and follows no redirect.
func (c *Conn[K, U]) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := c.client.RoundTrip(req)
	c.answered.Store(err == nil)
	return resp, err //nolint:wrapcheck // the caller tells net/http's errors apart
}

// Ready reports whether an HTTP/1 connection has written the whole request and read the whole response,
// and can take the next request.
func (c *Conn[K, U]) Ready() bool { return c.client.Available() > 0 }

// hasRoom reports whether a request would be sent at once. net/http frees a stream a moment
// after its response has ended, so a connection that is only full and has just had one has room.
func (c *Conn[K, U]) hasRoom(limit int) bool {
	if c.client == nil {
		return c.quiet() && c.unpark() == nil
	}
	return c.Shared && c.answered.Swap(false) && c.client.InFlight() >= limit || c.client.Available() > 0
}

// Done ends a request whose response is closed. The connection waits for the next one for
// keep, and IdleTimeout at most.
//
// The pool counts streams itself. With ClientConn.Reserve they would wait for each other for
// ever if the server allows fewer than the 100 that net/http assumes until it has heard from
// it. For the same reason a host's first connection is shared only after its first request.
func (c *Conn[K, U]) Done(keep time.Duration, o Outcome) {
	open, streams := true, 0
	if c.Shared {
		if room := c.client.Available(); room > 0 {
			streams = room + c.client.InFlight()
		}
	} else if c.client != nil {
		open = c.Ready() && c.park()
	}
	c.update(func() {
		c.requests--
		switch {
		case streams > 0:
			c.limit, c.host.streams = streams, streams
		case !open:
			c.until = time.Time{}
		}
		if c.requests == 0 && c.answered.Load() && c.server.claimed(c) {
			c.until = time.Time{}
		}
		c.recordOutcome(o)
		c.offer(min(keep, IdleTimeout))
	})
}

// refuse takes back a grant, because the connection is closed, full or going away. It is
// offered again when another of its requests ends.
func (c *Conn[K, U]) refuse() {
	c.update(func() {
		c.requests--
		c.retire()
	})
}

// update calls f with the lock, which the methods below need.
func (c *Conn[K, U]) update(f func()) {
	c.host.pool.mu.Lock()
	defer c.host.pool.mu.Unlock()
	f()
	c.host.tidy()
}

// stale reports whether it must get no more requests.
//
// INV webhook-follows-dns: a connection is replaced after MaxAge, and when the name of its
// host, looked up each minute and after a failure, has lost its address.
func (c *Conn[K, U]) stale(now time.Time) bool {
	h := c.host
	return c.gone || h.dropped || c.misplaced() || !now.Before(c.until) || c.number < h.renewal.outdated ||
		c.lookups < h.lookups && !slices.ContainsFunc(h.addrs, func(a netip.Addr) bool { return a.Unmap() == c.addr })
}

func (c *Conn[K, U]) grant() grant[K, U] {
	g := grant[K, U]{conn: c, reused: c.used, limit: c.limit}
	c.used, c.busy = true, c.used && (c.idle == nil || time.Since(c.idleSince) < busyIdle)
	c.wake()
	if c.requests++; c.requests >= c.limit {
		c.withdraw()
	}
	return g
}

// offer gives its room to those who wait, and keeps the rest for later.
func (c *Conn[K, U]) offer(keep time.Duration) {
	h, now := c.host, time.Now()
	if c.yield != nil && (c.requests == 0 || c.Shared) && c.yield(c.requests == 0 && len(h.waiters) == 0) {
		c.until = time.Time{}
	}
	if c.stale(now) || keep <= 0 {
		c.retire()
		return
	}
	for c.requests < c.limit && len(h.waiters) > 0 {
		h.waiters[0].serve(c.grant())
	}
	if c.requests < c.limit && !c.free {
		c.free, h.free = true, append(h.free, c)
	}
	if c.requests > 0 {
		return
	}
	delete(h.pool.untried, c)
	c.used = true // the receiver may close it meanwhile, like any that is kept
	c.idle, c.idleSince, c.expires = h.pool.idle.PushBack(c), now, now.Add(keep)
	c.checked = now
	h.pool.trim()
	h.pool.sweepLater()
}

func (c *Conn[K, U]) wake() {
	if c.idle != nil {
		c.host.pool.idle.Remove(c.idle)
		c.idle = nil
	}
}

// withdraw takes it out of host.free, where it is mostly the last.
func (c *Conn[K, U]) withdraw() {
	h := c.host
	for i := len(h.free) - 1; c.free; i-- {
		if h.free[i] == c {
			c.free, h.free = false, slices.Delete(h.free, i, i+1)
		}
	}
}

// retire withdraws it, and closes it unless it has requests.
func (c *Conn[K, U]) retire() {
	c.withdraw()
	if c.requests == 0 {
		c.discard()
	}
}

func (c *Conn[K, U]) discard() {
	if !c.gone {
		c.forget()
		go c.close()
	}
	c.server.leave(c) // if it ended during a request, forget has not
}

// forget stops counting it.
func (c *Conn[K, U]) forget() {
	if c.gone {
		return
	}
	c.gone = true
	delete(c.host.pool.untried, c)
	c.wake()
	c.withdraw()
	if c.requests == 0 {
		c.server.leave(c)
	}
	c.host.open--
	if c.host.pool.open--; c.host.pool.open == 0 {
		c.host.pool.h1Clients.closeSpares()
	}
}

// close is called without the lock. The host is then tidied.
func (c *Conn[K, U]) close() {
	if c.client != nil {
		_ = c.client.Close()
		return
	}
	_ = c.conn.Close()
	c.conn.ended()
}
