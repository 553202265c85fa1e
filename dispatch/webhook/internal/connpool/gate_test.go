package connpool

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
)

// work is the virtual time that a handshake computes.
const work = 10 * time.Millisecond

// costly returns the options of a handshake with a server that is there. verify is called while it computes.
func costly(t *testing.T, ca *dispatchtest.CA, verify func()) Handshake {
	t.Helper()
	server := &tls.Config{Certificates: []tls.Certificate{ca.Server(t, "hook.example")}, SessionTicketsDisabled: true}
	return Handshake{
		Timeout: 2 * work,
		Config: &tls.Config{ServerName: "hook.example", RootCAs: ca.Pool, VerifyConnection: func(tls.ConnectionState) error {
			verify()
			return nil
		}},
		Connect: func() (net.Conn, error) {
			near, far := net.Pipe()
			go func() { _ = tls.Server(far, server).Handshake() }()
			return near, nil
		},
	}
}

// INV handshake-bounded. The wait for a turn is far longer than the timeout, and fails none.
func TestGate_bounded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const processors, handshakes = 3, 30
		g, began := NewGate(processors), time.Now()
		var computing atomic.Int32
		o := costly(t, dispatchtest.NewCA(t), func() {
			if n := computing.Add(1); n > processors {
				t.Errorf("%d compute at a time", n)
			}
			time.Sleep(work)
			computing.Add(-1)
		})
		var all sync.WaitGroup
		for range handshakes {
			all.Go(func() {
				if _, err := g.Client(t.Context(), o); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if took := time.Since(began); took != handshakes/processors*work || g.free != processors {
			t.Errorf("it took %s, and %d turns are free", took, g.free)
		}
	})
}

// Receivers that do not accept, read or respond hold no turn.
func TestGate_hanging(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g, o := NewGate(1), costly(t, dispatchtest.NewCA(t), func() {})
		refused := errors.New("refused")
		var all sync.WaitGroup
		for i := range 3 {
			hanging, want := o, os.ErrDeadlineExceeded
			if i == 0 {
				want = refused
			}
			hanging.Connect = func() (net.Conn, error) {
				near, far := net.Pipe()
				switch i {
				case 0:
					time.Sleep(o.Timeout)
					return nil, refused
				case 1:
					go func() { _, _ = far.Read(make([]byte, 1<<16)) }()
				}
				return near, nil
			}
			all.Go(func() {
				if _, err := g.Client(t.Context(), hanging); !errors.Is(err, want) {
					t.Errorf("receiver %d: %v, want %v", i, err, want)
				}
			})
		}
		synctest.Wait()
		began := time.Now()
		if _, err := g.Client(t.Context(), o); err != nil || time.Since(began) > 0 {
			t.Errorf("after %s: %v", time.Since(began), err)
		}
		all.Wait()
	})
}

// Handshakes that have begun come first, and then accounts take turns. What is canceled or
// no longer wanted connects to nothing.
func TestGate_order(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := NewGate(1)
		g.resume()
		var order []string // guarded by the turn
		queue := func(ctx context.Context, account string, want error) {
			go func() {
				_, err := g.Client(ctx, Handshake{Account: account, Wanted: func() bool {
					order = append(order, account)
					return false
				}})
				if !errors.Is(err, want) {
					t.Errorf("%s: %v, want %v", account, err, want)
				}
			}()
			synctest.Wait()
		}
		ctx, cancel := context.WithCancel(t.Context())
		queue(ctx, "canceled", context.Canceled)
		for _, account := range []string{"big", "big", "big", "small"} {
			queue(t.Context(), account, ErrUnwanted)
		}
		go func() {
			g.resume()
			order = append(order, "begun")
			g.leave()
		}()
		cancel()
		synctest.Wait()
		if g.Waiting() != 5 {
			t.Errorf("%d wait", g.Waiting())
		}
		g.leave()
		synctest.Wait()
		if want := []string{"begun", "big", "small", "big", "big"}; !slices.Equal(order, want) || g.Waiting() != 0 || g.free != 1 {
			t.Errorf("order %q, want %q; %d wait, %d turns are free", order, want, g.Waiting(), g.free)
		}
	})
}
