package node_test

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// What commit 033c351 wrote: a node n1 with --auto-tls, three event groups and eight
// accounts. Each has four profiles: "down" with three retries, "refusing" with three dead
// letters, "gone", which a 410 has disabled, and "pulled", with a transform and two events
// that passed the filter payload.price > 1. The first of those was polled.
const (
	secondFolder = "../released/testdata/033c351"
	secondCursor = "AgAAAAAAAAAYGPSWbHQ7Dcmgaq90uluXsEaQ3eM"
	secondSecret = "whsec_JkJe1lSu4pNLKUiRVxNOxRkIt0mhBP/SPje7OdQe6p2F"
)

// TestReleased_secondState: all state files open as they are, and their digests are
// those that the released build computed.
func TestReleased_secondState(t *testing.T) {
	t.Parallel()
	dir := releasedNode(t, secondFolder)
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(dir, datadir.ConfigFile)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close() }()
	index, sum, err := store.DigestAt(t.Context())
	if got := hex.EncodeToString(sum[:]); err != nil || index != 64 || got != "bc107af0527726ddd9330842b275262d0ad8db7559a8805dc98eb6cd720907c2" {
		t.Errorf("config: digest %s at %d, %v", got, index, err)
	}
	for file, want := range map[string]string{
		"outbox.db":   "1d7a3cd933df0e19e90733ec9aae7db8bb6db9c72c8dfc46551548f89e82781f at 144: 0 pending, 0 dead",
		"outbox-1.db": "fb455ca269a01c6e8b42891619ddb887aff9d650c21f1fb7e1d46ae9c015d4a7 at 236: 30 pending, 24 dead",
		"outbox-2.db": "89e714620f7eae7602fee0415134729ab36fbe2442024b0d19f800aad7e2cc19 at 175: 10 pending, 8 dead",
	} {
		box, err := outbox.Open(outbox.Options{Path: filepath.Join(dir, file)})
		if err != nil {
			t.Fatal(err)
		}
		index, sum, err := box.DigestAt(t.Context())
		if got := fmt.Sprintf("%x at %d: %d pending, %d dead", sum, index, box.Stats().Pending, box.Stats().DeadLetters); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", file, got, err, want)
		}
		if err := box.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestReleased_secondNode: a node starts on the released data directory and on the
// released backup, and goes on with them. It asks nothing of what the events' age decides.
func TestReleased_secondNode(t *testing.T) {
	t.Parallel()
	for _, from := range []string{"directory", "backup"} {
		t.Run(from, func(t *testing.T) {
			t.Parallel()
			cfg := config.Default()
			cfg.NodeID, cfg.DataDir, cfg.Bootstrap, cfg.AutoTLS, cfg.ShutdownDelay = "n1", releasedNode(t, secondFolder), true, true, 0
			cfg.APIAddr, cfg.PeerAddr = dispatchtest.ReserveAddress(t), dispatchtest.ReserveAddress(t)
			if from == "backup" {
				cfg.MasterKeyFile, cfg.DataDir = filepath.Join(cfg.DataDir, seal.RingFile), filepath.Join(t.TempDir(), "n1")
				got, err := datadir.Restore(backup.RestoreOptions{
					Backup: filepath.Join(secondFolder, "backup.belfry"), NodeID: "n1", DataDir: cfg.DataDir, PeerAddress: "127.0.0.1:1", MasterKeyFile: cfg.MasterKeyFile,
				})
				if err != nil || got.Owed != 40 || got.DeadLetters != 32 || got.Level != model.LevelTwo {
					t.Fatalf("restored %+v, %v", got, err)
				}
			}
			c := &nodetest.Cluster{TB: t, Log: &nodetest.SyncBuffer{}}
			n := c.Start(cfg)
			defer c.Stop(n)
			c.Eventually("the node is ready at the level of this build", func() bool {
				return c.Do(n, http.MethodGet, "/readyz", nil).Status == http.StatusOK && n.LevelInForce() == model.FeatureLevel
			})
			post := func(price int) string {
				return fmt.Sprintf(`{"channel":"SMS","event":"DELIVERY","applicationId":"pulled","payload":{"messageId":"new","price":%d}}`, price)
			}
			for _, step := range []struct {
				method, path string
				body         any
				want         string
			}{
				{http.MethodGet, "/events/1/profiles/down/signing-secret?reveal=true", nil, secondSecret},
				{http.MethodGet, "/subscriptions/1/profiles/gone", nil, `"enabled":false`},
				{http.MethodPost, "/cluster/1/join-tokens", nil, `"token"`},
				{http.MethodPost, "/events/1/events", post(1), `"deliveries":0`},
				{http.MethodPost, "/events/1/events", post(7), `"deliveries":1`},
				{http.MethodGet, "/events/1/profiles/pulled/poll?after=" + secondCursor, nil, `{"id":"new","cents":700}`},
				{http.MethodPost, "/events/1/profiles/pulled/confirm", `{"cursor":"` + secondCursor + `"}`, ""},
			} {
				a := c.Do(n, step.method, step.path, step.body, "Authorization", "App "+releasedKey)
				if a.Status/100 != 2 || !strings.Contains(string(a.Body), step.want) || strings.Contains(string(a.Body), "pulled-2") {
					t.Errorf("%s %s: %s, want %s", step.method, step.path, a, step.want)
				}
			}
		})
	}
}
