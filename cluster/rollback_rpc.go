package cluster

import (
	"errors"
	"io"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/watermark"
)

// errUnverified is what other nodes get until this one knows what it had acknowledged.
var errUnverified = errors.New("this node is still checking its log position with the other nodes")

// matched records that a follower has the entries of a request. It is called before
// raft counts the follower towards the commit.
//
// INV cluster-memory-noted-first: an acknowledgement is recorded before it counts.
func (t *ackTransport) matched(id raft.ServerID, req *raft.AppendEntriesRequest) {
	if !isHeartbeat(req) {
		t.g.tracker.record(watermark.Log, id, endOf(req))
		t.g.hints.learnt(id, min(req.LeaderCommitIndex, endOf(req).Index))
	}
	t.acks.matched(id, req)
}

// endOf returns the position of the last entry of a request.
func endOf(req *raft.AppendEntriesRequest) watermark.Position {
	if n := len(req.Entries); n > 0 {
		return watermark.Position{Term: req.Entries[n-1].Term, Index: req.Entries[n-1].Index}
	}
	return watermark.Position{Term: req.PrevLogTerm, Index: req.PrevLogEntry}
}

// refuses answers a raft request that this node must not handle yet; see rollbackGuard.
func (g *Group) refuses(rpc raft.RPC) bool {
	if !g.n.rollback.started.Load() || !g.listed.Load() {
		rpc.Respond(nil, errUnverified)
		return true
	}
	switch req := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		if g.refusesFrom(rpc, req.RPCHeader) {
			return true
		}
		if !isHeartbeat(req) { // a leader has stored what it sends, and counts towards the commit itself
			g.tracker.record(watermark.Log, raft.ServerID(req.ID), endOf(req))
		}
	case *raft.InstallSnapshotRequest:
		return g.refusesFrom(rpc, req.RPCHeader)
	case *raft.RequestVoteRequest:
		if g.refusesFrom(rpc, req.RPCHeader) {
			return true
		}
		ok, higher := g.n.rollback.mayElect(g.tracker, req.Term, req.LastLogTerm, req.LastLogIndex)
		if !ok {
			rpc.Respond(&raft.RequestVoteResponse{RPCHeader: g.rpcHeader(), Term: max(higher, g.raft.CurrentTerm())}, nil)
		}
		return !ok
	case *raft.RequestPreVoteRequest:
		if g.refusesFrom(rpc, req.RPCHeader) {
			return true
		}
		ok, higher := g.n.rollback.mayElect(g.tracker, req.Term, req.LastLogTerm, req.LastLogIndex)
		if !ok {
			rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: g.rpcHeader(), Term: max(higher, g.raft.CurrentTerm())}, nil)
		}
		return !ok
	case *raft.TimeoutNowRequest:
		term, own := g.raft.CurrentTerm()+1, g.tracker.reached()
		if ok, _ := g.n.rollback.mayElect(g.tracker, term, own.Term, own.Index); !ok {
			rpc.Respond(nil, errUnverified)
			return true
		}
	}
	return false
}

// refusesFrom refuses a server that has not said yet what it knows of this node, and asks it.
func (g *Group) refusesFrom(rpc raft.RPC, from raft.RPCHeader) bool {
	id := raft.ServerID(from.ID)
	if id == g.self || g.n.rollback.heardFrom(id) {
		return false
	}
	if _, addr, ok := strings.Cut(string(from.Addr), "@"); ok { // see ServerAddr
		g.n.rollback.ask(addr)
	}
	rpc.Respond(nil, errUnverified)
	return true
}

// RequestVote asks for a vote, unless this node must not lead yet.
func (t *ackTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	ok, higher := t.g.n.rollback.mayElect(t.g.tracker, args.Term, args.LastLogTerm, args.LastLogIndex)
	if !ok {
		resp.Term = max(args.Term, higher)
		return nil
	}
	return t.NetworkTransport.RequestVote(id, target, args, resp)
}

// RequestPreVote asks whether a vote would be granted. A node that must not lead yet
// asks too, but counts no answer as a vote: the request is how members of an earlier
// cluster are noticed, see bootstrapper.misdirected.
func (t *ackTransport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	sent := time.Now()
	err := t.NetworkTransport.RequestPreVote(id, target, args, resp)
	// INV cluster-abstention-bounded: a slow former leader leaves the election to the others, for ten
	// election timeouts at most.
	if t.g.leaderState.Abstains(time.Now(), time.Since(sent), t.g.n.o.ElectionTimeout) {
		resp.Granted = false
	}
	if ok, higher := t.g.n.rollback.mayElect(t.g.tracker, args.Term, args.LastLogTerm, args.LastLogIndex); err == nil && !ok {
		resp.Term, resp.Granted = max(resp.Term, higher), false
	}
	return err
}

// InstallSnapshot sends a snapshot, and records that the follower has it. Raft learns of a
// failure only when the follower responds again, for the reason given at AppendEntries.
func (t *ackTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if t.g.stoppedLeading(args.Term) {
		return errNotLeader
	}
	if tell := t.g.spec.SendingSnapshot; tell != nil {
		tell(nodeOf(id))
	}
	err := t.NetworkTransport.InstallSnapshot(id, target, args, resp, data)
	if err != nil {
		if file, ok := data.(io.Closer); ok {
			_ = file.Close() // or it keeps its disk space while the follower is down; raft's second Close does no harm
		}
		t.awaitFollower(id, target, args.Term)
	} else if resp.Success {
		t.g.tracker.record(watermark.Log, id, watermark.Position{Term: args.LastLogTerm, Index: args.LastLogIndex})
	}
	return err
}
