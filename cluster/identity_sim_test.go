package cluster_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/transport"
)

// onDisk runs a node on a data directory and gives it with its log. stop ends it.
func onDisk(t *testing.T, net *transport.Mem, id, host, dir string) (n *cluster.Node, log *sharedLog, stop func()) {
	t.Helper()
	log = &sharedLog{}
	n, err := cluster.Open(t.Context(), cluster.Options{
		NodeID: id, DataDir: dir, PeerListen: host + ":1", Network: net.Host(host), Bootstrap: true, FounderWait: time.Millisecond,
		Groups: []cluster.GroupSpec{{Name: "config", FSM: &ledger{}}}, Logger: hclog.New(&hclog.LoggerOptions{Output: log, Level: hclog.Error}),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	time.Sleep(3 * time.Second)
	return n, log, func() {
		t.Helper()
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("%s ended with %v", host, err)
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}
}

// A node that is not who its data directory says takes no part, and says why.
func TestIdentity(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net, dir := transport.NewMem(1), t.TempDir()
		original, duplicate := filepath.Join(dir, "original"), filepath.Join(dir, "copy")
		n, _, stop := onDisk(t, net, "web1", "a", original)
		if err := n.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		stop()
		if err := os.CopyFS(duplicate, os.DirFS(original)); err != nil {
			t.Fatal(err)
		}
		wants := func(n *cluster.Node, log *sharedLog, want string) {
			t.Helper()
			if err := n.Ready(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("readiness says %v", err)
			}
			if strings.Count(log.String(), want) != 1 {
				t.Errorf("the log says %s", log)
			}
			if _, _, err := n.Group("config").Propose(t.Context(), []byte("x")); err == nil {
				t.Error("it takes changes")
			}
		}

		n, log, stop := onDisk(t, net, "web2", "a", original)
		wants(n, log, "start it with --node-id web1")
		stop()

		n, _, stop = onDisk(t, net, "web1", "a", original)
		twin, log, stopTwin := onDisk(t, net, "web1", "b", duplicate)
		wants(twin, log, "another process is running as node web1 at a:1, on a copy of this data directory")
		if _, _, err := n.Group("config").Propose(t.Context(), []byte("x")); err != nil {
			t.Errorf("the original takes no changes: %v", err)
		}
		stopTwin()
		stop()
	})
}
