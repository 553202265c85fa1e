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

// maxSpareSpeakers wait for a connection. Any others are closed.
const maxSpareSpeakers = 256

// line is a connection as a speaker sees it.
type line struct {
	net.Conn

	ended func() // called when net/http has closed it
}

// speaker is an HTTP/1 client of net/http that can move from one connection to another between
// two requests. Its two goroutines and buffers are most of what a connection costs, in memory and
// in every garbage collection, and an idle one does not need them.
//
// INV connpool-speaker-carries-nothing: a speaker leaves a connection only from inside the Read
// with which net/http waits for the next response, when its buffer is empty. So no byte of one
// host is taken for the response of another.
type speaker struct {
	net.Conn // nil: with HTTP/1, net/http calls only the three methods below

	client  *http.ClientConn
	line    atomic.Pointer[line] // nil between two
	leaving atomic.Bool

	left, joined chan struct{}
	closed       chan struct{}
	closing      sync.Once
}

// Read implements net.Conn. Between two connections it waits.
func (s *speaker) Read(p []byte) (int, error) {
	for {
		n, err := s.line.Load().Read(p)
		if n > 0 || !s.leaving.Load() || !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		s.left <- struct{}{}
		select {
		case <-s.joined:
		case <-s.closed:
			return 0, net.ErrClosed
		}
	}
}

// Write implements net.Conn.
func (s *speaker) Write(p []byte) (int, error) { return s.line.Load().Write(p) }

// Close implements net.Conn. After a 101 it is called twice: the body of that response is the connection.
func (s *speaker) Close() error {
	s.closing.Do(func() { close(s.closed) })
	if l := s.line.Load(); l != nil {
		return l.Close()
	}
	return nil
}

// leave lets go of a connection that is ready for its next request. It reports false if that has
// ended instead.
func (s *speaker) leave() bool {
	l := s.line.Load()
	s.leaving.Store(true)
	defer s.leaving.Store(false)
	// A Read of crypto/tls may also write, and can be repeated after a timeout. If there is
	// an error, the connection is closed, which ends the Read too.
	_ = l.SetDeadline(time.Unix(1, 0))
	select {
	case <-s.left:
		s.line.Store(nil)
		_ = l.SetDeadline(time.Time{})
		return true
	case <-s.closed:
		return false
	}
}

// speakers lends speakers to connections.
type speakers struct {
	protocol *http.Transport

	mu    sync.Mutex
	spare []*speaker // the last goes first, because it is still in the processor's cache
}

// lend returns a speaker that has joined l.
func (all *speakers) lend(l *line) (_ *speaker, err error) {
	if s := all.pop(); s != nil {
		s.line.Store(l)
		s.joined <- struct{}{}
		return s, nil
	}
	s := &speaker{left: make(chan struct{}, 1), joined: make(chan struct{}, 1), closed: make(chan struct{})}
	s.line.Store(l)
	s.client, err = newClient(context.Background(), all.protocol, s, "http", func() {
		if l := s.line.Load(); l != nil {
			l.ended()
		}
	})
	return s, err
}

func (all *speakers) pop() (s *speaker) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if last := len(all.spare) - 1; last >= 0 {
		s, all.spare[last] = all.spare[last], nil
		all.spare = all.spare[:last]
	}
	return s
}

// keep takes back a speaker that has left its connection.
func (all *speakers) keep(s *speaker) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if len(all.spare) < maxSpareSpeakers {
		all.spare = append(all.spare, s)
	} else {
		_ = s.client.Close() // without a connection this neither blocks nor calls back
	}
}

// dismiss closes the spare ones.
func (all *speakers) dismiss() {
	for s := all.pop(); s != nil; s = all.pop() {
		_ = s.client.Close()
	}
}

// newClient has net/http take over c. After an error c is closed.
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
