package repair

import (
	"context"
	"time"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// recoverWait is how long a reader waits for Recover on a node that has just started.
	recoverWait = time.Second
	// recoverFor is how long after a start readers wait for Recover at all. By then the other nodes have noticed the
	// node's absence and recreated its records, or they have no quorum and report that.
	recoverFor = 15 * time.Second
	// recoverPause is the time between two tries to catch up.
	recoverPause = 50 * time.Millisecond
)

var errRecovering = &model.Error{Code: model.CodeUnavailable, Message: "this node has just started, and its history may lack the last records: try again", RetryAfter: 1}

// Recover recreates the last records of this node's previous process, whose end no other node may have noticed.
// catchUp must return when this node has applied all that the event groups have committed, which includes the ends
// of that process.
func (b *Buffer) Recover(ctx context.Context, catchUp func(context.Context) error) {
	if job.Retry(ctx, recoverPause, catchUp) != nil {
		return
	}
	b.SaveUnmatched()
	self := b.o.Load().NodeID
	b.queueCheck(func(r *endList) bool { return r.owner == self || r.owner == "" })
	b.Repair(ctx, nil)
	close(b.recovered)
}

// Recovered returns nil once Recover has finished or recoverFor has passed. Otherwise it returns CodeUnavailable
// after a short wait.
//
// INV repair-first-after-start: other nodes treat a restarted node as unreachable until it has recreated the
// records of its previous process.
func (b *Buffer) Recovered(ctx context.Context) error {
	if time.Since(b.connectedAt) >= recoverFor {
		return nil
	}
	select {
	case <-b.recovered:
		return nil
	case <-time.After(recoverWait):
	case <-ctx.Done():
	}
	return errRecovering
}
