package cluster

import "github.com/hashicorp/raft"

// inbox receives the raft requests of other nodes.
//
// Raft handles heartbeats on the goroutine of their connection and not in its main
// loop, so that they are answered while the loop waits for the disk. One with a newer
// term deposes a leader there: it sets state and term while the leader's loop waits
// for work. If a proposal comes next, the loop stores it with the new term, which this
// node does not lead. The new leader's entries of that term then seem to be there
// already, and this node applies other entries than the rest. Not needed once that is
// fixed (hashicorp/raft issue 695).
//
// INV cluster-heartbeat-by-followers: a heartbeat is handled outside the main loop only by a
// follower of its term, where it changes nothing but the time of the last contact. All
// others go through the main loop, as requests with entries do.
type inbox struct {
	g     *Group
	rpcs  chan raft.RPC
	done  chan struct{}
	ended chan struct{}
}

// newInbox forwards what comes from in, until close.
func newInbox(g *Group, in <-chan raft.RPC) *inbox {
	x := &inbox{g: g, rpcs: make(chan raft.RPC), done: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		defer close(x.ended)
		for {
			select {
			case rpc := <-in:
				x.put(rpc)
			case <-x.done:
				return
			}
		}
	}()
	return x
}

// put has the main loop handle a request. One that comes when the group is
// closed gets no answer: its connection is closed too.
func (x *inbox) put(rpc raft.RPC) {
	if x.g.refuses(rpc) {
		return
	}
	if x.fromFormerLeader(rpc) {
		rpc.Respond(nil, errSucceeded)
		return
	}
	x.g.supports(rpc)
	if req, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && x.g.started.Load() {
		resumeAfterSnapshot(req, x.g.raft.AppliedIndex(), x.g.stores.Log, x.g.stores.Snapshots)
		if hint := x.g.hintIn(req); hint != nil {
			x.pass(raft.RPC{Command: hint, RespChan: make(chan raft.RPCResponse, 1)})
		}
	}
	campaigns := x.outranksSuccessor(rpc)
	x.pass(rpc)
	if campaigns {
		x.put(raft.RPC{Command: &raft.TimeoutNowRequest{RPCHeader: x.g.rpcHeader()}, RespChan: make(chan raft.RPCResponse, 1)})
	}
}

// fromFormerLeader reports whether a request to start an election comes from a node that has been
// replaced. The request has no term and raft always obeys it, so one that was held up on a slow link
// would depose the leader that was elected meanwhile.
//
// INV cluster-timeout-from-leader: a node that knows a leader obeys the TimeoutNow of no other.
func (x *inbox) fromFormerLeader(rpc raft.RPC) bool {
	req, ok := rpc.Command.(*raft.TimeoutNowRequest)
	if !ok || raft.ServerID(req.ID) == x.g.self {
		return false
	}
	leader, known := x.g.Leader()
	return known && leader != nodeOf(raft.ServerID(req.ID))
}

// outranksSuccessor reports whether a leader's chosen successor asks for a vote with a shorter log
// than this follower has; a leader with slow links cannot know whose log is longest. Among three
// voters that successor cannot win, so this node starts an election without waiting for a timeout.
func (x *inbox) outranksSuccessor(rpc raft.RPC) bool {
	g := x.g
	req, ok := rpc.Command.(*raft.RequestVoteRequest)
	if !ok || !req.LeadershipTransfer || len(votersIn(g.servers())) != 3 || len(g.otherVoters()) != 2 {
		return false
	}
	term := g.Term()
	return !g.IsLeader() && !g.leaderState.Resigned(term) && req.LastLogTerm == term && req.LastLogIndex < g.raft.LastIndex()
}

func (x *inbox) pass(rpc raft.RPC) {
	select {
	case x.rpcs <- rpc:
	case <-x.done:
	}
}

func (x *inbox) close() {
	close(x.done)
	<-x.ended
}

// heartbeat handles a heartbeat by beside or by the main loop.
func (x *inbox) heartbeat(rpc raft.RPC, beside func(raft.RPC)) {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	//mutant:heartbeats-beside-the-loop
	if g := x.g; ok && g.started.Load() && g.raft.State() == raft.Follower && g.raft.CurrentTerm() == req.Term && g.n.rollback.heardFrom(raft.ServerID(req.ID)) {
		// Raft's shutdown does not wait for it, and it would write the term to a closed store.
		if g.enter() {
			defer g.asked.Done()
			g.supports(rpc)
			beside(rpc)
			return
		}
	}
	x.put(rpc)
}

// Consumer implements raft.Transport.
func (t *ackTransport) Consumer() <-chan raft.RPC { return t.inbox.rpcs }

// SetHeartbeatHandler implements raft.Transport.
func (t *ackTransport) SetHeartbeatHandler(beside func(raft.RPC)) {
	if beside == nil {
		t.NetworkTransport.SetHeartbeatHandler(nil)
		return
	}
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) { t.inbox.heartbeat(rpc, beside) })
}
