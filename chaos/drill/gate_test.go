//go:build drill

package drill

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
)

// olderReleases are 0.1 to 0.4, which do not run beside this build.
var olderReleases = []string{"c3ac03b", "033c351", "59fca5ec", "e97434b5"}

// upgradeAtOnce kills the nodes that run, and starts this build on the directories of ns.
func (s *Site) upgradeAtOnce(ns ...*Node) {
	s.tb.Helper()
	for _, n := range s.nodes {
		n.Kill()
	}
	for _, n := range ns {
		n.Binary = ""
		n.Start()
	}
	for _, n := range ns {
		n.Ready()
	}
}

// oldCluster is three nodes of an older release under load.
type oldCluster struct {
	*Site

	old  string
	ns   []*Node
	hook *Webhook
	load *Load
}

// fromOlderReleases runs a drill on a cluster of each older release. Afterwards every event must have arrived.
func fromOlderReleases(t *testing.T, drill func(*testing.T, oldCluster)) {
	t.Helper()
	Binary(t) // or it would be built while the nodes are down
	for _, commit := range olderReleases {
		t.Run(commit, func(t *testing.T) {
			c := oldCluster{Site: New(t), old: Release(t, commit)}
			c.ns, c.hook = c.clusterOf(c.old, 3), c.Webhook()
			c.Subscribe("reports", c.hook.URL())
			c.load = c.Load("reports", c.ns...)
			c.For(2 * time.Second)
			drill(t, c)
			c.load.Settled(c.hook)
		})
	}
}

// delivers waits until events are accepted and arrive.
func (c oldCluster) delivers() {
	before := c.load.Accepted()
	c.Wait("more events are accepted", func() bool { return c.load.Accepted() > before+20 })
	c.load.Settled(c.hook)
	c.load.Resume()
}

// awaitGate waits until a node says that it serves nothing, and what to do.
func awaitGate(s *Site, n *Node) {
	s.Wait(n.Name+" says that its data is too old", func() bool {
		req, err := http.NewRequestWithContext(s.tb.Context(), http.MethodGet, n.URL()+"/readyz", nil)
		if err != nil {
			s.tb.Fatal(err)
		}
		resp, err := shared.RoundTrip(req)
		if err != nil {
			return false
		}
		defer func() { _ = resp.Body.Close() }()
		body, _ := io.ReadAll(resp.Body) // asked again
		return resp.StatusCode == http.StatusServiceUnavailable && strings.Contains(string(body), "stop all nodes and start this version")
	})
}

// TestDrill_upgradeAtOnce: all nodes are killed under load, with pending deliveries, and this build starts on
// their directories. The first one waits for a majority.
func TestDrill_upgradeAtOnce(t *testing.T) {
	fromOlderReleases(t, func(t *testing.T, c oldCluster) {
		t.Helper()
		c.hook.Answer(http.StatusServiceUnavailable)
		c.For(time.Second)
		c.upgradeAtOnce()
		c.hook.Answer(0)
		c.ns[0].Binary = ""
		c.ns[0].Start()
		awaitGate(c.Site, c.ns[0])
		for _, n := range c.ns[1:] {
			n.Binary = ""
			n.Start()
		}
		c.Voters(c.ns...)
		c.Wait("the cluster is raised to the feature level of this build", func() bool { return isRaised(c.ns) })
		c.delivers()
		ownEvents(t, c.Site, c.ns)
		c.load.Pause()
		c.Equal(c.ns...)
		refusesToJoin(t, c.Site, c.old, c.ns[0])
	})
}

// TestDrill_upgradeWithoutMember: one member never returns. The others serve, and reach the level of this
// build once it is removed.
func TestDrill_upgradeWithoutMember(t *testing.T) {
	fromOlderReleases(t, func(t *testing.T, c oldCluster) {
		t.Helper()
		rest := c.ns[1:]
		c.upgradeAtOnce(rest...)
		c.delivers()
		if isRaised(rest) {
			t.Error("raised above the previous release's level, although the build of n1 is not known")
		}
		c.Wait("n1 is removed", func() bool {
			_ = c.Client(rest...).RemoveNode(t.Context(), "n1") // the list tells
			members, err := c.Client(rest...).Nodes(t.Context())
			return err == nil && len(members) == len(rest)
		})
		c.Wait("the cluster is raised to the feature level of this build", func() bool { return isRaised(rest) })
		c.delivers()
	})
}

// TestDrill_upgradeByMistake: nodes are upgraded one by one although the release is too old for that. They
// serve nothing, also when they are elected, the last old node delivers everything, and they are put back.
func TestDrill_upgradeByMistake(t *testing.T) {
	fromOlderReleases(t, func(t *testing.T, c oldCluster) {
		t.Helper()
		mistaken, last := c.ns[:2], c.ns[2]
		for _, n := range mistaken {
			stopWell(t, n)
			n.Binary = ""
			n.Start()
			awaitGate(c.Site, n)
			c.delivers()
		}
		c.Wait("an upgraded node is elected", func() bool { return c.Client(last).TransferLeadership(t.Context()) == nil })
		c.Wait("the old node leads again", func() bool {
			members, err := c.Client(last).Nodes(t.Context())
			return err == nil && slices.ContainsFunc(members, func(m client.Node) bool { return m.NodeID == last.Name && m.Role == "LEADER" })
		})
		c.Wait("the log says what to do", func() bool { return strings.Contains(mistaken[1].Log(), "stop all nodes and start this version") })
		c.delivers()
		for _, n := range mistaken {
			stopWell(t, n)
			n.Binary = c.old
			n.Start()
			n.Ready()
		}
		c.Voters(c.ns...)
		c.delivers()
	})
}
