//go:build drill

package drill

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// recoverNode runs "belfry recover" as the documentation says.
func recoverNode(t *testing.T, n *Node) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), Binary(t), "recover", "--node-id", n.Name, "--data-dir", n.Dir, "--peer-addr", n.Peer, "--yes").CombinedOutput()
	t.Logf("belfry recover:\n%s", out)
	if err != nil {
		t.Fatal(err)
	}
}

// held tells which accepted events a node still owes, and forgives the load those
// that neither it nor the webhook knows: only the lost nodes had them.
func held(t *testing.T, l *Load, n *Node, hook *Webhook) (owed []string) {
	t.Helper()
	c, taken := l.s.Client(n), hook.Taken()
	l.mu.Lock()
	defer l.mu.Unlock()
	before := len(l.accepted)
	l.accepted = slices.DeleteFunc(l.accepted, func(id string) bool {
		if taken[id] > 0 {
			return false
		}
		var lost bool
		l.s.Wait("the node says what it knows of "+id, func() bool {
			r, err := c.Event(t.Context(), id)
			lost = model.CodeOf(err) == model.CodeNotFound || err == nil && len(r.Deliveries) == 0
			return lost || err == nil
		})
		if !lost {
			owed = append(owed, id)
		}
		return lost
	})
	t.Logf("%s owes %d events; %d of %d were only on the lost nodes", n.Name, len(owed), before-len(l.accepted), before)
	return owed
}

// TestDrill_lostMajority: two of three nodes die right after changes of the
// configuration and of the partitions, while a webhook is down and a service posts
// on. The one that is left, which made the cluster once, is recovered and delivers
// everything that it held. The other two come back with their old disks, find each
// other and stop; with empty ones they join.
func TestDrill_lostMajority(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	left, lost := ns[0], ns[1:]
	hook, late := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	s.For(time.Second)
	hook.Answer(503)
	s.For(2 * time.Second)
	if err := s.Client(left).DrainNode(t.Context(), left.Name); err != nil {
		t.Fatal(err)
	}
	s.Subscribe("late", late.URL(), left)
	lost[0].Kill()
	lost[1].Kill()
	s.For(time.Second)

	left.Stop()
	recoverNode(t, left)
	left.Start()
	left.Ready()
	load.Use(left)
	owed := held(t, load, left, hook)
	if len(owed) < 10 {
		t.Errorf("the node owes %v: too few to prove anything", owed)
	}
	hook.Answer(200)

	for _, n := range lost {
		n.Start()
	}
	for _, n := range lost {
		if code := n.ExitCode(); code == 0 || !strings.Contains(n.Log(), "the old cluster, which the recovery replaced") {
			t.Errorf("%s ends with %d", n.Name, code)
		}
		n.Wipe()
		n.Flags = []string{"--dev", "--join", left.Peer}
		n.Start()
	}
	s.Voters(ns...)
	load.Use(ns...)
	after := s.Load("late", ns...)
	s.For(time.Second)
	load.Settled(hook, late)
	after.Settled(late, hook)
	s.Equal(ns...)
}

// TestDrill_backupEvents: all machines are lost while a webhook is down. A backup
// with events becomes a new cluster, which delivers what was owed.
func TestDrill_backupEvents(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook, other := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	s.Subscribe("others", other.URL())
	hook.Answer(503)
	load := s.Load("reports", ns...)
	s.For(2 * time.Second)
	load.Pause()
	file, keys := filepath.Join(s.Dir(), "events.backup"), filepath.Join(s.Dir(), "master.keys")
	mustCommand(t, ns[1], "backup", "save", "--events", "--out", file)
	mustCommand(t, ns[1], "backup", "verify", file)
	b, err := os.ReadFile(filepath.Join(ns[0].Dir, "master.keys"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(keys, b, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, n := range ns {
		n.Kill()
		n.Wipe()
		n.Flags = []string{"--dev", "--master-key-file", keys, "--join", ns[0].Peer}
	}
	mustCommand(t, ns[0], "backup", "restore", "--file", file, "--node-id", "n1", "--data-dir", ns[0].Dir, "--peer-addr", ns[0].Peer, "--master-key-file", keys)
	ns[0].Flags = []string{"--dev", "--master-key-file", keys, "--bootstrap"}
	for _, n := range ns {
		n.Start()
	}
	s.Voters(ns...)
	hook.Answer(200)
	load.Resume()
	s.For(time.Second)
	load.Settled(hook, other)
	s.Equal(ns...)
}
