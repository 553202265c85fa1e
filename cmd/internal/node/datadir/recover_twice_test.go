package datadir

import (
	"testing"
	"time"

	"example.com/belfry/cluster/raftstore"
)

// Recoveries within one second keep their old files apart.
func TestRecover_twiceInASecond(t *testing.T) {
	t.Parallel()
	dir, now := pastOfNode(t, raftstore.LogBolt), time.Now()
	kept := map[string]bool{}
	for range 3 {
		r, err := Recover(t.Context(), RecoverOptions{NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1", Now: func() time.Time { return now }})
		if err != nil || kept[r.Kept] {
			t.Fatalf("after %v: %+v, %v", kept, r, err)
		}
		kept[r.Kept] = true
	}
}
