package cluster

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/hashicorp/raft"
)

// FillForTest makes servers without a vote until the group has n.
func (g *Group) FillForTest(n int) error {
	for i := len(g.servers()); i < n; i++ {
		id := raft.ServerID(fmt.Sprintf("fill%d.0", i))
		if err := g.change(func() raft.Future {
			return g.raft.AddNonvoter(id, raft.ServerAddress(string(id)+":1"), 0, changeTimeout)
		}); err != nil {
			return err
		}
	}
	return nil
}

// HintForTest notes a commitment as the state machine's wrapper does, and gives
// what the group then knows to tell.
func (g *Group) HintForTest(index, term uint64) (leading, known uint64) {
	g.hints.committed([]*raft.Log{{Index: index, Term: term}})
	g.hints.mu.Lock()
	defer g.hints.mu.Unlock()
	return g.hints.last.leading, g.hints.last.index
}

// SendHintForTest sends a hint to a node as the leader of a term.
func (g *Group) SendHintForTest(nodeID string, leading, index, term uint64) (known bool, err error) {
	s, _ := g.server(nodeID)
	return g.hints.send(s, hint{leading, index, term})
}

// LastSnapshot is the index of the newest snapshot of the group; "0": none.
func (g *Group) LastSnapshot() string { return g.raft.Stats()["last_snapshot_index"] }

// HeartbeatForTest sends a node a heartbeat as the leader of a term.
func (g *Group) HeartbeatForTest(nodeID string, term uint64) error {
	s, _ := g.server(nodeID)
	return g.trans.AppendEntries(s.ID, s.Address, &raft.AppendEntriesRequest{RPCHeader: g.rpcHeader(), Term: term}, &raft.AppendEntriesResponse{})
}

// ReceiveHeartbeatForTest has a follower take one of its leader, which raft needs a minute for;
// beside gets its state then.
func (g *Group) ReceiveHeartbeatForTest(leader *Group, beside func(state raft.RaftState)) {
	req := &raft.AppendEntriesRequest{RPCHeader: leader.rpcHeader(), Term: leader.Term()}
	g.inbox.heartbeat(raft.RPC{Command: req}, func(raft.RPC) {
		time.Sleep(time.Minute)
		beside(g.raft.State())
	})
}

// ApplyForTest proposes to raft itself, whether this node leads or not.
func (g *Group) ApplyForTest(cmd []byte) error { return g.raft.Apply(cmd, 0).Error() }

// LastLogForTest is the last entry of the raft log.
func (g *Group) LastLogForTest() (raft.Log, error) {
	var l raft.Log
	last, err := g.stores.Log.LastIndex()
	if err != nil {
		return l, err
	}
	return l, g.stores.Log.GetLog(last, &l)
}

// AddressForTest is the address of a node in the raft configuration.
func (g *Group) AddressForTest(nodeID string) string {
	s, _ := g.server(nodeID)
	return string(s.Address)
}

// UnprovenForTest is what the transport calls when a peer's certificate is refused.
func (n *Node) UnprovenForTest() { n.boot.handshakeFailed() }

// NoteClockForTest is a leader's regular check of the clocks.
func (n *Node) NoteClockForTest() {
	n.clock.Update(n.groups[0].clockReadings(n.groups[0].otherVoters()))
}

// VotesForTest reports whether a node has a vote in the raft configuration.
func (g *Group) VotesForTest(nodeID string) bool {
	s, ok := g.server(nodeID)
	return ok && s.Suffrage == raft.Voter
}

// ReportUnansweredForTest has another node serve a report of this one and drops the reply. The
// generation of this node first gets the highest random part.
func (n *Node) ReportUnansweredForTest(ctx context.Context, to *Node) error {
	n.rollback.mu.Lock()
	n.rollback.generation.Index = math.MaxUint64
	n.rollback.mu.Unlock()
	_, err := to.serveReport(ctx, n.o.NodeID, mustJSON(n.ownReport()))
	return err
}

// TargetForTest waits for the node that a transfer of leadership would choose.
func (g *Group) TargetForTest() (string, error) {
	s, err := g.target(g.otherVoters, g.Term(), g.IsLeader)
	return nodeOf(s.ID), err
}

// TimeoutNowForTest tells a node to start an election, whether this node leads or not.
func (g *Group) TimeoutNowForTest(nodeID string) error {
	s, _ := g.server(nodeID)
	return g.trans.TimeoutNow(s.ID, s.Address, &raft.TimeoutNowRequest{RPCHeader: g.rpcHeader()}, &raft.TimeoutNowResponse{})
}

// ResignForTest gives up the current term as a slow leader does, without a successor.
func (g *Group) ResignForTest() { g.resign(context.Background(), g.Term(), nil, false) }
