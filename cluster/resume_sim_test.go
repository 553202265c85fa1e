package cluster_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// catchesUp requires that a follower has the leader's state within two seconds.
func catchesUp(s *sim, follower, leader string) {
	s.t.Helper()
	begin := time.Now()
	s.Wait("the leader's state", func() bool { return slices.Equal(s.ledger(follower).list(), s.ledger(leader).list()) })
	if took := time.Since(begin); took > 2*time.Second {
		s.t.Errorf("%s caught up after %v", follower, took)
	}
}

// INV cluster-log-after-snapshot: a follower's log lacks what it got in a snapshot. A
// leader with a longer log, whose entries the follower could not write, goes back into that gap.
func TestComeback_gapInTheLog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		s.Net.Latency(time.Millisecond, time.Millisecond)
		first := s.WaitLeader("config")
		second, sick := s.others(first)[0], s.others(first)[1]
		s.Crash(sick)
		for i := range 50 {
			s.propose(first, "config", fmt.Sprint(i))
		}
		if err := s.config(first).KeepEntries(1); err != nil {
			t.Fatal(err)
		}
		s.Start(sick)
		catchesUp(s, sick, first)
		if s.ledger(sick).restores() != 1 {
			t.Fatal("the follower got no snapshot")
		}
		s.leads(second, "config")
		s.propose(sick, "config", "behind the gap")

		s.Disk(sick).Fail(1)
		s.propose(second, "config", "rejected")
		time.Sleep(6 * time.Second) // with each rejection the leader goes back by one entry
		s.Crash(sick)
		s.Disk(sick).Fail(0)
		s.Start(sick)
		s.propose(second, "config", "repaired")
		catchesUp(s, sick, second)
	})
}

// A follower that needs a snapshot gets it at once, however long it was down.
func TestComeback_needsSnapshot(t *testing.T) {
	t.Parallel()
	for _, away := range []time.Duration{25 * time.Second, 30 * time.Second} { // raft would try every 10 s
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			s.Net.Latency(time.Millisecond, time.Millisecond)
			leader := s.WaitLeader("config")
			sick := s.others(leader)[0]
			s.Disk(sick).Fail(1)
			for i := range 5 {
				s.propose(leader, "config", fmt.Sprint(i))
			}
			if err := s.config(leader).KeepEntries(1); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second) // the leader begins to send snapshots
			s.Crash(sick)
			time.Sleep(away)
			s.Disk(sick).Fail(0)
			s.Start(sick)
			catchesUp(s, sick, leader)
			if s.ledger(sick).restores() != 1 {
				t.Error("the follower got no snapshot")
			}
		})
	}
}
