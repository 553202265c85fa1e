package cluster_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/clustertest"
)

// fill has commands committed by the nodes that run.
func (s *sim) fill(at string, from, n int) {
	s.t.Helper()
	for i := range n {
		s.propose(at, "config", fmt.Sprint("c", from+i))
		s.propose(at, "events", fmt.Sprint("e", from+i))
	}
}

// has waits until every node that runs has exactly n commands of each group, in
// order.
func (s *sim) has(n int) {
	s.t.Helper()
	for _, id := range s.Running() {
		for prefix, group := range map[string]string{"c": "config", "e": "events"} {
			if err := s.Node(id).Group(group).Linearize(s.t.Context()); err != nil {
				s.t.Fatalf("%s: %v", id, err)
			}
			got := s.ledgerOf(id, group).list()
			for i := range max(n, len(got)) {
				if i >= n || i >= len(got) || got[i] != fmt.Sprint(prefix, i) {
					s.t.Fatalf("%s has %d commands in %s, want %d: entry %d differs", id, len(got), group, n, i)
				}
			}
		}
	}
}

// TestReverted_away: a node is put back to an earlier state while the only other
// one that had what it forgot is down, and a third comes back that was away. The
// two would be a quorum. They wait for the one that knows, and nothing is lost.
// INV cluster-memory-first-generation.
func TestReverted_away(t *testing.T) {
	t.Parallel()
	for _, replyLost := range []bool{false, true} {
		t.Run(fmt.Sprint("the first reply is lost: ", replyLost), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { revertWhileAway(t, replyLost) })
		})
	}
}

func revertWhileAway(t *testing.T, replyLost bool) {
	t.Helper()
	s := newSim(t, 3)
	s.fill("n1", 0, 20)
	s.Crash("n3")
	old := s.Disk("n3").Copy()
	s.Start("n3")
	s.WaitVoters(3)
	s.Crash("n2")
	s.fill("n1", 20, 30) // by n1 and n3
	s.Crash("n3")
	s.Revert("n3", old)
	s.Crash("n1")
	s.Net.Isolate("n3")
	s.Start("n2")
	s.Start("n3")
	if replyLost {
		if err := s.Node("n3").ReportUnansweredForTest(t.Context(), s.Node("n2")); err != nil {
			t.Fatal(err)
		}
	}
	s.Net.Heal()
	for begin := time.Now(); time.Since(begin) < 30*time.Second; time.Sleep(10 * time.Millisecond) {
		for _, id := range s.Running() {
			for _, g := range []string{"config", "events"} {
				if s.Node(id).Group(g).IsLeader() {
					t.Fatalf("%s leads %s without what was acknowledged", id, g)
				}
			}
		}
	}
	s.Start("n1")
	s.WaitVoters(3)
	s.has(50)
	// It is as good as any other from then on.
	s.Crash("n2")
	s.fill("n3", 50, 5)
	s.Crash("n1")
	s.Start("n2")
	s.WaitVoters(2)
	s.has(55)
	s.Close()
}

// TestReverted_follower: a node that was put back while the others went on gets
// what it lacks by itself.
func TestReverted_follower(t *testing.T) {
	t.Parallel()
	for _, leads := range []bool{false, true} {
		t.Run(fmt.Sprint("it led: ", leads), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3)
				who := s.others(s.WaitLeader("config"))[0]
				if leads {
					who = s.WaitLeader("config")
				}
				old := s.Disk(who).Copy() // of a running machine
				s.fill(who, 0, 20)
				s.Crash(who)
				s.Revert(who, old)
				s.Start(who)
				s.WaitVoters(3)
				s.has(20)
				s.Close()
			})
		})
	}
}

// TestReverted_alone: a node is put back to the time when it was the whole
// cluster. It ends as soon as the others find it, and nothing of theirs is lost.
func TestReverted_alone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		s.growAndPutBack()
		s.Wait("it ends", func() bool {
			over, err := s.Over("n1")
			if over && !errors.Is(err, cluster.ErrPutBack) {
				t.Fatalf("it ended with %v", err)
			}
			return over
		})
		s.Crash("n1")
		s.has(20)
		s.Wipe("n1")
		s.Start("n1")
		s.WaitVoters(3)
		s.has(20)
		s.Close()
	})
}

// TestReverted_site: all machines are put back to snapshots that were taken one
// after the other. The cluster starts with all that the last ones have.
func TestReverted_site(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		old := map[string]*clustertest.Disk{}
		for i, id := range []string{"n1", "n2", "n3"} {
			s.fill("n1", i*10, 10)
			s.Wait("all have it", func() bool { return s.ledgerOf("n3", "events").length() == uint64(i+1)*10 })
			time.Sleep(2 * time.Second)
			old[id] = s.Disk(id).Copy()
		}
		s.fill("n1", 30, 10)
		for id := range old {
			s.Crash(id)
			s.Revert(id, old[id])
		}
		for id := range old {
			s.Start(id)
		}
		s.WaitVoters(3)
		s.has(30)
		s.Close()
	})
}

// TestRestart_oneDead: a cluster that starts as a whole, but for a node that is
// dead, starts: nobody has forgotten anything.
func TestRestart_oneDead(t *testing.T) {
	t.Parallel()
	for _, dead := range []string{"n1", "n2", "n3"} {
		t.Run(dead, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3)
				s.fill("n1", 0, 20)
				ids := s.Running()
				for _, id := range ids {
					s.Crash(id)
				}
				begin := time.Now()
				for _, id := range ids {
					if id != dead {
						s.Start(id)
					}
				}
				s.WaitVoters(2)
				if took := time.Since(begin); took > 6*time.Second {
					t.Errorf("it took %s", took)
				}
				s.has(20)
				s.Close()
			})
		})
	}
}
