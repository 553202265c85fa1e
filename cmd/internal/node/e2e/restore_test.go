package e2e

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/seal"
)

// TestRestore: a backup of a cluster becomes a new one with the same
// configuration and secrets, which takes changes, delivers, and is joined.
func TestRestore(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	old := c.Nodes[0]
	h := nodetest.NewHook(t)
	c.Subscribe(old, "SMS", "dlr", h.URL, "DELIVERY")
	security := c.Must(old, http.MethodGet, "/subscriptions/1/security/dlr-auth?reveal=true", nil).Body
	signing := c.SigningSecret(old, ofProfile)
	c.Must(old, http.MethodPost, ofAccount+"/rotate", fields{"secretKey": suppliedSecret})
	file := filepath.Join(t.TempDir(), "one.backup")
	if err := os.WriteFile(file, c.Must(old, http.MethodGet, "/cluster/1/backup?events=false", nil).Body, 0o600); err != nil {
		t.Fatal(err)
	}
	c.Must(old, http.MethodDelete, "/subscriptions/1/subscription/SMS/dlr", nil) // by mistake
	key, err := os.ReadFile(filepath.Join(old.Config.DataDir, seal.RingFile))
	if err != nil {
		t.Fatal(err)
	}
	c.Stop(old)

	cfg := old.Config
	cfg.NodeID, cfg.DataDir, cfg.APIAddr, cfg.PeerAddr = "m1", filepath.Join(t.TempDir(), "m1"), "127.0.0.1:0", dispatchtest.ReserveAddress(t)
	if err := os.Mkdir(cfg.DataDir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(cfg.DataDir, seal.RingFile), key, 0o600); err != nil {
		t.Fatal(err)
	}
	had, err := datadir.Restore(backup.RestoreOptions{Backup: file, NodeID: cfg.NodeID, DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr})
	if err != nil || had.ConfigIndex == 0 || had.EventsIndex > 0 {
		t.Fatalf("restored %+v, %v", had, err)
	}
	if _, err := datadir.Restore(backup.RestoreOptions{Backup: file, NodeID: cfg.NodeID, DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr}); err == nil || !strings.Contains(err.Error(), "is not empty") {
		t.Errorf("the second restore: %v", err)
	}
	n := c.Start(cfg)
	c.Nodes = append(c.Nodes, n)
	c.Eventually("the restored node is ready", func() bool { return c.Do(n, http.MethodGet, "/readyz", nil).Status == http.StatusOK })
	if _, made := n.BootstrapKey(); made {
		t.Error("a new admin key was made")
	}
	c.Must(n, http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil)
	if got := c.Must(n, http.MethodGet, "/subscriptions/1/security/dlr-auth?reveal=true", nil).Body; string(got) != string(security) {
		t.Errorf("the secret is\n%s\nwant\n%s", got, security)
	}
	if c.SigningSecret(n, ofProfile) != signing || c.SigningSecret(n, ofAccount).Reveal() != suppliedSecret {
		t.Error("a derived or a supplied signing secret has changed")
	}
	c.WaitBalanced(n, "m1")
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("after"))
	h.Next(t)
	for query, incomplete := range map[string]bool{"": false, "?from=2020-01-01T00:00:00Z": true} {
		if body := string(c.Must(n, http.MethodGet, "/events/1/events"+query, nil).Body); strings.Contains(body, `"reason":"RESTORED"`) != incomplete {
			t.Errorf("events%s: %s", query, body)
		}
	}

	second := config.Default()
	second.ShutdownDelay = 0
	second.NodeID, second.DataDir, second.APIAddr, second.PeerAddr = "m2", filepath.Join(t.TempDir(), "m2"), "127.0.0.1:0", "127.0.0.1:0"
	second.RequireHTTPS = cfg.RequireHTTPS
	second.Dev, second.AdminKey, second.Join = true, cfg.AdminKey, []string{n.PeerAddr()}
	c.Nodes = append(c.Nodes, c.Start(second))
	c.WaitVoters(2)
	c.Eventually("both have one state", func() bool {
		var d client.Digests
		err := json.Unmarshal(c.Must(n, http.MethodGet, "/cluster/1/digests", nil).Body, &d)
		return err == nil && len(d.Digests) == 2 && d.Digests[0].Index > had.ConfigIndex && d.Digests[0].SHA256 == d.Digests[1].SHA256 && d.Digests[0].SHA256 != ""
	})
	cfg.APIAddr = n.APIAddr()
	c.Stop(n)
	n = c.Start(cfg)
	c.Nodes[1] = n
	c.Eventually("it comes back", func() bool {
		return c.Do(n, http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil).Status == http.StatusOK
	})
}

// TestBackupEvents_node: what a cluster owed at the time of a backup is delivered by
// the one that is made of it.
func TestBackupEvents_node(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.DrainTimeout = 3 * time.Second })
	old := c.Nodes[0]
	url, release, bodies := nodetest.HeldHook(t)
	c.Subscribe(old, "SMS", "dlr", url, "DELIVERY")
	for _, id := range []string{"e0", "e1", "e2"} {
		c.Must(old, http.MethodPost, "/events/1/events", nodetest.SMSReport(id))
	}
	c.Must(old, http.MethodPost, "/events/1/events", []any{nodetest.SMSReport("e3"), nodetest.SMSReport("e4")}) // they share a request
	file := filepath.Join(t.TempDir(), "one.backup")
	if err := os.WriteFile(file, c.Must(old, http.MethodGet, "/cluster/1/backup", nil).Body, 0o600); err != nil {
		t.Fatal(err)
	}
	c.Stop(old)
	cfg := old.Config
	cfg.DataDir = filepath.Join(t.TempDir(), "n1")
	had, err := datadir.Restore(backup.RestoreOptions{Backup: file, NodeID: "n1", DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr})
	if err != nil || had.Owed != 5 {
		t.Fatalf("restored %+v, %v", had, err)
	}
	key, err := os.ReadFile(filepath.Join(old.Config.DataDir, seal.RingFile))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(cfg.DataDir, seal.RingFile), key, 0o600); err != nil {
		t.Fatal(err)
	}
	c.Nodes[0] = c.Start(cfg)
	close(release)
	nodetest.AwaitMessages(t, bodies, "e0", "e1", "e2", "e3", "e4")
}
