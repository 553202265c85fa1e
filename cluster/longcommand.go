package cluster

import (
	"cmp"
	"context"
	"time"
)

const (
	// maxApplying is how long all nodes may apply a command before their state machines count as stuck.
	maxApplying = time.Minute
	// maxAwaitSlower bounds the wait for nodes that need longer than this one to apply a command.
	maxAwaitSlower = 2 * time.Second
)

// lastAppliedAnywhere returns, on a leader, the index of the last command of the first group that any
// node is known to have applied.
//
// INV cluster-fresh-while-applying: a command that all nodes are still applying makes none of them
// stale. Spread cannot have begun for it, since Propose returns only when the leader has applied it.
func (n *Node) lastAppliedAnywhere() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	last := n.groups[0].AppliedIndex()
	for _, p := range n.heard {
		last = max(last, p.report.Commands)
	}
	return last
}

// appliedLeaseUntil returns the end of the last lease for which this node has applied every command
// that any node had applied when the lease was granted. It is zero if there was no such lease.
func (n *Node) appliedLeaseUntil() time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.useGrants()
	return n.appliedLeaseEnd
}

// awaitSlower delays counting a slow command as applied until the other nodes have stored it too, for
// at most half the time that applying it took. Once it counts as applied on any node, the nodes that
// lack it become stale and their posts wait. To every other rule, the delay is only a slower state
// machine.
func (n *Node) awaitSlower(index uint64, took time.Duration) {
	if took <= n.freshFor() {
		return
	}
	n.mu.Lock()
	n.finished = index
	n.mu.Unlock()
	n.reportNow()
	ctx, cancel := context.WithTimeout(n.tasks.ctx, min(took/2, maxAwaitSlower))
	defer cancel()
	for {
		n.mu.Lock()
		others, replied := n.view.slowest, n.changed
		n.mu.Unlock()
		if others == 0 || others > index {
			return
		}
		select {
		case <-replied:
		case <-ctx.Done():
			return
		}
	}
}

// slowestStored returns, on a leader, one more than the index of the last command that all fresh
// members other than nodeID have stored, or 0 if there are no such members.
func (n *Node) slowestStored(nodeID string) (index uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, p := range n.heard {
		next := max(p.report.Commands, p.report.Finished) + 1
		if id != nodeID && time.Since(p.fresh) <= n.freshFor() {
			index = min(cmp.Or(index, next), next)
		}
	}
	return index
}

// Staleness returns the age of the local state as StateAge does, but does not grow while all
// nodes are applying a command, unless that takes more than a minute.
func (n *Node) Staleness() time.Duration {
	age := n.StateAge()
	if until := n.appliedLeaseUntil(); age <= maxApplying && !until.IsZero() {
		return min(age, time.Since(until)+n.o.LeaseTTL)
	}
	return age
}
