package node

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"example.com/belfry/cluster"
	"example.com/belfry/config"
)

// A removed node stays out while the file of --rejoin-unless exists, and joins with its
// old directory when that is gone: also if it was removed while it was away.
//
//test:long
func TestRejoinUnless(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "member")
	c := newTestCluster(t, 3, func(cfg *config.Config) {
		if cfg.NodeID == "n3" {
			cfg.RejoinUnless = file
		}
	})
	subscribe(c, c.nodes[0], "SMS", "dlr", "http://127.0.0.1:9/", "DELIVERY")
	member := func() bool { _, err := os.Stat(file); return err == nil }
	remove := func() {
		c.eventually("the node is removed", func() bool {
			a := c.do(c.nodes[0], http.MethodDelete, "/cluster/1/nodes/n3", nil)
			return a.status/100 == 2 || a.status == http.StatusNotFound
		})
	}
	ends := func() {
		c.eventually("the removed node ends", func() bool {
			select {
			case err := <-c.nodes[2].Done():
				return errors.Is(err, cluster.ErrRemoved)
			default:
				return false
			}
		})
		c.stop(c.nodes[2])
	}
	newPlace := func() {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	back := func() {
		c.restart(2)
		c.waitVoters(3)
		c.must(c.nodes[2], http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil)
		c.eventually("the file exists", member)
	}
	c.eventually("the file exists", member)
	remove()
	ends()
	if err := c.refused(c.nodes[2].cfg); !errors.Is(err, cluster.ErrRemoved) {
		t.Fatalf("a start in the same place: %v", err)
	}
	newPlace()
	back()

	c.stop(c.nodes[2])
	remove()
	newPlace()
	c.nodes[2] = c.start(c.nodes[2].cfg)
	ends()
	back()
}
