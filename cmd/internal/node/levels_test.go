package node

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/fsm/model"
)

// TestLevels: a cluster whose members all run this build is raised to its
// feature level, in both raft groups.
func TestLevels(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	c.eventually("every node has the level in both groups", func() bool {
		for _, n := range c.nodes {
			if n.levelInForce() != model.FeatureLevel || n.outboxes.Store(0).Level() != model.FeatureLevel {
				return false
			}
		}
		return true
	})
}

// A new cluster is at its level before the first key is made, which gets every
// scope.
func TestBootstrap_firstKeyHasEveryScope(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	id, _ := api.HashKey(testKey)
	k, err := c.nodes[0].store.Key(id)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(model.AllScopes(), k.Scopes); diff != "" {
		t.Errorf("scopes of the first key (-want +got):\n%s", diff)
	}
}
