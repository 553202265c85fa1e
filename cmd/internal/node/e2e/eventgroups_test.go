package e2e

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/seal"
)

// TestEventGroups: an account with dead letters in two of three groups is shown as one by the
// API, also after a restart, a recovery, and from backups.
func TestEventGroups(t *testing.T) {
	t.Parallel()
	const groupsPath = "/cluster/1/event-groups"
	c := nodetest.NewCluster(t, 1)
	shows := func(path, text string, times int) {
		t.Helper()
		c.Eventually(fmt.Sprintf("%s shows %s %d times", path, text, times), func() bool {
			return strings.Count(string(c.Must(c.Nodes[0], http.MethodGet, path, nil).Body), text) == times
		})
	}
	post := func(want string, ids ...string) {
		t.Helper()
		for _, id := range ids {
			if a := c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport(id)); !strings.Contains(string(a.Body), want) {
				t.Errorf("%s: %s, want %s", id, a, want)
			}
		}
	}
	n, h := c.Nodes[0], nodetest.NewHook(t)
	h.Always(dispatchtest.Answer{Status: http.StatusNotFound})
	c.Subscribe(n, "SMS", "dlr", h.URL, "DELIVERY")
	c.Must(n, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", `{"retry":{"policy":"standard","maxAttempts":1}}`)
	post("ACCEPTED", "old")
	c.Must(n, http.MethodPut, groupsPath, `{"count":3}`)
	shows(groupsPath, `"changing":false`, 3)
	if a := c.Do(n, http.MethodPut, groupsPath, `{"count":2}`); a.Status != http.StatusConflict || !strings.Contains(string(a.Body), "count: cannot be lowered") {
		t.Errorf("fewer groups: %s", a)
	}
	post("ACCEPTED", "new")
	whole := func() {
		t.Helper()
		shows(groupsPath, `"deadLetters":1`, 2)
		shows("/events/1/dead-letters", `"deliveryId"`, 2)
		shows("/events/1/events", `"eventId"`, 2)
		shows("/events/1/events/new", `"deliveryId"`, 1)
		post("DUPLICATE", "old", "new")
	}
	whole()
	shows("/metrics", "\nbelfry_outbox_dead_letters 2\n", 1)
	shows("/metrics", `belfry_event_group_pending{group="events-2"} 0`, 1)
	shows("/cluster/1/health", `"group":"events-`, 3)
	shows("/cluster/1/digests?group=events-2", "sha256", 1)
	shows("/cluster/1/digests?group=events-3", "no such event group", 1)
	withEvents, without := c.Must(n, http.MethodGet, "/cluster/1/backup?events=true", nil).Body, c.Must(n, http.MethodGet, "/cluster/1/backup?events=false", nil).Body

	c.Restart(0)
	whole()
	c.Stop(c.Nodes[0])
	for _, name := range []string{"raft/events-1", "outbox-1.db"} { // as on a node that never opened it
		if err := os.RemoveAll(filepath.Join(n.Config.DataDir, name)); err != nil {
			t.Fatal(err)
		}
	}
	if r := c.Recover(0); r.DeadLetters != 2 || r.MissingGroups != 1 {
		t.Errorf("recovered %+v", r)
	}
	whole()

	restore := func(saved []byte) error {
		c.Stop(c.Nodes[0])
		cfg, file := n.Config, filepath.Join(t.TempDir(), "backup")
		cfg.DataDir, cfg.MasterKeyFile = t.TempDir(), filepath.Join(n.Config.DataDir, seal.RingFile)
		if err := os.WriteFile(file, saved, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := datadir.Restore(backup.RestoreOptions{Backup: file, NodeID: cfg.NodeID, DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr})
		if err == nil {
			c.Nodes[0] = c.Start(cfg)
		}
		return err
	}
	if restore(withEvents[:bytes.LastIndex(withEvents, []byte("belfry-outbox"))-4]) == nil {
		t.Error("a backup without its last group is restored")
	}
	if err := restore(withEvents); err != nil {
		t.Fatal(err)
	}
	whole()
	h.Always(dispatchtest.Answer{})
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/replays", `{"all":true}`)
	shows("/events/1/replays", `"total":2,"replayed":2`, 1)
	shows(groupsPath, `"pending":0,"deadLetters":0`, 3)
	if err := restore(without); err != nil {
		t.Fatal(err)
	}
	shows(groupsPath, `"leader":"n1","changing":false`, 3)
	post("ACCEPTED", "old")
}
