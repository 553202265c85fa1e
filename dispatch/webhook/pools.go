package webhook

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxConnAge is for how long the connections to a receiver get new requests. Up to a
	// quarter is taken off, so that receivers which were dialled together are not renewed
	// together.
	maxConnAge = 5 * time.Minute
	// The name of a receiver that has connections is looked up after lookUpAge, and after a
	// failure, but not twice within lookUpPause. A request waits lookUpTimeout for that.
	lookUpAge     = time.Minute
	lookUpPause   = time.Second
	lookUpTimeout = 2 * time.Second
)

// pools knows the connections to each receiver, and replaces them when they are old or
// its name leads elsewhere. net/http cannot be told to let a connection run out, so a
// receiver changes between two transports: new requests go to the other one, and the
// connections of the former are closed when its last request has ended.
//
// INV webhook-follows-dns: a receiver's connections are replaced after maxConnAge, and
// when its name, looked up each minute and after a failure, has lost the address of one.
type pools struct {
	dialer *dialer

	mu    sync.Mutex
	known map[string]*receiver // by origin; only those with a request or a connection
}

// receiver is one origin. At most one of its pools runs out at a time.
type receiver struct {
	origin          string
	current, former *pool
	lookedUp, due   time.Time // of its name: the last look and the next one
}

// pool is one generation of a receiver's connections.
type pool struct {
	pools    *pools
	receiver *receiver
	second   bool // which of the two transports has it
	until    time.Time
	requests int
	conns    map[*meteredConn]netip.Addr // the zero Addr: only the proxy knows it
	proxied  atomic.Bool                 // a tunnel was asked for
}

// poolKey is where the context of a request has its pool, for the dialer.
type poolKey struct{}

// enter returns the pool for a request, which must leave it. lookUp asks for a look at
// the name before that is due.
func (ps *pools) enter(ctx context.Context, to *target, lookUp bool) *pool {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	now := time.Now()
	var addrs []netip.Addr
	if r := ps.known[to.origin]; r != nil && (lookUp || !now.Before(r.due)) && r.former == nil && now.Sub(r.lookedUp) >= lookUpPause {
		r.lookedUp, r.due = now, now.Add(lookUpAge)
		ps.mu.Unlock()
		addrs = ps.addresses(ctx, to.Hostname())
		ps.mu.Lock()
	}
	r := ps.known[to.origin]
	if r == nil {
		r = &receiver{origin: to.origin, due: now.Add(lookUpAge)}
		r.current = ps.newPool(r, false)
		ps.known[to.origin] = r
	}
	if p := r.current; r.former == nil && (p.left(addrs) || !now.Before(p.until)) {
		r.former, r.current = p, ps.newPool(r, !p.second)
		defer p.tidy()
	}
	r.current.requests++
	return r.current
}

// addresses are those of a name, or none: connections that work outlast a resolver that
// does not.
func (ps *pools) addresses(ctx context.Context, host string) []netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, lookUpTimeout)
	defer cancel()
	addrs, _ := ps.dialer.resolve(ctx, host)
	return addrs
}

func (ps *pools) newPool(r *receiver, second bool) *pool {
	age := maxConnAge - rand.N(maxConnAge/4) //nolint:gosec // spreads handshakes; no need for secure randomness
	return &pool{pools: ps, receiver: r, second: second, until: time.Now().Add(age), conns: map[*meteredConn]netip.Addr{}}
}

// doubt has the next request to a receiver look its name up.
func (ps *pools) doubt(to *target) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if r := ps.known[to.origin]; r != nil {
		r.due = time.Time{}
	}
}

// left reports whether a name with these addresses has left that of a connection.
func (p *pool) left(addrs []netip.Addr) bool {
	if len(addrs) == 0 {
		return false
	}
	for _, at := range p.conns {
		if !slices.ContainsFunc(addrs, func(a netip.Addr) bool { return a.Unmap() == at }) {
			return true
		}
	}
	return false
}

// leave ends a request.
func (p *pool) leave() {
	p.pools.mu.Lock()
	defer p.pools.mu.Unlock()
	p.requests--
	p.tidy()
}

// adopt adds a connection to the pool of the request that had it dialled. It is false if
// that is over: net/http goes on dialling for a request that has got another connection.
func adopt(ctx context.Context, c *meteredConn, at netip.Addr) bool {
	p, ok := ctx.Value(poolKey{}).(*pool)
	if !ok {
		return true // a connection test, which closes it
	}
	ps, r := p.pools, p.receiver
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.known[r.origin] != r || p != r.current && p != r.former {
		return false
	}
	p.conns[c] = at
	c.gone = func() {
		ps.mu.Lock()
		defer ps.mu.Unlock()
		delete(p.conns, c)
		p.tidy()
	}
	return true
}

// tidy closes a former pool that has run out, and forgets a receiver that has nothing
// left. The lock is held.
func (p *pool) tidy() {
	r := p.receiver
	if p == r.former && p.requests == 0 {
		r.former = nil
		for c := range p.conns {
			_ = c.shut() // whoever reads from it learns of that, and closes it
		}
	}
	if r.former == nil && r.current.requests == 0 && len(r.current.conns) == 0 && p.pools.known[r.origin] == r {
		delete(p.pools.known, r.origin)
	}
}
