package connpool

import "time"

// place is where the pool keeps a host. Until a key has had an HTTP/2 connection, each owner has a host of its own.
//
// INV connpool-http1-one-owner: an HTTP/1 connection carries the requests of one owner. A server that leaves a body
// unread takes it for the start of the next request, and may quote it in its response.
type place[K comparable] struct {
	key    K
	owner  string
	common bool // the host serves all owners, over HTTP/2 only
}

// serves reports whether the requests of other may use the connections of this place.
func (at place[K]) serves(other place[K]) bool {
	return at == other || at.common && at.key == other.key
}

// find returns the host at a place, or nil.
func (p *Pool[K, U]) find(at place[K]) *host[K, U] {
	if h := p.active[at]; h != nil {
		return h
	}
	h, _ := p.resting.Peek(at)
	return h
}

// host returns the host that serves an owner's requests for key. A new one is not in the pool yet.
func (p *Pool[K, U]) host(key K, owner string) *host[K, U] {
	own := place[K]{key: key, owner: owner}
	for _, at := range [...]place[K]{{key: key, common: true}, own} {
		if h := p.find(at); h != nil {
			return h
		}
	}
	return &host[K, U]{pool: p, at: own, dropped: p.closed}
}

// learnProtocol is called with the protocol of each new connection, before a request gets it. The first host of a key
// that speaks HTTP/2 becomes the common one, and is dropped when it gets an HTTP/1 connection.
func (h *host[K, U]) learnProtocol(http2 bool) {
	p, common := h.pool, place[K]{key: h.at.key, common: true}
	switch {
	case h.dropped || http2 == h.at.common:
		return
	case !http2:
		delete(p.active, common)
		h.dropped = true
	case p.find(common) == nil:
		delete(p.active, h.at)
		h.at, p.active[common] = common, h
	}
	h.retireStale(time.Now())
}

// misplaced reports whether the connection must serve only the request that it was dialled for: it speaks HTTP/1 in
// a common host, or HTTP/2 in an owner's host, whose next requests go to the common one.
func (c *Conn[K, U]) misplaced() bool { return c.Shared != c.host.at.common }
