package cluster_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// awaitReady returns in the millisecond in which a node is ready.
func (s *sim) awaitReady(id string) {
	s.t.Helper()
	for begin := time.Now(); s.Node(id).Ready(s.t.Context()) != nil; time.Sleep(time.Millisecond) {
		if time.Since(begin) > time.Minute {
			s.t.Fatalf("%s is not ready: %v", id, s.Node(id).Ready(s.t.Context()))
		}
	}
}

// TestReady_survivesTheFounder: INV cluster-ready-is-seated. Once the third node is ready, the
// first may be lost, also when the second gets its entries late.
func TestReady_survivesTheFounder(t *testing.T) {
	t.Parallel()
	for _, late := range []time.Duration{0, 100 * time.Millisecond} {
		t.Run(fmt.Sprint(late), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 2)
				s.Net.Delay("n1", "n2", late, 0)
				s.Add("n3")
				s.awaitReady("n3")
				s.Crash("n1")
				for _, group := range []string{"config", "events"} {
					s.WaitLeader(group)
					s.propose("n2", group, "without n1")
				}
				s.Close()
			})
		})
	}
}

// TestReady_addedGroups: a node that joins is ready when it votes in the added groups too, and
// the others stay ready while groups are added.
func TestReady_addedGroups(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newGrowingSim(t)
		for i := range 2 {
			s.addGroup("n1", i)
			for _, id := range s.Running() {
				if err := s.Node(id).Ready(t.Context()); err != nil {
					t.Errorf("%s after group %d was added: %v", id, i, err)
				}
			}
		}
		s.Add("n4")
		s.awaitReady("n4")
		for _, id := range s.Running() {
			for _, group := range []string{"config", addedName(0), addedName(1)} {
				if !s.Node(id).Group(group).VotesForTest("n4") {
					t.Errorf("n4 is ready, and has no vote in %s according to %s", group, id)
				}
			}
		}
		s.Close()
	})
}

// TestReady_waitsForNoDeadNode: a member that is down keeps no node from becoming ready;
// one that is up and silent towards it does, and is named.
func TestReady_waitsForNoDeadNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		s.leads("n1", "config")
		s.leads("n1", "events")
		s.Crash("n5")
		s.Net.Isolate("n6", "n3")
		s.Add("n6")
		s.Wait("n6 waits for n3", func() bool {
			err := s.Node("n6").Ready(t.Context())
			if err == nil {
				t.Fatal("n6 is ready without n3")
			}
			return strings.Contains(err.Error(), "node n3 has not confirmed")
		})
		s.Net.Heal()
		s.awaitReady("n6")
		s.Close()
	})
}

// TestReady_movesInTurn: INV cluster-ready-is-seated. Each node may move the moment the one before
// is ready at its new address: the others have that on their disks by then, and not only from reports.
func TestReady_movesInTurn(t *testing.T) {
	t.Parallel()
	for _, order := range [][]string{{"n2", "n3", "n1"}, {"n2", "n1", "n3"}, {"n1", "n2", "n3"}} {
		t.Run(strings.Join(order, " "), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				moved := map[string]string{}
				s := newSim(t, 3, changed(func(o *cluster.Options) { o.PeerListen = cmp.Or(moved[o.NodeID], o.PeerListen) }))
				for _, id := range order {
					s.Crash(id)
					moved[id] = id + ":7"
					s.Start(id)
					s.awaitReady(id)
					for _, at := range s.Running() {
						if got := s.config(at).AddressForTest(id); got != moved[id] {
							t.Errorf("%s is ready at %s, and %s would dial %s after a start", id, moved[id], at, got)
						}
					}
				}
				s.WaitVoters(3)
				s.Close()
			})
		})
	}
}

// TestReady_removedWhileDown: a node that was removed while it was down is never ready, though
// raft may send it heartbeats for a moment after the removal.
func TestReady_removedWhileDown(t *testing.T) {
	t.Parallel()
	for down := time.Second; down < 5*time.Second; down += 500 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			s.leads("n1", "config")
			s.leads("n1", "events")
			s.Crash("n3")
			time.Sleep(down) // the leader's pauses between attempts grow
			if err := s.Node("n1").RemoveNode(t.Context(), "n3"); err != nil {
				t.Fatal(err)
			}
			s.Start("n3")
			s.Wait("n3 ends", func() bool {
				if s.Node("n3").Ready(t.Context()) == nil {
					t.Fatalf("n3 is ready after it was down for %s and removed", down)
				}
				over, _ := s.Over("n3")
				return over
			})
			s.Close()
		})
	}
}
