// Package connpool provides a [Pool] of connections and TLS sessions for all webhooks, with one
// limit for each. net/http speaks the protocol, but its own pool is not used: that has a limit per
// TLS identity, evicts the connection needed next, and cannot retire a single one. TLS handshakes
// take turns on the processors at a [Gate]. See DESIGN.md.
package connpool

import (
	"container/list"
	"context"
	"crypto/tls"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/internal/cache"
)

const (
	// MaxAge is for how long a connection gets new requests. Up to a quarter is taken off, so
	// that those which were dialled together are not renewed together.
	MaxAge = 5 * time.Minute
	// IdleTimeout is for how long a connection waits for its next request.
	IdleTimeout = 90 * time.Second
	// LookUpAge is the time after which the name of a host that has connections is looked up
	// again. After a failure that is done at once, but not twice within LookUpPause.
	LookUpAge = time.Minute
	// LookUpPause is the least time between two lookups.
	LookUpPause = time.Second

	// sweepInterval is how late an expired connection may be closed. It gets no request meanwhile.
	// With a timer each, the runtime would go through all of them whenever any other is reset.
	sweepInterval = time.Second
	// busyIdle is the longest pause between two requests for which a connection counts as busy, and is not
	// parked.
	busyIdle = 50 * time.Millisecond
	// checkInterval is how often a parked connection is checked for having been closed by its host.
	checkInterval = 10 * time.Second
	// pingAfter and pingTimeout find dead HTTP/2 connections.
	pingAfter   = 15 * time.Second
	pingTimeout = 5 * time.Second
)

// Options of New.
type Options struct {
	// MaxConnections is the number of connections and dials above which idle connections are closed.
	MaxConnections int
	// MaxResting is how many hosts without a connection are remembered, each with its TLS session.
	MaxResting     int
	MaxHeaderBytes int64 // of a response
}

// Source makes the connections for a request.
type Source interface {
	// Dial may go on after the request has got another connection. If it has to wait, it can
	// ask wanted whether anybody still needs it.
	Dial(ctx context.Context, sessions tls.ClientSessionCache, wanted func() bool) (Dialed, error)
	// Resolve returns the addresses of the host, or none if they are not known.
	Resolve(ctx context.Context) []netip.Addr
	// SilentSince returns when Dial began to connect, or zero before that and once the server has sent a byte. It is
	// called with the pool's lock held.
	SilentSince() time.Time
}

// Dialed is a connection that is ready for HTTP.
type Dialed struct {
	Conn net.Conn   // a *tls.Conn for https
	Raw  net.Conn   // what is below TLS
	Addr netip.Addr // zero: only a proxy knows it
	// Yield reports whether the connection must close so that another can open. It is called with the
	// pool's lock held; idle says that no request needs the connection. If nil, it never must.
	Yield func(idle bool) bool
	// Quiet reports, without blocking, whether the host has neither closed the connection nor written to
	// it. If nil, only a Read can tell, so the connection is never parked.
	Quiet func() bool
}

// Request asks for a connection. Requests with the same Key and Owner share connections and sessions. Those of
// different owners do so only with HTTP/2.
type Request[K comparable, U any] struct {
	Key    K
	Owner  string
	Server string // the same for all keys whose connections count against one server's limit
	User   U      // for Drop
	Source Source
	Alone  bool // it gets a new connection, which nobody else uses
	// Entitled is set after MakeWay. It gets a new connection at once, which then stays in the pool.
	Entitled bool
	LookUp   bool // look the name up before that is due
	// Fresh asks for a new connection, which then stays in the pool. Retry does so only if the host has
	// failed repeatedly. Both are rate-limited for each host; see FreshSpacing.
	Fresh, Retry bool
}

// Pool is safe for concurrent use. It never closes a connection with its lock held, since
// that may block.
//
// INV connpool-bounded: no connection stays idle while there are more than MaxConnections.
type Pool[K comparable, U any] struct {
	max       int
	h1Clients h1Pool

	mu       sync.Mutex
	active   map[place[K]]*host[K, U] // those with a connection, a dial or a request that waits
	resting  cache.LRU[place[K], *host[K, U]]
	idle     list.List                // of *Conn, the oldest first
	untried  map[*Conn[K, U]]Source   // dials, and connections that have not been without a request yet
	servers  map[string]*server[K, U] // those with a connection, a dial or a claim
	open     int                      // connections and dials
	evicted  uint64
	sweeping bool // a sweep is scheduled
	closed   bool
}

// dialedKey is where net/http finds the connection that it is to speak on.
type dialedKey struct{}

// New returns an empty pool.
func New[K comparable, U any](o Options) *Pool[K, U] {
	dialed := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return ctx.Value(dialedKey{}).(net.Conn), nil
	}
	return &Pool[K, U]{
		max: o.MaxConnections, active: map[place[K]]*host[K, U]{}, resting: cache.New[place[K], *host[K, U]](o.MaxResting, nil),
		untried: map[*Conn[K, U]]Source{}, servers: map[string]*server[K, U]{},
		h1Clients: h1Pool{protocol: &http.Transport{
			// INV webhook-no-redirect-no-proxy: no proxy of the environment; the guard would see the
			// proxy's address instead of the receiver's. The operator's proxy is the dialer's business.
			Proxy:                  nil,
			DialContext:            dialed,
			DialTLSContext:         dialed,
			ForceAttemptHTTP2:      true, // a dial function of one's own turns it off
			DisableCompression:     true, // it would add a header, and unpack only what it has asked for
			MaxResponseHeaderBytes: o.MaxHeaderBytes,
			HTTP2:                  &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
		}},
	}
}

// Get returns a connection for one request, after which Done must be called. reused is
// false if the connection has just been made, and this is its first request.
func (p *Pool[K, U]) Get(ctx context.Context, r Request[K, U]) (c *Conn[K, U], reused bool, err error) {
	for again := false; ; again = true {
		g, w := p.ask(ctx, r, again)
		if w != nil {
			g = w.wait(ctx)
		}
		// On a new connection that has ended already, the request learns why.
		if g.err != nil || !g.reused || g.conn.hasRoom(g.limit) {
			return g.conn, g.reused, g.err
		}
		g.conn.refuse()
	}
}

// ask grants a connection that is there, or returns where to wait for one.
func (p *Pool[K, U]) ask(ctx context.Context, r Request[K, U], again bool) (grant[K, U], *waiter[K, U]) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	h := p.host(r.Key, r.Owner)
	if h.open == 0 {
		h.due = now.Add(LookUpAge)
	} else if (r.LookUp || !now.Before(h.due)) && now.Sub(h.lookedUp) >= LookUpPause {
		h.lookedUp, h.due = now, now.Add(LookUpAge)
		p.mu.Unlock()
		addrs := r.Source.Resolve(ctx)
		p.mu.Lock()
		h, now = p.host(r.Key, r.Owner), time.Now()
		h.resolved(addrs, now)
	}
	if !again {
		h.user, h.gap, h.used = r.User, now.Sub(h.used), now
	}
	own := r.Alone || r.Entitled
	trial := !own && h.renewal.grants(r.Fresh, r.Retry, now)
	if trial {
		h.replace(now, false)
	} else if !own {
		if c := h.pick(now); c != nil {
			return c.grant(), nil
		}
	}
	w := &waiter[K, U]{host: h, server: r.Server, source: r.Source, granted: make(chan grant[K, U], 1), alone: own || trial, once: r.Alone, trial: trial, asked: r.Fresh}
	if w.alone {
		h.dial(ctx, w)
	} else {
		h.waiters = append(h.waiters, w)
		h.supply()
	}
	p.active[h.at] = h
	p.resting.Remove(h.at)
	return grant[K, U]{}, w
}

// trim closes idle connections while there are too many. Accounts take turns, so the one that
// has waited longest is often the next to be used: it goes only if it has waited for longer
// than the host of the newest did between its last two requests. Otherwise the newest goes.
func (p *Pool[K, U]) trim() {
	for p.open > p.max && p.idle.Len() > 0 {
		c, newest := p.idle.Front().Value.(*Conn[K, U]), p.idle.Back().Value.(*Conn[K, U])
		if time.Since(c.idleSince) <= newest.host.gap {
			c = newest
		}
		p.evicted++
		c.discard()
	}
}

// Shed closes the idle connections whose Dialed.Yield returns true, oldest first. It stops at the first
// that returns false.
func (p *Pool[K, U]) Shed() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for e := p.idle.Front(); e != nil; {
		c := e.Value.(*Conn[K, U])
		e = e.Next()
		if c.yield == nil {
			continue
		}
		if !c.yield(true) {
			return
		}
		c.discard()
	}
}

func (p *Pool[K, U]) sweepLater() {
	if !p.sweeping && p.idle.Len() > 0 {
		p.sweeping = true
		time.AfterFunc(sweepInterval, p.sweep)
	}
}

// sweep closes the connections that have expired, and the parked ones that their hosts have closed.
func (p *Pool[K, U]) sweep() {
	now := time.Now()
	for _, c := range p.expire(now) {
		if !c.quiet() { // without the lock, so a request may have taken it
			c.update(func() {
				if c.idle != nil && c.checked.Equal(now) {
					c.discard()
				}
			})
		}
	}
}

// expire closes the idle connections that have expired or must make way, and returns the parked ones that are due for a
// check.
func (p *Pool[K, U]) expire(now time.Time) (due []*Conn[K, U]) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for e := p.idle.Front(); e != nil; {
		c := e.Value.(*Conn[K, U])
		e = e.Next()
		if !now.Before(c.expires) {
			c.discard()
		} else if c.client == nil && now.Sub(c.checked) >= checkInterval {
			c.checked, due = now, append(due, c)
		}
	}
	p.makeWayForIgnored(now)
	p.sweeping = false
	p.sweepLater()
	return due
}

// Doubt has an owner's next request for key look its name up.
func (p *Pool[K, U]) Doubt(key K, owner string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.host(key, owner).due = time.Time{}
}

// Users returns the last user of each host for whose key which is true.
func (p *Pool[K, U]) Users(which func(K) bool) (users []U) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range p.hosts() {
		if which(h.at.key) {
			users = append(users, h.user)
		}
	}
	return users
}

func (p *Pool[K, U]) hosts() []*host[K, U] {
	return slices.AppendSeq(p.resting.Values(), maps.Values(p.active))
}

// Drop forgets some hosts and their sessions. Their idle connections are closed when it
// returns, and the others after their requests.
func (p *Pool[K, U]) Drop(which func(key K, lastUser U, lastUsed time.Time) bool) {
	var closing sync.WaitGroup
	p.mu.Lock()
	for _, h := range p.hosts() {
		if !which(h.at.key, h.user, h.used) {
			continue
		}
		h.dropped = true
		delete(p.active, h.at)
		p.resting.Remove(h.at)
		for len(h.free) > 0 {
			c := h.free[len(h.free)-1]
			c.withdraw()
			if c.requests == 0 {
				c.forget()
				closing.Go(c.close)
			}
		}
		h.tidy()
	}
	p.mu.Unlock()
	closing.Wait()
}

// Close drops all hosts. Requests still get connections, but none is kept.
func (p *Pool[K, U]) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.Drop(func(K, U, time.Time) bool { return true })
}

// Stats are the figures of a pool.
type Stats struct {
	Open    int    // connections and dials
	Hosts   int    // that are remembered
	Servers int    // that are in use
	Evicted uint64 // idle connections that were closed because of MaxConnections
}

// Stats returns the current figures.
func (p *Pool[K, U]) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Stats{p.open, len(p.active) + p.resting.Len(), len(p.servers), p.evicted}
}
