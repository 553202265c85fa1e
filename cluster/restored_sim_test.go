package cluster_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// INV cluster-copy-expels-nobody. A node without a leader finds an unknown one at a member's
// address. Older builds have no identity.
func TestRemoval_byUnknownLeader(t *testing.T) {
	t.Parallel()
	original, restored := cluster.Identity{ID: "original"}, cluster.Identity{ID: "copy", RestoredAt: time.Unix(1, 0)}
	for name, tt := range map[string]struct {
		own, other cluster.Identity
		believed   bool
	}{
		"a copy":                    {original, restored, false},
		"an older build and a copy": {cluster.Identity{}, restored, false},
		"a copy on an older build":  {original, cluster.Identity{}, false},
		"a copy and its original":   {restored, original, false},
		"its own cluster":           {original, original, true},
		"its own restored cluster":  {restored, restored, true},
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
				if over, err := s.Over("n2"); over != tt.believed || over && !errors.Is(err, cluster.ErrRemoved) {
					t.Errorf("it has ended: %t, %v", over, err)
				}
				s.Close()
			})
		})
	}
}
