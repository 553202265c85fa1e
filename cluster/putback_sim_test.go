package cluster_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/transport"
)

// A process manager restarts a node that has ended with ErrPutBack. With each start its term and its
// generation rise, until they no longer look older than what the others know.
func TestPutBack_restarted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net, dir := transport.NewMem(1), t.TempDir()
		_, _, stop := onDisk(t, net, "n1", "a", dir)
		stop()
		old := copyOfDir(t, dir)
		_, _, stop = onDisk(t, net, "n1", "a", dir)
		_, _, stop2 := onDisk(t, net, "n2", "b", t.TempDir(), "a:1")
		defer stop2() // which fails if n2 has ended
		stop()

		for i := range 5 {
			n, err := cluster.Open(t.Context(), cluster.Options{
				NodeID: "n1", DataDir: old, PeerListen: "a:1", Network: net.Host("a"), Bootstrap: true,
				Groups: []cluster.GroupSpec{{Name: "config", FSM: &ledger{}}},
			})
			if err == nil {
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
				err = errors.Join(n.Run(ctx), n.Close())
				cancel()
			}
			if !errors.Is(err, cluster.ErrPutBack) {
				t.Errorf("start %d ended with %v", i+1, err)
			}
		}
	})
}
