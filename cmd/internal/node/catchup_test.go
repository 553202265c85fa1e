package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const catchUpsPath = "/events/1/replays"

func catchUpOf(subscriptionID string, rate int) map[string]any {
	return map[string]any{"rate": rate, "filter": map[string]any{"channel": "SMS", "subscriptionId": subscriptionID, "from": time.Now().Add(-time.Hour)}}
}

// postMixed posts n events in one request, with ids that fall. Every third is from the sender "known".
func postMixed(c *testCluster, at *testNode, n int) (numbers []int) {
	c.tb.Helper()
	c.must(at, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "old", "events": []string{}, "resources": []string{"known"}, "profile": map[string]any{"profileId": "old", "webhook": map[string]any{"notifyUrl": newHook(c.tb).URL}},
	})
	var es []any
	for i := range n {
		numbers = append(numbers, i)
		es = append(es, map[string]any{
			"eventId": fmt.Sprint("e", 999-i), "channel": "SMS", "event": "DELIVERY", "resource": []string{"known", "x", "y"}[i%3], "payload": map[string]any{"i": i},
		})
	}
	c.must(at, http.MethodPost, "/events/1/events", es)
	return numbers
}

// caughtUp waits for a job to end.
func caughtUp(c *testCluster, at *testNode, started answer) (job event.ReplayJob) {
	c.tb.Helper()
	id := decode[event.ReplayJob](c.tb, started).ID
	c.eventually("the catch-up ends", func() bool {
		a := c.do(at, http.MethodGet, catchUpsPath+"/"+id, nil)
		return a.status == http.StatusOK && json.Unmarshal(a.body, &job) == nil && job.State != event.ReplayRunning
	})
	return job
}

// numbersAt returns the numbers in the requests that a webhook got, without those of retries.
func numbersAt(tb testing.TB, h *dispatchtest.Receiver, member string) (numbers []int) {
	tb.Helper()
	seen := map[string]bool{}
	for _, a := range h.Arrivals() {
		var body struct{ Results []map[string]int }
		if err := json.Unmarshal(a.Body, &body); err != nil {
			tb.Fatalf("%s: %v", a.Body, err)
		}
		if id := a.Header.Get("Webhook-Id"); !seen[id] {
			seen[id] = true
			for _, r := range body.Results {
				numbers = append(numbers, r[member])
			}
		}
	}
	return numbers
}

// A paused, ordered profile with a transform, and a pull profile with a filter, in another event
// group than the events were accepted in.
func TestNode_catchUp(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	n, h := c.nodes[0], newHook(t)
	want := postMixed(c, n, 30)
	c.must(n, http.MethodPut, "/cluster/1/event-groups", `{"count":3}`)
	c.eventually("the account has moved", func() bool {
		return n.outboxes.Home(model.DefaultAccount) > 0 && n.outboxes.Store(1).Level() >= model.LevelThree
	})
	c.must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{"subscriptionId": "new", "events": []string{"DELIVERY"}, "profile": map[string]any{
		"profileId": "new", "ordering": "STRICT", "paused": true, "transform": `{"n": payload.i}`, "webhook": map[string]any{"notifyUrl": h.URL},
	}})
	count := func(id string, want, had int) {
		t.Helper()
		if got := decode[event.ReplayCount](t, c.must(n, http.MethodPost, catchUpsPath+"/count", catchUpOf(id, 1))); got.Count != want || got.AlreadySent != had || got.Incomplete {
			t.Errorf("%s: counted %+v, want %d and %d", id, got, want, had)
		}
	}
	count("old", 0, 10)
	count("new", 30, 0)
	if why := decode[event.Record](t, c.must(n, http.MethodGet, "/events/1/events/e998", nil)).Unmatched; why == nil || !why.Subscriptions[0].MatchesNow {
		t.Errorf("the unmatched event offers no catch-up: %+v", why)
	}
	if job := caughtUp(c, n, c.must(n, http.MethodPost, catchUpsPath, catchUpOf("new", 1000))); job.State != event.ReplayDone || job.Replayed != 30 || job.Incomplete {
		t.Errorf("job: %+v", job)
	}
	count("new", 0, 30)
	rec := decode[event.Record](t, c.must(n, http.MethodGet, "/events/1/events/e998", nil))
	if rec.Unmatched != nil || len(rec.Deliveries) != 1 || rec.Deliveries[0].Status != event.StatusPending || len(search(c, n, "status=UNMATCHED")) > 0 {
		t.Fatalf("after the catch-up: %+v", rec)
	}

	c.must(n, http.MethodPut, "/subscriptions/1/profiles/new", `{"paused":false}`)
	c.eventually("all are delivered", func() bool { own, _ := n.outboxes.Backlog(model.DefaultAccount); return own == 0 })
	if got, first := numbersAt(t, h, "n"), h.Arrivals()[0]; !slices.Equal(got, want) || first.Header.Get("Belfry-Attempt") != "1" || len(h.Arrivals()) == len(want) {
		t.Errorf("got %v in %d requests, the first with %v", got, len(h.Arrivals()), first.Header)
	}
	count("new", 0, 30)
	if got := search(c, n, "channel=SMS"); len(got) != len(want) {
		t.Errorf("the events are listed as %v", got)
	}
	c.must(n, http.MethodPost, "/events/1/deliveries/"+rec.Deliveries[0].DeliveryID+"/resend", nil)
	c.eventually("it is resent", func() bool { return slices.Equal(numbersAt(t, h, "n"), append(slices.Clone(want), 1)) })

	c.must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "polled", "events": []string{}, "filter": "payload.i >= 28", "profile": map[string]any{"profileId": "polled", "delivery": "PULL"},
	})
	caughtUp(c, n, c.must(n, http.MethodPost, catchUpsPath, catchUpOf("polled", 1000)))
	page := decode[event.PollPage](t, c.must(n, http.MethodGet, "/events/1/profiles/polled/poll", nil))
	if len(page.Events) != 2 || page.Events[0].ID != "e971" || page.Events[1].ID != "e970" {
		t.Errorf("polled %+v", page.Events)
	}
	if audit := c.must(n, http.MethodGet, "/accounts/1/accounts/default/audit", nil); strings.Count(string(audit.body), `"subscription.catch-up"`) != 2 {
		t.Errorf("audit log: %s", audit)
	}
}

// INV query-catch-up-once: the leader fails in the middle of a job, and another job follows.
//
//test:long
func TestNode_catchUpFailover(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	c.waitBalanced(c.nodes[0], "n1", "n2", "n3")
	var leader int
	c.eventually("the event group has a leader", func() bool {
		leader = slices.IndexFunc(c.nodes, func(tn *testNode) bool { return tn.cluster.Group(groupEvents).IsLeader() })
		return leader >= 0
	})
	at, h := c.nodes[(leader+1)%3], newHook(t)
	want := postMixed(c, at, 60)
	c.eventually("the first deliveries are made", func() bool { return at.outboxes.Store(0).Pending() == 0 })
	c.must(at, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "new", "events": []string{}, "profile": map[string]any{"profileId": "new", "ordering": "STRICT", "webhook": map[string]any{"notifyUrl": h.URL}},
	})
	c.eventually("a second node has the history", func() bool {
		return !slices.ContainsFunc(want, func(i int) bool {
			_, known := at.dispatcher.Lookup(model.DefaultAccount, fmt.Sprint("e", 999-i))
			_, also := c.nodes[(leader+2)%3].dispatcher.Lookup(model.DefaultAccount, fmt.Sprint("e", 999-i))
			return i%3 == 0 && !known && !also
		})
	})
	started := c.must(at, http.MethodPost, catchUpsPath, catchUpOf("new", 10))
	c.eventually("half of it has arrived", func() bool { return len(numbersAt(t, h, "i")) >= len(want)/2 })
	c.crash(c.nodes[leader])
	first := caughtUp(c, at, started)
	second := caughtUp(c, at, c.must(at, http.MethodPost, catchUpsPath, catchUpOf("new", 1000)))
	c.eventually("all are delivered", func() bool { return at.outboxes.Store(0).Pending() == 0 })
	if got := numbersAt(t, h, "i"); !slices.Equal(got, want) || first.Replayed != len(want) || second.Replayed != 0 {
		t.Errorf("got %v from %+v and %+v", got, first, second)
	}
}
