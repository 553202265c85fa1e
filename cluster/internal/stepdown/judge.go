// Package stepdown decides when a slow raft leader resigns ([Judge]), and how long it then
// stays out of elections so that another node wins ([Office]). It sends no messages.
package stepdown

import "time"

const (
	// Every is how often a leader calls Judge.Look.
	Every = 100 * time.Millisecond
	// Sluggish is the write time or round trip from which a node may count as slow.
	Sluggish = 50 * time.Millisecond

	// slowWrite is how long one write to the log may take, and stalled how long an entry
	// may wait for its commit.
	slowWrite = time.Second
	stalled   = 2 * time.Second
	// lastingLooks is how many looks in a row must find a leader outpaced or starved, as the
	// others' reports lag a little. After calmLooks without any symptom it has recovered.
	lastingLooks = 10
	calmLooks    = 50
	// shortPause is the minimum time between two resignations. When no node is known to be
	// faster, all may be slow: then it is firstPause, and doubles up to maxPause.
	shortPause = 5 * time.Second
	firstPause = 30 * time.Second
	maxPause   = 4 * time.Minute
)

// Reason tells an operator why a leader gives up.
type Reason string

// The reasons to give up.
const (
	Hung     Reason = "raft log writes are slow: check the disk of this node"
	Late     Reason = "commits are slow although the other nodes respond: check the network of this node"
	Starved  Reason = "requests of the other nodes arrive slowly or not at all: check the network of this node"
	Outpaced Reason = "raft log writes or round trips are much slower than on another node: check the disk and the network of this node"
)

// Symptoms are what a leader sees at one moment.
type Symptoms struct {
	Term, LastIndex, CommitIndex uint64
	// Writing is how long the current write to the log has taken.
	Writing time.Duration
	// Trip is the round trip to a quorum.
	Trip time.Duration
	// Responding is how many other voters respond to heartbeats.
	Responding int
	// Outpaced says that another voter is much faster, and Starved that too few voters for
	// a quorum get their requests through.
	Outpaced, Starved bool
}

// Judge watches one group on one node, from one goroutine. The zero value is ready to use.
type Judge struct {
	looked                       time.Time
	term                         uint64
	commits                      waiting
	lasting, outpaced, calm, far int // looks in a row

	resigned   time.Time
	pause      time.Duration
	responding int  // the most at any resignation since the node last recovered
	near       bool // it has led with fast links since it resigned
}

// Look returns why the leader must give up now, or "".
func (j *Judge) Look(now time.Time, s Symptoms) Reason {
	// A process that misses a whole look is busy, and that is why it reads requests late.
	s.Starved = s.Starved && (s.Term != j.term || now.Sub(j.looked) < 2*Every)
	j.looked = now
	why := j.diagnose(s)
	since := now.Sub(j.resigned)
	if j.calm >= calmLooks || since >= 2*maxPause {
		j.pause, j.responding = 0, 0
	}
	j.near = j.near || j.calm >= lastingLooks && s.Trip < Sluggish && s.CommitIndex == s.LastIndex
	if j.far++; s.Trip < Sluggish {
		j.far = 0
	}
	// A voter that is back may be the successor that was missing, and links that were fast
	// in between have a new fault.
	promising := j.outpaced >= lastingLooks || s.Responding > j.responding || j.near && j.far >= lastingLooks
	if why == "" || since < shortPause || since < j.pause && !promising {
		return ""
	}
	j.resigned, j.responding, j.near = now, max(j.responding, s.Responding), false
	if why != Outpaced {
		j.pause = min(max(2*j.pause, firstPause), maxPause)
	}
	return why
}

func (j *Judge) diagnose(s Symptoms) Reason {
	if s.Term != j.term {
		j.term, j.commits, j.lasting, j.outpaced, j.calm = s.Term, waiting{}, 0, 0, 0
	}
	late, hung := j.commits.look(s.LastIndex, s.CommitIndex), s.Writing >= slowWrite
	if j.lasting++; !s.Outpaced && !s.Starved {
		j.lasting = 0
	}
	if j.outpaced++; !s.Outpaced {
		j.outpaced = 0
	}
	if j.calm++; late || hung || j.lasting > 0 {
		j.calm = 0
	}
	switch {
	case hung:
		return Hung
	case late:
		return Late
	case j.lasting < lastingLooks:
		return ""
	case j.outpaced >= lastingLooks:
		return Outpaced
	default:
		return Starved
	}
}

// waiting detects entries of a leader that wait too long for their commit. It keeps the
// last log index of each check.
type waiting struct {
	last [stalled / Every]uint64 // index of the log
	n    int                     // checks so far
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
