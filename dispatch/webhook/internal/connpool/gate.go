package connpool

import (
	"context"
	"sync"

	"example.com/belfry/dispatch/internal/flow"
)

// turns are those who wait, each for its channel to be closed.
type turns = flow.Queue[chan struct{}]

// Gate limits the CPU that TLS handshakes use, so that thousands of them at once leave processors for Raft
// and the API. A handshake counts only while it computes: a limit on open handshakes could be used up by
// webhooks that are far away or never respond.
//
// The turns go first to handshakes that have begun, because their receivers
// are waiting, then to one account after the other.
//
// INV handshake-bounded: no more handshakes compute at a time than the gate has processors.
type Gate struct {
	mu       sync.Mutex
	free     int
	begun    turns
	accounts map[string]*turns
	ring     flow.Queue[string] // the keys of accounts
	waiting  int
}

// NewGate returns a gate for that many processors, and at least one.
func NewGate(processors int) *Gate {
	return &Gate{free: max(1, processors), accounts: map[string]*turns{}}
}

// Waiting returns the number of handshakes that wait for their first turn.
func (g *Gate) Waiting() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.waiting
}

// begin waits for the first turn of a handshake.
func (g *Gate) begin(ctx context.Context, account string) error {
	turn := g.enter(func() *turns {
		if g.accounts[account] == nil {
			g.accounts[account] = &turns{}
			g.ring.Push(account)
		}
		g.waiting++
		return g.accounts[account]
	})
	if turn == nil {
		return nil
	}
	select {
	case <-turn:
		return nil
	case <-ctx.Done():
		go func() {
			<-turn
			g.leave()
		}()
		return context.Cause(ctx)
	}
}

// resume waits for another turn. That is soon, since nobody who has one blocks.
func (g *Gate) resume() {
	if turn := g.enter(func() *turns { return &g.begun }); turn != nil {
		<-turn
	}
}

// enter takes a free turn and returns nil, or else joins a queue.
func (g *Gate) enter(queue func() *turns) <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.free > 0 {
		g.free--
		return nil
	}
	turn := make(chan struct{})
	queue().Push(turn)
	return turn
}

// leave passes a turn on.
func (g *Gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.begun.Len() > 0:
		close(g.begun.Pop())
	case g.ring.Len() > 0:
		account := g.ring.Pop()
		q := g.accounts[account]
		close(q.Pop())
		g.waiting--
		if q.Len() > 0 {
			g.ring.Push(account)
		} else {
			delete(g.accounts, account)
		}
	default:
		g.free++
	}
}
