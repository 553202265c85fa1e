package e2e

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/outbox"
)

// TestRecover_eventIDs: event ids that are in files of their own are known to the
// recovered node, and the old files that are kept are complete.
func TestRecover_eventIDs(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n := c.Nodes[0]
	url, release, bodies := nodetest.HeldHook(t)
	close(release)
	c.Subscribe(n, "SMS", "dlr", url, "DELIVERY")
	for _, id := range []string{"a", "b", "c", "d"} {
		c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport(id))
		nodetest.AwaitMessages(t, bodies, id)
	}
	c.Eventually("all is delivered", func() bool { return c.Backlog(n).Pending == 0 })
	c.Stop(n)
	path := filepath.Join(n.Config.DataDir, datadir.OutboxFile)
	intoFiles(c, path)
	r := c.Recover(0)
	for _, id := range []string{"a", "b", "c", "d"} {
		want := `{"events":[{"eventId":"` + id + `","status":"DUPLICATE","deliveries":1}]}`
		if a := c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport(id)); string(a.Body) != want {
			t.Errorf("%s is answered %s", id, a)
		}
	}
	old, err := outbox.Open(outbox.Options{Path: filepath.Join(r.Kept, datadir.OutboxFile)})
	if err != nil {
		t.Fatalf("the old files: %v", err)
	}
	if err := old.Close(); err != nil {
		t.Error(err)
	}
}

// intoFiles has the outbox of a stopped node move settled event ids to files.
func intoFiles(c *nodetest.Cluster, path string) {
	t := c.TB
	t.Helper()
	s, err := outbox.Open(outbox.Options{Path: path, TableIDs: 1, FlushInterval: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	c.Eventually("there are files", func() bool {
		entries, err := os.ReadDir(outbox.FilesDir(path))
		return err == nil && len(entries) > 0
	})
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
