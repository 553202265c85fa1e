package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/raftstore"
)

// TestOpen_slowDisk: the first group runs, and times out, while a node still opens the second.
// It wins no election before Open has returned, and the node then joins in with all entries.
// The race detector sees whether Open shares state with it unguarded.
func TestOpen_slowDisk(t *testing.T) {
	t.Parallel()
	for name, down := range map[string][]string{"one restarts": {"n3"}, "two restart": {"n2", "n3"}, "all restart": {"n1", "n2", "n3"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var opening time.Duration
				s := newSim(t, 3, changed(func(o *cluster.Options) {
					open := o.Stores
					o.Stores = func(group string) (raftstore.Stores, error) {
						if group == "events" {
							time.Sleep(opening)
						}
						return open(group)
					}
				}))
				s.fill("n1", 0, 5)
				for _, id := range down {
					s.Crash(id)
				}
				opening = 10 * time.Second
				for _, id := range down {
					s.Start(id)
					if s.config(id).IsLeader() {
						t.Errorf("%s was elected before it had opened its groups", id)
					}
				}
				s.WaitVoters(3)
				s.has(5)
				s.Close()
			})
		})
	}
}
