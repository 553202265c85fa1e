//go:build drill

package drill

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// TestDrill_upgrade: three nodes go from each released build to this one, one
// after the other, under load. In between they work as one cluster with equal
// states, one goes back, and only the last upgrade raises the feature level.
func TestDrill_upgrade(t *testing.T) {
	for _, commit := range []string{ReleasedCommit, "033c351"} {
		t.Run(commit, func(t *testing.T) { upgrade(t, Release(t, commit)) })
	}
}

func upgrade(t *testing.T, old string) {
	t.Helper()
	s := New(t)
	var ns []*Node
	for _, name := range []string{"n1", "n2", "n3"} {
		how := []string{"--bootstrap"}
		if len(ns) > 0 {
			how = []string{"--join", ns[0].Peer}
		}
		n := s.Node(name, how...)
		n.Binary = old
		n.Start()
		ns = append(ns, n)
	}
	s.Voters(ns...)
	hook, other := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	s.Subscribe("others", other.URL())
	load := s.Load("reports", ns...)

	restart := func(n *Node, binary string) {
		if code := n.Stop(); code != 0 {
			t.Errorf("%s ended with exit code %d", n.Name, code)
		}
		n.Binary = binary
		n.Start()
		s.Voters(ns...)
		s.For(time.Second)
		s.Subscribe("with-"+n.Name+"-"+time.Now().Format("150405.000"), other.URL()) // a change by and for both builds
	}
	pause := func() {
		load.Pause()
		s.Equal(ns...)
		load.Resume()
	}
	restart(ns[0], "")
	pause()
	restart(ns[0], old) // a rollback is possible until the last one is upgraded
	restart(ns[0], "")
	restart(ns[1], "")
	pause()
	raised := func() bool {
		line := regexp.MustCompile(fmt.Sprintf(`supports the new feature level.*level\W+%d\b`, model.FeatureLevel))
		return slices.ContainsFunc(ns, func(n *Node) bool { return line.MatchString(n.Log()) })
	}
	if raised() {
		t.Error("the level was raised while n3 ran the released build")
	}
	restart(ns[2], "")
	s.Wait("the cluster is raised to the feature level of this build", raised)
	s.For(2 * time.Second)
	load.Pause()
	s.Equal(ns...)
	load.Settled(hook, other)

	// Now the released build could not apply what there is: it says so.
	stranger := s.Node("n4", "--join", ns[0].Peer)
	stranger.Binary = old
	stranger.Start()
	if code := stranger.ExitCode(); code == 0 || !strings.Contains(stranger.Log(), "start that node with the version that the others run") {
		t.Errorf("the released build joined: exit code %d", code)
	}
}
