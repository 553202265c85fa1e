package e2e

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// Events go to destinations that different nodes own; every node finds all of
// them, page by page, newest first, whoever attempted them.
func TestNode_search(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	good, bad := nodetest.NewHook(t), nodetest.RefusingHook(t)
	for i := range 6 {
		c.Subscribe(c.Nodes[0], "SMS", fmt.Sprint("good", i), good.URL, "DELIVERY")
	}
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "clicks", "events": []string{"CLICK"},
		"profile": map[string]any{
			"profileId": "bad", "webhook": map[string]any{"notifyUrl": bad.URL},
			"retry": map[string]any{"policy": "custom", "schedule": []int{1}, "maxAttempts": 1},
		},
	})
	var delivered, dead []string
	for i := range 20 {
		id := fmt.Sprintf("d-%02d", i)
		c.Must(c.Nodes[i%3], http.MethodPost, "/events/1/events", map[string]any{
			"eventId": id, "channel": "SMS", "event": "DELIVERY", "resource": fmt.Sprint("r", i%2), "payload": map[string]any{"i": i},
		})
		delivered = append([]string{id}, delivered...)
		if i%4 == 0 {
			id = fmt.Sprintf("c-%02d", i)
			c.Must(c.Nodes[i%3], http.MethodPost, "/events/1/events", map[string]any{"eventId": id, "channel": "SMS", "event": "CLICK", "payload": map[string]any{}})
			dead = append([]string{id}, dead...)
		}
	}
	for _, at := range c.Nodes {
		c.Eventually("all are found as delivered", func() bool { return slices.Equal(c.Search(at, "status=DELIVERED"), delivered) })
		c.Eventually("all refused ones are found as dead", func() bool { return slices.Equal(c.Search(at, "status=DEAD"), dead) })
		if got := c.Search(at, "channel=SMS&event=DELIVERY&resource=r1&profileId=good3-hook"); len(got) != 10 {
			t.Errorf("by resource and profile: %v, want 10", got)
		}
		// An event is found as delivered with the first of its six deliveries.
		c.Eventually("none is found as pending", func() bool { return len(c.Search(at, "status=PENDING")) == 0 })
	}
	// A node that is down is named, and what it attempted may be missing.
	c.Stop(c.Nodes[2])
	c.Eventually("the search names the node that is down", func() bool {
		p := nodetest.Decode[nodetest.FoundEvents](t, c.Must(c.Nodes[0], http.MethodGet, "/events/1/events", nil))
		return slices.Equal(p.UnreachableNodes, []string{"n3"})
	})
}

// Dead letters are listed by every node, replayed one by one or by a job, and
// arrive under the webhook-id they had.
func TestNode_replay(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	h := nodetest.RefusingHook(t)
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/EMAIL", map[string]any{
		"subscriptionId": "opens", "events": []string{"OPEN"},
		"profile": map[string]any{"profileId": "p", "webhook": map[string]any{"notifyUrl": h.URL}, "retry": map[string]any{"policy": "custom", "schedule": []int{1}, "maxAttempts": 1}},
	})
	const events = 12
	first := map[string]bool{}
	for i := range events {
		c.Must(c.Nodes[i%3], http.MethodPost, "/events/1/events", map[string]any{"eventId": fmt.Sprint("e", i), "channel": "EMAIL", "event": "OPEN", "payload": map[string]any{"i": i}})
		first[h.Next(t).Header.Get("Webhook-Id")] = true
	}
	type deadLetters struct {
		DeadLetters []struct {
			DeliveryID string `json:"deliveryId"`
			Failure    struct{ StatusCode int }
		} `json:"deadLetters"`
	}
	list := func(at *nodetest.Node) deadLetters {
		return nodetest.Decode[deadLetters](t, c.Must(at, http.MethodGet, "/events/1/dead-letters", nil))
	}
	for _, at := range c.Nodes {
		c.Eventually("every node lists all dead letters", func() bool { return len(list(at).DeadLetters) == events })
	}
	h.Always(dispatchtest.Answer{}) // from now on everything is taken
	one := list(c.Nodes[1]).DeadLetters[3]
	if one.Failure.StatusCode != http.StatusBadRequest || !first[one.DeliveryID] {
		t.Errorf("dead letter: %+v", one)
	}
	c.Must(c.Nodes[2], http.MethodPost, "/events/1/dead-letters/"+one.DeliveryID+"/replay", map[string]any{})
	if got := h.Next(t); got.Header.Get("Webhook-Id") != one.DeliveryID || got.Header.Get("Belfry-Attempt") != "2" {
		t.Errorf("replayed as %s, attempt %s", got.Header.Get("Webhook-Id"), got.Header.Get("Belfry-Attempt"))
	}
	if a, _ := c.Served(c.Nodes[0], http.MethodPost, "/events/1/dead-letters/"+one.DeliveryID+"/replay", map[string]any{}); a.Status != http.StatusNotFound {
		t.Errorf("replayed a second time: %s, want 404", a)
	}
	a := c.Must(c.Nodes[0], http.MethodPost, "/events/1/replays", map[string]any{"filter": map[string]any{"profileId": "p"}, "rate": 1000})
	at := a.Header.Get("Location")
	for range events - 1 {
		if id := h.Next(t).Header.Get("Webhook-Id"); !first[id] {
			t.Errorf("arrived under the new webhook-id %s", id)
		}
	}
	for _, n := range c.Nodes {
		c.Eventually("every node shows the job done", func() bool {
			j := nodetest.Decode[struct {
				State           string
				Total, Replayed int
			}](t, c.Must(n, http.MethodGet, at, nil))
			return j.State == "DONE" && j.Total == events-1 && j.Replayed == events-1
		})
		c.Eventually("no dead letter is left", func() bool { return len(list(n).DeadLetters) == 0 })
	}
}

// tailClient has no time limit: a tail goes on.
var tailClient = &http.Client{}

// tailLines follows a node's tail and sends its lines until the test ends.
func tailLines(c *nodetest.Cluster, at *nodetest.Node, query string) <-chan string {
	c.TB.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	c.TB.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+at.APIAddr()+"/events/1/tail?"+query, nil)
	if err != nil {
		c.TB.Fatal(err)
	}
	req.Header.Set("Authorization", "App "+nodetest.AdminKey)
	resp, err := tailClient.Do(req) //nolint:bodyclose // the goroutine below closes it
	if err != nil {
		c.TB.Fatal(err)
	}
	if resp.StatusCode != http.StatusOK {
		c.TB.Fatalf("tail: %s", resp.Status)
	}
	lines := make(chan string, 1000)
	go func() {
		defer func() { _ = resp.Body.Close() }()
		s := bufio.NewScanner(resp.Body)
		s.Buffer(nil, 1<<20)
		for s.Scan() {
			lines <- s.Text()
		}
		close(lines)
	}()
	return lines
}

// A tail at one node shows what every node takes and attempts.
func TestNode_tail(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	h := nodetest.NewHook(t)
	for i := range 8 {
		c.Subscribe(c.Nodes[0], "SMS", fmt.Sprint("s", i), h.URL, "DELIVERY")
	}
	lines := tailLines(c, c.Nodes[0], "channel=SMS")
	seen := map[string]bool{}
	round := 0
	c.Eventually("entries of all nodes", func() bool {
		for i, n := range c.Nodes { // some come before a node is followed
			c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprintf("m-%d-%d", round, i)))
			c.Must(n, http.MethodPost, "/events/1/events", map[string]any{"channel": "MMS", "event": "DELIVERY", "payload": map[string]any{}})
		}
		round++
		for {
			select {
			case l := <-lines:
				data, ok := strings.CutPrefix(l, "data: ")
				if !ok {
					continue
				}
				var e struct{ Kind, NodeID, Channel, Status string }
				if err := json.Unmarshal([]byte(data), &e); err != nil || e.Channel == "MMS" {
					t.Fatalf("line %q: %v", l, err)
				}
				seen[e.Kind+" "+e.NodeID] = true
			case <-time.After(20 * time.Millisecond):
				return len(seen) == 6
			}
		}
	})
	// A node that stops ends its tails, so that its stop is not held up.
	c.Stop(c.Nodes[0])
	for range lines {
	}
}

func TestNode_matchTestAndStats(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	h := nodetest.NewHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")
	c.Subscribe(c.Nodes[0], "SMS", "clicks", h.URL, "CLICK")
	m := nodetest.Decode[struct {
		Matched, Unmatched []struct {
			SubscriptionID string
			Reasons        []string
		}
		More bool
	}](t, c.Must(c.Nodes[0], http.MethodPost, "/events/1/match", map[string]any{"channel": "SMS", "event": "DELIVERY"}))
	if len(m.Matched) != 1 || m.Matched[0].SubscriptionID != "dlr" || len(m.Unmatched) != 1 || len(m.Unmatched[0].Reasons) != 1 || !strings.Contains(m.Unmatched[0].Reasons[0], "CLICK") {
		t.Errorf("match: %+v", m)
	}
	h.Script(dispatchtest.Answer{Status: http.StatusTeapot})
	report := nodetest.Decode[struct {
		Attempt struct {
			StatusCode int
			Outcome    string
			Timing     *struct{ FirstByteMs float64 }
		}
		Payload json.RawMessage
	}](t, c.Must(c.Nodes[2], http.MethodPost, "/events/1/profiles/dlr-hook/test", map[string]any{"channel": "SMS", "event": "DELIVERY"}))
	got := h.Next(t)
	if report.Attempt.StatusCode != http.StatusTeapot || report.Attempt.Timing == nil || got.Header.Get(headerTestEvent) != "true" || !strings.Contains(string(got.Body), string(report.Payload)) {
		t.Errorf("test event: %+v; arrived %s with %v", report, got.Body, got.Header)
	}
	if a, _ := c.Served(c.Nodes[0], http.MethodPost, "/events/1/profiles/none/test", map[string]any{"channel": "SMS", "event": "DELIVERY"}); a.Status != http.StatusNotFound {
		t.Errorf("test event to no profile: %s", a)
	}
	receipts := 0 // a node counts what it answers as accepted, and not what is repeated after a lost answer
	for i := range 9 {
		receipts += strings.Count(c.Must(c.Nodes[i%3], http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprint("e", i))).String(), `"ACCEPTED"`)
	}
	for _, n := range c.Nodes {
		c.Eventually("every node counts all deliveries", func() bool {
			s := nodetest.Decode[struct {
				Total    struct{ Delivered, Backlog int }
				Profiles []struct{ ProfileID string }
			}](t, c.Must(n, http.MethodGet, "/events/1/stats", nil))
			return s.Total.Delivered == 9 && s.Total.Backlog == 0 && len(s.Profiles) == 1
		})
		s := nodetest.Decode[struct {
			Points []struct{ Accepted, Delivered int }
		}](t, c.Must(n, http.MethodGet, "/events/1/stats/series", nil))
		accepted, delivered := 0, 0
		for _, p := range s.Points {
			accepted, delivered = accepted+p.Accepted, delivered+p.Delivered
		}
		if accepted != receipts || receipts == 0 || delivered != 9 {
			t.Errorf("the series has %d events and %d deliveries, want %d and 9", accepted, delivered, receipts)
		}
	}
}

// headerTestEvent marks a request with a sample event.
const headerTestEvent = "Belfry-Test"

// What happens to deliveries is told as events of channel BELFRY.
func TestNode_notices(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	ops, h := nodetest.NewHook(t), nodetest.NewHook(t)
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/BELFRY", map[string]any{
		"subscriptionId": "ops", "events": []string{"profile.disabled", "delivery.dead"},
		"profile": map[string]any{"profileId": "ops", "webhook": map[string]any{"notifyUrl": ops.URL}},
	})
	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")
	h.Script(dispatchtest.Answer{Status: http.StatusGone})
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	told := []string{ops.Next(t).Header.Get("Belfry-Event"), ops.Next(t).Header.Get("Belfry-Event")}
	slices.Sort(told)
	if !slices.Equal(told, []string{"delivery.dead", "profile.disabled"}) {
		t.Errorf("told: %v", told)
	}
	if a := c.Do(c.Nodes[0], http.MethodPost, "/events/1/events", map[string]any{"channel": "BELFRY", "event": "delivery.dead", "payload": map[string]any{}}); a.Status != http.StatusBadRequest {
		t.Errorf("an event of channel BELFRY by a client: %s, want 400", a)
	}
}

// A full disk refuses events with 503; the configuration can still be changed.
func TestNode_fullDisk(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.MinFreeDisk = 1 << 40 })
	a := c.Do(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	if a.Status != http.StatusServiceUnavailable || a.Header.Get("Retry-After") == "" || !strings.Contains(string(a.Body), "min-free-disk") {
		t.Errorf("an event on a full disk: %s", a)
	}
	c.Subscribe(c.Nodes[0], "SMS", "dlr", "http://127.0.0.1:9/", "DELIVERY")
}
