package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/stepdown"
)

const (
	// slowerBy is how many times as long as another node's the writes or round trips of a
	// leader must take for it to give up. If all are equally slow it stays.
	slowerBy = 4
	// slowArrival is how long a forwarded proposal may take to arrive.
	slowArrival = time.Second
	// settleWait is how long a leader that gives up waits for its last entries to reach a
	// successor, so that their outcome is known.
	settleWait = 300 * time.Millisecond
)

// watchPace has this node resign when it leads and its disk or its links hold the group up.
// INV cluster-transfer-when-slow.
func (g *Group) watchPace(ctx context.Context) {
	var judge stepdown.Judge
	for sleep(ctx, stepdown.Every) {
		if id, ok := g.Leader(); ok && id != g.n.o.NodeID {
			g.office.Succeeded()
		}
		term, others := g.Term(), g.otherVoters()
		// Of two voters each is needed for every commit, whichever leads.
		if !g.IsLeader() || g.office.Resigned(term) || len(others) < 2 {
			continue
		}
		g.office.Hold(time.Now(), term)
		symptoms, successors := g.symptoms(term, others)
		if why := judge.Look(time.Now(), symptoms); why != "" {
			g.log.Warn(string(why)+"; transferring leadership", "write", max(symptoms.Writing, g.writes.usual(time.Now())).String(), "round trip", g.n.trips.toQuorum(others).String())
			g.resign(term, successors, why == stepdown.Outpaced)
		}
	}
}

// symptoms returns how this leader is doing, and the voters that could do better.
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
	reportsDue := now.Sub(g.n.leads(g.name, term)) > g.n.o.LeaseTTL && trip >= stepdown.Sluggish
	var faster []raft.Server
	through := 1
	for _, v := range responding {
		p, reported := heard[v.ID]
		if (reported || !reportsDue) && g.n.trans.Receiving(nodeOf(v.ID), methodPropose) < slowArrival {
			through++
		}
		// The sum must be lower too, so that leadership never comes back for the other of the two.
		theirWrite, theirTrip := time.Duration(p.report.WriteNs[g.name]), time.Duration(p.report.TripNs)
		if (dispensable && muchSlower(write, theirWrite) || muchSlower(trip, theirTrip)) && theirWrite+theirTrip < write+trip {
			faster = append(faster, v)
		}
	}
	if s.Starved, s.Outpaced = through < quorum, len(faster) > 0; s.Outpaced {
		return s, faster
	}
	return s, responding
}

// muchSlower compares two times, of which 0 is not known.
func muchSlower(own, theirs time.Duration) bool {
	//mutant:sluggish-leader
	if own < stepdown.Sluggish {
		return false
	}
	return theirs > 0 && theirs*slowerBy <= own
}

// resign ends this node's leadership of a term. From then on it takes no proposals and sends nothing
// as that leader (ackTransport.withholds), so raft deposes it and the others hold an election.
//
// INV cluster-resign-without-links: no message has to arrive for a leader to give up.
func (g *Group) resign(term uint64, successors []raft.Server, settle bool) {
	if open, mine := g.gate.close(); mine {
		defer open()
	}
	best, index, changed := g.acks.furthest(term, successors)
	for limit := time.After(settleWait); settle && index < g.raft.LastIndex(); {
		select {
		case <-changed:
		case <-limit:
			settle = false
		}
		best, index, changed = g.acks.furthest(term, successors)
	}
	g.office.Resign(time.Now(), term, best.ID)
}

// outOfOffice reports whether this node has resigned a term or was deposed, and so must send nothing
// of it. Raft goes on until its last append to a follower returns, which over a slow link prevents
// an election for seconds.
func (g *Group) outOfOffice(term uint64) bool {
	return g.office.Resigned(term) || g.deposed(term)
}

// deposed reports whether raft runs and this node does not lead in the term.
func (g *Group) deposed(term uint64) bool {
	return g.started.Load() && (g.raft.State() != raft.Leader || g.Term() != term)
}

// withholds reports whether a request is of a term in which this node is outOfOffice. In place of
// its next heartbeat a chosen successor is told to start an election, which only saves time. The
// last heartbeat has just left a connection free, and a new one could take seconds.
func (t *ackTransport) withholds(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest) bool {
	if !t.g.office.Resigned(args.Term) {
		return t.g.deposed(args.Term)
	}
	if isHeartbeat(args) && t.g.office.Nominate(id) {
		if err := t.TimeoutNow(id, target, &raft.TimeoutNowRequest{RPCHeader: t.g.rpcHeader()}, &raft.TimeoutNowResponse{}); err != nil {
			t.g.log.Debug("the successor did not respond", "node", nodeOf(id), "error", err)
		}
	}
	return true
}

// whileInOffice is a pipeline that sends nothing of a term that this node no longer leads.
type whileInOffice struct {
	raft.AppendPipeline

	g *Group
}

// AppendEntries implements raft.AppendPipeline.
func (p whileInOffice) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.g.outOfOffice(args.Term) {
		return nil, errNotLeader
	}
	return p.AppendPipeline.AppendEntries(args, resp)
}
