package connpool

import (
	"slices"
	"time"
)

// MakeWayAfter is how long a server may leave a new connection without a byte before an idle connection of another
// owner is closed for it. That is checked every sweepInterval.
const MakeWayAfter = time.Second

// makeWay closes one idle connection of another owner for each new connection that its server ignores, the oldest
// first. A server that takes only so many connections would otherwise serve just the owners that came first. If it is
// merely slow, that costs a connection. The pool's lock is held.
func (p *Pool[K, U]) makeWay(now time.Time) {
	ignored := map[K][]*host[K, U]{}
	for c, source := range p.untried {
		if since := source.SilentSince(); !since.IsZero() && now.Sub(since) >= MakeWayAfter {
			ignored[c.host.at.key] = append(ignored[c.host.at.key], c.host)
		}
	}
	if len(ignored) == 0 {
		return
	}
	for e := p.idle.Front(); e != nil; {
		c := e.Value.(*Conn[K, U])
		e = e.Next()
		waiting := ignored[c.host.at.key]
		if i := slices.IndexFunc(waiting, func(h *host[K, U]) bool { return h != c.host }); i >= 0 && !c.Shared {
			ignored[c.host.at.key] = slices.Delete(waiting, i, i+1)
			c.discard()
		}
	}
}
