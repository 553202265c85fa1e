package node_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// postMixed posts n events in one request, with ids that fall. Every third is from the sender "known".
func postMixed(c *nodetest.Cluster, at *nodetest.Node, n int) (numbers []int) {
	c.TB.Helper()
	c.Must(at, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "old", "events": []string{}, "resources": []string{"known"}, "profile": map[string]any{"profileId": "old", "webhook": map[string]any{"notifyUrl": nodetest.NewHook(c.TB).URL}},
	})
	var es []any
	for i := range n {
		numbers = append(numbers, i)
		es = append(es, map[string]any{
			"eventId": fmt.Sprint("e", 999-i), "channel": "SMS", "event": "DELIVERY", "resource": []string{"known", "x", "y"}[i%3], "payload": map[string]any{"i": i},
		})
	}
	c.Must(at, http.MethodPost, "/events/1/events", es)
	return numbers
}

// A paused, ordered profile with a transform, and a pull profile with a filter, in another event
// group than the events were accepted in.
func TestNode_catchUp(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n, h := c.Nodes[0], nodetest.NewHook(t)
	want := postMixed(c, n, 30)
	c.Must(n, http.MethodPut, "/cluster/1/event-groups", `{"count":3}`)
	c.Eventually("the account has moved", func() bool {
		return n.Outboxes().Home(model.DefaultAccount) > 0 && n.Outboxes().Store(1).Level() >= model.LevelThree
	})
	c.Must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{"subscriptionId": "new", "events": []string{"DELIVERY"}, "profile": map[string]any{
		"profileId": "new", "ordering": "STRICT", "paused": true, "transform": `{"n": payload.i}`, "webhook": map[string]any{"notifyUrl": h.URL},
	}})
	count := func(id string, want, had int) {
		t.Helper()
		if got := nodetest.Decode[event.ReplayCount](t, c.Must(n, http.MethodPost, nodetest.CatchUpsPath+"/count", nodetest.CatchUpOf(id, 1))); got.Count != want || got.AlreadySent != had || got.Incomplete {
			t.Errorf("%s: counted %+v, want %d and %d", id, got, want, had)
		}
	}
	count("old", 0, 10)
	count("new", 30, 0)
	if why := nodetest.Decode[event.Record](t, c.Must(n, http.MethodGet, "/events/1/events/e998", nil)).Unmatched; why == nil || !why.Subscriptions[0].MatchesNow {
		t.Errorf("the unmatched event offers no catch-up: %+v", why)
	}
	if job := c.CaughtUp(n, c.Must(n, http.MethodPost, nodetest.CatchUpsPath, nodetest.CatchUpOf("new", 1000))); job.State != event.ReplayDone || job.Replayed != 30 || job.Incomplete {
		t.Errorf("job: %+v", job)
	}
	count("new", 0, 30)
	rec := nodetest.Decode[event.Record](t, c.Must(n, http.MethodGet, "/events/1/events/e998", nil))
	if rec.Unmatched != nil || len(rec.Deliveries) != 1 || rec.Deliveries[0].Status != event.StatusPending || len(c.Search(n, "status=UNMATCHED")) > 0 {
		t.Fatalf("after the catch-up: %+v", rec)
	}

	c.Must(n, http.MethodPut, "/subscriptions/1/profiles/new", `{"paused":false}`)
	c.Eventually("all are delivered", func() bool { own, _ := n.Outboxes().Backlog(model.DefaultAccount); return own == 0 })
	if got, first := nodetest.NumbersAt(t, h, "n"), h.Arrivals()[0]; !slices.Equal(got, want) || first.Header.Get("Belfry-Attempt") != "1" || len(h.Arrivals()) == len(want) {
		t.Errorf("got %v in %d requests, the first with %v", got, len(h.Arrivals()), first.Header)
	}
	count("new", 0, 30)
	if got := c.Search(n, "channel=SMS"); len(got) != len(want) {
		t.Errorf("the events are listed as %v", got)
	}
	c.Must(n, http.MethodPost, "/events/1/deliveries/"+rec.Deliveries[0].DeliveryID+"/resend", nil)
	c.Eventually("it is resent", func() bool { return slices.Equal(nodetest.NumbersAt(t, h, "n"), append(slices.Clone(want), 1)) })

	c.Must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "polled", "events": []string{}, "filter": "payload.i >= 28", "profile": map[string]any{"profileId": "polled", "delivery": "PULL"},
	})
	c.CaughtUp(n, c.Must(n, http.MethodPost, nodetest.CatchUpsPath, nodetest.CatchUpOf("polled", 1000)))
	page := nodetest.Decode[event.PollPage](t, c.Must(n, http.MethodGet, "/events/1/profiles/polled/poll", nil))
	if len(page.Events) != 2 || page.Events[0].ID != "e971" || page.Events[1].ID != "e970" {
		t.Errorf("polled %+v", page.Events)
	}
	if audit := c.Must(n, http.MethodGet, "/accounts/1/accounts/default/audit", nil); strings.Count(string(audit.Body), `"subscription.catch-up"`) != 2 {
		t.Errorf("audit log: %s", audit)
	}
}

// INV query-catch-up-once: the leader fails in the middle of a job, and another job follows.
//
//test:long
func TestNode_catchUpFailover(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	c.WaitBalanced(c.Nodes[0], "n1", "n2", "n3")
	var leader int
	c.Eventually("the event group has a leader", func() bool {
		leader = slices.IndexFunc(c.Nodes, func(tn *nodetest.Node) bool { return tn.Cluster().Group(datadir.GroupEvents).IsLeader() })
		return leader >= 0
	})
	at, h := c.Nodes[(leader+1)%3], nodetest.NewHook(t)
	want := postMixed(c, at, 60)
	c.Eventually("the first deliveries are made", func() bool { return at.Outboxes().Store(0).Pending() == 0 })
	c.Must(at, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "new", "events": []string{}, "profile": map[string]any{"profileId": "new", "ordering": "STRICT", "webhook": map[string]any{"notifyUrl": h.URL}},
	})
	c.Eventually("a second node has the history", func() bool {
		return !slices.ContainsFunc(want, func(i int) bool {
			_, known := at.Dispatcher().Lookup(model.DefaultAccount, fmt.Sprint("e", 999-i))
			_, also := c.Nodes[(leader+2)%3].Dispatcher().Lookup(model.DefaultAccount, fmt.Sprint("e", 999-i))
			return i%3 == 0 && !known && !also
		})
	})
	started := c.Must(at, http.MethodPost, nodetest.CatchUpsPath, nodetest.CatchUpOf("new", 10))
	c.Eventually("half of it has arrived", func() bool { return len(nodetest.NumbersAt(t, h, "i")) >= len(want)/2 })
	crash(c, c.Nodes[leader])
	first := c.CaughtUp(at, started)
	second := c.CaughtUp(at, c.Must(at, http.MethodPost, nodetest.CatchUpsPath, nodetest.CatchUpOf("new", 1000)))
	c.Eventually("all are delivered", func() bool { return at.Outboxes().Store(0).Pending() == 0 })
	if got := nodetest.NumbersAt(t, h, "i"); !slices.Equal(got, want) || first.Replayed != len(want) || second.Replayed != 0 {
		t.Errorf("got %v from %+v and %+v", got, first, second)
	}
}
