package cluster

import (
	"context"
	"encoding/json"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	methodDrain     = "drain"      // sent to the leader
	methodDrainSelf = "drain.self" // sent to the node itself
)

// drainRequest has a node drained (On), or takes that back.
type drainRequest struct {
	NodeID string `json:"nodeId"`
	On     bool   `json:"on"`
}

// SetDrained drains a node, or ends its drain; it can be called on any node. A drained
// node gets no work, but stays a member and a voter, and may lead. The node keeps the
// state in its data directory, so it survives restarts and ends with the directory.
// SetDrained returns when the node has saved it and this node knows; Options.Quiesce
// and moving the work follow.
//
// Errors: CodeNotFound, CodeConflict when the node does not answer or no other
// live voter would be left that takes work, CodeUnavailable, CodeUnknownOutcome.
func (n *Node) SetDrained(ctx context.Context, nodeID string, drained bool) error {
	g, r := n.groups[0], drainRequest{nodeID, drained}
	err := g.until(ctx, n.o.LeaderWait+n.o.LeaseTTL, func() error {
		_, err := g.askLeader(ctx, n.trans.Query, methodDrain, mustJSON(r), n.serveDrain)
		return err
	})
	if err == nil {
		n.awaitDrained(ctx, r)
	}
	return err
}

// Drained reports whether an operator has drained this node.
func (n *Node) Drained() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.drained
}

func (n *Node) serveDrain(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var r drainRequest
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, model.Errorf(model.CodeInvalid, "the request could not be read")
	}
	g := n.groups[0]
	if !g.IsLeader() {
		return nil, errNotLeader
	}
	return nil, g.changing(ctx, func() error { return n.drain(r) })
}

// drain has the leader drain a node, or end its drain, if another live node still
// delivers. Changes are serialized, so two nodes cannot be drained at once because each
// counts on the other.
func (n *Node) drain(r drainRequest) error {
	members := n.leaderView(time.Now())
	var target *Member
	workers := 0
	for i := range members {
		switch m := &members[i]; {
		case m.NodeID == r.NodeID:
			target = m
		case m.Voter && m.Live && !m.Draining && !m.Drained:
			workers++
		}
	}
	g := n.groups[0]
	fresh := time.Since(n.leads(g.name, g.raft.CurrentTerm())) < n.o.LeaseTTL
	switch {
	case target == nil:
		return model.Errorf(model.CodeNotFound, "the cluster has no node %q", r.NodeID)
	case fresh && (!target.Live || r.On && workers == 0):
		return unavailable("the leader was just elected and does not know yet which nodes are live")
	case !target.Live:
		return model.Errorf(model.CodeConflict, "node %s is not responding, so there is nothing to drain: the other nodes take over its deliveries automatically", r.NodeID)
	case r.On && workers == 0:
		return model.Errorf(model.CodeConflict, "node %s is the only live node that delivers: first start another node, or end the drain of one", r.NodeID)
	}
	report, err := n.tellDrained(r)
	if err != nil {
		return err
	}
	n.receive(report)
	n.log.Info("an operator started or ended the drain of a node", "node", r.NodeID, "drained", r.On)
	return nil
}

// tellDrained has the node save it, and returns the node's report.
func (n *Node) tellDrained(r drainRequest) (report nodeReport, err error) {
	if r.NodeID == n.o.NodeID {
		err = n.setDrained(r.On)
		return n.ownReport(), err
	}
	ctx, cancel := context.WithTimeout(n.tasks.ctx, changeTimeout)
	defer cancel()
	reply, err := n.trans.Query(ctx, r.NodeID, methodDrainSelf, mustJSON(r))
	if err != nil {
		return report, err
	}
	if err := json.Unmarshal(reply, &report); err != nil || report.NodeID != r.NodeID {
		return report, model.Errorf(model.CodeUnknownOutcome, "the response of node %s could not be read", r.NodeID)
	}
	return report, nil
}

func (n *Node) serveDrainSelf(_ context.Context, _ string, body []byte) ([]byte, error) {
	var r drainRequest
	if err := json.Unmarshal(body, &r); err != nil || r.NodeID != n.o.NodeID {
		return nil, model.Errorf(model.CodeInvalid, "the request is for another node")
	}
	if err := n.setDrained(r.On); err != nil {
		return nil, err
	}
	return json.Marshal(n.ownReport())
}

// setDrained saves it on disk and then in memory.
func (n *Node) setDrained(on bool) error {
	n.drainMu.Lock()
	defer n.drainMu.Unlock()
	if n.Drained() == on {
		return nil
	}
	var err error
	if on {
		err = n.markers.write(drainedFile, timestamp())
	} else {
		err = n.markers.remove(drainedFile)
	}
	if err != nil {
		n.log.Error("cannot save whether this node is drained", "error", err)
		return model.Errorf(model.CodeInternal, "node %s cannot write to its data directory: check its disk", n.o.NodeID).WithCause(err)
	}
	n.mu.Lock()
	n.drained, n.quiet = on, on && n.o.Quiesce == nil
	if n.endQuiesce != nil {
		n.endQuiesce()
		n.endQuiesce = nil
	}
	if on && n.o.Quiesce != nil {
		ctx, cancel := context.WithCancel(n.tasks.ctx)
		n.endQuiesce = cancel
		if !n.tasks.spawn(func() { n.quiesce(ctx) }) {
			cancel()
		}
	}
	n.mu.Unlock()
	n.reportNow()
	return nil
}

// quiesce lets the node finish what is in flight before its work is given to others.
func (n *Node) quiesce(ctx context.Context) {
	n.o.Quiesce(ctx)
	n.mu.Lock()
	if ctx.Err() == nil {
		n.quiet = true
	}
	n.mu.Unlock()
	n.reportNow()
}

// awaitDrained waits until the list of members here shows what was asked for, a
// lease time at most.
func (n *Node) awaitDrained(ctx context.Context, r drainRequest) {
	ctx, cancel := context.WithTimeout(ctx, n.o.LeaseTTL)
	defer cancel()
	for {
		n.mu.Lock()
		changed := n.changed
		n.mu.Unlock()
		for _, m := range n.Members() {
			if m.NodeID == r.NodeID && m.Drained == r.On {
				return
			}
		}
		n.reportNow()
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
