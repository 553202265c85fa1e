package node_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

// A removed node stays out while the file of --rejoin-unless exists, and joins with its
// old directory when that is gone: also if it was removed while it was away.
//
//test:long
func TestRejoinUnless(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "member")
	c := nodetest.NewCluster(t, 3, func(cfg *config.Config) {
		if cfg.NodeID == "n3" {
			cfg.RejoinUnless = file
		}
	})
	c.Subscribe(c.Nodes[0], "SMS", "dlr", "http://127.0.0.1:9/", "DELIVERY")
	member := func() bool { _, err := os.Stat(file); return err == nil }
	remove := func() {
		c.Eventually("the node is removed", func() bool {
			a := c.Do(c.Nodes[0], http.MethodDelete, "/cluster/1/nodes/n3", nil)
			return a.Status/100 == 2 || a.Status == http.StatusNotFound
		})
	}
	ends := func() {
		c.Eventually("the removed node ends", func() bool {
			select {
			case err := <-c.Nodes[2].Done():
				return errors.Is(err, cluster.ErrRemoved)
			default:
				return false
			}
		})
		c.Stop(c.Nodes[2])
	}
	newPlace := func() {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	back := func() {
		c.Restart(2)
		c.WaitVoters(3)
		c.Must(c.Nodes[2], http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil)
		c.Eventually("the file exists", member)
	}
	c.Eventually("the file exists", member)
	remove()
	ends()
	if err := startRefused(c, c.Nodes[2].Config); !errors.Is(err, cluster.ErrRemoved) {
		t.Fatalf("a start in the same place: %v", err)
	}
	newPlace()
	back()

	c.Stop(c.Nodes[2])
	remove()
	newPlace()
	c.Nodes[2] = c.Start(c.Nodes[2].Config)
	ends()
	back()
}
