package fleet

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/config"
)

// trio is a cluster of n1, n2 and n3 with one log. A node that was not started does not answer.
type trio struct {
	mu    sync.Mutex
	nodes map[string]*Drift
	log   strings.Builder
}

func (c *trio) Call(ctx context.Context, nodeID, methodSettings string, body []byte) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes[nodeID] == nil {
		return nil, errors.New("connection refused")
	}
	return c.nodes[nodeID].Handlers()[methodSettings](ctx, "", body)
}

// start starts a node, or starts it again with other settings.
func (c *trio) start(t *testing.T, id string, settings ...config.SharedSetting) *Drift {
	t.Helper()
	w := NewDrift(DriftOptions{
		NodeID: id, Settings: settings, Caller: c, Registerer: prometheus.NewRegistry(),
		Logger: hclog.New(&hclog.LoggerOptions{Name: id, Output: &c.log, Mutex: &c.mu}),
		Peers: func() []string {
			return slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(peer string) bool { return peer == id })
		},
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[id] = w
	go func() { _ = w.Run(t.Context()) }()
	return w
}

func (c *trio) lines(text string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Count(c.log.String(), text)
}

// wantWarning lets every node read its settings and compare them. An empty text means no warning.
func wantWarning(t *testing.T, w *Drift, text string) {
	t.Helper()
	time.Sleep(2 * driftInterval) // in virtual time
	synctest.Wait()
	if err := w.Check(t.Context()); (err != nil) != (text != "") || err != nil && !strings.Contains(err.Error(), text) {
		t.Errorf("%s warns %v, want %q", w.o.NodeID, err, text)
	}
}

func TestDrift(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &trio{nodes: map[string]*Drift{}}
		allow, lease := config.SharedSetting{Flag: "egress-allow", Value: "10.1.0.0/16"}, config.SharedSetting{Flag: "lease-ttl", Value: "1s"}
		n1 := c.start(t, "n1", allow, lease)
		differs := func(flag string) bool { return testutil.ToFloat64(n1.differs.WithLabelValues(flag)) == 1 }
		n2 := c.start(t, "n2", allow, lease, config.SharedSetting{Flag: "of-a-later-release", Value: "true"})
		wantWarning(t, n1, "")
		wantWarning(t, n2, "")

		n3 := c.start(t, "n3", config.SharedSetting{Flag: allow.Flag}, lease)
		wantWarning(t, n1, "those of n3 (--egress-allow):")
		wantWarning(t, n3, "those of n1 (--egress-allow) and n2 (--egress-allow):")
		if !differs(allow.Flag) || differs(lease.Flag) {
			t.Error("the metric does not name the one setting that differs")
		}
		if n := c.lines(`setting=--egress-allow value="" peer=n1 peer_value=10.1.0.0/16`); n != 1 {
			t.Errorf("the new node has logged the difference %d times", n)
		}
		if err := n3.Check(t.Context()); err != nil && strings.Contains(err.Error(), allow.Value) {
			t.Errorf("the public warning has a value: %v", err)
		}

		c.start(t, "n3", allow, lease)
		wantWarning(t, n1, "")
		if differs(allow.Flag) || c.lines("n1: the settings agree again") != 1 {
			t.Error("the metric or the log has missed the correction")
		}
	})
}

func TestDrift_files(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, dir := &trio{nodes: map[string]*Drift{}}, t.TempDir()
		write := func(name, content string) config.SharedSetting {
			path := filepath.Join(dir, name)
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			return config.SharedSetting{Flag: "webhook-ca", Value: path, File: true}
		}
		n1 := c.start(t, "n1", write("here.pem", "one"))
		c.start(t, "n2", write("there.pem", "one"))
		wantWarning(t, n1, "")
		changed := write("there.pem", "two")
		wantWarning(t, n1, "of n2 (--webhook-ca):")
		if err := os.Remove(changed.Value); err != nil {
			t.Fatal(err)
		}
		c.start(t, "n3", config.SharedSetting{Flag: "webhook-ca", File: true})
		wantWarning(t, n1, "of n3 (--webhook-ca):")
	})
}

// A file that hangs delays neither the comparison nor the end.
func TestDrift_hangingFile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &trio{nodes: map[string]*Drift{}}
		c.start(t, "n2", config.SharedSetting{Flag: "lease-ttl", Value: "1s"})
		w := NewDrift(DriftOptions{
			Settings: []config.SharedSetting{{Flag: "lease-ttl"}, {Flag: "webhook-ca", Value: "ca.pem", File: true}},
			Caller:   c, Peers: func() []string { return []string{"n2"} }, Registerer: prometheus.NewRegistry(), Logger: hclog.NewNullLogger(),
		})
		w.checksum = func(string) ([]byte, bool) { <-t.Context().Done(); return nil, false }
		ctx, cancel := context.WithTimeout(t.Context(), driftInterval/2)
		defer cancel()
		if err := w.Run(ctx); err != nil {
			t.Fatal(err)
		}
		wantWarning(t, w, "of n2 (--lease-ttl):")
	})
}
