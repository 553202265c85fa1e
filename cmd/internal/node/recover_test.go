package node_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/model"
)

// TestRecover: the last node of three goes on alone with everything that it held,
// delivers that, and is joined; the others stop when they come back, whether they
// meet it at their start or later.
func TestRecover(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3, func(cfg *config.Config) { cfg.DrainTimeout = 3 * time.Second })
	url, release, bodies := nodetest.HeldHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", url, "DELIVERY")
	const events = 20
	ids := make([]string, events)
	for i := range ids {
		ids[i] = fmt.Sprint("e", i)
		c.Must(c.Nodes[i%3], http.MethodPost, "/events/1/events", nodetest.SMSReport(ids[i]))
	}
	last := c.Nodes[2]
	c.Eventually("the last node has the events", func() bool { return last.Outboxes().Store(0).Stats().Pending == events })
	for _, n := range c.Nodes {
		c.Stop(n)
	}
	r := c.Recover(2)
	if r.Owed != events || r.ConfigIndex == 0 || r.RefersTo == 0 || r.RefersTo > r.ConfigIndex {
		t.Errorf("recovered %+v", r)
	}
	last = c.Nodes[2]
	c.WaitBalanced(last, "n3")
	if a := c.Must(last, http.MethodPost, "/events/1/events", nodetest.SMSReport("e7")); string(a.Body) != `{"events":[{"eventId":"e7","status":"DUPLICATE","deliveries":1}]}` {
		t.Errorf("an event id that was taken: %s", a)
	}
	close(release)
	nodetest.AwaitMessages(t, bodies, ids...)

	// One comes back while the new cluster is there, the other before.
	_, err := startAgain(t, c.Nodes[0])
	if !errors.Is(err, cluster.ErrSuperseded) {
		t.Errorf("n1 starts again: %v", err)
	}
	c.Stop(last)
	second, err := startAgain(t, c.Nodes[1])
	if err != nil {
		t.Fatal(err)
	}
	c.Nodes[2] = c.Start(last.Config)
	select {
	case err := <-second.Done():
		if !errors.Is(err, cluster.ErrSuperseded) {
			t.Errorf("n2 ends with %v", err)
		}
	case <-time.After(30 * time.Second):
		t.Error("n2 goes on")
	}
	if err := second.Stop(t.Context()); err != nil {
		t.Error(err)
	}
	if _, err := startAgain(t, c.Nodes[1]); err == nil {
		t.Error("n2 starts once more")
	}

	cfg := c.Nodes[0].Config
	cfg.DataDir, cfg.Bootstrap, cfg.Join = t.TempDir(), false, []string{c.Nodes[2].PeerAddr()}
	c.Nodes[0] = c.Start(cfg)
	c.WaitVoters(2)
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("after"))
	nodetest.AwaitMessages(t, bodies, "after")
}

func startAgain(tb testing.TB, n *nodetest.Node) (*node.Node, error) {
	tb.Helper()
	nd, err := node.New(node.Options{Config: n.Config})
	if err != nil {
		tb.Fatal(err)
	}
	return nd, nd.Start(tb.Context())
}

// TestReleased_recover: the data directory of the released build becomes that of a
// new cluster, with what was pending and dead.
func TestReleased_recover(t *testing.T) {
	t.Parallel()
	dir := releasedNode(t, releasedFolder)
	r, err := datadir.Recover(t.Context(), datadir.RecoverOptions{NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1"})
	if err != nil || r.Owed != 3 || r.DeadLetters != 3 || r.ConfigIndex < releasedConfigIndex || r.EventsIndex < releasedEventsIndex {
		t.Fatalf("recovered %+v, %v", r, err)
	}
	box, err := outbox.Open(outbox.Options{Path: filepath.Join(dir, datadir.OutboxFile)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = box.Close() }()
	if _, sum, err := box.DigestAt(t.Context()); err != nil || hex.EncodeToString(sum[:]) != releasedEvents {
		t.Errorf("the events have digest %x, %v", sum, err)
	}
}

// INV datadir-new-index-higher: what was owed to a webhook that only lost nodes knew is dropped, and
// never sent to another one that gets its name later.
func TestRecover_lostChange(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n := c.Nodes[0]
	now := time.Now()
	accept := &outbox.Accept{At: now, NodeID: "n2", ConfigIndex: n.Store().AppliedIndex() + 50, Events: []outbox.AcceptedEvent{{
		Event:   event.Event{Account: model.DefaultAccount, ID: "lost", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{"messageId":"lost"}`), OccurredAt: now, ReceivedAt: now},
		Targets: []outbox.Target{{DeliveryID: "d1", Partition: partition.Of(model.DefaultAccount, "p:dlr-hook"), ProfileID: "dlr-hook", SubscriptionIDs: []string{"dlr"}}},
	}}}
	if _, _, err := n.Cluster().Group(datadir.GroupEvents).Propose(t.Context(), outbox.Encode(accept)); err != nil {
		t.Fatal(err)
	}
	c.Stop(n)
	if r := c.Recover(0); r.Owed != 1 || r.RefersTo <= r.ConfigIndex {
		t.Errorf("recovered %+v", r)
	}
	n = c.Nodes[0]
	h := nodetest.NewHook(t)
	c.Subscribe(n, "SMS", "dlr", h.URL, "DELIVERY")
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("found"))
	if got := h.Next(t); !strings.Contains(string(got.Body), "found") {
		t.Errorf("the new webhook got %s", got.Body)
	}
	c.Eventually("nothing is owed", func() bool { return n.Outboxes().Store(0).Stats().Pending == 0 })
	if h.Unread() > 0 {
		t.Errorf("the new webhook got %s, too", h.Next(t).Body)
	}
}
