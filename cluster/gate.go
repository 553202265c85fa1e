package cluster

import (
	"context"
	"sync"
)

// gate holds proposals back during a leadership transfer, and counts those that have passed and
// are not answered yet. The zero gate is open.
type gate struct {
	mu     sync.Mutex
	shut   chan struct{} // closed when the gate opens; nil: it is open
	inside int
	empty  chan struct{} // closed when inside becomes 0; nil: nobody waits for that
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
			g.inside++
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
	if g.inside--; g.inside == 0 && g.empty != nil {
		close(g.empty)
		g.empty = nil
	}
}

// awaitEmpty waits until all who entered have left, or for ctx.
func (g *gate) awaitEmpty(ctx context.Context) {
	g.mu.Lock()
	if g.inside > 0 && g.empty == nil {
		g.empty = make(chan struct{})
	}
	empty := g.empty
	g.mu.Unlock()
	if empty == nil {
		return
	}
	select {
	case <-empty:
	case <-ctx.Done():
	}
}
