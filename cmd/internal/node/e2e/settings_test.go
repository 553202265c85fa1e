package e2e

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

func TestCluster_comparesSettings(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 2, func(cfg *config.Config) {
		if cfg.Bootstrap {
			cfg.EgressAllow = []string{"10.1.0.0/16"}
		}
	})
	c.Eventually("health names the setting on both nodes", func() bool {
		health := string(c.Do(c.Nodes[0], http.MethodGet, "/cluster/1/health", nil).Body)
		return strings.Contains(health, "those of n1 (--egress-allow)") && strings.Contains(health, "those of n2 (--egress-allow)")
	})
	if !strings.Contains(c.Log.String(), `setting=--egress-allow value="" peer=n1 peer_value=10.1.0.0/16`) {
		t.Error("the joining node has not logged the difference")
	}
}
