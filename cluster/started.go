package cluster

import (
	"context"
	"errors"
)

// ErrStarting is why a node that has caught up is not ready until Options.Started is closed.
var ErrStarting = errors.New("this node is still starting")

// hasStarted reports whether Options.Started is closed.
func (n *Node) hasStarted() bool {
	select {
	case <-n.o.Started:
		return true
	default:
		return n.o.Started == nil
	}
}

// awaitStart waits until Options.Started is closed. It returns false if ctx ends first.
func (n *Node) awaitStart(ctx context.Context) bool {
	if n.hasStarted() {
		return true
	}
	select {
	case <-n.o.Started:
		return true
	case <-ctx.Done():
		return false
	}
}

// afterStart is a duty that waits for Options.Started.
type afterStart struct {
	Duty

	n *Node
}

// Run implements Duty.
func (d afterStart) Run(ctx context.Context, term uint64) error {
	if !d.n.awaitStart(ctx) {
		return nil
	}
	return d.Duty.Run(ctx, term)
}
