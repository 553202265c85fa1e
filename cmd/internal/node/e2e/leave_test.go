package e2e

import (
	"io"
	"net/http"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

// A node that is told to stop says so, still serves, and has clients leave the
// connections that they keep.
func TestNode_servesWhileItLeaves(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.ShutdownDelay = time.Second })
	n := c.Nodes[0]
	keeping := &http.Transport{} // connections
	t.Cleanup(keeping.CloseIdleConnections)
	ask := func(path string) (status int, last bool) {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.APIAddr()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "App "+nodetest.AdminKey)
		resp, err := keeping.RoundTrip(req)
		if err != nil {
			return 0, false
		}
		defer func() { _ = resp.Body.Close() }()
		_, _ = io.Copy(io.Discard, resp.Body)
		return resp.StatusCode, resp.Close
	}
	if status, last := ask("/readyz"); status != http.StatusOK || last {
		t.Fatalf("before: %d, last answer %t", status, last)
	}
	stopped := make(chan struct{})
	begin := time.Now()
	go func() {
		defer close(stopped)
		c.Stop(n)
	}()
	c.Eventually("the node is not ready", func() bool { status, _ := ask("/readyz"); return status == http.StatusServiceUnavailable })
	for _, path := range []string{"/livez", "/subscriptions/1/profiles"} {
		if status, last := ask(path); status != http.StatusOK || !last {
			t.Errorf("%s while it leaves: %d, last answer %t", path, status, last)
		}
	}
	<-stopped
	if d := time.Since(begin); d < time.Second {
		t.Errorf("it left after %s", d)
	}
}
