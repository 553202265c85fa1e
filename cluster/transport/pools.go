package transport

import (
	"net/http"
	"sync"
	"sync/atomic"
)

// maxPools is the maximum number of addresses for which connections are kept.
const maxPools = 256

// pool holds the connections to one address.
type pool struct {
	*http.Transport

	responses atomic.Uint64
}

// RoundTrip sends a request and counts its response.
func (p *pool) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := p.Transport.RoundTrip(req)
	if err == nil {
		p.responses.Add(1)
	}
	return resp, err
}

// pools keeps the connections of calls by address, so that those to a failing peer can be
// closed without costing a handshake with every healthy one.
type pools struct {
	open func() *http.Transport

	mu sync.Mutex
	by map[string]*pool
}

func (p *pools) of(addr string) *pool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.by[addr] == nil {
		if p.by == nil || len(p.by) >= maxPools { // forgotten connections close after their idle time
			p.by = map[string]*pool{}
		}
		p.by[addr] = &pool{Transport: p.open()}
	}
	return p.by[addr]
}

func (p *pools) closeIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, pool := range p.by {
		pool.CloseIdleConnections()
	}
}
