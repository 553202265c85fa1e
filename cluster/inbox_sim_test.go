package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster"
)

// TestInbox_deposedByHeartbeat: INV cluster-heartbeat-by-followers, what is proposed to a leader that a
// heartbeat of a newer term has just deposed is not stored as an entry of that
// term: it is another node's.
func TestInbox_deposedByHeartbeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		for range 20 {
			old := s.WaitLeader("config")
			g := s.config(old)
			newer := g.Term() + 1
			if err := s.config(s.others(old)[0]).HeartbeatForTest(old, newer); err != nil {
				t.Fatal(err)
			}
			// Raft's main loop has not looked up yet if it was not told.
			if err := g.ApplyForTest([]byte("late")); err == nil {
				t.Error("a proposal to a deposed leader was taken")
			}
			last, err := g.LastLogForTest()
			if err != nil {
				t.Fatal(err)
			}
			if last.Term == newer {
				t.Fatalf("%s has stored an entry of term %d, which it does not lead", old, newer)
			}
		}
		s.Close()
	})
}

// Raft panics if it is shut down while it handles a heartbeat outside its main loop.
func TestInbox_closeWaitsForHeartbeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		leader := s.WaitLeader("config")
		time.Sleep(time.Second) // the followers have heard of it
		state := make(chan raft.RaftState, 1)
		go s.config(s.others(leader)[0]).ReceiveHeartbeatForTest(s.config(leader), func(now raft.RaftState) { state <- now })
		synctest.Wait()
		s.Close()
		if <-state == raft.Shutdown {
			t.Error("raft was shut down under a heartbeat")
		}
	})
}

// TestInbox_lateTimeoutNow: INV cluster-timeout-from-leader, a former leader's request that arrives
// after the election starts no other, neither at its successor nor at a follower.
func TestInbox_lateTimeoutNow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		s.leads("n1", "config")
		s.leads("n2", "config")
		s.propose("n3", "config", "after the election")
		term := s.config("n2").Term()
		for _, to := range s.others("n1") {
			err := s.config("n1").TimeoutNowForTest(to)
			time.Sleep(time.Second)
			if now := s.config(to).Term(); err == nil || now != term {
				t.Errorf("%s went from term %d to %d and responded with %v", to, term, now, err)
			}
		}
		s.Close()
	})
}

// TestInbox_successorLacksAnEntry: the follower that has it stands at once, even if it has already
// timed out. The former leader has it too, and does not.
func TestInbox_successorLacksAnEntry(t *testing.T) {
	t.Parallel()
	for _, timedOut := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			s.leads("n1", "config")
			s.propose("n2", "config", "for all")
			old, term := s.config("n1"), s.config("n1").Term()
			s.Net.Cut("n1", "n2")
			s.propose("n1", "config", "not for n2")
			old.ResignForTest()
			s.Net.Break("n1", "n2")
			s.Net.Heal()
			s.Net.Isolate("n1", "n3") // or n3 would win with the vote of n1
			s.Wait("n2 follows n1 until its nomination", func() bool {
				_, follows := s.config("n3").Leader()
				return old.HeartbeatForTest("n2", term) == nil && (!timedOut || !follows && !old.IsLeader())
			})
			if err := old.TimeoutNowForTest("n2"); err != nil {
				t.Fatal(err)
			}
			time.Sleep(cluster.DefaultHeartbeat / 3)
			if g := s.config("n3"); !g.IsLeader() || g.Term() != term+2 {
				t.Errorf("timed out %v: n3 leads %v, %d terms later", timedOut, g.IsLeader(), g.Term()-term)
			}
			s.Close()
		})
	}
}
