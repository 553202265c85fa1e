package node_test

import (
	"archive/tar"
	"compress/gzip"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// What commit c3ac03b wrote: a --dev node n1 whose webhooks took the events
// healthy-1 to 3, were down for down-1 to 3 and refused refusing-1 to 3.
const (
	releasedFolder = "../released/testdata/c3ac03b"
	releasedKey    = "choose-a-long-key-0123"
	// What it said of its state, at these indexes.
	releasedConfig, releasedConfigIndex = "966c681c2e1c7039450112d35a7c77052f8695008854541c76051c7123628b64", 31
	releasedEvents, releasedEventsIndex = "4ceccfeeed5281efa92fc6f4eb5c9ab6df12fb28e45040ab966305875cf4d416", 78
)

// releasedNode unpacks the data directory.
func releasedNode(tb testing.TB, folder string) string {
	tb.Helper()
	f, err := os.Open(filepath.Join(folder, "node.tar.gz"))
	if err != nil {
		tb.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	z, err := gzip.NewReader(f)
	if err != nil {
		tb.Fatal(err)
	}
	root := tb.TempDir()
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return filepath.Join(root, "n1")
		} else if err != nil {
			tb.Fatal(err)
		}
		path := filepath.Join(root, h.Name)
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, 0o700)
		} else {
			err = unpack(path, r)
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
}

func unpack(path string, r io.Reader) (err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	_, err = io.Copy(f, r)
	return err
}

// TestReleased_state: both state files open as they are, and their digests are
// those that the released build computed.
func TestReleased_state(t *testing.T) {
	t.Parallel()
	dir := releasedNode(t, releasedFolder)
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(dir, "config.db")})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close() }()
	index, sum, err := store.DigestAt(t.Context())
	if got := hex.EncodeToString(sum[:]); err != nil || index != releasedConfigIndex || got != releasedConfig {
		t.Errorf("config: digest %s at %d, %v", got, index, err)
	}
	box, err := outbox.Open(outbox.Options{Path: filepath.Join(dir, "outbox.db")})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = box.Close() }()
	index, sum, err = box.DigestAt(t.Context())
	if got := hex.EncodeToString(sum[:]); err != nil || index != releasedEventsIndex || got != releasedEvents {
		t.Errorf("events: digest %s at %d, %v", got, index, err)
	}
	dead, err := box.DeadLetters(model.DefaultAccount, event.DeadFilter{}, time.Time{}, 10)
	if err != nil || len(dead.DeadLetters) != 3 || box.Stats().Pending != 3 {
		t.Errorf("%d dead letters, %+v, %v", len(dead.DeadLetters), box.Stats(), err)
	}
}

// TestReleased_node: a node starts on the released data directory, opens its
// secrets, and has what is pending with its attempts.
func TestReleased_node(t *testing.T) {
	t.Parallel()
	dir := releasedNode(t, releasedFolder)
	cfg := config.Default()
	cfg.RequireHTTPS = false // as --dev has it
	cfg.NodeID, cfg.DataDir, cfg.Dev, cfg.Bootstrap = "n1", dir, true, true
	cfg.APIAddr, cfg.PeerAddr = dispatchtest.ReserveAddress(t), dispatchtest.ReserveAddress(t)
	c := &nodetest.Cluster{TB: t, Log: &nodetest.SyncBuffer{}}
	// The history must not expire, even when it is older than the setting can be.
	written := time.Date(2026, time.December, 18, 0, 0, 0, 0, time.UTC)
	n := c.Start(cfg, func(n *node.Node) { n.Settings().AttemptLogAge += time.Since(written) })
	defer c.Stop(n)
	admin := []string{"Authorization", "App " + releasedKey}
	c.Eventually("the node is ready", func() bool { return c.Do(n, http.MethodGet, "/readyz", nil).Status == http.StatusOK })

	var page struct {
		Results []struct{ SubscriptionID string }
	}
	a := c.Do(n, http.MethodGet, "/subscriptions/1/subscription/SMS", nil, admin...)
	if err := json.Unmarshal(a.Body, &page); err != nil || len(page.Results) != 3 {
		t.Fatalf("subscriptions: %s", a)
	}
	if a := c.Do(n, http.MethodGet, "/subscriptions/1/security/signing?reveal=true", nil, admin...); !strings.Contains(string(a.Body), "my secret") {
		t.Errorf("the secret: %s", a)
	}
	var rec event.Record
	a = c.Do(n, http.MethodGet, "/events/1/events/down-2", nil, admin...)
	if err := json.Unmarshal(a.Body, &rec); err != nil || len(rec.Deliveries) != 1 || len(rec.Deliveries[0].Attempts) == 0 {
		t.Fatalf("a pending event: %s", a)
	}
	if first := rec.Deliveries[0].Attempts[0]; !first.At.Truncate(24 * time.Hour).Equal(written) {
		t.Errorf("its first attempt is not the released build's: %s", a)
	}
}

// TestReleased_backup: a backup of the released build is restored.
func TestReleased_backup(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "n1")
	c, err := datadir.Restore(backup.RestoreOptions{
		Backup: filepath.Join(releasedFolder, "backup.belfry"), NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1",
	})
	if err != nil || c.ConfigIndex == 0 || c.EventsIndex > 0 {
		t.Fatalf("restored %+v, %v", c, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == "raft" }) {
		t.Errorf("%v, %v", entries, err)
	}
}
