package egress

import (
	"context"
	"time"
)

// askPeers calls MakeWay on the other nodes if the check opened no tunnel. It runs after the check has
// released checkLock, because those nodes may be waiting for this node's next check.
func (h *health) askPeers(f *checkResult) {
	if h.peers == nil || !f.stuck {
		return
	}
	ctx, cancel := context.WithTimeout(h.life, probeTimeout)
	defer cancel()
	if f.peerFreed = h.peers(ctx, f.probeErr == nil); f.peerFreed {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.peerFreedAt = time.Now()
	}
}

// MakeWay checks the proxy on behalf of another node that gets no tunnel, and closes idle tunnels if the
// proxy is full. It reports whether the proxy is full, or this node has just closed tunnels to find out.
// refused says that the proxy does respond to the other node, so that a probe would show nothing and a
// tunnel must be tried.
//
// INV egress-peer-needs-evidence: a node closes tunnels for another only if the proxy turns it away too.
func (p *Proxy) MakeWay(ctx context.Context, refused bool) bool {
	h, freed := p.health, false
	if c := h.limiter.stats(); c.open > 0 && time.Since(c.found) >= proofAge {
		h.mu.Lock()
		f := h.nextCheck()
		f.tryGood = f.tryGood || refused
		h.mu.Unlock()
		select {
		case <-f.localDone:
			freed = f.freed
		case <-ctx.Done():
		}
	}
	c := h.limiter.stats()
	if time.Since(c.found) >= proofAge {
		return freed || h.fullWithin(proofAge)
	}
	h.limiter.closeIdle(2 + c.open/4) // enough for a node to start with, and no storm of handshakes
	return true
}
