package dispatchtest

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// pipeListener is a net.Listener without a socket.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newPipeListener() *pipeListener {
	return &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *pipeListener) dial(ctx context.Context) (net.Conn, error) {
	client, server := Pipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Pipe is net.Pipe, except that the client's end takes the alert with which TLS closes without
// waiting for a reader, as a socket does. net/http writes it with a lock held, and virtual time
// stands still while anybody waits for a lock, so the alert's deadline would never come.
func Pipe() (client, server net.Conn) {
	client, server = net.Pipe()
	return &clientEnd{Conn: client}, server
}

type clientEnd struct {
	net.Conn
	closing atomic.Bool
}

// SetWriteDeadline implements net.Conn. crypto/tls calls it right before the alert.
func (c *clientEnd) SetWriteDeadline(t time.Time) error {
	c.closing.Store(!t.IsZero())
	return c.Conn.SetWriteDeadline(t)
}

// Write implements net.Conn.
func (c *clientEnd) Write(p []byte) (int, error) {
	const maxAlertBytes = 31
	if c.closing.Load() && len(p) <= maxAlertBytes {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// Accept implements net.Listener.
func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Addr implements net.Listener.
func (l *pipeListener) Addr() net.Addr { return pipeAddr{} }

type pipeAddr struct{}

func (pipeAddr) Network() string { return "pipe" }
func (pipeAddr) String() string  { return "pipe" }
