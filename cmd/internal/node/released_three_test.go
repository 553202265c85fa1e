package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// fields is a JSON object.
type fields = map[string]any

// What commit 59fca5ec wrote: a --dev node n1 with the declared channels INSTAGRAM and BILLING,
// and a declared RCS PROVIDER_UPDATE. It delivered by-n1, and has copies of by-n2 and erased-1
// from n2, which was removed. Eight paused profiles have a pending delivery each, which therefore
// never expires: "erased" has erased-2, and the others are in requests.json. After the backup, an
// erasure of the number in erased-1 and erased-2 was started, and the node was killed.
const (
	thirdFolder  = "../released/testdata/59fca5ec"
	thirdErasure = "/events/1/erasures/01a2b8d2-8bc0-7c85-a8f6-3d0bde4e3874"
	thirdNumber  = "385987650432"
)

// thirdNow is just after the node was killed. History and statistics expire, so they are read at this time.
func thirdNow() time.Time { return time.Date(2026, 12, 27, 18, 46, 0, 0, time.UTC) }

// TestReleased_thirdState: the digests of both state files are those that the release computes.
func TestReleased_thirdState(t *testing.T) {
	t.Parallel()
	releasedState(t, releasedNode(t, thirdFolder),
		"0d41d4cd4183e4661c2524b9b6174e5e59507e1f4796ae17dfbf0d6472d0cb4c at 43", "1006677c4e6e0ac8ed762106d20cb05f29eb46ae1fe88aacfca1153384ca5327 at 220")
}

// releasedState opens both state files of a data directory, and checks their digests.
func releasedState(t *testing.T, dir, configDigest, outboxDigest string) (*fsm.Store, *outbox.Store) {
	t.Helper()
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(dir, datadir.ConfigFile)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	box, err := outbox.Open(outbox.Options{Path: filepath.Join(dir, "outbox.db")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = box.Close() })
	for want, digest := range map[string]func(context.Context) (uint64, [32]byte, error){
		configDigest: store.DigestAt,
		outboxDigest: box.DigestAt,
	} {
		index, sum, err := digest(t.Context())
		if got := fmt.Sprintf("%x at %d", sum, index); err != nil || got != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
	return store, box
}

// releasedSettings has the settings of a node on a copy of a release's data directory.
func releasedSettings(t *testing.T, folder string) config.Config {
	t.Helper()
	cfg := config.Default()
	cfg.RequireHTTPS = false // as --dev has it
	cfg.NodeID, cfg.DataDir, cfg.Bootstrap, cfg.Dev, cfg.ShutdownDelay = "n1", releasedNode(t, folder), true, true, 0
	cfg.APIAddr, cfg.PeerAddr = dispatchtest.ReserveAddress(t), dispatchtest.ReserveAddress(t)
	return cfg
}

func awaitLevel(c *nodetest.Cluster, n *nodetest.Node) {
	c.TB.Helper()
	c.Eventually("the node is ready at the level of this build", func() bool {
		return c.Do(n, http.MethodGet, "/readyz", nil).Status == http.StatusOK && n.Outboxes().Store(0).Level() == model.FeatureLevel
	})
}

func TestReleased_thirdHistory(t *testing.T) {
	t.Parallel()
	dir := releasedNode(t, thirdFolder)
	log, err := history.Open(history.Options{Path: filepath.Join(dir, "attempts.db"), NodeID: "n1", Now: thirdNow})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if gaps := log.Gaps(model.DefaultAccount); log.ID() != "326ad1d1b4a7c9e0" || len(gaps) > 0 {
		t.Errorf("the log %s has the gaps %+v", log.ID(), gaps)
	}
	for _, node := range []string{"n1", "n2"} {
		if !slices.ContainsFunc(log.Segments(), func(s history.Segment) bool { return s.Origin == node && s.Own == (node == "n1") && !s.Damaged }) {
			t.Errorf("no segment of %s: %+v", node, log.Segments())
		}
		id := "by-" + node
		rec, _, err := log.Lookup(model.DefaultAccount, id)
		if err != nil || len(rec.Deliveries) != 1 || len(rec.Deliveries[0].Attempts) != 1 {
			t.Fatalf("%s: %+v, %v", id, rec, err)
		}
		a := rec.Deliveries[0].Attempts[0]
		if a.NodeID != node || a.StatusCode != http.StatusOK || !slices.Contains(a.RequestHeaders, event.HeaderField{Name: "Belfry-Event-Id", Value: id}) {
			t.Errorf("%s: %+v", id, a)
		}
		body, _, err := log.Body(event.RequestRef{Account: model.DefaultAccount, EventID: id, WebhookID: a.WebhookID, At: a.At})
		if err != nil || !strings.HasPrefix(string(body), `{"messageId":"`+id+`","to":"3859`) {
			t.Errorf("the request of %s: %s, %v", id, body, err)
		}
	}
	unmatched, err := history.OpenUnmatched(history.Options{Path: filepath.Join(dir, "unmatched.db"), NodeID: "n1", Now: thirdNow})
	if err != nil {
		t.Fatal(err)
	}
	defer unmatched.Close()
	if rec, _, err := unmatched.Lookup(model.DefaultAccount, "unmatched"); err != nil || string(rec.Payload) != `{"messageId":"unmatched"}` {
		t.Errorf("the unmatched event: %+v, %v", rec, err)
	}
}

// TestReleased_thirdStatistics: the figures are those that the release reported, with those of n2.
func TestReleased_thirdStatistics(t *testing.T) {
	t.Parallel()
	r := stats.New(stats.Options{Now: thirdNow})
	file := stats.NewFile(r, filepath.Join(releasedNode(t, thirdFolder), "stats.log"), hclog.NewNullLogger())
	done := make(chan error)
	go func() { done <- file.Run(t.Context()) }()
	t.Cleanup(func() { <-done })
	<-file.Loaded()
	day := thirdNow().Truncate(24 * time.Hour)
	want := []event.UsageDay{{Day: day, Account: model.DefaultAccount, Accepted: 12, Attempts: 10, Failed: 7, Delivered: 3, Retried: 7}}
	if diff := cmp.Diff(want, slices.Collect(r.Without().Usage(model.DefaultAccount, day, day))); diff != "" {
		t.Errorf("usage (-want +got):\n%s", diff)
	}
	for _, window := range []time.Duration{time.Hour, 24 * time.Hour, event.MaxStatsWindow} {
		if got := r.Without().Platform(window).Total; got.Attempts != 10 || got.Delivered != 3 {
			t.Errorf("the last %v: %+v", window, got)
		}
	}
}

// TestReleased_thirdNode: a node goes on with the released data directory, and with the released backup.
func TestReleased_thirdNode(t *testing.T) {
	t.Parallel()
	for _, from := range []string{"directory", "backup"} {
		t.Run(from, func(t *testing.T) {
			t.Parallel()
			cfg := releasedSettings(t, thirdFolder)
			if from == "backup" {
				cfg.MasterKeyFile, cfg.DataDir = filepath.Join(cfg.DataDir, seal.RingFile), filepath.Join(t.TempDir(), "n1")
				got, err := datadir.Restore(backup.RestoreOptions{
					Backup: filepath.Join(thirdFolder, "backup.belfry"), NodeID: "n1", DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr, MasterKeyFile: cfg.MasterKeyFile,
				})
				if err != nil || got.Owed != 8 || got.Level != model.LevelThree {
					t.Fatalf("restored %+v, %v", got, err)
				}
			}
			c := &nodetest.Cluster{TB: t, Log: &nodetest.SyncBuffer{}, Root: cfg.DataDir}
			if len(filesHolding(c, thirdNumber)) == 0 {
				t.Fatal("the release has left nothing to erase")
			}
			n := c.Start(cfg)
			defer c.Stop(n)
			awaitLevel(c, n)
			if from == "directory" {
				x := awaitErasure(c, n, thirdErasure, erasureDone)
				if files := filesHolding(c, thirdNumber); x.Events == 0 || len(files) > 0 || n.Outboxes().Store(0).Pending() != 7 {
					t.Errorf("after %+v, %d deliveries are pending and %v have the number", x, n.Outboxes().Store(0).Pending(), files)
				}
				if a := c.Do(n, http.MethodGet, "/events/1/events/erased-1", nil); a.Status != http.StatusNotFound && !strings.Contains(string(a.Body), `"erased":true`) {
					t.Errorf("the copied event is neither erased nor expired: %s", a)
				}
			}
			sendsAsThird(t, c, n)
			for _, step := range []struct {
				method, path string
				body         any
				status       int
				want         string
			}{
				{http.MethodGet, "/events/1/profiles/stories/signing-secret?reveal=true", nil, 200, "a supplied secret"},
				{http.MethodGet, "/catalogue/1/defaults", nil, 200, `"userAgent":"Acme/1.0"`},
				{http.MethodGet, "/catalogue/1/channels/INSTAGRAM", nil, 200, `"description":"Our own"`},
				{http.MethodGet, "/catalogue/1/channels/INSTAGRAM", nil, 200, `{"name":"DELIVERY"}`},
				{http.MethodGet, "/catalogue/1/channels/RCS", nil, 200, `{"name":"PROVIDER_UPDATE"}`},
				{http.MethodPost, "/events/1/events", `{"event":"story.posted","payload":{}}`, 400, "messageId"},
				{http.MethodPost, "/events/1/events", `{"channel":"INSTAGRAM","event":"story.expired","payload":{}}`, 400, "archived"},
				{http.MethodPatch, "/catalogue/1/channels/INSTAGRAM", `{"events":[{"name":"story.liked"}]}`, 200, "story.liked"},
				{http.MethodPost, "/subscriptions/1/subscription/INSTAGRAM", `{"subscriptionId":"new","events":["story.l*"],"profile":{"profileId":"erased"}}`, 201, ""},
				{http.MethodPost, "/events/1/events", `{"event":"story.liked","applicationId":"stories","payload":{}}`, 202, `"deliveries":2`},
			} {
				if a, _ := c.Served(n, step.method, step.path, step.body); a.Status != step.status || !strings.Contains(string(a.Body), step.want) {
					t.Errorf("%s %s: %s, want %d with %s", step.method, step.path, a, step.status, step.want)
				}
			}
		})
	}
}

// sendsAsThird resumes the paused profiles, and expects the requests that the release sent when
// they were resumed. New events of declared types keep their form too.
func sendsAsThird(t *testing.T, c *nodetest.Cluster, n *nodetest.Node) {
	t.Helper()
	var requests []struct {
		Profile, Accepts, Body string
		Declared               bool
		Headers                map[string]string
	}
	b, err := os.ReadFile(filepath.Join(thirdFolder, "requests.json"))
	if err != nil || json.Unmarshal(b, &requests) != nil || len(requests) != 7 {
		t.Fatalf("%d requests, %v", len(requests), err)
	}
	for _, want := range requests {
		hook := nodetest.NewHook(t)
		c.Must(n, http.MethodPut, "/subscriptions/1/profiles/"+want.Profile, fields{"paused": false, "webhook": fields{"notifyUrl": hook.URL, "contentType": want.Accepts}})
		got := hook.Next(t)
		if string(got.Body) != want.Body {
			t.Errorf("%s: the pending request is %s, want %s", want.Profile, got.Body, want.Body)
		}
		for name, value := range want.Headers {
			if !slices.Equal(got.Header[name], []string{value}) {
				t.Errorf("%s: %s is %q, want %q", want.Profile, name, got.Header[name], value)
			}
		}
		if !want.Declared {
			continue
		}
		c.Must(n, http.MethodPost, "/events/1/events", fields{
			"channel": want.Headers["Belfry-Channel"], "event": want.Headers["Belfry-Event"], "applicationId": want.Profile, "payload": fields{"messageId": want.Profile},
		})
		if got := hook.Next(t); string(got.Body) != want.Body {
			t.Errorf("%s: a new request is %s, want %s", want.Profile, got.Body, want.Body)
		}
	}
}
