package egress

import (
	"context"
	"time"
)

// consult asks the other nodes to make way. It runs after the examination's turn, because they may
// be waiting for the next.
func (h *health) consult(f *finding) {
	if h.peers == nil || !f.stuck {
		return
	}
	ctx, cancel := context.WithTimeout(h.life, probeTimeout)
	defer cancel()
	if f.shared = h.peers(ctx, f.silence == nil); f.shared {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.helped = time.Now()
	}
}

// MakeWay examines the proxy for a node that gets no tunnel, and reports whether it is full or this
// node has just closed tunnels to find out. refused says that the proxy responds to that node, so
// that a probe would show nothing.
//
// INV egress-peer-needs-evidence: a node closes tunnels for another only if it is turned away itself.
func (p *Proxy) MakeWay(ctx context.Context, refused bool) bool {
	h, freed := p.health, false
	if c := h.room.census(); c.open > 0 && time.Since(c.found) >= proofAge {
		h.mu.Lock()
		f := h.upcoming()
		f.witnesses = f.witnesses || refused
		h.mu.Unlock()
		select {
		case <-f.examined:
			freed = f.freed
		case <-ctx.Done():
		}
	}
	c := h.room.census()
	if time.Since(c.found) >= proofAge {
		return freed || h.crowdedWithin(proofAge)
	}
	h.room.free(2 + c.open/4) // enough for a node to start with, and no storm of handshakes
	return true
}
