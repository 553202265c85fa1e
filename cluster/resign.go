package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/stepdown"
	"example.com/belfry/fsm/job"
)

const (
	// slowerBy is the factor by which a leader's writes or round trips must be slower than another
	// node's for it to resign. If all are equally slow it stays.
	slowerBy = 4
	// slowArrival is how long a forwarded proposal may take to arrive.
	slowArrival = time.Second
	// settleWait is how long a leader that gives up waits for its last proposals to be answered and
	// to reach a successor, so that their outcome is known.
	settleWait = 300 * time.Millisecond
)

// watchPace checks this node while it leads, until ctx ends.
//
// INV cluster-transfer-when-slow: a leader whose disk or links hold the group up resigns, at a limited
// rate.
func (g *Group) watchPace(ctx context.Context) {
	var detector stepdown.Detector
	for job.Sleep(ctx, stepdown.CheckInterval) {
		if id, ok := g.Leader(); ok && id != g.n.o.NodeID {
			g.leaderState.RecordNewLeader()
		}
		term, others := g.Term(), g.otherVoters()
		// Of two voters each is needed for every commit, whichever leads.
		if !g.IsLeader() || g.leaderState.Resigned(term) || len(others) < 2 {
			continue
		}
		g.leaderState.RecordLeading(time.Now(), term)
		symptoms, successors := g.symptoms(term, others)
		if why := detector.Check(time.Now(), symptoms); why != "" {
			g.log.Warn(string(why)+"; transferring leadership", "write", max(symptoms.Writing, g.writes.usual(time.Now())).String(), "round trip", g.n.trips.toQuorum(others).String())
			g.resign(ctx, term, successors, why == stepdown.FasterPeer)
		}
	}
}

// symptoms measures this leader's disk and links. It also returns the possible successors: the voters
// that are much faster or, if there are none, all that respond.
func (g *Group) symptoms(term uint64, others []raft.Server) (stepdown.Symptoms, []raft.Server) {
	now, quorum := time.Now(), (len(others)+1)/2+1
	responding := g.acks.responding(term, others, now.Add(-rpcTimeout(g.n.o.HeartbeatTimeout)))
	s := stepdown.Symptoms{Term: term, LastIndex: g.raft.LastIndex(), CommitIndex: g.raft.CommitIndex(), Responding: len(responding)}
	dispensable := len(responding) >= quorum // otherwise commits wait for this disk under any leader
	if dispensable {
		s.Writing = g.writes.current(now)
	}
	write, trip, heard := g.writes.usual(now), g.n.trips.toQuorum(others), g.n.reportsOf(others, now)
	s.Trip = trip
	// Narrow links let heartbeats through, slowly, but not the reports that say who is faster.
	reportsDue := now.Sub(g.n.leads(g.name, term)) > g.n.o.LeaseTTL && trip >= stepdown.SlowLatency
	var faster []raft.Server
	reaching := 1
	for _, v := range responding {
		p, reported := heard[v.ID]
		if (reported || !reportsDue) && g.n.trans.Receiving(nodeOf(v.ID), methodPropose) < slowArrival {
			reaching++
		}
		// The sum must be lower too, or leadership could alternate between a node with a slow disk and
		// one with slow links.
		theirWrite, theirTrip := time.Duration(p.report.WriteNs[g.name]), time.Duration(p.report.TripNs)
		if (dispensable && muchSlower(write, theirWrite) || muchSlower(trip, theirTrip)) && theirWrite+theirTrip < write+trip {
			faster = append(faster, v)
		}
	}
	if s.SlowInbound, s.FasterPeer = reaching < quorum, len(faster) > 0; s.FasterPeer {
		return s, faster
	}
	return s, responding
}

// muchSlower compares two times, of which 0 is not known.
func muchSlower(own, theirs time.Duration) bool {
	//mutant:sluggish-leader
	if own < stepdown.SlowLatency {
		return false
	}
	return theirs > 0 && theirs*slowerBy <= own
}

// resign ends this node's leadership of a term. From then on it takes no proposals and sends nothing
// as that leader (ackTransport.suppress), so raft deposes it and the others hold an election.
//
// INV cluster-resign-without-links: no message has to arrive for a leader to give up.
func (g *Group) resign(ctx context.Context, term uint64, successors []raft.Server, settle bool) {
	if open, mine := g.gate.close(); mine {
		defer open()
	}
	if settle {
		g.settle(ctx, term, successors)
	}
	best, _, _ := g.acks.furthest(term, successors)
	g.leaderState.Resign(time.Now(), term, best.ID)
}

// settle waits until the proposals that have passed the closed gate are answered and a successor has
// the whole log, for settleWait at most.
func (g *Group) settle(ctx context.Context, term uint64, successors []raft.Server) {
	ctx, cancel := context.WithTimeout(ctx, settleWait)
	defer cancel()
	g.gate.awaitEmpty(ctx)
	for {
		_, index, changed := g.acks.furthest(term, successors)
		if index >= g.raft.LastIndex() {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// stoppedLeading reports whether this node has resigned or was deposed in a term, and so must send no
// more requests of that term. Raft keeps sending until its last append to a follower returns, which
// over a slow link prevents an election for seconds.
func (g *Group) stoppedLeading(term uint64) bool {
	return g.leaderState.Resigned(term) || g.deposed(term)
}

// deposed reports whether raft runs and this node does not lead in the term.
func (g *Group) deposed(term uint64) bool {
	return g.started.Load() && (g.raft.State() != raft.Leader || g.Term() != term)
}

// suppress reports whether a request must not be sent, because this node has stopped leading in its
// term. In place of the next heartbeat to the chosen successor it sends TimeoutNow, which only speeds
// up the election. That moment is used because the last heartbeat has just left a connection free, and
// a new one could take seconds.
func (t *ackTransport) suppress(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest) bool {
	if !t.g.leaderState.Resigned(args.Term) {
		return t.g.deposed(args.Term)
	}
	if isHeartbeat(args) && t.g.leaderState.TakeSuccessor(id) {
		if err := t.TimeoutNow(id, target, &raft.TimeoutNowRequest{RPCHeader: t.g.rpcHeader()}, &raft.TimeoutNowResponse{}); err != nil {
			t.g.log.Debug("the successor did not respond", "node", nodeOf(id), "error", err)
		}
	}
	return true
}

// leaderOnlyPipeline is a pipeline that sends no requests of a term that this node no longer leads.
type leaderOnlyPipeline struct {
	raft.AppendPipeline

	g *Group
}

// AppendEntries implements raft.AppendPipeline.
func (p leaderOnlyPipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.g.stoppedLeading(args.Term) {
		return nil, errNotLeader
	}
	return p.AppendPipeline.AppendEntries(args, resp)
}
