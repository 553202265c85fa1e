package cluster

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/clock"
	"example.com/belfry/fsm/job"
)

// MaxClockSkew is how far a wall clock may be from those of the other nodes before it
// is considered wrong. State machines go by the times in their commands: one that is
// stamped days ahead would expire everything with a retention time.
const MaxClockSkew = clock.MaxSkew

// clockFile is the clock.File in the data directory.
const clockFile = "clock"

// clockCheck is how often a leader checks its clock.
const clockCheck = 500 * time.Millisecond

// Now is the time for everything that other nodes will read: the wall clock of
// this node or, while that is further than MaxClockSkew from what the members
// agree on, what they agree on. A larger jump of a wall clock is ignored until it has
// lasted as long as its size, or an hour.
func (n *Node) Now() time.Time { return n.clock.Now() }

// ClockAhead is how far this node's wall clock is ahead of what the members
// agree on; known is false before the first answer of a leader.
func (n *Node) ClockAhead() (d time.Duration, known bool) { return n.clock.Ahead() }

// clockReadings returns the wall clocks of these servers, from their reports.
func (g *Group) clockReadings(servers []raft.Server) []clock.Reading {
	heard := g.n.reportsOf(servers, time.Now())
	readings := make([]clock.Reading, len(servers))
	for i, s := range servers {
		readings[i] = heard[s.ID].clock()
	}
	return readings
}

func (p peer) clock() clock.Reading {
	return clock.Reading{UnixNano: p.report.ClockNs, At: p.at, Agreed: p.report.ClockAgreed}
}

// knowsTime reports whether this leader has the agreed time. If not, it tries to compute it, which
// needs reports from a majority.
func (g *Group) knowsTime() bool {
	if !g.n.clock.Known() {
		g.n.clock.Update(g.clockReadings(g.otherVoters()))
	}
	return g.n.clock.Known()
}

// stampedWell has the leader refuse a command whose time is too far from the agreed
// one: it was not appended, and its proposer retries with a new time. The leader takes
// no command before it knows the agreed time.
func (g *Group) stampedWell(cmd []byte) error {
	if g.stamp == nil {
		return nil
	}
	at, ok := g.stamp(cmd)
	if !ok {
		return nil
	}
	if !g.knowsTime() {
		return unavailable("the leader was just elected and has not compared the clocks of the nodes yet")
	}
	if d := at.Sub(g.n.Now().Round(0)); d.Abs() > MaxClockSkew {
		if g.clockTold.pass(time.Now()) {
			g.log.Warn("rejected a change because the clock of the node that proposed it is wrong", "ahead", d.Round(time.Second).String())
		}
		return unavailable("the clock of the node that proposed this change is off by more than " + MaxClockSkew.String() + ": set it, for example with NTP")
	}
	return nil
}

// watchClock keeps the agreed time of a leader, and has it hand over while its
// own clock is the wrong one.
//
// INV cluster-transfer-when-clock-wrong: a leader whose clock is further than MaxClockSkew from the median
// of the members' hands over to one whose clock is not, once in slowPause.
func (g *Group) watchClock(ctx context.Context) {
	wrong := false
	for job.Sleep(ctx, clockCheck) {
		var readings []clock.Reading
		leader := g.IsLeader()
		if leader {
			readings = g.clockReadings(g.otherVoters())
			g.n.clock.Update(readings)
		}
		if g == g.n.groups[0] {
			wrong = g.n.logClock(wrong)
			g.n.saveClock()
		}
		if !leader {
			continue
		}
		ahead, known := g.n.clock.AheadOfMedian(readings)
		if !known || ahead.Abs() <= MaxClockSkew || len(g.clocksLike(ahead)) == 0 || !g.clockTransfer.pass(time.Now()) {
			continue
		}
		g.log.Warn("the clock of this node is wrong: set it, for example with NTP; transferring leadership", "ahead", ahead.Round(time.Second).String())
		if err := g.transferTo(func() []raft.Server { return g.clocksLike(ahead) }); err != nil {
			g.log.Warn("leadership transfer failed", "error", err)
		}
	}
}

// logClock logs when the clock of this node becomes wrong or correct, and reports whether it
// is wrong.
func (n *Node) logClock(wasWrong bool) bool {
	ahead, _ := n.clock.Ahead()
	wrong := ahead.Abs() > MaxClockSkew
	switch _, jump := n.clock.Own(); {
	case wrong == wasWrong:
	case !wrong:
		n.log.Info("the clock of this node agrees with the cluster's time again")
	case jump != 0:
		n.log.Warn("the clock of this node has jumped: set it, for example with NTP; the jump is ignored for now. If the new time is right, wait, or stop the node, delete the file named clock in --data-dir and start it",
			"ahead", ahead.Round(time.Second).String(), "ignoredFor", min(jump.Abs(), clock.MaxHold).Round(time.Second).String())
	default:
		n.log.Warn("the clock of this node is wrong: set it, for example with NTP; until then this node uses the time of the other nodes", "ahead", ahead.Round(time.Second).String())
	}
	return wrong
}

// saveClock writes the clock file, and logs a failure.
func (n *Node) saveClock() {
	if err := n.clockFile.Save(); err != nil {
		n.log.Warn("cannot save the setting of the clock, so a jump may go unnoticed after a restart", "error", err)
	}
}

// clocksLike returns the other voters that agree that this node's clock is ahead by
// about that much, and whose own clock has not jumped.
func (g *Group) clocksLike(ahead time.Duration) []raft.Server {
	others := g.otherVoters()
	heard := g.n.reportsOf(others, time.Now())
	others = slices.DeleteFunc(others, func(s raft.Server) bool {
		p, ok := heard[s.ID]
		return !ok || p.report.ClockJumped || (p.clock().Ahead(g.n.o.WallClock(), time.Now())+ahead).Abs() > MaxClockSkew
	})
	slices.SortFunc(others, func(a, b raft.Server) int { return cmp.Compare(a.ID, b.ID) })
	return others
}
