package nodetest

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// AdminKey is the admin key of every cluster under test.
const AdminKey = "test-admin-key-0123456789abcdef"

// Cluster is some nodes in this process, on real sockets and real disks.
type Cluster struct {
	Client *http.Client // makes the requests of Do; nil: HTTPClient
	TB     testing.TB
	Root   string
	Log    *SyncBuffer
	Nodes  []*Node
}

// Node is a member of a [Cluster].
type Node struct {
	*node.Node
	Config  config.Config
	Stopped bool
}

// NewCluster starts n nodes and returns when all of them are ready and live voters, at the feature
// level of this build. It stops them when the test ends, and prints their log if it has failed.
func NewCluster(tb testing.TB, n int, change ...func(*config.Config)) *Cluster {
	tb.Helper()
	c := &Cluster{TB: tb, Root: tb.TempDir(), Log: &SyncBuffer{}}
	tb.Cleanup(func() {
		failed, out := tb.Failed(), c.Log.String() // the lines of the stop would push out those of the failure
		for _, tn := range c.Nodes {
			c.Stop(tn)
		}
		if !failed {
			out = c.Log.String()
		}
		if tb.Failed() {
			if len(out) > 16<<10 {
				out = "…" + out[len(out)-16<<10:]
			}
			tb.Logf("log of the cluster:\n%s", out)
		}
	})
	for i := range n {
		cfg := config.Default()
		cfg.ShutdownDelay = 0
		cfg.NodeID = fmt.Sprintf("n%d", i+1)
		cfg.DataDir = filepath.Join(c.Root, cfg.NodeID)
		cfg.APIAddr, cfg.PeerAddr = dispatchtest.ReserveAddress(tb), dispatchtest.ReserveAddress(tb)
		cfg.Dev, cfg.RequireHTTPS = true, false // as --dev has it
		cfg.AdminKey = model.NewSecret(AdminKey)
		if i == 0 {
			cfg.Bootstrap = true
		} else {
			cfg.Join = []string{c.Nodes[0].PeerAddr()}
		}
		for _, f := range change {
			f(&cfg)
		}
		c.Nodes = append(c.Nodes, c.Start(cfg))
	}
	c.WaitVoters(n)
	return c
}

// Start starts a node. The caller adds it to c.Nodes, or stops it.
func (c *Cluster) Start(cfg config.Config, change ...func(*node.Node)) *Node {
	c.TB.Helper()
	nd, err := node.New(node.Options{
		Config:  cfg,
		Logger:  hclog.New(&hclog.LoggerOptions{Name: cfg.NodeID, Output: c.Log, Level: hclog.Debug}),
		Version: "test", FounderWait: time.Millisecond,
	})
	if err != nil {
		c.TB.Fatal(err)
	}
	for _, f := range change {
		f(nd)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := nd.Start(ctx); err != nil {
		c.TB.Fatalf("start %s: %v", cfg.NodeID, err)
	}
	// A restart must come back under the addresses that its peers know.
	cfg.APIAddr, cfg.PeerAddr = nd.APIAddr(), nd.PeerAddr()
	return &Node{Node: nd, Config: cfg}
}

// Stop stops a node, unless it is stopped already.
func (c *Cluster) Stop(tn *Node) {
	c.TB.Helper()
	if tn.Stopped {
		return
	}
	tn.Stopped = true
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := tn.Stop(ctx); err != nil {
		c.TB.Errorf("stop %s: %v", tn.Config.NodeID, err)
	}
}

// Restart stops node i and starts it again on the same data directory.
func (c *Cluster) Restart(i int) {
	c.TB.Helper()
	c.Stop(c.Nodes[i])
	c.Nodes[i] = c.Start(c.Nodes[i].Config)
	c.Eventually("the node is ready again", func() bool { return c.Do(c.Nodes[i], http.MethodGet, "/readyz", nil).Status == http.StatusOK })
}

// Recover makes a stopped node the only one of its cluster and starts it.
func (c *Cluster) Recover(i int) datadir.Recovered {
	c.TB.Helper()
	n := c.Nodes[i]
	r, err := datadir.Recover(c.TB.Context(), datadir.RecoverOptions{NodeID: n.Config.NodeID, DataDir: n.Config.DataDir, PeerAddress: n.Config.PeerAddr})
	if err != nil {
		c.TB.Fatal(err)
	}
	c.Nodes[i] = c.Start(n.Config)
	c.Eventually("the recovered node is ready", func() bool {
		return c.Do(c.Nodes[i], http.MethodGet, "/readyz", nil).Status == http.StatusOK
	})
	return r
}

// Eventually calls ok until it returns true, and fails the test after 30 s. It polls because the
// cluster has real sockets and clocks, and gives a test no signal to wait for.
func (c *Cluster) Eventually(what string, ok func() bool) {
	c.TB.Helper()
	deadline := time.After(30 * time.Second)
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for !ok() {
		select {
		case <-deadline:
			c.TB.Fatalf("not in 30 s: %s", what)
		case <-tick.C:
		}
	}
}

// SyncBuffer collects log lines of several goroutines.
type SyncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

// Write implements io.Writer.
func (b *SyncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

// String returns all that was written.
func (b *SyncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}
