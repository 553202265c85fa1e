package connpool

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// maxSpareClients is how many detached h1Clients are kept for reuse. Any more are closed.
const maxSpareClients = 256

// attachedConn is a network connection to which an h1Client can attach.
type attachedConn struct {
	net.Conn

	ended func() // called when net/http has closed the connection
}

// h1Client is an HTTP/1 client of net/http that can move from one connection to another between two
// requests. To net/http it is a single net.Conn. The client's two goroutines and buffers are most of what
// a connection costs, in memory and in every garbage collection, and an idle connection does not need
// them.
//
// INV connpool-client-carries-nothing: an h1Client detaches from a connection only from inside the Read
// with which net/http waits for the next response, when its buffer is empty. So no byte of one host is
// taken for the response of another.
type h1Client struct {
	net.Conn // nil: with HTTP/1, net/http calls only the three methods below

	client    *http.ClientConn
	conn      atomic.Pointer[attachedConn] // nil while detached
	detaching atomic.Bool

	detached, attached chan struct{} // signals from Read to detach, and from attach to Read
	closed             chan struct{}
	closing            sync.Once
}

// Read implements net.Conn. While the client is detached, it blocks.
func (s *h1Client) Read(p []byte) (int, error) {
	for {
		n, err := s.conn.Load().Read(p)
		if n > 0 || !s.detaching.Load() || !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		s.detached <- struct{}{}
		select {
		case <-s.attached:
		case <-s.closed:
			return 0, net.ErrClosed
		}
	}
}

// Write implements net.Conn.
func (s *h1Client) Write(p []byte) (int, error) { return s.conn.Load().Write(p) }

// Close implements net.Conn. After a 101 it is called twice: the body of that response is the connection.
func (s *h1Client) Close() error {
	s.closing.Do(func() { close(s.closed) })
	if l := s.conn.Load(); l != nil {
		return l.Close()
	}
	return nil
}

// detach releases a connection that is ready for its next request, by interrupting net/http's Read with a
// deadline. It returns false if the connection has closed instead.
func (s *h1Client) detach() bool {
	l := s.conn.Load()
	s.detaching.Store(true)
	defer s.detaching.Store(false)
	// A Read of crypto/tls may also write, and can be repeated after a timeout. If there is
	// an error, the connection is closed, which ends the Read too.
	_ = l.SetDeadline(time.Unix(1, 0))
	select {
	case <-s.detached:
		s.conn.Store(nil)
		_ = l.SetDeadline(time.Time{})
		return true
	case <-s.closed:
		return false
	}
}

// h1Pool keeps detached h1Clients for reuse.
type h1Pool struct {
	protocol *http.Transport

	mu    sync.Mutex
	spare []*h1Client // a stack, because the last one is still in the processor's cache
}

// attach returns a spare or new h1Client that is attached to l.
func (all *h1Pool) attach(l *attachedConn) (_ *h1Client, err error) {
	if s := all.pop(); s != nil {
		s.conn.Store(l)
		s.attached <- struct{}{}
		return s, nil
	}
	s := &h1Client{detached: make(chan struct{}, 1), attached: make(chan struct{}, 1), closed: make(chan struct{})}
	s.conn.Store(l)
	s.client, err = newClient(context.Background(), all.protocol, s, "http", func() {
		if l := s.conn.Load(); l != nil {
			l.ended()
		}
	})
	return s, err
}

func (all *h1Pool) pop() (s *h1Client) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if last := len(all.spare) - 1; last >= 0 {
		s, all.spare[last] = all.spare[last], nil
		all.spare = all.spare[:last]
	}
	return s
}

// put takes back an h1Client that has detached from its connection.
func (all *h1Pool) put(s *h1Client) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if len(all.spare) < maxSpareClients {
		all.spare = append(all.spare, s)
	} else {
		_ = s.client.Close() // without a connection this neither blocks nor calls back
	}
}

// closeSpares closes all spare clients.
func (all *h1Pool) closeSpares() {
	for s := all.pop(); s != nil; s = all.pop() {
		_ = s.client.Close()
	}
}

// newClient returns a net/http client that uses c, and calls ended when that client fails or closes. After
// an error c is closed.
func newClient(ctx context.Context, protocol *http.Transport, c net.Conn, scheme string, ended func()) (*http.ClientConn, error) {
	client, err := protocol.NewClientConn(context.WithValue(ctx, dialedKey{}, c), scheme, "dialled:0")
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	client.SetStateHook(func(client *http.ClientConn) {
		if client.Err() != nil {
			ended()
		}
	})
	return client, nil
}
