package node_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/fsm/model"
)

// TestLevels: a cluster whose members all run this build is raised to its
// feature level, in both raft groups, before it is ready. The other tests rely on that.
func TestLevels(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	for _, n := range c.Nodes {
		config, events := n.LevelInForce(), n.Outboxes().Store(0).Level()
		if config != model.FeatureLevel || events != model.FeatureLevel {
			t.Errorf("%s is ready with the levels %d and %d, want %d", n.Config.NodeID, config, events, model.FeatureLevel)
		}
	}
}

// A new cluster is at its level before the first key is made, which gets every
// scope.
func TestBootstrap_firstKeyHasEveryScope(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	id, _ := api.HashKey(nodetest.AdminKey)
	k, err := c.Nodes[0].Store().Key(id)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(model.AllScopes(), k.Scopes); diff != "" {
		t.Errorf("scopes of the first key (-want +got):\n%s", diff)
	}
}
