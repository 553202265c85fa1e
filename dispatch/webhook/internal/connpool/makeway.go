package connpool

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// MakeWayAfter is how long a server may leave a new connection without a byte before an idle connection is closed
	// for it, which is checked every sweepInterval. It is also the longest wait of MakeWay for a busy connection.
	MakeWayAfter = time.Second
	// MakeWayPause is the time that a server gets to notice that a connection has made way. Other dials to it wait
	// twice as long, or the owner of the closed connection would take the room back.
	MakeWayPause = 100 * time.Millisecond
)

// server has the connections and dials of all hosts with one Request.Server. One that takes only so many connections
// would serve just the owners that came first, so their connections make way. Its methods need the pool's lock.
type server[K comparable, U any] struct {
	pool   *Pool[K, U]
	name   string
	conns  map[*Conn[K, U]]int // with the sequence number of each dial
	dialed int
	claims []*claim[K] // the oldest first
	held   time.Time   // until when dials wait
}

// claim is a request that waits for a busy connection to make way.
type claim[K comparable] struct {
	at      place[K]
	made    time.Time
	dialed  int // of the server, at that time
	left    int // how many of those dials, of other places, are still there
	granted chan bool
}

// MakeWay is called when the server has refused or closed the new connection of r. It closes one connection that r
// could not have used: the one that has been idle longest, or else the first to get a response. It reports whether it
// has, and the request should then be repeated as Entitled. A server that is down has no such connection.
func (p *Pool[K, U]) MakeWay(ctx context.Context, r Request[K, U]) bool {
	cl := &claim[K]{at: place[K]{key: r.Key, owner: r.Owner}, made: time.Now(), granted: make(chan bool, 1)}
	p.mu.Lock()
	s := p.server(r.Server)
	s.add(cl)
	p.mu.Unlock()
	waiting, cancel := context.WithTimeout(ctx, MakeWayAfter)
	defer cancel()
	defer context.AfterFunc(waiting, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		s.settle(cl, false)
	})()
	return <-cl.granted && job.Sleep(ctx, MakeWayPause)
}

// makeWayForIgnored closes an idle connection for each new one that its server ignores. If the server is merely slow,
// that costs a connection. The pool's lock is held.
func (p *Pool[K, U]) makeWayForIgnored(now time.Time) {
	ignored := map[*server[K, U]][]place[K]{}
	for c, source := range p.untried {
		if since := source.SilentSince(); !since.IsZero() && now.Sub(since) >= MakeWayAfter {
			ignored[c.server] = append(ignored[c.server], c.host.at)
		}
	}
	for e := p.idle.Front(); e != nil && len(ignored) > 0; {
		c := e.Value.(*Conn[K, U])
		e = e.Next()
		waiting := ignored[c.server]
		if i := slices.IndexFunc(waiting, func(at place[K]) bool { return !c.host.at.serves(at) }); i >= 0 {
			ignored[c.server] = slices.Delete(waiting, i, i+1)
			c.discard()
		}
	}
}

// server returns the server of that name, which is kept until its tidy finds it unused. The pool's lock is held.
func (p *Pool[K, U]) server(name string) *server[K, U] {
	s := p.servers[name]
	if s == nil {
		s = &server[K, U]{pool: p, name: name, conns: map[*Conn[K, U]]int{}}
		p.servers[name] = s
	}
	return s
}

func (s *server[K, U]) tidy() {
	if len(s.conns)+len(s.claims) == 0 && !time.Now().Before(s.held) && s.pool.servers[s.name] == s {
		delete(s.pool.servers, s.name)
	}
}

// add settles a new claim at once, unless all connections that could make way are busy.
func (s *server[K, U]) add(cl *claim[K]) {
	var oldest *Conn[K, U]
	for c := range s.conns {
		switch {
		case c.host.at.serves(cl.at):
		case c.idle == nil:
			cl.left++
		case oldest != nil && !c.idleSince.Before(oldest.idleSince):
		case c.client == nil && !c.quiet():
			c.discard() // the server has closed it, so it takes no room there
		default:
			oldest = c
		}
	}
	// Those discards may have tidied the server away.
	s.pool.servers[s.name], s.claims, cl.dialed = s, append(s.claims, cl), s.dialed
	if oldest != nil {
		s.settle(cl, true)
		oldest.discard()
	} else if cl.left == 0 {
		s.settle(cl, false)
	}
}

// settle answers a claim, unless it has its answer.
func (s *server[K, U]) settle(cl *claim[K], granted bool) {
	i := slices.Index(s.claims, cl)
	if i < 0 {
		return
	}
	s.claims = slices.Delete(s.claims, i, i+1)
	cl.granted <- granted
	if granted {
		s.held = time.Now().Add(2 * MakeWayPause)
		time.AfterFunc(2*MakeWayPause, func() {
			s.pool.mu.Lock()
			defer s.pool.mu.Unlock()
			s.tidy()
		})
	}
	s.tidy()
}

// claimed reports whether a connection whose last request has got its response must make way. It first serves the
// requests that wait for it, for half of the claim's time, because every change of owners costs a pause.
func (s *server[K, U]) claimed(c *Conn[K, U]) bool {
	i := slices.IndexFunc(s.claims, func(cl *claim[K]) bool {
		return cl.at != c.host.at && (len(c.host.waiters) == 0 || time.Since(cl.made) >= MakeWayAfter/2)
	})
	if i >= 0 {
		s.settle(s.claims[i], true)
	}
	return i >= 0
}

func (s *server[K, U]) join(c *Conn[K, U]) {
	s.dialed++
	c.server, s.conns[c] = s, s.dialed
}

// leave removes a connection that has ended and has no request, and denies the claims that had only it to wait for.
func (s *server[K, U]) leave(c *Conn[K, U]) {
	number, there := s.conns[c]
	if !there {
		return
	}
	delete(s.conns, c)
	for _, cl := range slices.Clone(s.claims) {
		if cl.at != c.host.at && number <= cl.dialed {
			if cl.left--; cl.left == 0 {
				s.settle(cl, false)
			}
		}
	}
	s.tidy()
}

// awaitTurn delays a dial that began while its server was held, and is called without the lock. Dials that wait are not
// turned away, so they make no claims that would prolong the hold. Requests pile up meanwhile, and would all be turned
// away together: so while their host has a connection that will serve them, the dial waits up to MakeWayAfter longer.
func (c *Conn[K, U]) awaitTurn(ctx context.Context) {
	h := c.host
	h.pool.mu.Lock()
	defer h.pool.mu.Unlock()
	for patience := MakeWayAfter; ctx.Err() == nil; {
		left := time.Until(c.server.held)
		if left <= 0 {
			if patience <= 0 || h.open == h.delayed || len(h.waiters) == 0 {
				break
			}
			left, patience = MakeWayPause, patience-MakeWayPause
		}
		h.pool.mu.Unlock()
		job.Sleep(ctx, left)
		h.pool.mu.Lock()
	}
	h.delayed--
}
