package cluster

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/job"
)

const (
	// quietCheck is how often a drained node checks whether anything is in flight.
	quietCheck = 50 * time.Millisecond
	// movingTimeout is how long a drained node that still owns partitions waits
	// for them to move before it delivers again: no other node may be able
	// to take them.
	movingTimeout = 10 * time.Second
)

// ErrDrained is why a drained node is not ready.
var ErrDrained = errors.New("an operator has drained this node: it delivers nothing until the drain is ended")

// DrainGate stands in front of the dispatcher's lease. A drained node closes it, finishes
// what is in flight and only then gives its partitions away: the next owner's epoch
// would reject the remaining outcomes, and those deliveries would be sent twice.
type DrainGate struct {
	// InFlight counts the node's requests in flight, and Owned its partitions.
	InFlight func(ctx context.Context) (int, error)
	Owned    func() int
	// Timeout bounds the wait for requests in flight.
	Timeout time.Duration
	Logger  hclog.Logger

	closed atomic.Pointer[context.Context] // the drain that closed the gate; nil: it is open
}

// Lease is a node's permission to deliver, as Node gives it.
type Lease interface {
	Lease() (valid bool, until time.Time)
}

// Guard returns a lease that is valid while lease is and the gate is open.
func (g *DrainGate) Guard(lease Lease) Lease { return guardedLease{lease, g} }

type guardedLease struct {
	lease Lease
	gate  *DrainGate
}

// Lease implements Lease.
func (l guardedLease) Lease() (valid bool, until time.Time) {
	if l.gate.closed.Load() != nil {
		return false, time.Time{}
	}
	return l.lease.Lease()
}

// Quiesce closes the gate. It returns when nothing is in flight, after the timeout, or at the end
// of ctx. The gate opens again when the partitions have moved, or cannot.
func (g *DrainGate) Quiesce(ctx context.Context) {
	g.closed.Store(&ctx)
	g.Logger.Info("this node is being drained: its partitions move once its requests in flight have finished")
	if ctx.Err() == nil && !pollUntil(ctx, quietCheck, g.Timeout, func() bool {
		n, err := g.InFlight(ctx)
		return err == nil && n == 0
	}) && ctx.Err() == nil {
		g.Logger.Warn("requests did not finish in time; the next owner sends their deliveries again")
	}
	// On a goroutine of its own, as the partitions move only after the return.
	go func() {
		pollUntil(ctx, quietCheck, movingTimeout, func() bool { return g.Owned() == 0 })
		g.closed.CompareAndSwap(&ctx, nil) // unless there is another drain by now
	}()
}

// pollUntil asks at intervals until ok; it reports whether that was in time.
func pollUntil(ctx context.Context, every, limit time.Duration, ok func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for !ok() {
		if !job.Sleep(ctx, every) {
			return false
		}
	}
	return true
}
