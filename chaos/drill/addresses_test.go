//go:build drill

package drill

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// moves gives a stopped node another peer address, and one to join through.
func moves(n *Node, peer, join string) {
	n.Peer = peer
	n.Flags = []string{"--dev", "--join", join}
}

// copyDir copies a data directory as a snapshot of the machine does, with modes.
func copyDir(t *testing.T, from, to string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "cp", "-a", from, to).CombinedOutput(); err != nil {
		t.Fatalf("copy: %v: %s", err, out)
	}
}

// TestDrill_allMoved: every machine comes back with another address, as after a
// new lease of DHCP, and the unit files name the new ones.
func TestDrill_allMoved(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook, other := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	s.Subscribe("others", other.URL())
	load := s.Load("reports", ns...)
	s.For(2 * time.Second)
	for _, n := range ns {
		n.Kill()
	}
	for _, n := range ns {
		moves(n, s.Address(), "")
	}
	for i, n := range ns {
		moves(n, n.Peer, ns[(i+1)%len(ns)].Peer)
		n.Start()
	}
	began := time.Now()
	s.Voters(ns...)
	t.Logf("level after %s", time.Since(began).Round(time.Millisecond))
	load.Settled(hook, other)
}

// TestDrill_addressTaken: a machine gets the address of one that is down, which
// comes back at the other's. In the end two have exchanged theirs.
func TestDrill_addressTaken(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook, other := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	s.Subscribe("others", other.URL())
	load := s.Load("reports", ns...)
	s.For(2 * time.Second)
	ns[1].Kill()
	ns[2].Kill()
	free, taken := ns[2].Peer, ns[1].Peer
	moves(ns[2], taken, ns[0].Peer)
	ns[2].Start()
	ns[0].Ready()
	ns[2].Ready()
	before := load.Accepted()
	s.Wait("the two take events", func() bool { return load.Accepted() > before+20 })
	moves(ns[1], free, ns[0].Peer)
	ns[1].Start()
	s.Voters(ns...)
	for _, n := range ns {
		if strings.Contains(n.Log(), "duplicate address") {
			t.Errorf("%s has met an address twice", n.Name)
		}
	}
	load.Settled(hook, other)
}

// TestDrill_revertedMachine: a machine is put back to its snapshot while the only
// other one with what was accepted since is down, and the third comes back from
// maintenance. The two wait for the one that knows.
func TestDrill_revertedMachine(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook, other := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	s.Subscribe("others", other.URL())
	load := s.Load("reports", ns...)
	s.For(time.Second)
	ns[2].Stop()
	snapshot := filepath.Join(s.Dir(), "snapshot")
	copyDir(t, ns[2].Dir, snapshot)
	ns[2].Start()
	s.Voters(ns...)
	ns[1].Stop()
	hook.Answer(http.StatusServiceUnavailable)
	before := load.Accepted()
	s.Wait("the two take events", func() bool { return load.Accepted() > before+100 })
	ns[0].Kill()
	ns[2].Kill()
	ns[2].Wipe()
	copyDir(t, snapshot, ns[2].Dir)
	ns[1].Start()
	ns[2].Start()
	s.For(12 * time.Second)
	if ns[1].IsReady() || ns[2].IsReady() {
		t.Error("a node is ready without what was accepted")
	}
	if !strings.Contains(ns[2].Log(), "has lost entries that it had acknowledged") {
		t.Error("the node does not say what it waits for")
	}
	ns[0].Start()
	s.Voters(ns...)
	hook.Answer(0)
	load.Settled(hook, other)
}

// TestDrill_quietLog: a machine is down for a while. The leader says so once, and
// once that it is back.
func TestDrill_quietLog(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns[:2]...)
	s.For(2 * time.Second)
	loud := func() int {
		lines := 0
		for _, n := range ns[:2] {
			lines += strings.Count(n.Log(), `"@level":"warn"`) + strings.Count(n.Log(), `"@level":"error"`)
		}
		return lines
	}
	before := loud()
	ns[2].Kill()
	s.For(20 * time.Second)
	if more := loud() - before; more > 5 {
		t.Errorf("the others warned %d times in 20 s", more)
	}
	ns[2].Start()
	s.Voters(ns...)
	log := ns[0].Log() + ns[1].Log()
	if gone, back := strings.Count(log, "is not responding to the leader"), strings.Count(log, "is responding to the leader again"); gone < 1 || gone > 2 || back != gone { // there are two raft groups, and may be two leaders
		t.Errorf("%d lines say that it is gone and %d that it is back, want one of each leader", gone, back)
	}
	load.Settled(hook)
}
