package cluster_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// down returns the members that a node takes for down.
func (s *sim) down(at string) (ids []string) {
	for _, m := range s.Node(at).Members() {
		if m.Down() {
			ids = append(ids, m.NodeID)
		}
	}
	return ids
}

// TestMembers_downAfterElection: a new leader has had no reports yet. Nobody takes a member for down
// because of that, and one that is down counts as such after a lease time.
func TestMembers_downAfterElection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		time.Sleep(2 * cluster.DefaultLeaseTTL)
		old := s.WaitLeader("config")
		if err := s.Node(old).TransferLeadership(t.Context(), "config"); err != nil {
			t.Fatal(err)
		}
		for end := time.Now().Add(2 * cluster.DefaultLeaseTTL); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			synctest.Wait()
			for _, at := range s.Running() {
				if ids := s.down(at); len(ids) > 0 {
					t.Fatalf("all run, and %s takes %v for down", at, ids)
				}
			}
		}
		old = s.WaitLeader("config")
		s.Crash(old)
		leader := s.WaitLeader("config")
		time.Sleep(cluster.DefaultLeaseTTL + cluster.DefaultHeartbeat)
		if ids := s.down(leader); !slices.Equal(ids, []string{old}) {
			t.Errorf("%s has crashed, and the leader takes %v for down", old, ids)
		}
		s.Close()
	})
}

// TestMembers_downWithoutList: a node that is cut off knows nothing about the others. It must not take
// them for down, or a removal would skip its check for copies and a new certificate would count as ready.
func TestMembers_downWithoutList(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		leader := s.WaitLeader("config")
		alone := s.others(leader)[0]
		time.Sleep(2 * cluster.DefaultLeaseTTL)
		s.Net.Isolate(alone, s.others(alone)...)
		for end := time.Now().Add(4 * cluster.DefaultLeaseTTL); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			if ids := s.down(alone); len(ids) > 0 {
				t.Fatalf("all run, and %s takes %v for down", alone, ids)
			}
		}
		if ids := s.down(leader); !slices.Equal(ids, []string{alone}) {
			t.Errorf("%s is cut off, and the leader takes %v for down", alone, ids)
		}
		s.Close()
	})
}
