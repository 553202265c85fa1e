package copies

import (
	"context"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/job"
)

// peer is another member, as one copier knows it.
type peer struct {
	Member
	holdings
	held stamp  // the revision of the holdings
	seq  uint64 // of the newest report taken

	acked     stamp  // the revision that it has of this node's holdings
	told      uint64 // copier.changes at the last exchange that succeeded
	asked     time.Time
	asking    bool
	reachable bool
	refused   time.Time // it gets no chunk before this time
	refusal   string    // why, so that it is logged once

	// active is when this process last had contact with the peer. It is zero before the first contact, and after this
	// node has stopped with all the peer's records copied.
	active time.Time
	// unrepairedFrom is the peer's entry in savedState.Active from before this node's restart. It is cleared once the
	// peer has shown that it still has its log.
	unrepairedFrom time.Time
	repairs        map[string]bool // report.Repairs of its newest report
}

// copier keeps the segments of one log on two nodes.
type copier struct {
	o         *Options
	source    Source
	logger    hclog.Logger
	sentBytes prometheus.Counter
	calls     sync.WaitGroup // exchanges in the background

	looking sync.Mutex        // keeps an older list of segments from replacing a newer one
	listed  []history.Segment // by the log, at the time looked
	looked  time.Time

	mu      sync.Mutex
	self    holdings
	losses  []history.Loss
	stamp   stamp
	changes uint64 // counts all that a report would say differently
	seq     uint64
	said    int64 // the uncopied bytes that changes has counted
	stalled bool  // the newest records could not be sent
	peers   map[string]*peer
	former  []former
	settled time.Time            // when the losses of a former log were last recorded
	warned  time.Time            // when it was last logged that no node has space for a copy
	dirty   bool                 // the state file is out of date
	active  map[string]time.Time // savedState.Active as it was last saved
}

func newCopier(o *Options, s Source, sentBytes prometheus.Counter) *copier {
	c := &copier{o: o, source: s, logger: o.Logger.With("log", s.Name), sentBytes: sentBytes, peers: map[string]*peer{}, stamp: stamp{Boot: rand.Uint64()}} //nolint:gosec // it only tells starts apart
	c.load()
	return c
}

// run copies until ctx ends, and then sends what is left.
func (c *copier) run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() {
		var saved time.Time
		_ = job.Every(ctx, repairEvery, func() error {
			c.lookAtGaps()
			c.repair(ctx)
			if c.save(time.Since(saved) >= saveEvery) {
				saved = time.Now()
			}
			return nil
		})
	})
	_ = job.Every(ctx, streamEvery, func() error {
		c.look()
		c.stream(ctx)
		c.tell(ctx)
		return nil
	})
	wg.Wait()
	c.calls.Wait()
	c.leave(context.WithoutCancel(ctx))
}

// leave sends all that only this node has, without a pace, and tells the others.
func (c *copier) leave(ctx context.Context) {
	defer c.save(true)
	if !c.hasPeers() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	if err := c.source.Log.Sync(); err != nil {
		c.logger.Warn("cannot write the last history records", "error", err)
	}
	c.lookAtGaps()
	c.refresh(ctx)
	for _, s := range c.wanted(func(segment) bool { return true }) {
		_ = c.ship(ctx, s, false) // what is left is reported below
	}
	c.mu.Lock()
	c.stalled = true // what is not copied now stays so
	c.mu.Unlock()
	c.refresh(ctx)
	c.mu.Lock()
	for _, p := range c.peers {
		if p.reachable && p.Uncopied == 0 { // its further deliveries need another node, which remembers them
			p.reachable, p.active = false, time.Time{}
		}
	}
	c.mu.Unlock()
	if left := c.wanted(func(segment) bool { return true }); len(left) > 0 {
		c.logger.Warn("stopping with history that no other node has; keep this node's data directory", "bytes", left.bytes())
	}
}

func (c *copier) hasPeers() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.peers) > 0
}

// look brings the members and this node's holdings up to date.
func (c *copier) look() {
	c.looking.Lock()
	defer c.looking.Unlock()
	members, id, listed, room := c.o.Members(), c.source.Log.ID(), c.source.Log.Segments(), c.source.Log.Room()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.setMembers(members)
	c.dateFormer()
	if id != c.self.LogID {
		c.retire(former{holdings: c.self})
		c.self = holdings{LogID: id}
		c.revise()
	} else if slices.Equal(listed, c.listed) && room == c.self.Room && time.Since(c.looked) < saveEvery {
		return
	}
	if room != c.self.Room {
		c.changes++
	}
	c.listed, c.looked, c.self.Room = listed, time.Now(), room
	have := make(segments, len(listed))
	for i, s := range listed {
		have[i] = segmentOf(s)
	}
	have = sorted(have)
	if trimmed := c.trimmed(have); len(trimmed) > 0 {
		have = slices.Compact(sorted(have, trimmed))
	}
	c.setSegments(have)
}

// setSegments replaces this node's list. c.mu is held.
func (c *copier) setSegments(have segments) {
	if slices.Equal(have, c.self.Segments) {
		return
	}
	c.changes++
	if !slices.EqualFunc(have, c.self.Segments, func(a, b segment) bool { return a == b || a.ID == b.ID && !a.Sealed && !b.Sealed }) {
		c.revise()
	}
	c.self.Segments = have
}

// revise notes a change that only a full report tells. c.mu is held.
func (c *copier) revise() {
	c.stamp.Revision++
	c.changes++
	c.dirty = true
}

// heldElsewhere reports whether another node has records of a segment, or may still be looking
// for them because a log is gone. c.mu is held.
func (c *copier) heldElsewhere(id uint64) bool {
	for _, p := range c.peers {
		if slices.ContainsFunc(p.Segments.of(id), segment.readable) {
			return true
		}
	}
	return len(c.former) > 0 || time.Since(c.settled) < 3*settleAfter
}

// setMembers adds and removes peers. c.mu is held.
func (c *copier) setMembers(members []Member) {
	for id, p := range c.peers {
		if !slices.ContainsFunc(members, func(m Member) bool { return m.NodeID == id }) {
			c.retire(p.former())
			delete(c.peers, id)
		}
	}
	for _, m := range members {
		if c.peers[m.NodeID] == nil {
			c.peers[m.NodeID] = &peer{}
		}
		c.peers[m.NodeID].Member = m
	}
}

// lookAtGaps notes what the log knows to be missing, and how much lacks a copy.
func (c *copier) lookAtGaps() {
	losses := bounded(c.source.Log.Losses())
	migrating := slices.ContainsFunc(c.source.Log.Gaps(event.AnyAccount), func(g event.Gap) bool { return g.Reason == event.GapMigrating })
	c.mu.Lock()
	defer c.mu.Unlock()
	if migrating != c.self.Migrating || !reflect.DeepEqual(losses, c.losses) {
		c.self.Migrating, c.losses = migrating, losses
		c.revise()
	}
	if n := c.uncopied(); n != c.said {
		c.said = n
		c.changes++
	}
}

// covered reports whether another member, reachable or not, has the records of s or has trimmed them. c.mu is
// held.
func (c *copier) covered(s segment) bool {
	for _, p := range c.peers {
		if p.Segments.covers(s) {
			return true
		}
	}
	return false
}

// uncopied returns the bytes of the segments that only this node has, apart from those that
// are being streamed. c.mu is held.
func (c *copier) uncopied() int64 {
	if len(c.peers) == 0 {
		return 0
	}
	return c.self.Segments.best(func(s segment) bool { return (c.stalled || !c.recent(s)) && !c.covered(s) || c.needsCopy(&c.self, s) }).bytes()
}

// recent reports whether a segment is new enough to be sent without a rate limit.
func (c *copier) recent(s segment) bool {
	return s.growing() || s.Own && c.o.Now().Sub(time.Unix(0, s.To)).Abs() < recentFor
}
