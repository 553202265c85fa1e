package webhook

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/webhook/internal/connpool"
)

// fleet is one receiver under many names.
type fleet struct {
	*Sender

	t *testing.T
}

func newFleet(t *testing.T, http1 bool, connections, sessions int) fleet {
	t.Helper()
	ca := dispatchtest.NewCA(t)
	r := secure(t, ca, http1, namedAs(t, ca, "*.hooks.example"))
	return fleet{newSender(t, r, trust(ca), func(o *SenderOptions) { o.MaxConnections, o.MaxSessions = connections, sessions }), t}
}

// visit sends a request to each host, and returns how many needed a full and a resumed handshake.
func (f fleet) visit(hosts ...int) (full, resumed int) {
	f.t.Helper()
	shaken := func(resumed string) int { return count(f.metrics.handshakes.WithLabelValues(resumed)) }
	full, resumed = -shaken("false"), -shaken("true")
	for _, i := range hosts {
		wantClass(f.t, send(f.t, f.Sender, &Destination{URL: fmt.Sprintf("https://h%d.hooks.example/", i)}), ClassOK)
		time.Sleep(10 * time.Millisecond)
		if open := f.Pressure().Open; open > f.opts.MaxConnections {
			f.t.Fatalf("%d connections are open", open)
		}
	}
	return full + shaken("false"), resumed + shaken("true")
}

func firstHosts(n int) (hosts []int) {
	for i := range n {
		hosts = append(hosts, i)
	}
	return hosts
}

// INV connpool-bounded: hosts that take turns keep as many connections as there is room for, the
// others resume their sessions, and a host that becomes busy keeps its connection.
func TestConnections_turns(t *testing.T) {
	t.Parallel()
	const most = 20
	for _, http1 := range []bool{true, false} {
		for hosts, missed := range map[int]int{most: 0, most + 1: 2, 2 * most: most + 1} {
			t.Run(fmt.Sprint("http1=", http1, " hosts=", hosts), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					f := newFleet(t, http1, most, 0)
					f.visit(firstHosts(hosts)...)
					for range 3 {
						if full, resumed := f.visit(firstHosts(hosts)...); full > 0 || resumed > missed {
							t.Errorf("%d full and %d resumed handshakes in a round, want 0 and at most %d", full, resumed, missed)
						}
					}
					if evicted := f.Pressure().Evicted; (evicted > 0) != (hosts > most) {
						t.Errorf("%d connections were evicted", evicted)
					}
					const busy, other = 100, 200
					for i := range 10 {
						if _, resumed := f.visit(busy, other+i); resumed > 0 && i > 1 {
							t.Errorf("request %d of the busy host needed a connection", i)
						}
					}
				})
			})
		}
	}
}

func TestConnections_sessions(t *testing.T) {
	t.Parallel()
	const most = 4
	for hosts, want := range map[int]int{most: 1, most + 1: 0} {
		synctest.Test(t, func(t *testing.T) {
			f := newFleet(t, true, 100, most)
			f.visit(firstHosts(hosts)...)
			time.Sleep(2 * connpool.IdleTimeout)
			if _, resumed := f.visit(0); resumed != want {
				t.Errorf("the first of %d hosts resumed %d sessions, want %d", hosts, resumed, want)
			}
		})
	}
}

// together sends n requests at once.
func together(t *testing.T, s *Sender, d *Destination, n int, want Class) time.Duration {
	t.Helper()
	began := time.Now()
	var all sync.WaitGroup
	for range n {
		all.Go(func() {
			if res := send(t, s, d); res.Class != want {
				t.Errorf("%+v, want %s", res, want)
			}
		})
	}
	all.Wait()
	return time.Since(began)
}

// limited lets the first connections through, and leaves the others in the accept queue.
func limited(r *dispatchtest.Receiver, first int32, dials *atomic.Int32) func(*SenderOptions) {
	return func(o *SenderOptions) {
		o.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			if dials.Add(1) > first {
				return deaf(ctx, network, address)
			}
			return r.Dial(ctx, network, address)
		}
	}
}

// A server that serves one connection at a time gets all requests over it, and few dials.
func TestConnections_oneAtATime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ca := dispatchtest.NewCA(t)
		r := secure(t, ca, true)
		r.Always(answerOf{Delay: 100 * time.Millisecond})
		var dials atomic.Int32
		s := newSender(t, r, trust(ca), limited(r, 1, &dials))
		for range 50 { // longer than connectTimeout
			together(t, s, destination(r), 3, ClassOK)
		}
		if n := dials.Load(); n > 5 {
			t.Errorf("%d dials", n)
		}
	})
}

// A host that spoke HTTP/2 gets one connection for a burst. If that cannot be made, nobody
// waits for longer than two connectTimeouts.
func TestConnections_http2Burst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ca := dispatchtest.NewCA(t)
		r := secure(t, ca, false)
		r.Always(answerOf{Delay: time.Second})
		var dials atomic.Int32
		s, d := newSender(t, r, trust(ca), limited(r, 2, &dials)), destination(r)
		together(t, s, d, 1, ClassOK)
		time.Sleep(2 * connpool.IdleTimeout)
		if took := together(t, s, d, 50, ClassOK); took != time.Second || dials.Load() != 2 {
			t.Errorf("%d dials, and it took %s", dials.Load(), took)
		}
		time.Sleep(2 * connpool.IdleTimeout)
		if took := together(t, s, d, 50, ClassTemporary); took > 2*d.ConnectTimeout {
			t.Errorf("it took %s", took)
		}
	})
}

// Requests beyond a server's streams get other connections, and do not wait for each other.
func TestConnections_fewStreams(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ca := dispatchtest.NewCA(t)
		r := dispatchtest.New(t, dispatchtest.Options{Memory: true, Streams: 3, TLS: &tls.Config{Certificates: []tls.Certificate{ca.Server(t, dispatchtest.MemoryAddress)}}})
		r.Always(answerOf{Delay: time.Second})
		s := newSender(t, r, trust(ca))
		for range 3 {
			if took := together(t, s, memoryDestination(), 30, ClassOK); took != time.Second {
				t.Errorf("it took %s", took)
			}
			time.Sleep(2 * connpool.IdleTimeout)
		}
	})
}

// A request that ends while it waits leaves nothing behind.
func TestConnections_abandoned(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := newMemory(t)
		s := newSender(t, r, slowly(r, 0, time.Second))
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if res := s.Send(ctx, request(destination(r))); res.ErrorClass != ErrorCut {
			t.Errorf("%+v", res)
		}
		wantClass(t, send(t, s, destination(r)), ClassOK)
		if open := s.Pressure().Open; open != 1 {
			t.Errorf("%d connections, want the one that was being dialled", open)
		}
		time.Sleep(2 * connpool.IdleTimeout)
		if open := s.Pressure().Open; open != 0 {
			t.Errorf("%d connections are left", open)
		}
	})
}

// An outage of the network costs no full handshakes afterwards.
func TestConnections_sessionOutlastsOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, true, 100, 0)
		f.visit(0)
		time.Sleep(2 * connpool.IdleTimeout)
		dial := f.dialer.dial
		f.dialer.dial = func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ENETUNREACH }
		wantClass(t, send(t, f.Sender, &Destination{URL: "https://h0.hooks.example/"}), ClassTemporary)
		f.dialer.dial = dial
		if _, resumed := f.visit(0); resumed != 1 {
			t.Error("the session was not resumed")
		}
	})
}

// Requests that wait for one connection of HTTP/2 do not dial one after the other when their host is dropped.
func TestConnections_droppedDuringBurst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ca := dispatchtest.NewCA(t)
		r := secure(t, ca, false)
		s, d := newSender(t, r, trust(ca), slowly(r, 0, time.Second)), destination(r)
		together(t, s, d, 1, ClassOK)
		time.Sleep(2 * connpool.IdleTimeout)
		time.AfterFunc(time.Millisecond, func() { s.UseAuthorities(ca.Pool) })
		if took := together(t, s, d, 20, ClassOK); took > 2*time.Second {
			t.Errorf("it took %s", took)
		}
	})
}
