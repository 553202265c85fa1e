package cluster_test

import (
	"testing"
	"testing/synctest"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/model"
)

// TestCommonLevel: the level that all members have counts, and a build that
// lacks the one in force is not taken in.
func TestCommonLevel(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ others, want uint64 }{
		"all have it":         {2, 2},
		"one is an older one": {1, 1},
		"one reports none":    {0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3, changed(func(o *cluster.Options) {
					o.Level = 2
					if o.NodeID == "n3" {
						o.Level = c.others
					}
				}))
				s.WaitVoters(3)
				s.leads("n1", "config")
				s.Wait("n1 has heard from all", func() bool { return s.Node("n1").CommonLevel() == c.want })
				s.Close()
			})
		})
	}
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3, changed(func(o *cluster.Options) { o.Level, o.InForce = 2, func() uint64 { return 2 } }))
		s.WaitVoters(3)
		o := cluster.Options{NodeID: "x", PeerListen: "x:1", APIAddress: "ab", Incarnation: "ff", Join: []string{"n3:1", "n1:1"}, Level: 1}
		if err := s.stranger(o); model.CodeOf(err) != model.CodeInvalid {
			t.Errorf("an older build was taken in: %v", err)
		}
		s.Close()
	})
}
