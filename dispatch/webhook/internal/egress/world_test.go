package egress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// world is a proxy in virtual time, and a node that keeps its tunnels as a pool does.
type world struct {
	*Proxy
	*server

	t    *testing.T
	log  lines
	idle []*Tunnel
}

// server is the proxy of a world, which other nodes may share.
type server struct {
	nodes []*world
	// lag is how much longer a response takes, and how long a closed connection still counts; nil: no time.
	lag func() time.Duration

	mu       sync.Mutex
	replies  map[string]string // by host; "*": to all others
	greeting string
	frozen   bool
	places   int    // 0: any number
	whenFull string // "wait", "close", or a reply
	taken    int
	backlog  []chan struct{}
	probes   int
	dials    int // of requests
	tries    int // of known-good hosts and the canary
}

// lines is a log that can be read while it is written.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func inWorld(t *testing.T, name string, test func(*testing.T, *world)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			test(t, (&server{replies: map[string]string{}, greeting: codeBadRequest}).join(t))
			pass(3 * probeTimeout)
		})
	})
}

// join adds a node to the cluster.
func (s *server) join(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, server: s}
	w.Proxy = &Proxy{health: newHealth(t.Context(), w, Options{
		OnChange: func(bool) {}, Shed: w.shed, Permits: func(Destination) bool { return true }, AskPeers: w.askPeers,
		Logger: hclog.New(&hclog.LoggerOptions{Output: &w.log}),
	})}
	s.nodes = append(s.nodes, w)
	return w
}

func (w *world) askPeers(ctx context.Context, refused bool) bool {
	var all sync.WaitGroup
	var full atomic.Bool
	for _, peer := range w.nodes {
		all.Go(func() {
			if peer != w && peer.MakeWay(ctx, refused) {
				full.Store(true)
			}
		})
	}
	all.Wait()
	return full.Load()
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (w *world) with(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	for len(w.backlog) > 0 && w.taken < w.places {
		close(w.backlog[0])
		w.backlog, w.taken = w.backlog[1:], w.taken+1
	}
}

func (w *world) reply(host, reply string) { w.with(func() { w.replies[host] = reply }) }

// place is a connection that the proxy has accepted.
type place struct {
	net.Conn

	w *world
}

func (p place) Close() error {
	leave := func() { p.w.with(func() { p.w.taken-- }) }
	if p.w.lag == nil {
		leave()
	} else {
		time.AfterFunc(p.w.lag(), leave)
	}
	return nil
}

// accept returns whenFull if there is no place.
func (w *world) accept(ctx context.Context) (c net.Conn, full string, _ error) {
	turn, frozen := make(chan struct{}), false
	w.with(func() {
		switch frozen = w.frozen; {
		case frozen:
		case w.places == 0 || w.taken < w.places:
			w.taken++
			close(turn)
		case w.whenFull == "wait":
			w.backlog = append(w.backlog, turn)
		default:
			full = w.whenFull
		}
	})
	if full != "" {
		if w.lag != nil && full != "close" { // it has accepted the connection in order to refuse it
			w.with(func() { w.taken++ })
			place{w: w}.Close()
		}
		return nil, full, nil
	}
	select {
	case <-turn:
		return place{w: w}, "", nil
	case <-ctx.Done():
	}
	w.with(func() {
		if i := slices.Index(w.backlog, turn); i >= 0 {
			w.backlog = slices.Delete(w.backlog, i, i+1)
		} else if !frozen {
			w.taken--
		}
	})
	return nil, "", ctx.Err()
}

func (w *world) open(ctx context.Context, to Destination) (net.Conn, error) {
	c, reply, err := w.accept(ctx)
	if err != nil {
		return nil, err
	}
	time.Sleep(time.Millisecond)
	if w.lag != nil {
		time.Sleep(w.lag())
	}
	w.with(func() {
		if r, ok := w.replies[to.Host]; reply == "" && ok {
			reply = r
		} else if reply == "" {
			reply = w.replies["*"]
		}
	})
	if reply == "" {
		return c, nil
	}
	if c != nil && reply == "dead" { // it goes on when its client has left, as squid and tinyproxy do
		time.AfterFunc(deadFor, func() { c.Close() })
		job.Sleep(ctx, deadFor)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		reply = "500 Unable to connect"
	} else if c != nil {
		defer c.Close()
	}
	if reply == "hang" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if reply == "close" {
		return nil, &RefusalError{Kind: Closed, Code: "no response"}
	}
	return nil, connect{}.tunnel(&scripted{in: strings.NewReader("HTTP/1.1 " + reply + "\r\n\r\n")}, model.NewSecret("u:p"), to.Host, to.Port)
}

func (w *world) try(ctx context.Context, to Destination) error {
	w.with(func() { w.tries++ })
	c, err := w.open(ctx, to)
	if err == nil {
		c.Close()
	}
	return err
}

func (w *world) occupy(ctx context.Context, lost func()) {
	go func() {
		c, full, _ := w.accept(ctx)
		if full == "close" {
			lost()
		} else if full != "" { // squid counts it, and would refuse only its request
			c = place{w: w}
			w.with(func() { w.taken++ })
		}
		if c != nil {
			<-ctx.Done()
			c.Close()
		}
	}()
	time.Sleep(time.Microsecond)
}

func (w *world) probe(ctx context.Context) (code string, _ error) {
	w.with(func() { w.probes, code = w.probes+1, w.greeting })
	if code == codeInvalid {
		time.Sleep(2 * time.Millisecond)
		return "", &OutageError{Reason: reasonProtocol}
	}
	c, full, err := w.accept(ctx)
	if c != nil {
		c.Close()
	} else if full == "close" {
		err = net.ErrClosed
	}
	return code, err
}

func (w *world) shed() {
	var closed []*Tunnel
	w.with(func() {
		for len(w.idle) > 0 && w.idle[0].Yield(true) {
			closed, w.idle = append(closed, w.idle[0]), w.idle[1:]
		}
	})
	for _, t := range closed {
		t.Close()
	}
}

// keep ends the request of a tunnel.
func (w *world) keep(t *Tunnel) {
	w.with(func() { w.idle = append(w.idle, t) })
	w.shed()
}

// The results of a request.
const (
	sent    = "sent"
	attempt = "a failed attempt"
	pending = "pending"
)

// get asks for a tunnel as a sender does. The account is the first letter of the host.
func (w *world) get(host string) (*Tunnel, string) {
	to := Destination{Account: host[:1], Host: host, Port: 443}
	for began, round := time.Now(), 0; ; round++ {
		ctx, cancel := context.WithTimeout(w.t.Context(), 30*time.Second)
		t, err := w.health.dial(ctx, to, nil, func(ctx context.Context) (net.Conn, error) { return w.open(ctx, to) })
		cancel()
		w.with(func() { w.dials++ })
		r, refused := errors.AsType[*RefusalError](err)
		switch {
		case err == nil:
			return t, sent
		case errors.Is(err, context.DeadlineExceeded) && !w.Verify(began, true):
			return nil, attempt
		case !refused:
			return nil, pending
		}
		if v := w.Judge(w.t.Context(), r, round); v != Again {
			return nil, map[Verdict]string{OfDestination: attempt, OfProxy: pending}[v]
		}
	}
}

// insist repeats a request that stays pending, as the dispatcher does, for a minute.
func (w *world) insist(host string) (*Tunnel, string) {
	for began := time.Now(); ; time.Sleep(time.Second) {
		if t, got := w.get(host); got != pending || time.Since(began) >= time.Minute {
			return t, got
		}
	}
}

func (w *world) want(host, want string, down bool) {
	w.t.Helper()
	t, got := w.get(host)
	if t != nil {
		w.keep(t)
	}
	if got != want || (w.Outage() != nil) != down {
		w.t.Errorf("%s: %s, want %s; outage: %v", host, got, want, w.Outage())
	}
}

// wave sends to so many new hosts at once, and returns how long the last has waited for its tunnel.
func (w *world) wave(hosts int, each time.Duration) time.Duration {
	began := time.Now()
	var all sync.WaitGroup
	var longest atomic.Int64
	for i := range hosts {
		all.Go(func() {
			host := fmt.Sprint("a", began.UnixNano(), "-", i)
			t, got := w.insist(host)
			if got != sent || w.Outage() != nil {
				w.t.Errorf("%s; outage: %v", got, w.Outage())
				return
			}
			longest.Store(int64(time.Since(began)))
			time.Sleep(each)
			w.keep(t)
		})
	}
	all.Wait()
	return time.Duration(longest.Load())
}
