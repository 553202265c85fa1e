package transport

import (
	"net/http"
	"sync"
)

// maxPools is for how many addresses connections are kept.
const maxPools = 256

// pools keeps the connections of calls by address, so that those to a failing peer can be
// closed without costing a handshake with every healthy one.
type pools struct {
	open func() *http.Transport

	mu sync.Mutex
	by map[string]*http.Transport
}

func (p *pools) of(addr string) *http.Transport {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.by[addr] == nil {
		if p.by == nil || len(p.by) >= maxPools { // forgotten connections close after their idle time
			p.by = map[string]*http.Transport{}
		}
		p.by[addr] = p.open()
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
