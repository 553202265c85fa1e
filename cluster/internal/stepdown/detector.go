// Package stepdown decides when a slow raft leader resigns ([Detector]), and how long it then stays
// out of elections so that another node wins ([LeaderState]). It sends no messages.
package stepdown

import "time"

const (
	// CheckInterval is how often a leader calls Detector.Check.
	CheckInterval = 100 * time.Millisecond
	// SlowLatency is the write time or round trip from which a node may count as slow.
	SlowLatency = 50 * time.Millisecond

	// slowWrite is how long one write to the log may take, and maxCommitWait how long an entry may
	// wait for its commit.
	slowWrite     = time.Second
	maxCommitWait = 2 * time.Second
	// slowChecks is how many checks in a row must find FasterPeer or SlowInbound, because the reports
	// of other nodes lag a little. After recoveryChecks without any symptom, the leader has recovered.
	slowChecks     = 10
	recoveryChecks = 50
	// shortPause is the minimum time between two resignations. When no node is known to be faster, all
	// may be slow: then the pause is firstPause, and doubles up to maxPause.
	shortPause = 5 * time.Second
	firstPause = 30 * time.Second
	maxPause   = 4 * time.Minute
)

// Reason tells an operator why a leader resigns.
type Reason string

// The reasons to resign.
const (
	SlowDisk    Reason = "raft log writes are slow: check the disk of this node"
	SlowCommits Reason = "commits are slow although the other nodes respond: check the network of this node"
	SlowInbound Reason = "requests of the other nodes arrive slowly or not at all: check the network of this node"
	FasterPeer  Reason = "raft log writes or round trips are much slower than on another node: check the disk and the network of this node"
)

// Symptoms are a leader's measurements of its disk and its links at one moment.
type Symptoms struct {
	Term, LastIndex, CommitIndex uint64
	// Writing is how long the current write to the log has taken.
	Writing time.Duration
	// Trip is the round trip to a quorum.
	Trip time.Duration
	// Responding is how many other voters respond to heartbeats.
	Responding int
	// FasterPeer reports whether another voter is much faster. SlowInbound reports whether requests
	// reach the leader from too few voters for a quorum.
	FasterPeer, SlowInbound bool
}

// Detector decides when the leader of one raft group is so slow that it must resign. It is not safe
// for concurrent use. The zero value is ready to use.
type Detector struct {
	lastCheck                                       time.Time
	term                                            uint64
	commits                                         commitTracker
	slowRun, fasterPeerRun, healthyRun, slowTripRun int // how many checks in a row had that result

	resigned     time.Time
	pause        time.Duration
	responding   int  // the highest Symptoms.Responding at a resignation since the last recovery
	hadFastLinks bool // the node has led with fast links since it last resigned
}

// Check records the symptoms and returns why the leader must resign now, or "".
func (d *Detector) Check(now time.Time, s Symptoms) Reason {
	// A process that misses a whole check is busy, and that is why it reads requests late.
	s.SlowInbound = s.SlowInbound && (s.Term != d.term || now.Sub(d.lastCheck) < 2*CheckInterval)
	d.lastCheck = now
	why := d.diagnose(s)
	since := now.Sub(d.resigned)
	if d.healthyRun >= recoveryChecks || since >= 2*maxPause {
		d.pause, d.responding = 0, 0
	}
	d.hadFastLinks = d.hadFastLinks || d.healthyRun >= slowChecks && s.Trip < SlowLatency && s.CommitIndex == s.LastIndex
	d.slowTripRun++
	if s.Trip < SlowLatency {
		d.slowTripRun = 0
	}
	// A voter that is back may be the successor that was missing, and links that were fast
	// in between have a new fault.
	mayHelp := d.fasterPeerRun >= slowChecks || s.Responding > d.responding || d.hadFastLinks && d.slowTripRun >= slowChecks
	if why == "" || since < shortPause || since < d.pause && !mayHelp {
		return ""
	}
	d.resigned, d.responding, d.hadFastLinks = now, max(d.responding, s.Responding), false
	if why != FasterPeer {
		d.pause = min(max(2*d.pause, firstPause), maxPause)
	}
	return why
}

func (d *Detector) diagnose(s Symptoms) Reason {
	if s.Term != d.term {
		d.term, d.commits, d.slowRun, d.fasterPeerRun, d.healthyRun = s.Term, commitTracker{}, 0, 0, 0
	}
	late, hung := d.commits.check(s.LastIndex, s.CommitIndex), s.Writing >= slowWrite
	d.slowRun++
	if !s.FasterPeer && !s.SlowInbound {
		d.slowRun = 0
	}
	d.fasterPeerRun++
	if !s.FasterPeer {
		d.fasterPeerRun = 0
	}
	d.healthyRun++
	if late || hung || d.slowRun > 0 {
		d.healthyRun = 0
	}
	switch {
	case hung:
		return SlowDisk
	case late:
		return SlowCommits
	case d.slowRun < slowChecks:
		return ""
	case d.fasterPeerRun >= slowChecks:
		return FasterPeer
	default:
		return SlowInbound
	}
}

// commitTracker detects log entries that wait too long for their commit. It keeps the leader's last
// log index of each recent check.
type commitTracker struct {
	last [maxCommitWait / CheckInterval]uint64 // index of the log
	n    int                                   // checks so far
}

// check records the last index of the log, and reports whether an entry that was in the log
// maxCommitWait ago is still not committed. Other commits meanwhile do not count: a congested network
// lets a few through now and then.
func (w *commitTracker) check(last, committed uint64) bool {
	oldest := &w.last[w.n%len(w.last)]
	//mutant:commits-that-trickle
	late := w.n >= len(w.last) && *oldest > committed
	*oldest = last
	w.n++
	return late
}
