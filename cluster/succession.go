package cluster

import (
	"context"
	"errors"
	"time"

	"example.com/belfry/cluster/transport"
	"example.com/belfry/fsm/job"
)

// errSucceeded ends the wait for a leader that has been replaced.
var errSucceeded = errors.New("a new leader was elected before the previous one responded")

// untilSuccessor returns a context for a request to the given leader. It ends grace
// after this node has learnt of another leader, or of a later term of the same one: a
// leader that hangs or was cut off leaves its connections open and may never answer. The
// outcome of the request is unknown then. A request that still waits for a connection gets no
// grace, so that it can go to the new leader.
//
// grace begins once this node has applied what it knows to be committed: the old leader
// answers after applying the same entries, and a large command takes seconds.
func (g *Group) untilSuccessor(ctx context.Context, leader string, grace time.Duration) (context.Context, context.CancelFunc) {
	term := g.Term()
	ctx, sent := transport.TraceSent(ctx)
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		defer cancel(errSucceeded)
		if !g.awaitSuccessor(ctx, leader, term) || !sent() {
			return
		}
		if index, err := g.committed(); err == nil {
			_ = g.keepUp(ctx, index) // if this node is stuck, the wait ends all the same
		}
		// A slow leader's answer is on its way. It usually says that nothing was appended, which
		// spares the client an unknown outcome. Events are proposed again without it. The round
		// trip is read last, as the first slow one may only just have ended.
		if grace > 0 && job.Sleep(ctx, grace) && g == g.first {
			job.Sleep(ctx, g.n.trips.to(leader))
		}
	}()
	return ctx, func() { cancel(nil) }
}

// awaitSuccessor returns true when a leader is known that is not the one of
// the given term, or false at the end of ctx.
func (g *Group) awaitSuccessor(ctx context.Context, leader string, term uint64) bool {
	for {
		changed := g.LeaderChanged()
		if now, ok := g.Leader(); ok && (now != leader || g.Term() != term) {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}
