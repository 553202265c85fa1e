package main

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
)

var messageID = regexp.MustCompile(`m-\d+`)

// startThree starts a cluster of three voters whose first node leads.
func startThree(tb testing.TB, key string) (nodes []running, urls []string) {
	tb.Helper()
	dir, base := tb.TempDir(), freeBase(tb, 3)
	addr := func(i int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(base+i)) }
	for i := range 3 {
		id := "n" + strconv.Itoa(i+1)
		args := []string{"serve", "--node-id", id, "--data-dir", id, "--api-addr", addr(i), "--peer-addr", addr(100 + i), "--dev"}
		if i == 0 {
			args = append(args, "--bootstrap")
		} else {
			args = append(args, "--join", addr(100))
		}
		nodes, urls = append(nodes, start(tb, dir, []string{"BELFRY_ADMIN_KEY=" + key}, args...)), append(urls, "http://"+addr(i))
		nodes[i].waitFor(tb, "node "+id+" is serving")
	}
	c, err := client.New(client.Options{BaseURLs: urls[:1], Key: client.Secret(key)})
	if err != nil {
		tb.Fatal(err)
	}
	waitForVoters(tb, c, 3)
	return nodes, urls
}

// TestPublisher_nodeKilled: a service posts with the client while the leader of its
// three nodes is killed. Every event gets a receipt, and a webhook gets every event,
// none as two.
//
//test:long
func TestPublisher_nodeKilled(t *testing.T) {
	t.Parallel()
	const events, key = 3000, "publisher-test-key-0123"
	hook := dispatchtest.New(t, dispatchtest.Options{})
	nodes, urls := startThree(t, key)
	c, err := client.New(client.Options{BaseURLs: urls, Key: client.Secret(key), Retry: client.Retry{Attempts: 5}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateSubscription(t.Context(), "SMS", client.Subscription{SubscriptionID: "s", Events: []client.EventName{}, Profile: client.Profile{
		ProfileID: "p", Webhook: &client.Webhook{NotifyURL: hook.URL}, MaxBucketSize: 1, WindowSize: 100,
	}}); err != nil {
		t.Fatal(err)
	}
	p := client.NewPublisher(c, client.PublisherOptions{MaxBatch: 50})
	receipts := 0
	for i := range events {
		e := client.Event{Channel: "SMS", Event: "DELIVERY", Payload: map[string]any{"messageId": fmt.Sprint("m-", i)}}
		if err := p.Queue(t.Context(), e, func(r client.Receipt, err error) {
			if err != nil || r.Deliveries != 1 {
				t.Errorf("event %d: %+v, %v", i, r, err)
			}
			if receipts++; receipts == events/3 {
				nodes[0].Kill()
			}
		}); err != nil {
			t.Fatal(err)
		}
	}
	if err := p.Close(t.Context()); err != nil || receipts != events {
		t.Fatalf("%d receipts, %v", receipts, err)
	}
	came, seen := map[string]map[string]bool{}, 0 // the webhook-ids of each event
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if !hook.Until(ctx, func() bool {
		all := hook.Arrivals()
		for _, a := range all[seen:] {
			id := messageID.FindString(string(a.Body))
			if came[id] == nil {
				came[id] = map[string]bool{}
			}
			came[id][a.Header.Get("Webhook-Id")] = true
		}
		seen = len(all)
		return len(came) == events
	}) {
		t.Fatalf("%d of %d events came", len(came), events)
	}
	for id, as := range came {
		if len(as) != 1 {
			t.Errorf("%s came as %d events", id, len(as))
		}
	}
}
