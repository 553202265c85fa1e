package cluster_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// INV cluster-copy-expels-nobody. A node without a leader finds an unknown one at a member's
// address. Releases before 0.5 have no identity.
func TestRemoval_byUnknownLeader(t *testing.T) {
	t.Parallel()
	original, restored := cluster.Identity{ID: "original"}, cluster.Identity{ID: "copy", RestoredAt: time.Unix(1, 0)}
	for name, tt := range map[string]struct {
		own, other cluster.Identity
	}{
		"a copy":                            {original, restored},
		"an older build and a copy":         {cluster.Identity{}, restored},
		"a copy on an older build":          {original, cluster.Identity{}},
		"a copy and its original":           {restored, original},
		"a copy that an older build made":   {original, original},
		"such a copy of a restored cluster": {restored, restored},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				replaced := false
				s := newSim(t, 3, changed(func(o *cluster.Options) {
					id := tt.own
					if replaced && o.NodeID == "n3" {
						id, o.Bootstrap, o.Join = tt.other, true, nil
					}
					o.Identity = func() cluster.Identity { return id }
				}))
				for _, id := range s.Running() {
					s.Crash(id)
				}
				replaced = true
				s.Wipe("n3")
				s.Start("n3")
				s.WaitVoters(1)
				s.Start("n2")
				time.Sleep(20 * time.Second)
				if over, err := s.Over("n2"); over {
					t.Errorf("it has ended: %v", err)
				}
				s.Close()
			})
		})
	}
}

// INV cluster-removed-node-ends, although the leader has joined while the node was down.
func TestRemoval_byNewLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		s.leads("n1", "config")
		s.leads("n1", "events")
		s.Crash("n3")
		if err := s.Node("n1").RemoveNode(t.Context(), "n3"); err != nil {
			t.Fatal(err)
		}
		s.Add("n4")
		s.WaitVoters(3)
		s.leads("n4", "config")
		s.Start("n3")
		if err := s.Ended("n3"); !errors.Is(err, cluster.ErrRemoved) {
			t.Errorf("it ended with %v", err)
		}
		s.Close()
	})
}
