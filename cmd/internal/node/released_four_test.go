package node_test

import (
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/autobackup"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// What commit e97434b5 wrote: a --dev node n1 that was killed after a scheduled backup with events.
//   - The account acme has the subscriptions "stop", "dotted" and "rest" in one group, the first two
//     with keywords. Its paused profile "shop" has the dead letters failed-1 and failed-2, the pending
//     event waiting-1, and a running recovery of all three.
//   - The default account's paused profile "notices" has three pending events of its own, and the
//     notice that acme is failing. That filled its backlog, so the notice about the account bank
//     still waits in the event group.
const (
	fourthFolder   = "../released/testdata/e97434b5"
	fourthRecovery = "01a2cf0c-fd74-7adc-af4b-a9d1b7d8c72d"
)

// fourthBackupTime is when the scheduled backup began.
func fourthBackupTime() time.Time { return time.Date(2027, 1, 1, 2, 21, 9, 451423763, time.UTC) }

// TestReleased_fourthState reads the files without a node, which would remove what has expired since.
func TestReleased_fourthState(t *testing.T) {
	t.Parallel()
	dir := releasedNode(t, fourthFolder)
	store, box := releasedState(t, dir,
		"3d0577174a8c94e414768d33d0103e458284744200148cb56a9ce3b92c03bedc at 24", "c17f5f0f4702bd19b09f7a9d04d3d4da07b8cc2b9982533fc579aabb6b0c5240 at 164")
	account, err := store.Account("acme")
	if err != nil {
		t.Fatal(err)
	}
	acme, day := account.EventName(), fourthBackupTime().Truncate(24*time.Hour)
	usage, err := outbox.Single(box, nil).Usage(acme, day, day)
	if diff := cmp.Diff([]event.UsageDay{{Day: day, Account: acme, Accepted: 9, Delivered: 4, Dead: 2, SystemEvents: 2}}, usage); err != nil || diff != "" {
		t.Errorf("usage: %v (-want +got):\n%s", err, diff)
	}
	if job, err := box.ReplayJob(acme, fourthRecovery); err != nil || job.State != event.ReplayRunning || job.Total != 3 || job.Recovered.Waiting != 1 {
		t.Errorf("the recovery: %+v, %v", job, err)
	}
	if n, err := box.CountDead(acme, event.DeadFilter{}, nil); err != nil || n != 2 {
		t.Errorf("%d dead letters, %v", n, err)
	}
}

func TestReleased_fourthSchedule(t *testing.T) {
	t.Parallel()
	path := filepath.Join(releasedNode(t, fourthFolder), node.BackupFile)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(fourthBackupTime())) // in synctest's time: a backup from the future would not count
		schedule := autobackup.New(autobackup.Options{Path: path, To: "backups", Events: true, Interval: 24 * time.Hour, Registerer: prometheus.NewRegistry()})
		if got := schedule.Health().LastAt; !got.Equal(fourthBackupTime()) {
			t.Errorf("the last backup began at %v, want %v", got, fourthBackupTime())
		}
	})
}

// TestReleased_fourthNode: a node goes on with the released data directory, and with the scheduled backup.
func TestReleased_fourthNode(t *testing.T) {
	t.Parallel()
	for _, from := range []string{"directory", "backup"} {
		t.Run(from, func(t *testing.T) {
			t.Parallel()
			cfg := releasedSettings(t, fourthFolder)
			cfg.DeadLetterAge = 365 * 24 * time.Hour // as in the released node; it is the limit
			if from == "backup" {
				restoreFourth(t, &cfg)
			}
			c := &nodetest.Cluster{TB: t, Log: &nodetest.SyncBuffer{}, Root: cfg.DataDir}
			n := c.Start(cfg)
			defer c.Stop(n)
			awaitLevel(c, n)
			resume := func(account, profile string) *dispatchtest.Receiver {
				hook := nodetest.NewHook(t)
				change := fields{"paused": false, "webhook": fields{"notifyUrl": hook.URL}}
				if a, _ := c.Served(n, http.MethodPut, "/subscriptions/1/profiles/"+profile, change, "Belfry-Account", account); a.Status != http.StatusOK {
					t.Fatalf("resume %s: %s", profile, a)
				}
				return hook
			}
			// A pattern describes a request's event type and body.
			expect := func(hook *dispatchtest.Receiver, patterns ...string) {
				for _, pattern := range patterns {
					want := regexp.MustCompile(pattern)
					c.Eventually(pattern+" arrives", func() bool {
						return slices.ContainsFunc(hook.Arrivals(), func(a dispatchtest.Arrival) bool {
							return want.MatchString(a.Header.Get("Belfry-Event") + " " + string(a.Body))
						})
					})
				}
			}

			notices := resume(model.DefaultAccount, "notices")
			expect(notices, "own-0", "own-1", "own-2", `destination.failing .*"accountId":"acme"`, `destination.failing .*"accountId":"bank"`)
			shop := resume("acme", "shop")
			expect(shop, "waiting-1")
			if time.Since(fourthBackupTime()) < cfg.DeadLetterAge-time.Hour {
				expect(shop, "failed-1", "failed-2")
			}
			c.Eventually("the recovery is done", func() bool {
				return strings.Contains(string(c.Do(n, http.MethodGet, "/events/1/replays/"+fourthRecovery+"?accountId=acme", nil).Body), `"state":"DONE"`)
			})
			expect(notices, `destination.recovered .*"accountId":"acme"`)

			// The release sent each of these texts to that profile alone.
			for profile, texts := range map[string][]string{"stop": {"stop now"}, "dotted": {"Stop.all", "STOP🛑"}, "rest": {"hello"}} {
				hook := resume("acme", profile)
				for _, text := range texts {
					a := c.Must(n, http.MethodPost, "/events/1/events", fields{"accountId": "acme", "channel": "SMS", "event": "INBOUND_MESSAGE", "payload": fields{"text": text}})
					if !strings.Contains(string(a.Body), `"deliveries":1`) {
						t.Errorf("%s: %s, want one delivery", text, a)
					}
				}
				expect(hook, texts...)
			}
		})
	}
}

// restoreFourth finds the scheduled backup in its folder, and restores it into a new data directory of cfg.
func restoreFourth(t *testing.T, cfg *config.Config) {
	t.Helper()
	place, err := backup.Open("the backups", filepath.Join(fourthFolder, "backups"))
	if err != nil {
		t.Fatal(err)
	}
	defer place.Close()
	cfg.MasterKeyFile, cfg.DataDir = filepath.Join(cfg.DataDir, seal.RingFile), filepath.Join(t.TempDir(), "n1")
	_, err = place.Read(t.Context(), nil, func(path string) error {
		got, err := datadir.Restore(backup.RestoreOptions{Backup: path, NodeID: "n1", DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr, MasterKeyFile: cfg.MasterKeyFile})
		if got.Owed != 5 || got.Level != model.LevelFour {
			t.Errorf("restored %+v", got)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
