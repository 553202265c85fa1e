package cluster

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
)

const (
	// slowWrite is how long a leader may take to write entries to its log before
	// it transfers leadership.
	slowWrite = time.Second
	// stalled is how long an entry of a leader may wait to be committed, and
	// stallCheck how often it looks.
	stalled    = 2 * time.Second
	stallCheck = 100 * time.Millisecond
	// sluggish is the usual write time of a leader's log, or its round trip to a quorum, above
	// which it is compared with the others'. The leader transfers leadership when it is
	// slowerBy times theirs in slowerLooks checks in a row, as their reports lag a little. If
	// all are equally slow it stays.
	sluggish    = 50 * time.Millisecond
	slowerBy    = 4
	slowerLooks = 10
	// slowPause is the minimum time between two such transfers of a node: if all disks
	// are slow, transfers would only make things worse.
	slowPause = 30 * time.Second
	// slowerPause takes its place when another node is known to be faster.
	slowerPause = 5 * time.Second
)

// slowLog calls slow when a write takes longer than slowWrite, while it still runs.
//
// INV cluster-transfer-when-slow: a leader that cannot write its log transfers leadership. Raft
// would let it lead, because heartbeats need no disk, while nothing is committed.
// Not needed once raft steps down by itself (hashicorp/raft issue 503, pull request 683).
type slowLog struct {
	raft.LogStore

	slow   func()
	writes *pace
}

func (l *slowLog) watch(f func() error) error {
	t := time.AfterFunc(slowWrite, l.slow)
	defer t.Stop()
	begin := time.Now()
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

// IsMonotonic implements raft.MonotonicLogStore for logs that do.
func (l *slowLog) IsMonotonic() bool { return raftstore.Monotonic(l.LogStore) }

// waiting detects entries of a leader that wait too long for their commit. It keeps the
// last log index of each check, one every stallCheck.
type waiting struct {
	last [stalled / stallCheck]uint64 // index of the log
	n    int                          // checks so far
}

// look records the last index of the log, and reports whether entries that were there
// before stalled are still not committed. Other commits meanwhile do not count: a
// congested network lets a few through now and then.
func (w *waiting) look(last, committed uint64) bool {
	oldest := &w.last[w.n%len(w.last)]
	//mutant:commits-that-trickle
	late := w.n >= len(w.last) && *oldest > committed
	*oldest = last
	w.n++
	return late
}

// watchPace transfers leadership when the others answer this leader but commits are late
// or do not happen, as its connections carry little more than heartbeats, and when its
// disk or network is much slower than that of another node. INV cluster-transfer-when-slow.
func (g *Group) watchPace(ctx context.Context) {
	var w waiting
	slower := 0 // checks in a row
	for sleep(ctx, stallCheck) {
		if !g.IsLeader() {
			w, slower = waiting{}, 0
			continue
		}
		late := w.look(g.raft.LastIndex(), g.raft.CommitIndex()) && len(g.otherVoters()) >= 2
		if slower++; len(g.fasterVoters()) == 0 {
			slower = 0
		}
		pause := slowPause
		if slower >= slowerLooks {
			pause = slowerPause
		} else if !late {
			continue
		}
		if !g.slowTransfer.passAfter(pause, time.Now()) {
			continue
		}
		choose := g.nextBest
		if late {
			g.log.Warn("commits are slow although the other nodes respond: check the network of this node; transferring leadership", "longer than", stalled.String())
		} else {
			choose = g.fasterTarget
			g.log.Warn("raft log writes or round trips are much slower than on another node: check the disk and the network of this node; transferring leadership",
				"write", g.writes.usual(time.Now()).String(), "round trip", g.n.trips.toQuorum(g.otherVoters()).String())
		}
		if err := g.transferTo(choose); err != nil {
			g.log.Warn("leadership transfer failed", "error", err)
		}
	}
}

// fasterVoters returns the voters whose log writes or round trips are much faster than
// this node's, and the two together too, so that leadership never comes back for the other.
func (g *Group) fasterVoters() []raft.Server {
	now, others := time.Now(), g.otherVoters()
	write, trip := g.writes.usual(now), g.n.trips.toQuorum(others)
	heard := g.n.reportsOf(others, now)
	return slices.DeleteFunc(others, func(s raft.Server) bool {
		r := heard[s.ID].report
		theirWrite, theirTrip := time.Duration(r.WriteNs[g.name]), time.Duration(r.TripNs)
		return !muchSlower(write, theirWrite) && !muchSlower(trip, theirTrip) || theirWrite+theirTrip >= write+trip
	})
}

// muchSlower compares two times, of which 0 is not known.
func muchSlower(own, theirs time.Duration) bool {
	//mutant:sluggish-leader
	if own < sluggish {
		return false
	}
	return theirs > 0 && theirs*slowerBy <= own
}

func (g *Group) fasterTarget(term uint64, leads func() bool) (raft.Server, error) {
	return g.targetAmong(g.fasterVoters, term, leads)
}

// logSlow transfers leadership if this node leads, at most once in slowPause.
func (g *Group) logSlow() {
	if !g.started.Load() || !g.IsLeader() || !g.slowTransfer.pass(time.Now()) {
		return
	}
	g.log.Warn("raft log writes are slow: check the disk of this node; transferring leadership", "longer than", slowWrite.String())
	if err := g.transfer(); err != nil {
		g.log.Warn("leadership transfer failed", "error", err)
	}
}

// seldom is a rate limit of one in slowPause. The zero value is ready to use.
type seldom struct{ last atomic.Int64 }

func (s *seldom) pass(now time.Time) bool { return s.passAfter(slowPause, now) }

// passAfter is pass with another pause.
func (s *seldom) passAfter(pause time.Duration, now time.Time) bool {
	last := s.last.Load()
	return (last == 0 || now.UnixNano()-last >= int64(pause)) && s.last.CompareAndSwap(last, now.UnixNano())
}

// within reports whether something has passed in the last d.
func (s *seldom) within(d time.Duration) bool {
	last := s.last.Load()
	return last != 0 && time.Now().UnixNano()-last < int64(d)
}
