package cluster

import (
	"context"
	"sync"
)

// gate holds proposals back during a leadership transfer, and counts those that have passed and
// are not answered yet. The zero gate is open.
type gate struct {
	mu      sync.Mutex
	shut    chan struct{} // closed when the gate opens; nil: it is open
	entered uint64
	left    indexWaiter // how many of those
}

// close closes the gate; mine is false if it was closed already.
func (g *gate) close() (open func(), mine bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.shut != nil {
		return nil, false
	}
	shut := make(chan struct{})
	g.shut = shut
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.shut = nil
		close(shut)
	}, true
}

// enter waits until the gate is open, or for ctx. Who has entered must leave.
func (g *gate) enter(ctx context.Context) error {
	for {
		g.mu.Lock()
		shut := g.shut
		if shut == nil {
			g.entered++
			g.mu.Unlock()
			return nil
		}
		g.mu.Unlock()
		select {
		case <-shut:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (g *gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.left.advance(g.left.index() + 1)
}

// awaitEmpty waits until all who entered the closed gate have left, or for ctx.
func (g *gate) awaitEmpty(ctx context.Context) {
	g.mu.Lock()
	entered := g.entered
	g.mu.Unlock()
	_ = g.left.wait(ctx, entered) // the caller goes on either way
}
