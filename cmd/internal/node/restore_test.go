package node

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// TestRestore: a backup of a cluster becomes a new one with the same
// configuration and secrets, which takes changes, delivers, and is joined.
func TestRestore(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	old := c.nodes[0]
	h := newHook(t)
	subscribe(c, old, "SMS", "dlr", h.URL, "DELIVERY")
	security := c.must(old, http.MethodGet, "/subscriptions/1/security/dlr-auth?reveal=true", nil).body
	signing := c.signingSecret(old, ofProfile)
	c.must(old, http.MethodPost, ofAccount+"/rotate", fields{"secretKey": suppliedSecret})
	file := filepath.Join(t.TempDir(), "one.backup")
	if err := os.WriteFile(file, c.must(old, http.MethodGet, "/cluster/1/backup", nil).body, 0o600); err != nil {
		t.Fatal(err)
	}
	c.must(old, http.MethodDelete, "/subscriptions/1/subscription/SMS/dlr", nil) // by mistake
	key, err := os.ReadFile(filepath.Join(old.cfg.DataDir, datadir.MasterKeyFile))
	if err != nil {
		t.Fatal(err)
	}
	c.stop(old)

	cfg := old.cfg
	cfg.NodeID, cfg.DataDir, cfg.APIAddr, cfg.PeerAddr = "m1", filepath.Join(t.TempDir(), "m1"), "127.0.0.1:0", dispatchtest.ReserveAddress(t)
	if err := os.Mkdir(cfg.DataDir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(cfg.DataDir, datadir.MasterKeyFile), key, 0o600); err != nil {
		t.Fatal(err)
	}
	had, err := datadir.Restore(datadir.RestoreOptions{Backup: file, NodeID: cfg.NodeID, DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr})
	if err != nil || had.ConfigIndex == 0 || had.EventsIndex > 0 {
		t.Fatalf("restored %+v, %v", had, err)
	}
	if _, err := datadir.Restore(datadir.RestoreOptions{Backup: file, NodeID: cfg.NodeID, DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr}); err == nil || !strings.Contains(err.Error(), "is not empty") {
		t.Errorf("the second restore: %v", err)
	}
	n := c.start(cfg)
	c.nodes = append(c.nodes, n)
	c.eventually("the restored node is ready", func() bool { return c.do(n, http.MethodGet, "/readyz", nil).status == http.StatusOK })
	if _, made := n.BootstrapKey(); made {
		t.Error("a new admin key was made")
	}
	c.must(n, http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil)
	if got := c.must(n, http.MethodGet, "/subscriptions/1/security/dlr-auth?reveal=true", nil).body; string(got) != string(security) {
		t.Errorf("the secret is\n%s\nwant\n%s", got, security)
	}
	if c.signingSecret(n, ofProfile) != signing || c.signingSecret(n, ofAccount).Reveal() != suppliedSecret {
		t.Error("a derived or a supplied signing secret has changed")
	}
	c.waitBalanced(n, "m1")
	c.must(n, http.MethodPost, "/events/1/events", smsReport("after"))
	h.Next(t)
	for query, incomplete := range map[string]bool{"": false, "?from=2020-01-01T00:00:00Z": true} {
		if body := string(c.must(n, http.MethodGet, "/events/1/events"+query, nil).body); strings.Contains(body, `"reason":"RESTORED"`) != incomplete {
			t.Errorf("events%s: %s", query, body)
		}
	}

	second := config.Default()
	second.ShutdownDelay = 0
	second.NodeID, second.DataDir, second.APIAddr, second.PeerAddr = "m2", filepath.Join(t.TempDir(), "m2"), "127.0.0.1:0", "127.0.0.1:0"
	second.Dev, second.AdminKey, second.Join = true, cfg.AdminKey, []string{n.PeerAddr()}
	c.nodes = append(c.nodes, c.start(second))
	c.waitVoters(2)
	c.eventually("both have one state", func() bool {
		var d api.ClusterDigests
		err := json.Unmarshal(c.must(n, http.MethodGet, "/cluster/1/digests", nil).body, &d)
		return err == nil && len(d.Digests) == 2 && d.Digests[0].Index > had.ConfigIndex && d.Digests[0].SHA256 == d.Digests[1].SHA256 && d.Digests[0].SHA256 != ""
	})
	cfg.APIAddr = n.APIAddr()
	c.stop(n)
	n = c.start(cfg)
	c.nodes[1] = n
	c.eventually("it comes back", func() bool {
		return c.do(n, http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil).status == http.StatusOK
	})
}

// TestBackupEvents_node: what a cluster owed at the time of a backup is delivered by
// the one that is made of it.
func TestBackupEvents_node(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1, func(cfg *config.Config) { cfg.DrainTimeout = 3 * time.Second })
	old := c.nodes[0]
	url, release, bodies := heldHook(t)
	subscribe(c, old, "SMS", "dlr", url, "DELIVERY")
	for _, id := range []string{"e0", "e1", "e2"} {
		c.must(old, http.MethodPost, "/events/1/events", smsReport(id))
	}
	c.must(old, http.MethodPost, "/events/1/events", []any{smsReport("e3"), smsReport("e4")}) // they share a request
	file := filepath.Join(t.TempDir(), "one.backup")
	if err := os.WriteFile(file, c.must(old, http.MethodGet, "/cluster/1/backup?events=true", nil).body, 0o600); err != nil {
		t.Fatal(err)
	}
	c.stop(old)
	cfg := old.cfg
	cfg.DataDir = filepath.Join(t.TempDir(), "n1")
	had, err := datadir.Restore(datadir.RestoreOptions{Backup: file, NodeID: "n1", DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr})
	if err != nil || had.Owed != 5 {
		t.Fatalf("restored %+v, %v", had, err)
	}
	key, err := os.ReadFile(filepath.Join(old.cfg.DataDir, datadir.MasterKeyFile))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(cfg.DataDir, datadir.MasterKeyFile), key, 0o600); err != nil {
		t.Fatal(err)
	}
	c.nodes[0] = c.start(cfg)
	close(release)
	awaitMessages(t, bodies, "e0", "e1", "e2", "e3", "e4")
}
