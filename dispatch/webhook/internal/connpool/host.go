package connpool

import (
	"context"
	"crypto/tls"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"
)

// host is what the pool has for one place. Its methods need the pool's lock.
type host[K comparable, U any] struct {
	pool    *Pool[K, U]
	at      place[K]
	user    U
	session session
	dropped bool
	used    time.Time     // by the last request
	gap     time.Duration // between the last two

	open    int           // connections and dials
	free    []*Conn[K, U] // those with room for a request; the last is used first, so that the others can expire
	streams int           // requests at a time that its last connection took, if that spoke HTTP/2
	waiters []*waiter[K, U]
	dials   int // for any of the waiters
	delayed int // those of them that are in awaitTurn
	dialing context.Context
	hangUp  context.CancelFunc // ends dialing

	lookedUp, due time.Time // of its name: the last lookup and the next
	addrs         []netip.Addr
	lookups       int // that found addresses

	dialed  int // the number of dials so far
	renewal renewal
}

// session is the TLS session of a host.
type session struct {
	atomic.Pointer[tls.ClientSessionState]
}

// Get implements tls.ClientSessionCache.
func (s *session) Get(string) (*tls.ClientSessionState, bool) {
	state := s.Load()
	return state, state != nil
}

// Put implements tls.ClientSessionCache.
func (s *session) Put(_ string, state *tls.ClientSessionState) { s.Store(state) }

// waiter is a request that takes the first connection to become free, or the error of its own dial.
type waiter[K comparable, U any] struct {
	host         *host[K, U]
	server       string
	source       Source
	granted      chan grant[K, U]
	alone        bool // it takes no other connection than its own
	once         bool // no other request uses that
	trial, asked bool // as in Conn
	dialed       bool
	served       bool
}

type grant[K comparable, U any] struct {
	conn   *Conn[K, U]
	reused bool
	limit  int // of conn
	err    error
}

func (w *waiter[K, U]) serve(g grant[K, U]) {
	if i := slices.Index(w.host.waiters, w); i >= 0 {
		w.host.waiters = slices.Delete(w.host.waiters, i, i+1)
	}
	w.served = true
	w.granted <- g
}

// wait is called without the lock.
func (w *waiter[K, U]) wait(ctx context.Context) grant[K, U] {
	select {
	case g := <-w.granted:
		return g
	case <-ctx.Done():
	}
	w.host.pool.mu.Lock()
	if !w.served {
		w.serve(grant[K, U]{})
		w.host.tidy()
	}
	w.host.pool.mu.Unlock()
	if g := <-w.granted; g.conn != nil {
		g.conn.Done(IdleTimeout, Unknown)
	}
	return grant[K, U]{err: context.Cause(ctx)}
}

// pick returns a connection that has room, or nil.
func (h *host[K, U]) pick(now time.Time) *Conn[K, U] {
	for len(h.free) > 0 {
		c := h.free[len(h.free)-1]
		if !c.stale(now) && (c.idle == nil || now.Before(c.expires)) {
			return c
		}
		c.retire()
	}
	return nil
}

// resolved retires the connections to addresses that the name has lost. If the resolver
// knows none, connections that work outlast it.
func (h *host[K, U]) resolved(addrs []netip.Addr, now time.Time) {
	if len(addrs) == 0 {
		return
	}
	h.addrs = addrs
	h.lookups++
	h.retireStale(now)
}

// supplied reports whether that many dials bring enough connections for all who wait.
func (h *host[K, U]) supplied(dials int) bool { return dials*max(1, h.streams) >= len(h.waiters) }

// supply starts the dials that are missing. Those whose request has got another connection
// count, so a server that takes no more connections does not collect them.
func (h *host[K, U]) supply() {
	for i := len(h.waiters) - 1; i >= 0 && !h.supplied(h.dials); i-- {
		if w := h.waiters[i]; !w.dialed {
			if h.dials++; h.dials == 1 {
				h.dialing, h.hangUp = context.WithCancel(context.Background()) //nolint:fatcontext,gosec // not nested, and the last dial hangs up
			}
			h.dial(h.dialing, w)
		}
	}
}

func (h *host[K, U]) dial(ctx context.Context, w *waiter[K, U]) {
	p := h.pool
	w.dialed = true
	h.open++
	p.open++
	p.trim()
	h.dialed++
	c, wanted := &Conn[K, U]{host: h, number: h.dialed, lookups: h.lookups, trial: w.trial, asked: w.asked}, true
	p.untried[c] = w.source
	p.server(w.server).join(c)
	// The pause covers the dials that take the place of one that was turned away when the hold ended.
	held := !w.alone && time.Since(c.server.held) < MakeWayPause
	if held {
		h.delayed++
	}
	isWanted := func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		wanted = !w.served || !w.alone && !h.supplied(h.dials-1)
		return wanted
	}
	go func() {
		if held {
			c.awaitTurn(ctx)
		}
		d, err := Dialed{}, ErrUnwanted
		if !held || isWanted() {
			d, err = w.source.Dial(ctx, &h.session, isWanted)
		}
		if err == nil {
			err = c.start(ctx, d, w.once)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		if !w.alone {
			if h.dials--; h.dials == 0 {
				h.hangUp()
			}
		}
		if err == nil {
			h.learnProtocol(c.Shared)
		}
		if wanted && (err != nil || !c.Shared || h.dropped) {
			h.streams = 0 // from now on each waiter dials, and none waits for the timeouts of all before it
		}
		h.arrive(c, w, err)
		h.supply()
		h.tidy()
	}()
}

// arrive hands out the result of w's dial.
func (h *host[K, U]) arrive(c *Conn[K, U], w *waiter[K, U], err error) {
	if err != nil {
		c.forget()
		if !w.served {
			w.serve(grant[K, U]{err: err})
		}
		return
	}
	c.limit = 1
	if c.Shared {
		c.limit = max(1, h.streams)
	}
	if c.trial {
		h.replace(time.Now(), true)
	}
	if !w.served {
		w.serve(c.grant())
	}
	c.offer(IdleTimeout)
}

// tidy ends dials that nobody can use, and lets a host rest that has nothing left.
func (h *host[K, U]) tidy() {
	p := h.pool
	if len(h.waiters) > 0 {
		return
	}
	if h.dropped && h.dials > 0 {
		h.hangUp()
	}
	if h.open+h.dials == 0 && p.active[h.at] == h {
		delete(p.active, h.at)
		h.free, h.waiters, h.addrs, h.dialing, h.hangUp = nil, nil, nil, nil, nil
		if !h.dropped {
			p.resting.Add(h.at, h)
		}
	}
}
