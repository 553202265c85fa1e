package node

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/model"
)

// recovered makes a stopped node the only one of its cluster and starts it.
func (c *testCluster) recovered(i int) datadir.Recovered {
	c.tb.Helper()
	n := c.nodes[i]
	r, err := datadir.Recover(c.tb.Context(), datadir.RecoverOptions{NodeID: n.cfg.NodeID, DataDir: n.cfg.DataDir, PeerAddress: n.cfg.PeerAddr})
	if err != nil {
		c.tb.Fatal(err)
	}
	c.nodes[i] = c.start(n.cfg)
	c.eventually("the recovered node is ready", func() bool {
		return c.do(c.nodes[i], http.MethodGet, "/readyz", nil).status == http.StatusOK
	})
	return r
}

// heldHook is a webhook that answers nothing before release is closed, and then
// gives every body that comes.
func heldHook(tb testing.TB) (address string, release chan struct{}, bodies chan []byte) {
	tb.Helper()
	release, bodies = make(chan struct{}), make(chan []byte, 10_000)
	h := newHook(tb)
	h.Always(dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer {
		select {
		case <-release:
			bodies <- a.Body
		case <-a.Gone:
		}
		return dispatchtest.Answer{}
	}})
	return h.URL, release, bodies
}

// awaitMessages waits until a heldHook has given each of the ids, however they are batched.
func awaitMessages(tb testing.TB, bodies chan []byte, ids ...string) {
	tb.Helper()
	missing, timeout := slices.Clone(ids), time.After(30*time.Second)
	for len(missing) > 0 {
		select {
		case body := <-bodies:
			got := messageIDs(tb, body)
			missing = slices.DeleteFunc(missing, func(id string) bool { return slices.Contains(got, id) })
		case <-timeout:
			tb.Fatalf("of the messages %v, %v did not arrive in 30 s", ids, missing)
		}
	}
}

// TestRecover: the last node of three goes on alone with everything that it held,
// delivers that, and is joined; the others stop when they come back, whether they
// meet it at their start or later.
func TestRecover(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3, func(cfg *config.Config) { cfg.DrainTimeout = 3 * time.Second })
	url, release, bodies := heldHook(t)
	subscribe(c, c.nodes[0], "SMS", "dlr", url, "DELIVERY")
	const events = 20
	ids := make([]string, events)
	for i := range ids {
		ids[i] = fmt.Sprint("e", i)
		c.must(c.nodes[i%3], http.MethodPost, "/events/1/events", smsReport(ids[i]))
	}
	last := c.nodes[2]
	c.eventually("the last node has the events", func() bool { return last.outboxes.Store(0).Stats().Pending == events })
	for _, n := range c.nodes {
		c.stop(n)
	}
	r := c.recovered(2)
	if r.Owed != events || r.ConfigIndex == 0 || r.RefersTo == 0 || r.RefersTo > r.ConfigIndex {
		t.Errorf("recovered %+v", r)
	}
	last = c.nodes[2]
	c.waitBalanced(last, "n3")
	if a := c.must(last, http.MethodPost, "/events/1/events", smsReport("e7")); string(a.body) != `{"events":[{"eventId":"e7","status":"DUPLICATE","deliveries":1}]}` {
		t.Errorf("an event id that was taken: %s", a)
	}
	close(release)
	awaitMessages(t, bodies, ids...)

	// One comes back while the new cluster is there, the other before.
	_, err := startAgain(t, c.nodes[0])
	if !errors.Is(err, cluster.ErrSuperseded) {
		t.Errorf("n1 starts again: %v", err)
	}
	c.stop(last)
	second, err := startAgain(t, c.nodes[1])
	if err != nil {
		t.Fatal(err)
	}
	c.nodes[2] = c.start(last.cfg)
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
	if _, err := startAgain(t, c.nodes[1]); err == nil {
		t.Error("n2 starts once more")
	}

	cfg := c.nodes[0].cfg
	cfg.DataDir, cfg.Bootstrap, cfg.Join = t.TempDir(), false, []string{c.nodes[2].PeerAddr()}
	c.nodes[0] = c.start(cfg)
	c.waitVoters(2)
	c.must(c.nodes[0], http.MethodPost, "/events/1/events", smsReport("after"))
	awaitMessages(t, bodies, "after")
}

func startAgain(tb testing.TB, n *testNode) (*Node, error) {
	tb.Helper()
	nd, err := New(Options{Config: n.cfg})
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
	c := newTestCluster(t, 1)
	n := c.nodes[0]
	now := time.Now()
	accept := &outbox.Accept{At: now, NodeID: "n2", ConfigIndex: n.store.AppliedIndex() + 50, Events: []outbox.AcceptedEvent{{
		Event:   event.Event{Account: model.DefaultAccount, ID: "lost", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{"messageId":"lost"}`), OccurredAt: now, ReceivedAt: now},
		Targets: []outbox.Target{{DeliveryID: "d1", Partition: partition.Of(model.DefaultAccount, "p:dlr-hook"), ProfileID: "dlr-hook", SubscriptionIDs: []string{"dlr"}}},
	}}}
	if _, _, err := n.cluster.Group(groupEvents).Propose(t.Context(), outbox.Encode(accept)); err != nil {
		t.Fatal(err)
	}
	c.stop(n)
	if r := c.recovered(0); r.Owed != 1 || r.RefersTo <= r.ConfigIndex {
		t.Errorf("recovered %+v", r)
	}
	n = c.nodes[0]
	h := newHook(t)
	subscribe(c, n, "SMS", "dlr", h.URL, "DELIVERY")
	c.must(n, http.MethodPost, "/events/1/events", smsReport("found"))
	if got := h.Next(t); !strings.Contains(string(got.Body), "found") {
		t.Errorf("the new webhook got %s", got.Body)
	}
	c.eventually("nothing is owed", func() bool { return n.outboxes.Store(0).Stats().Pending == 0 })
	if h.Unread() > 0 {
		t.Errorf("the new webhook got %s, too", h.Next(t).Body)
	}
}
