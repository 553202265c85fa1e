//go:build drill

package drill

import (
	"context"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
)

// says waits until the readiness of a node names something.
func (n *Node) says(text string) {
	n.s.tb.Helper()
	last := ""
	if !within(n.s.tb.Context(), patience, func() bool {
		ctx, cancel := context.WithTimeout(n.s.tb.Context(), 2*time.Second)
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.URL()+"/readyz?verbose", nil)
		if err != nil {
			n.s.tb.Fatal(err)
		}
		resp, err := shared.RoundTrip(req)
		if err != nil {
			return false
		}
		defer func() { _ = resp.Body.Close() }()
		b, err := io.ReadAll(resp.Body)
		last = string(b)
		return err == nil && resp.StatusCode == http.StatusServiceUnavailable && strings.Contains(last, text)
	}) {
		n.s.tb.Fatalf("the readiness of %s does not say %q but %s", n.Name, text, last)
	}
}

// TestDrill_lostFounder: the node that made the cluster loses its disk, and its
// process manager starts it with the same command.
func TestDrill_lostFounder(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	s.For(time.Second)
	ns[0].Kill()
	ns[0].Wipe()
	ns[0].Start()
	s.Voters(ns...)
	s.For(time.Second)
	load.Settled(hook)
}

// TestDrill_lostFounderDuringUpgrade: the others still run the previous release, whose
// members call a lost node as this one's do.
func TestDrill_lostFounderDuringUpgrade(t *testing.T) {
	s := New(t)
	// The release founds the cluster: a new one of this build has a feature level
	// at once that older nodes cannot join.
	ns := s.clusterOf(Previous(t), 3)
	first := ns[0]
	first.Kill()
	first.Binary = ""
	first.Start()
	s.Voters(ns...)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	s.For(time.Second)
	ns[0].Kill()
	ns[0].Wipe()
	ns[0].Start()
	s.Voters(ns...)
	s.For(time.Second)
	load.Settled(hook)
}

// TestDrill_sameSettings: all nodes have the same settings and start in the wrong
// order; later the first one loses its disk.
func TestDrill_sameSettings(t *testing.T) {
	s := New(t)
	ns := []*Node{s.Node("n1"), s.Node("n2"), s.Node("n3")}
	peers := ns[0].Peer + "," + ns[1].Peer + "," + ns[2].Peer
	for i := range ns {
		n := ns[len(ns)-1-i]
		n.Flags = append(n.Flags, "--bootstrap", "--join", peers)
		n.Start()
		s.For(3 * time.Second)
	}
	s.Voters(ns...)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	s.For(time.Second)
	ns[0].Kill()
	ns[0].Wipe()
	ns[0].Start()
	s.Voters(ns...)
	s.For(time.Second)
	load.Settled(hook)
}

// TestDrill_lostFounderAlone: as above, while all other nodes are down. The first
// node cannot know, and stops when one of them is back.
func TestDrill_lostFounderAlone(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	hook.Answer(http.StatusServiceUnavailable)
	load := s.Load("reports", ns...)
	s.For(2 * time.Second)
	load.Pause()
	for _, n := range ns {
		n.Kill()
	}
	ns[0].Wipe()
	ns[0].Start()
	ns[0].Ready()
	ns[1].Start()
	for range 2 {
		if code := ns[0].ExitCode(); code == 0 || !strings.Contains(ns[0].Log(), "this node lost its data and created a new one") {
			t.Errorf("it ended with %d", code)
		}
		ns[0].Start()
	}
	operator{t: t, running: ns[1]}.follow(ns[0], lastWords(t, ns[0], "there are two clusters"))
	ns[2].Start()
	s.Voters(ns...)
	hook.Answer(http.StatusOK)
	load.Settled(hook)
}

// TestDrill_mistakenIdentity: a data directory is started under another name, and
// a copy of one runs beside its original.
func TestDrill_mistakenIdentity(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	s.For(time.Second)
	ns[1].Stop()
	ns[1].Name = "renamed"
	ns[1].Start()
	ns[1].says("start it with --node-id n2")
	ns[1].Stop()

	twin := s.Node("n2", "--join", ns[0].Peer)
	twin.Dir += "-copy"
	if out, err := exec.CommandContext(t.Context(), "cp", "-a", ns[1].Dir, twin.Dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	ns[1].Name = "n2"
	ns[1].Start()
	s.Voters(ns...)
	twin.Start()
	twin.says("another process is running as node n2 at")
	s.For(3 * time.Second)
	s.Voters(ns...)
	load.Settled(hook)
}

// TestDrill_scaleDown: one running node after the other is taken out, the leader
// too, while requests to a slow receiver are in flight.
func TestDrill_scaleDown(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook := s.Webhook()
	hook.AnswerBy(func(dispatchtest.Arrival) dispatchtest.Answer {
		return dispatchtest.Answer{Delay: 300 * time.Millisecond}
	})
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	for i := range 2 {
		s.For(2 * time.Second)
		load.Use(ns[i+1:]...)
		s.For(time.Second)
		if err := s.Client(ns[2]).RemoveNode(t.Context(), ns[i].Name); err != nil {
			t.Fatal(err)
		}
		if code := ns[i].ExitCode(); code == 0 {
			t.Errorf("%s ended with %d", ns[i].Name, code)
		}
		s.Voters(ns[i+1:]...)
	}
	s.For(time.Second)
	load.Settled(hook)
	for id, times := range hook.Taken() {
		if times > 1 {
			t.Errorf("event %s was sent %d times", id, times)
		}
	}
}

// TestDrill_cannotJoin: a node that is to join where nobody listens says so.
func TestDrill_cannotJoin(t *testing.T) {
	s := New(t)
	ns := s.Cluster(1)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	nowhere := s.Address()
	lost := s.Node("n2", "--join", nowhere, "--master-key-file", ns[0].Dir+"/master.keys")
	lost.Start()
	lost.says(nowhere + ": the peer at " + nowhere + " cannot be reached")
	s.For(3 * time.Second)
	if got := strings.Count(lost.Log(), "this node does not belong to a cluster yet"); got != 1 {
		t.Errorf("it says why %d times", got)
	}
	load.Settled(hook)
}

// TestDrill_evenVoters: two nodes are worse than one, and the log says so once.
func TestDrill_evenVoters(t *testing.T) {
	s := New(t)
	ns := s.Cluster(2)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	told := func() int {
		return strings.Count(ns[0].Log()+ns[1].Log(), "the cluster has 2 voters, which tolerate no more node failures than 1 would")
	}
	s.Wait("the log says so", func() bool { return told() > 0 })
	s.For(3 * time.Second)
	if told() != 1 {
		t.Errorf("it is said %d times", told())
	}
	load.Settled(hook)
}
