package cluster

import (
	"context"
	"sync/atomic"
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
	// slowPause is the minimum time between two transfers that may not help.
	slowPause = 30 * time.Second
)

// slowLog times the writes to a log. Raft lets a node lead that cannot write, because
// heartbeats need no disk (hashicorp/raft issue 503, pull request 683).
type slowLog struct {
	raft.LogStore

	writes *pace
}

func (l *slowLog) watch(f func() error) error {
	begin := time.Now()
	l.writes.begin(begin)
	err := f()
	now := time.Now()
	l.writes.note(now, now.Sub(begin))
	return err
}

// StoreLog appends one entry.
func (l *slowLog) StoreLog(e *raft.Log) error {
	return l.watch(func() error { return l.LogStore.StoreLog(e) })
}

// StoreLogs appends entries.
func (l *slowLog) StoreLogs(es []*raft.Log) error {
	return l.watch(func() error { return l.LogStore.StoreLogs(es) })
}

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

// muchSlower compares two times, of which 0 is not known.
func muchSlower(own, theirs time.Duration) bool {
	//mutant:sluggish-leader
	if own < stepdown.Sluggish {
		return false
	}
	return theirs > 0 && theirs*slowerBy <= own
}

// seldom is a rate limit of one in slowPause. The zero value is ready to use.
type seldom struct{ last atomic.Int64 }

func (s *seldom) pass(now time.Time) bool {
	last := s.last.Load()
	return (last == 0 || now.UnixNano()-last >= int64(slowPause)) && s.last.CompareAndSwap(last, now.UnixNano())
}
