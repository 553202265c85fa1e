package cluster

import (
	"cmp"
	"context"
	"time"
)

const (
	// maxApplying is how long all nodes may apply a command before their state machines count as stuck.
	maxApplying = time.Minute
	// maxAwaitSlower bounds the wait for the nodes that take longer over a command.
	maxAwaitSlower = 2 * time.Second
)

// lastShown returns, on a leader, the last command of the first group that a node is known to have applied.
//
// INV cluster-fresh-while-applying: a command that all nodes are still applying makes none of them
// stale. Spread cannot have begun for it, since Propose returns only when the leader has applied it.
func (n *Node) lastShown() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	last := n.groups[0].AppliedIndex()
	for _, p := range n.heard {
		last = max(last, p.report.Commands)
	}
	return last
}

// shownUntil returns the end of the last lease whose shown commands this node has; zero: there was none.
func (n *Node) shownUntil() time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.useGrants()
	return n.shownEnd
}

// awaitSlower holds a long command back from counting as applied until the other nodes have stored it,
// for at most half the time that it took. Once it counts anywhere, they become stale and their posts wait.
// To every other rule, this is only a slower state machine.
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

// slowest returns, on a leader, reportReply.Slowest for a node.
func (n *Node) slowest(nodeID string) (index uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, p := range n.heard {
		if next := max(p.report.Commands, p.report.Finished) + 1; id != nodeID && time.Since(p.fresh) <= n.freshFor() {
			index = min(cmp.Or(index, next), next)
		}
	}
	return index
}

// Staleness is Node.StateAge, but does not grow while all nodes are applying a command, unless that
// takes more than a minute.
func Staleness(n *Node) time.Duration {
	age := n.StateAge()
	if until := n.shownUntil(); age <= maxApplying && !until.IsZero() {
		return min(age, time.Since(until)+n.o.LeaseTTL)
	}
	return age
}
