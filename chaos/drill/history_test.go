//go:build drill

package drill

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

// awaitCopies runs "belfry cluster copies" as the manual's procedure for a replacement says.
func awaitCopies(t *testing.T, n *Node) {
	t.Helper()
	begin := time.Now()
	cmd := exec.CommandContext(t.Context(), Binary(t), "cluster", "copies", "--wait", patience.String(), "--url", n.URL())
	cmd.Env = []string{"BELFRY_API_KEY=" + AdminKey}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("belfry cluster copies: %v\n%s", err, out)
	}
	t.Logf("the copies were complete after %s", time.Since(begin).Round(time.Millisecond))
}

func stopWell(tb testing.TB, n *Node) {
	tb.Helper()
	if code := n.Stop(); code != 0 {
		tb.Errorf("%s ended with exit code %d", n.Name, code)
	}
}

// findAll looks up every event of a settled load at one node: each has its payload and the
// attempt that delivered it, and no answer is incomplete.
func findAll(t *testing.T, l *Load, n *Node) {
	t.Helper()
	c := l.s.Client(n)
	for _, id := range l.accepted {
		var r event.Record
		var err error
		if !within(t.Context(), patience, func() bool {
			r, err = c.Event(t.Context(), id)
			return err == nil && !r.Incomplete && strings.Contains(string(r.Payload), id) &&
				len(r.Deliveries) == 1 && r.Deliveries[0].Status == event.StatusDelivered && len(r.Deliveries[0].Attempts) > 0
		}) {
			t.Fatalf("%s shows event %s as %+v, %v", n.Name, id, r, err)
		}
	}
	for _, id := range []string{l.accepted[0], l.accepted[len(l.accepted)/2], l.accepted[len(l.accepted)-1]} {
		l.s.Wait("a search finds "+id, func() bool {
			found, err := c.Search(t.Context(), client.Search{Text: id, Only: client.OnlyEvents})
			return err == nil && len(found.Events) == 1
		})
	}
}

// resendAll replays the delivered events of a settled load. Each must arrive again.
func resendAll(t *testing.T, l *Load, hook *Webhook, n *Node) {
	t.Helper()
	before, c := hook.Taken(), l.s.Client(n)
	var job event.ReplayJob
	l.s.Wait("the replay is started", func() bool {
		var err error
		job, err = c.StartReplay(t.Context(), client.ReplayRequest{Filter: event.DeadFilter{ProfileID: l.name, Status: "DELIVERED", From: time.Unix(0, 0)}, Rate: 500})
		return err == nil
	})
	l.s.Wait("the replay has ended", func() bool {
		now, err := c.Replay(t.Context(), job.ID)
		if err == nil {
			job = now
		}
		return !job.FinishedAt.IsZero()
	})
	if job.Incomplete || job.Replayed != len(l.accepted) {
		t.Errorf("the replay of %d events ended as %+v", len(l.accepted), job)
	}
	l.s.Wait("every event has arrived again", func() bool {
		taken := hook.Taken()
		return !slices.ContainsFunc(l.accepted, func(id string) bool { return taken[id] <= before[id] })
	})
}

// TestDrill_historyOutlivesAllNodes: under load, each of three nodes is replaced by one with an
// empty disk: under its old id, by a removal, and under a new id after it is gone. Every
// event is then found and resent, although one more node is down.
func TestDrill_historyOutlivesAllNodes(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	replace := func(i int, name string, leave func(old *Node)) {
		s.For(2 * time.Second)
		stays := ns[(i+1)%len(ns)]
		awaitCopies(t, stays)
		leave(ns[i])
		ns[i].Wipe()
		if name != ns[i].Name {
			ns[i] = s.Node(name)
		}
		ns[i].Flags = []string{"--dev", "--join", stays.Peer}
		ns[i].Start()
		s.Voters(ns...)
		load.Use(ns...)
	}
	remove := func(n *Node) {
		s.Wait(n.Name+" is removed", func() bool {
			c := s.Client(ns[0])
			members, err := c.Nodes(t.Context())
			if err == nil && !slices.ContainsFunc(members, func(m client.Node) bool { return m.NodeID == n.Name }) {
				return true
			}
			return c.RemoveNode(t.Context(), n.Name) == nil
		})
	}
	replace(0, "n1", func(n *Node) { stopWell(t, n) })
	replace(1, "n4", func(n *Node) {
		remove(n)
		n.ExitCode()
	})
	replace(2, "n5", func(n *Node) {
		stopWell(t, n)
		remove(n)
	})
	s.For(2 * time.Second)
	load.Settled(hook)
	awaitCopies(t, ns[0])
	findAll(t, load, ns[2])

	s.For(5 * time.Second) // what a record may take to reach its second node
	ns[1].Kill()
	findAll(t, load, ns[0])
	resendAll(t, load, hook, ns[0])
}

// TestDrill_historyOutlivesUpgrade: three nodes go from release 0.2 or 0.3 to this build under load, after
// one was upgraded by mistake and put back. All history is there at every step, and it is copied after
// the upgrade, so that it also outlives the nodes.
func TestDrill_historyOutlivesUpgrade(t *testing.T) {
	for _, commit := range []string{"033c351", "59fca5ec"} {
		t.Run(commit, func(t *testing.T) { historyOutlivesUpgrade(t, Release(t, commit)) })
	}
}

func historyOutlivesUpgrade(t *testing.T, old string) {
	t.Helper()
	s := New(t)
	ns := s.clusterOf(old, 3)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	// Each node in turn delivers, so that each has history of its own from every build that it runs.
	deliver := func(by *Node) {
		others := slices.DeleteFunc(slices.Clone(ns), func(n *Node) bool { return n == by })
		c := s.Client(ns...)
		for _, n := range others {
			s.Wait(n.Name+" is drained", func() bool { return c.DrainNode(t.Context(), n.Name) == nil })
		}
		s.Wait(by.Name+" delivers", func() bool {
			ps, err := c.Partitions(t.Context())
			return err == nil && !slices.ContainsFunc(ps, func(p client.Partition) bool { return p.Owner != by.Name })
		})
		s.For(time.Second)
		for _, n := range others {
			s.Wait(n.Name+" is not drained", func() bool { return c.UndrainNode(t.Context(), n.Name) == nil })
		}
		s.Voters(ns...)
	}
	check := func(at ...*Node) {
		load.Settled(hook)
		for _, n := range at {
			findAll(t, load, n)
		}
		load.Resume()
	}
	for _, n := range ns {
		deliver(n)
	}
	stopWell(t, ns[0])
	ns[0].Binary = ""
	ns[0].Start()
	awaitGate(s, ns[0])
	stopWell(t, ns[0])
	ns[0].Binary = old
	ns[0].Start()
	s.Voters(ns...)
	check(ns[0])
	load.Settled(hook) // these releases lose the last records of a node that is killed
	for _, n := range ns {
		stopWell(t, n)
	}
	s.upgradeAtOnce(ns...)
	s.Voters(ns...)
	load.Resume()
	for _, n := range ns {
		deliver(n)
	}
	check(ns[2])
	load.Settled(hook)
	for i, n := range ns {
		stays := ns[(i+1)%len(ns)]
		awaitCopies(t, stays)
		stopWell(t, n)
		n.Wipe()
		n.Flags = []string{"--dev", "--join", stays.Peer}
		n.Start()
		s.Voters(ns...)
	}
	findAll(t, load, ns[0])
	resendAll(t, load, hook, ns[0])
}
