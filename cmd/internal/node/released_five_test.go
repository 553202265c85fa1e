package node_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/cmd/internal/signature"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// What commit 2dd4715c wrote: a --dev node n1 that was backed up, and then killed, while four clients
// posted to the account acme. Most of their events are only in the raft log.
//   - Client W posted the events load-W-0, load-W-1 and so on. They wait in the paused profile "load",
//     which has a secret header and HMAC authentication.
//   - The paused profile "failed" has the dead letters failed-1 and failed-2.
//   - The user ana has a password of twelve characters, and the key "backend" has a creator.
const (
	fifthFolder = "../released/testdata/2dd4715c"
	fifthSecret = "whsec_sP5gNFbtUvhcTyCPcYRu2uw00dGlwFwAMfE6DA0V+gdZ" // of the profile "load"
)

// fifthTime is a little before the node was started.
func fifthTime() time.Time { return time.Date(2027, 1, 5, 21, 15, 0, 0, time.UTC) }

// TestReleased_fifthState reads the files without a node, which would remove what has expired since.
func TestReleased_fifthState(t *testing.T) {
	t.Parallel()
	store, box := releasedState(t, releasedNode(t, fifthFolder),
		"2d0d3443f568c7c0748e49005659a7a4142c5cba181c10b885ae93642642d67b at 19", "8449d3ef4f2aada613bd483e4b0b39cd12116bcfa3aad593dd15e542ebd17881 at 166")
	account, err := store.Account("acme")
	if err != nil {
		t.Fatal(err)
	}
	if n, err := box.CountDead(account.EventName(), event.DeadFilter{}, nil); err != nil || n != 2 || box.Stats().Pending != 109 {
		t.Errorf("%d dead letters, %+v, %v", n, box.Stats(), err)
	}
}

// TestReleased_fifthNode: a node goes on with the released data directory and with the backup, and
// delivers every event that had got 202 by then.
func TestReleased_fifthNode(t *testing.T) {
	t.Parallel()
	for from, accepted := range map[string][]int{"directory": {63, 63, 63, 60}, "backup": {13, 12, 12, 11}} {
		t.Run(from, func(t *testing.T) {
			t.Parallel()
			cfg := releasedSettings(t, fifthFolder)
			cfg.DeadLetterAge = 365 * 24 * time.Hour // as in the released node; it is the limit
			if from == "backup" {
				cfg.MasterKeyFile, cfg.DataDir = filepath.Join(cfg.DataDir, seal.RingFile), filepath.Join(t.TempDir(), "n1")
				got, err := datadir.Restore(backup.RestoreOptions{
					Backup: filepath.Join(fifthFolder, "backup.belfry"), NodeID: "n1", DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr, MasterKeyFile: cfg.MasterKeyFile,
				})
				if err != nil || got.Owed != 109 || got.Level != model.LevelFive {
					t.Fatalf("restored %+v, %v", got, err)
				}
			}
			c := &nodetest.Cluster{TB: t, Log: &nodetest.SyncBuffer{}, Root: cfg.DataDir}
			n := c.Start(cfg)
			defer c.Stop(n)
			awaitLevel(c, n)

			hook := nodetest.NewHook(t)
			change := fields{"paused": false, "webhook": fields{"notifyUrl": hook.URL}}
			if a, _ := c.Served(n, http.MethodPut, "/subscriptions/1/profiles/load", change, "Belfry-Account", "acme"); a.Status != http.StatusOK {
				t.Fatalf("resume: %s", a)
			}
			for client, count := range accepted {
				for i := range count {
					id := fmt.Appendf(nil, `"load-%d-%d"`, client, i)
					c.Eventually(string(id)+" arrives", func() bool {
						return slices.ContainsFunc(hook.Arrivals(), func(a dispatchtest.Arrival) bool { return bytes.Contains(a.Body, id) })
					})
				}
			}
			got := hook.Arrivals()[0]
			for _, secret := range []string{fifthSecret, "an HMAC key"} {
				if err := signature.Standard(got.Header, model.NewSecret(secret), got.Body, time.Now()); err != nil {
					t.Errorf("%s: %v", secret, err)
				}
			}
			if header := got.Header.Get("X-Api-Key"); header != "a secret header" {
				t.Errorf("the secret header is %q", header)
			}

			wanted := map[string]string{"/accounts/1/accounts/acme/keys": `"createdBy":"key:`, "/catalogue/1/defaults": `"disableAfterDays":7`}
			if time.Since(fifthTime()) < cfg.DeadLetterAge {
				wanted["/events/1/dead-letters?accountId=acme"] = `"eventId":"failed-2"`
			}
			for path, want := range wanted {
				if a := c.Must(n, http.MethodGet, path, nil); !strings.Contains(string(a.Body), want) {
					t.Errorf("%s lacks %s: %s", path, want, a)
				}
			}
			ana := "Basic " + base64.StdEncoding.EncodeToString([]byte("ana:twelve chars"))
			if a := c.Do(n, http.MethodGet, "/subscriptions/1/profiles/load", nil, "Authorization", ana); a.Status != http.StatusOK {
				t.Errorf("the stored password: %s", a)
			}
		})
	}
}
