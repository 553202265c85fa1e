package cluster_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/model"
)

const wrongBy = 15 * 24 * time.Hour

// clocks are the wall clocks of a cluster: how far each is off, in ns.
type clocks map[string]*atomic.Int64

func (c clocks) set(id string, off time.Duration) { c[id].Store(int64(off)) }

// atClocks is a cluster whose commands are times.
func atClocks(t *testing.T, nodes int) (*sim, clocks) {
	t.Helper()
	c := clocks{"n1": {}, "n2": {}, "n3": {}}
	s := newSim(t, nodes, changed(func(o *cluster.Options) {
		off := c[o.NodeID]
		o.WallClock = func() time.Time { return time.Now().Add(time.Duration(off.Load())) }
		for i := range o.Groups {
			o.Groups[i].Stamp = func(cmd []byte) (time.Time, bool) {
				at, err := time.Parse(time.RFC3339, string(cmd))
				return at, err == nil
			}
		}
	}))
	return s, c
}

func near(a, b time.Time) bool { return a.Sub(b).Abs() <= time.Second }

// TestClock_wrong: what a node stamps is right while its clock is not, a leader
// with a wrong clock hands over, and one that was set right is believed again.
func TestClock_wrong(t *testing.T) {
	t.Parallel()
	for _, off := range []time.Duration{wrongBy, -wrongBy, 2 * cluster.MaxClockSkew} {
		synctest.Test(t, func(t *testing.T) {
			s, c := atClocks(t, 3)
			s.leads("n1", "config")
			s.leads("n1", "events")
			c.set("n1", off)
			for _, group := range []string{"config", "events"} {
				s.Wait("another node leads "+group, func() bool {
					id, ok := s.Leader(group)
					return ok && id != "n1"
				})
			}
			if now := s.Node("n1").Now(); !near(now.Round(0), time.Now().Round(0)) {
				t.Errorf("off by %s the node takes it for %s", off, now)
			}
			if d, known := s.Node("n1").ClockAhead(); !known || (d-off).Abs() > time.Second {
				t.Errorf("off by %s it knows of %s, %t", off, d, known)
			}
			c.set("n1", cluster.MaxClockSkew/2)
			if now := s.Node("n1").Now(); !near(now.Round(0), time.Now().Add(cluster.MaxClockSkew/2).Round(0)) {
				t.Errorf("within the limit its own clock counts: %s", now)
			}
			s.Close()
		})
	}
}

// TestClock_allJump: with nobody to ask, a jump counts only when it lasts, and its end at once.
func TestClock_allJump(t *testing.T) {
	t.Parallel()
	for _, ids := range [][]string{{"n1"}, {"n1", "n2"}, {"n1", "n2", "n3"}} {
		synctest.Test(t, func(t *testing.T) {
			s, c := atClocks(t, len(ids))
			const small = cluster.MaxClockSkew + 10*time.Second
			for _, step := range []struct{ off, lasts, want time.Duration }{
				{wrongBy, 3 * time.Second, 0},
				{-wrongBy, 3 * time.Second, 0},
				{0, 0, 0},
				{small, small + 5*time.Second, small},
				{0, 3 * time.Second, 0},
			} {
				for _, id := range ids {
					c.set(id, step.off)
				}
				time.Sleep(step.lasts)
				for _, id := range ids {
					n := s.Node(id)
					if d, _ := n.ClockAhead(); !near(n.Now(), time.Now().Add(step.want)) || (d-step.off+step.want).Abs() > time.Second {
						t.Errorf("%s of %d, %v: its time is off by %s, and its clock ahead by %s", id, len(ids), step, time.Until(n.Now()), d)
					}
					s.propose(id, "events", n.Now().Format(time.RFC3339))
				}
			}
			s.Close()
		})
	}
}

// TestClock_stamp: a command that is stamped too far from the members' clocks
// is not appended, at the limit it is.
func TestClock_stamp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, _ := atClocks(t, 3)
		for _, id := range []string{"n1", "n2", "n3"} {
			for _, off := range []time.Duration{cluster.MaxClockSkew + 5*time.Second, -wrongBy} {
				cmd := time.Now().Add(off).Format(time.RFC3339)
				_, _, err := s.Node(id).Group("events").Propose(t.Context(), []byte(cmd))
				if model.CodeOf(err) != model.CodeUnavailable || !strings.Contains(err.Error(), "clock") {
					t.Errorf("stamped %s off at %s: %v", off, id, err)
				}
			}
			s.propose(id, "events", time.Now().Add(cluster.MaxClockSkew-2*time.Second).Format(time.RFC3339))
			s.propose(id, "events", "without a time")
		}
		if got := s.ledgerOf("n1", "events").length(); got != 6 {
			t.Errorf("%d commands were appended, want 6", got)
		}
		s.Close()
	})
}

// TestClock_restarted: a leader that has just started with a wrong clock takes
// nothing before it knows what time the others have.
func TestClock_restarted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, c := atClocks(t, 3)
		for _, id := range []string{"n1", "n2", "n3"} {
			s.Crash(id)
		}
		c.set("n2", wrongBy)
		for _, id := range []string{"n1", "n2", "n3"} {
			s.Start(id)
		}
		s.WaitVoters(3)
		s.leads("n2", "events")
		right := time.Now().Format(time.RFC3339)
		s.propose("n2", "events", right)
		cmd := time.Now().Add(wrongBy).Format(time.RFC3339)
		if _, _, err := s.Node("n2").Group("events").Propose(t.Context(), []byte(cmd)); model.CodeOf(err) != model.CodeUnavailable {
			t.Errorf("the wrong time was taken: %v", err)
		}
		s.Close()
	})
}

// INV cluster-lease-with-time: also for a node that leads as soon as it has started, with only one other to ask.
func TestClock_leaseAfterStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, c := atClocks(t, 3)
		s.leads("n2", "config")
		time.Sleep(time.Second)
		s.Crash("n3")
		for range 12 { // it wins about every second election
			s.Crash("n2")
			c.set("n2", wrongBy)
			s.Start("n2")
			s.Wait("n2 has a lease", func() bool {
				ok, _ := s.Node("n2").Lease()
				return ok
			})
			if now := s.Node("n2").Now(); !near(now, time.Now()) {
				t.Fatalf("it has a lease, and its time is off by %s", time.Until(now))
			}
			c.set("n2", 0)
			s.leads("n2", "config")
		}
		s.Close()
	})
}

// TestClock_leap: a leader does not take a leap of its own clock for one of all clocks,
// also when it checks them before the next reports have come.
func TestClock_leap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, c := atClocks(t, 3)
		time.Sleep(time.Second)
		id := s.WaitLeader("config")
		c.set(id, wrongBy)
		s.Node(id).NoteClockForTest()
		if now := s.Node(id).Now(); !near(now.Round(0), time.Now().Round(0)) {
			t.Errorf("it takes it for %s", now)
		}
	})
}
