package node

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/outbox"
)

// TestRecover_eventIDs: event ids that are in files of their own are known to the
// recovered node, and the old files that are kept are complete.
func TestRecover_eventIDs(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	n := c.nodes[0]
	url, release, bodies := heldHook(t)
	close(release)
	subscribe(c, n, "SMS", "dlr", url, "DELIVERY")
	for _, id := range []string{"a", "b", "c", "d"} {
		c.must(n, http.MethodPost, "/events/1/events", smsReport(id))
		awaitMessages(t, bodies, id)
	}
	c.eventually("all is delivered", func() bool { return c.backlog(n).Pending == 0 })
	c.stop(n)
	path := filepath.Join(n.cfg.DataDir, datadir.OutboxFile)
	intoFiles(c, path)
	r := c.recovered(0)
	for _, id := range []string{"a", "b", "c", "d"} {
		want := `{"events":[{"eventId":"` + id + `","status":"DUPLICATE","deliveries":1}]}`
		if a := c.must(c.nodes[0], http.MethodPost, "/events/1/events", smsReport(id)); string(a.body) != want {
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
func intoFiles(c *testCluster, path string) {
	t := c.tb
	t.Helper()
	s, err := outbox.Open(outbox.Options{Path: path, TableIDs: 1, FlushInterval: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	c.eventually("there are files", func() bool {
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
