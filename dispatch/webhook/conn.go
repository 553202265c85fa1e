package webhook

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"example.com/belfry/dispatch/webhook/internal/connpool"
	"example.com/belfry/dispatch/webhook/internal/egress"
)

// lastWords is how long a connection of HTTP/1 that takes no more of a request
// is left open for the answer that may have come before.
const lastWords = time.Second

// meteredConn is a connection to a receiver. It counts what goes over it and
// knows when something moved last; on HTTP/1 it knows its requests too.
type meteredConn struct {
	net.Conn
	born time.Time
	at   netip.Addr // zero: only the proxy knows it
	// proxied: it is a tunnel, so its socket is the proxy's.
	proxied bool
	// How long the steps to the connection took; constant once it is in use.
	resolving, connecting, handshake time.Duration
	// unasked: there is a client certificate that the receiver did not ask for in the
	// handshake, and with TLS 1.3 it cannot do so later.
	unasked atomic.Bool

	written  atomic.Int64
	received atomic.Int64
	moved    atomic.Int64 // since born, by the monotonic clock
	// first is called once, by the next Write; with an error it writes nothing.
	first atomic.Pointer[func() error]
	http1 atomic.Bool // it carries one request at a time
	// ignored: it was reset before anything that was written had arrived.
	ignored atomic.Bool

	mu     sync.Mutex
	closed bool
	hungUp bool // the receiver ended it, before this side did

	end   sync.Once
	ended chan struct{} // closed when nothing more is read
}

func newMeteredConn(c net.Conn, born time.Time) *meteredConn {
	return &meteredConn{Conn: c, born: born, ended: make(chan struct{})}
}

// dialed describes the connection for the pool. top is the connection that HTTP uses: c itself, or TLS
// over c.
func (c *meteredConn) dialed(top net.Conn) connpool.Dialed {
	d := connpool.Dialed{Conn: top, Raw: c, Addr: c.at}
	if t, ok := c.Conn.(*egress.Tunnel); ok {
		d.Yield = t.Yield // a tunnel is not parked: its slot in the proxy must be freed as soon as it ends
	} else if _, ok := c.Conn.(syscall.Conn); ok && canPeek {
		d.Quiet = func() bool { return quiet(c.Conn) }
	}
	return d
}

// Read implements net.Conn.
func (c *meteredConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.received.Add(int64(n))
		c.moved.Store(int64(time.Since(c.born)))
	}
	if errors.Is(err, syscall.ECONNRESET) && !c.proxied && ignored(c.Conn) {
		c.ignored.Store(true)
	}
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) { // the pool parks a connection with a deadline
		c.noteEnd()
		c.end.Do(func() { close(c.ended) })
	}
	return n, err
}

// Write implements net.Conn.
//
// A receiver may answer and close before it has read everything, with a 413 for
// example. net/http would report the failed write and forget the answer, so the
// write fails when all that came has been read.
func (c *meteredConn) Write(p []byte) (int, error) {
	if first := c.first.Swap(nil); first != nil {
		if err := (*first)(); err != nil {
			return 0, err
		}
	}
	n, err := c.Conn.Write(p)
	if n > 0 {
		c.written.Add(int64(n))
		c.moved.Store(int64(time.Since(c.born)))
	}
	if err != nil {
		c.noteEnd()
	}
	if err != nil && c.http1.Load() && len(p) >= minRequestBytes {
		t := time.NewTimer(lastWords)
		defer t.Stop()
		select {
		case <-c.ended:
		case <-t.C:
		}
	}
	return n, err
}

// noteEnd remembers who ended the connection when it fails.
func (c *meteredConn) noteEnd() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hungUp = c.hungUp || !c.closed
}

func (c *meteredConn) endedByReceiver() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hungUp
}

// Close implements net.Conn.
func (c *meteredConn) Close() error {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.end.Do(func() { close(c.ended) })
	return c.Conn.Close()
}

// lastMoved is when bytes went over the connection last.
func (c *meteredConn) lastMoved() time.Time { return c.born.Add(time.Duration(c.moved.Load())) }
