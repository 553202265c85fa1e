package recall

import (
	"context"
	"time"

	"example.com/belfry/cmd/internal/node/internal/job"
	"example.com/belfry/fsm/model"
)

const (
	// recoverWait is how long a reader waits for a node that has just started.
	recoverWait = time.Second
	// recoverFor is how long after its start that holds. By then the others have missed the node
	// and made up for it, or they have no quorum and say so.
	recoverFor = 15 * time.Second
	// recoverPause is between two tries to catch up.
	recoverPause = 50 * time.Millisecond
)

var errRecovering = &model.Error{Code: model.CodeUnavailable, Message: "this node has just started, and its history may lack the last records: try again", RetryAfter: 1}

// Recover makes up for the previous process of this node, which nobody may have missed. catchUp returns
// when this node has applied all that the event groups have committed, and so those ends again.
func (m *Memory) Recover(ctx context.Context, catchUp func(context.Context) error) {
	if job.Retry(ctx, recoverPause, catchUp) != nil {
		return
	}
	self := m.o.Load().NodeID
	m.doubt(func(r *run) bool { return r.owner == self || r.owner == "" })
	m.recall(ctx, nil, false)
	close(m.recovered)
}

func (m *Memory) hasRecovered() bool {
	select {
	case <-m.recovered:
		return true
	default:
		return false
	}
}

// Recovered returns nil when Recover is done or overdue, and else CodeUnavailable after a short wait.
//
// INV recall-first-after-start: to the others, a node is away until it has made up for its previous process.
func (m *Memory) Recovered(ctx context.Context) error {
	if time.Since(m.connectedAt) >= recoverFor {
		return nil
	}
	select {
	case <-m.recovered:
		return nil
	case <-time.After(recoverWait):
	case <-ctx.Done():
	}
	return errRecovering
}
