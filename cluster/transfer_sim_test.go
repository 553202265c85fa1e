package cluster_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// TestTransfer_leaderThatIsCutOff: INV cluster-transfer-bounded, transfers that come to nothing
// leave nothing behind. Raft's own can block for ever when one is asked for
// after the other while a follower does not answer; it then refuses all changes
// whenever that node leads again (hashicorp/raft issue 696).
func TestTransfer_leaderThatIsCutOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		for i := range 20 {
			old := s.WaitLeader("config")
			s.propose(old, "config", fmt.Sprint("warm ", i))
			var asked sync.WaitGroup
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			for _, id := range s.others(old) { // they hear the leader, and take nothing
				s.Disk(id).Pause()
			}
			asked.Go(func() { _, _, _ = s.config(old).Propose(ctx, []byte("slow")) })
			for k := range 4 {
				asked.Go(func() {
					time.Sleep(time.Duration(1+k) * cluster.DefaultHeartbeat)
					_ = s.Node(old).TransferLeadership(ctx, "config")
				})
			}
			time.Sleep(3 * cluster.DefaultHeartbeat)
			s.Net.Isolate(old, s.Running()...)
			time.Sleep(time.Second)
			for _, id := range s.others(old) {
				s.Disk(id).Resume()
			}
			asked.Wait()
			cancel()
			s.Net.Heal()
			s.WaitVoters(3)
			s.leads(old, "config")
			ctx, cancel = context.WithTimeout(t.Context(), 10*time.Second)
			if _, _, err := s.config(old).Propose(ctx, []byte(fmt.Sprint("again ", i))); err != nil {
				t.Fatalf("round %d: %s leads again and refuses a change: %v", i, old, err)
			}
			cancel()
		}
		s.Close()
	})
}

// TestTransfer_justElected: INV cluster-transfer-with-term, a leader that is asked to hand over at
// the moment it is elected hands over, though raft has not appended the first
// entry of its term yet. A transfer may come to nothing for another reason, as
// when votes are split (INV cluster-transfer-bounded): once in thousands of times.
func TestTransfer_justElected(t *testing.T) {
	t.Parallel()
	const bubbles, transfers, mayFail = 10, 30, 1
	failed := 0
	for range bubbles {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			for i := range transfers {
				old := s.WaitLeader("config")
				if err := s.Node(old).TransferLeadership(t.Context(), "config"); err != nil {
					t.Fatal(err)
				}
				// An election that the target wins takes no time here: one that it
				// loses is followed by another one after a timeout.
				began := time.Now()
				for now := s.WaitLeader("config"); now == old; now = s.WaitLeader("config") {
					if time.Since(began) > time.Second {
						t.Logf("transfer %d: %s leads on after it had handed over", i, old)
						failed++
						break
					}
					time.Sleep(time.Millisecond)
				}
			}
			s.Close()
		})
	}
	if failed > mayFail {
		t.Errorf("%d of %d transfers came to nothing", failed, bubbles*transfers)
	}
}

// TestTransfer_targetHasTheTerm: INV cluster-transfer-with-term. Slow writes keep the moment open
// in which a new leader has not stored the first entry of its term.
func TestTransfer_targetHasTheTerm(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		old := s.WaitLeader("config")
		s.propose(old, "config", "before")
		for _, id := range s.Running() {
			s.Disk(id).Lag("config", 30*time.Millisecond)
		}
		if err := s.Node(old).TransferLeadership(t.Context(), "config"); err != nil {
			t.Fatal(err)
		}
		leader := s.config(s.WaitLeader("config"))
		target, err := leader.TargetForTest()
		if err != nil {
			t.Fatal(err)
		}
		if last, err := s.config(target).LastLogForTest(); err != nil || last.Term != leader.Term() {
			t.Errorf("the target's log ends in term %d, want %d (%v)", last.Term, leader.Term(), err)
		}
		s.Close()
	})
}

// TestTransfer_answersProposals: INV cluster-transfer-after-answers. While a slow disk stores a proposal,
// it is not in the leader's log yet, and every follower seems to have the whole log.
func TestTransfer_answersProposals(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		old := s.WaitLeader("config")
		s.propose(old, "config", "before")
		s.Disk(old).Lag("config", 30*time.Millisecond)
		var proposals sync.WaitGroup
		for _, id := range s.Running() {
			proposals.Go(func() {
				if _, _, err := s.config(id).Propose(t.Context(), []byte(id)); err != nil {
					t.Errorf("the proposal at %s: %v", id, err)
				}
			})
		}
		synctest.Wait()
		if err := s.Node(old).TransferLeadership(t.Context(), "config"); err != nil {
			t.Error(err)
		}
		proposals.Wait()
		s.Close()
	})
}
