package cluster_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// TestMembers_downAfterElection: a new leader has had no reports yet. Nobody takes a member for down
// because of that, and one that is down counts as such after a lease time.
func TestMembers_downAfterElection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		down := func(at string) (ids []string) {
			for _, m := range s.Node(at).Members() {
				if m.Down() {
					ids = append(ids, m.NodeID)
				}
			}
			return ids
		}
		time.Sleep(2 * cluster.DefaultLeaseTTL)
		old := s.WaitLeader("config")
		if err := s.Node(old).TransferLeadership(t.Context(), "config"); err != nil {
			t.Fatal(err)
		}
		for end := time.Now().Add(2 * cluster.DefaultLeaseTTL); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			synctest.Wait()
			for _, at := range s.Running() {
				if ids := down(at); len(ids) > 0 {
					t.Fatalf("all run, and %s takes %v for down", at, ids)
				}
			}
		}
		old = s.WaitLeader("config")
		s.Crash(old)
		leader := s.WaitLeader("config")
		time.Sleep(cluster.DefaultLeaseTTL + cluster.DefaultHeartbeat)
		if ids := down(leader); !slices.Equal(ids, []string{old}) {
			t.Errorf("%s has crashed, and the leader takes %v for down", old, ids)
		}
		s.Close()
	})
}
