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
	"example.com/belfry/cluster/transport/memnet"
)

// onDisk runs a node on a data directory and gives it with its log. stop ends it.
func onDisk(t *testing.T, net *memnet.Network, id, host, dir string, join ...string) (n *cluster.Node, log *sharedLog, stop func()) {
	t.Helper()
	log = &sharedLog{}
	n, err := cluster.Open(t.Context(), cluster.Options{
		NodeID: id, DataDir: dir, PeerListen: host + ":1", Network: net.Host(host), Bootstrap: len(join) == 0, Join: join, FounderWait: time.Millisecond,
		Groups: []cluster.GroupSpec{{Name: "config", FSM: &ledger{}}}, Logger: hclog.New(&hclog.LoggerOptions{Output: log, Level: hclog.Info}),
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
		net, dir := memnet.New(1), t.TempDir()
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

// copyOfDir copies the data directory of a stopped node.
func copyOfDir(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return to
}

// INV cluster-disabled-is-silent: the members keep calling the original, also one that has the
// address of the copy in --join.
func TestIdentity_copyLeavesOriginalAlone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net, dir2, dir3 := memnet.New(1), t.TempDir(), t.TempDir()
		_, log1, stop1 := onDisk(t, net, "n1", "a", t.TempDir())
		defer stop1()
		_, _, stop2 := onDisk(t, net, "n2", "b", dir2, "a:1")
		_, _, stop3 := onDisk(t, net, "n3", "c", dir3, "a:1")
		stop2()
		duplicate := copyOfDir(t, dir2)
		original, log2, stop2 := onDisk(t, net, "n2", "b", dir2, "a:1")
		defer stop2()
		twin, twinLog, stopTwin := onDisk(t, net, "n2", "d", duplicate, "a:1")
		defer stopTwin()
		if err := twin.Superseded(t.Context()); err != nil {
			t.Error(err)
		}
		stop3()
		_, log3, stop3 := onDisk(t, net, "n3", "c", dir3, "a:1", "d:1")
		defer stop3()

		if err := twin.Ready(t.Context()); err == nil || !strings.Contains(err.Error(), "another process is running as node n2 at b:1") {
			t.Errorf("the readiness of the copy says %v", err)
		}
		if err := original.Ready(t.Context()); err != nil {
			t.Errorf("the original is not ready: %v", err)
		}
		for host, log := range map[string]*sharedLog{"a": log1, "b": log2, "c": log3, "d": twinLog} {
			for line := range strings.Lines(log.String()) {
				if strings.Contains(line, "found a node at another address") || strings.Contains(line, "was rolled back") {
					t.Errorf("host %s logs %s", host, line)
				}
			}
		}
	})
}

// A disabled process at a node's configured address is no reason to disable that node too.
func TestIdentity_disabledCopyIsNoDuplicate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net, atA := memnet.New(1), t.TempDir()
		_, _, stop := onDisk(t, net, "n1", "a", atA)
		stop()
		atB := copyOfDir(t, atA)
		_, _, stop = onDisk(t, net, "n1", "b", atB)
		stop()
		duplicate := copyOfDir(t, atB)
		_, _, stop = onDisk(t, net, "n1", "b", atB)
		twin, _, stopTwin := onDisk(t, net, "n1", "a", duplicate)
		defer stopTwin()
		stop()
		if err := twin.Ready(t.Context()); err == nil || !strings.Contains(err.Error(), "another process is running as node n1 at b:1") {
			t.Fatalf("the readiness of the copy says %v", err)
		}

		n, _, stop := onDisk(t, net, "n1", "c", atA)
		defer stop()
		if err := n.Ready(t.Context()); err != nil {
			t.Errorf("the only active process is not ready: %v", err)
		}
	})
}
