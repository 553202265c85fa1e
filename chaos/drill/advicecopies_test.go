//go:build drill

package drill

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// logged waits until a node that keeps running logs a text that begins so, and returns all of it.
func logged(t *testing.T, n *Node, begin string) string {
	t.Helper()
	quoted := regexp.MustCompile(`"` + regexp.QuoteMeta(begin) + `(\\.|[^"\\])*"`)
	n.s.Wait(n.Name+" logs "+begin, func() bool { return quoted.MatchString(n.Log()) })
	text, err := strconv.Unquote(quoted.FindString(n.Log()))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s says: %s", n.Name, text)
	return text
}

// machineSnapshot copies the data directory of a node. The result kills the node and puts the copy back.
func machineSnapshot(t *testing.T, n *Node) (rollBack func()) {
	t.Helper()
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	n.Stop()
	copyDir(t, n.Dir, snapshot)
	n.Start()
	n.Ready()
	return func() {
		n.Kill()
		n.Wipe()
		copyDir(t, snapshot, n.Dir)
	}
}

// TestDrill_adviceRolledBack: the first node is put back to when it was the whole cluster.
func TestDrill_adviceRolledBack(t *testing.T) {
	s := New(t)
	n := productionNode(s, "n1", "--bootstrap", "--auto-tls")
	n.Start()
	n.Ready()
	rollBack := machineSnapshot(t, n)
	ns := withTwoMore(t, n)
	hook, _ := signed(t, s)
	load := s.Load("reports", ns[1:]...)
	s.Wait("events are accepted", func() bool { return load.Accepted() > 5 })
	rollBack()
	var advice string
	for range 3 { // as a process manager would
		n.Start()
		advice = lastWords(t, n, "is older than its cluster")
	}
	s.Wait("the others have a leader", func() bool { _, err := s.Client(ns[1]).Nodes(t.Context()); return err == nil })
	operator{t: t, running: ns[1]}.follow(n, advice)
	s.Voters(ns...)
	load.Settled(hook)
}

// TestDrill_adviceRecoverFirst: one node is lost for good, and another is rolled back. Recovering
// the one that gives the advice would lose the subscription. Then one of the two is damaged.
func TestDrill_adviceRecoverFirst(t *testing.T) {
	for name, start := range productionClusters {
		t.Run(name, func(t *testing.T) {
			s := New(t)
			ns := start(t, s)
			stale, sound := ns[2], ns[1]
			rollBack := machineSnapshot(t, stale)
			s.Voters(ns...)
			hook, _ := signed(t, s)
			load := s.Load("reports", ns...)
			s.Wait("events are accepted", func() bool { return load.Accepted() > 20 })
			load.Settled(hook)
			sound.Stop()
			before := load.Accepted()
			load.Resume()
			s.Wait("the two take events", func() bool { return load.Accepted() > before+20 })
			load.Settled(hook)
			ns[0].Kill()
			rollBack()
			sound.Start()
			stale.Start()

			o := operator{t: t}
			if o.running = o.recoverFrom(logged(t, stale, "this node has lost entries"), stale, sound); o.running != sound {
				t.Fatal("the advice leads to the node that was rolled back")
			}
			stale.Start()
			o.follow(stale, lastWords(t, stale, "which the recovery replaced"))
			s.Voters(sound, stale)

			o.running, o.noMajority = stale, true
			o.follow(sound, damage(t, sound, "outbox.db"))
			s.Voters(sound, stale)
			before = load.Accepted()
			load.Resume()
			s.Wait("events are accepted", func() bool { return load.Accepted() > before+5 })
			load.Settled(hook)
		})
	}
}

// TestDrill_adviceDuplicate: the machine of the first node is cloned. The clone
// runs under the same name, then under a new one, and becomes a fourth node.
func TestDrill_adviceDuplicate(t *testing.T) {
	for name, start := range productionClusters {
		t.Run(name, func(t *testing.T) {
			s := New(t)
			ns := start(t, s)
			hook, _ := signed(t, s)
			load := s.Load("reports", ns...)
			clone := s.Node("clone")
			clone.Name, clone.Flags = "n1", slices.Clone(ns[0].Flags)
			ns[0].Stop()
			copyDir(t, ns[0].Dir, clone.Dir)
			ns[0].Start()
			s.Voters(ns...)

			clone.Start()
			advice := logged(t, clone, "another process is running as node n1")
			clone.Stop()
			clone.Name = "n4"
			clone.Start()
			_, steps, _ := strings.Cut(advice, "give it a different --node-id, ")
			if !strings.HasPrefix(steps, "move the data directory aside") || !strings.HasSuffix(logged(t, clone, "the data directory belongs to node n1"), steps) {
				t.Fatal("the advice has other steps than this drill")
			}
			clone.Stop()
			if err := os.Rename(clone.Dir, clone.Dir+".aside"); err != nil {
				t.Fatal(err)
			}
			if name == "auto-tls" {
				operator{t: t, running: ns[1]}.joinByToken(clone, steps)
			} else if strings.Contains(steps, "with --join and the peer address of a running node") {
				clone.Flags = append(clone.Flags, "--join", ns[1].Peer)
				clone.Start()
			}
			s.Voters(append(ns, clone)...)
			load.Settled(hook)
		})
	}
}
