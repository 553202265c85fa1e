//go:build chaos

package chaos

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/fsm/model"
)

// adminKey is the first key of the clusters under test.
const adminKey = "chaos-admin-key-0123456789abcdef"

// belfry is built when the first test needs it.
var belfry process.Builder

func TestMain(m *testing.M) {
	m.Run() // its code becomes the exit code
	if err := belfry.Close(); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
}

// cluster is three processes with nothing between them, as what is measured here
// are the nodes themselves.
type cluster struct {
	*process.Cluster
	tb    testing.TB
	nodes []*process.Node
	http  *http.Client
}

func newCluster(tb testing.TB, flags ...string) *cluster {
	tb.Helper()
	return openCluster(tb, process.Options{Flags: flags, Direct: true})
}

// openCluster completes the options. Without a binary, it builds one.
func openCluster(tb testing.TB, o process.Options) *cluster {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if o.Binary == "" {
		var err error
		if o.Binary, err = belfry.Path(ctx); err != nil {
			tb.Fatal(err)
		}
	}
	o.Dir, o.Nodes, o.AdminKey = tb.TempDir(), cmp.Or(o.Nodes, 3), adminKey
	c, err := process.Open(ctx, o)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := c.Close(); err != nil {
			tb.Error(err)
		}
		for _, n := range c.Nodes() {
			if tb.Failed() {
				tb.Logf("the end of the log of %s:\n%s", n.ID(), n.LogFrom(n.LogSize()-8<<10))
			}
		}
	})
	return &cluster{Cluster: c, tb: tb, nodes: c.Nodes(), http: &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{}}}
}

// restart starts a node that was killed and waits until the cluster is whole.
func (c *cluster) restart(ctx context.Context, n *process.Node) {
	c.tb.Helper()
	err := n.Start()
	if err == nil {
		_, err = c.Converge(ctx)
	}
	if err != nil {
		c.tb.Fatal(err)
	}
}

// call makes one request to one node as the administrator.
func (c *cluster) call(ctx context.Context, method string, n *process.Node, path string, in, out any) error {
	return c.as(ctx, adminKey, method, n, path, in, out)
}

// as is call with another key.
func (c *cluster) as(ctx context.Context, key, method string, n *process.Node, path string, in, out any) error {
	cl, err := client.New(client.Options{BaseURLs: []string{n.URL()}, Key: model.NewSecret(key), HTTPClient: c.http})
	if err != nil {
		return err
	}
	return cl.Do(ctx, method, path, in, out)
}
