package cluster_test

import (
	"fmt"
	"testing"
	"testing/synctest"
)

// TestKeepEntries: a log is cut to what is asked for, followers that are there lose
// nothing, and one that was away gets a snapshot.
func TestKeepEntries(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		leader := s.WaitLeader("config")
		away := s.others(leader)[0]
		s.propose(leader, "config", "first")
		s.Crash(away)
		for i := range 200 {
			s.propose(leader, "config", fmt.Sprint(i))
		}
		g := s.config(leader)
		if err := g.KeepEntries(10); err != nil {
			t.Fatal(err)
		}
		if err := g.KeepEntries(10); err != nil { // nothing new to cut
			t.Fatal(err)
		}
		if err := g.KeepEntries(0); err != nil {
			t.Fatal(err)
		}
		s.Start(away)
		s.Wait("the node that was away has all entries", func() bool { return s.ledger(away).length() >= 201 })
		if s.ledger(away).restores() == 0 {
			t.Error("the node that was away found all entries in the log, which was to be cut")
		}
	})
}

// TestScrub: leader and follower cut their logs on an idle cluster, also right after a start.
// Nobody who is there needs a snapshot, and the node that was away gets one.
func TestScrub(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		leader := s.WaitLeader("config")
		away, follower := s.others(leader)[0], s.others(leader)[1]
		scrub := func(id string) {
			t.Helper()
			if err := s.config(id).Scrub(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
		}
		s.propose(leader, "config", "first")
		s.Crash(away)
		for i := range 200 { // more than a request has that is under way when the log is cut
			s.propose(follower, "config", fmt.Sprint(i))
		}
		scrub(leader)
		scrub(follower)
		scrub(follower)
		s.propose(leader, "config", "third")
		s.Start(away)
		s.Wait("the node that was away has all entries", func() bool { return s.ledger(away).length() == 202 })
		if s.ledger(away).restores() == 0 || s.ledger(follower).restores() != 0 {
			t.Errorf("snapshots: %d for the node that was away, %d for the other", s.ledger(away).restores(), s.ledger(follower).restores())
		}
		scrub(away)
		s.Crash(follower)
		s.Start(follower)
		s.propose(follower, "config", "fourth")
		scrub(follower)
	})
}
