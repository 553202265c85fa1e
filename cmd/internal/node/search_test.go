package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// postMessage posts an event about the message m-<id>, and returns how many deliveries it has.
func postMessage(c *testCluster, tn *testNode, account, id, name string) (deliveries int) {
	c.tb.Helper()
	var out struct{ Events []struct{ Deliveries int } }
	body := fmt.Sprintf(`{"accountId":%q,"eventId":%q,"channel":"SMS","event":%q,"payload":{"messageId":"m-%[2]s","to":"4915550100001"}}`, account, id, name)
	if err := json.Unmarshal(c.must(tn, http.MethodPost, "/events/1/events", body).body, &out); err != nil {
		c.tb.Fatal(err)
	}
	return out.Events[0].Deliveries
}

// wantListed reads the list of events one by one.
func wantListed(c *testCluster, tn *testNode, query string, want ...string) {
	c.tb.Helper()
	var got []string
	for cursor := ""; len(got) <= len(want); {
		var list client.EventList
		if err := json.Unmarshal(c.must(tn, http.MethodGet, "/events/1/events?limit=1&"+query+cursor, nil).body, &list); err != nil {
			c.tb.Fatal(err)
		}
		for _, e := range list.Events {
			got = append(got, e.ID)
		}
		if cursor = "&cursor=" + list.NextCursor; list.NextCursor == "" {
			break
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		c.tb.Errorf("%s lists %v for %s, want %v", tn.cfg.NodeID, got, query, want)
	}
}

//test:long
func TestCluster_search(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	first, last, hook := c.nodes[0], c.nodes[2], newHook(t)
	says := func(path, text string) bool {
		return strings.Contains(c.must(first, http.MethodGet, path, nil).String(), text)
	}
	want := func(path, text string) {
		t.Helper()
		if !says(path, text) {
			t.Errorf("%s lacks %s: %s", path, text, c.must(first, http.MethodGet, path, nil))
		}
	}
	c.must(first, http.MethodPost, "/accounts/1/accounts", `{"accountId":"acme"}`)
	subscribe(c, first, "SMS", "dlr", hook.URL, "DELIVERY")
	down := "http://" + dispatchtest.ReserveAddress(t)
	subscribe(c, first, "SMS", "in", down+"/paused", "INBOUND_MESSAGE")
	c.must(first, http.MethodPut, "/subscriptions/1/profiles/in-hook", `{"ordering":"STRICT","maxBucketSize":1}`)
	postMessage(c, first, "default", "sent", "DELIVERY")
	postMessage(c, first, "default", "tried", "INBOUND_MESSAGE")
	postMessage(c, first, "default", "waits", "INBOUND_MESSAGE")
	postMessage(c, first, "acme", "theirs", "CLICK")
	postMessage(c, last, "default", "lonely", "CLICK")
	c.eventually("it is delivered", func() bool { return says("/events/1/events/sent", "DELIVERED") })

	for _, tn := range c.nodes {
		c.eventually("the node has the backlog", func() bool { return tn.outboxes.Knows("default", "waits") })
		wantListed(c, tn, "channel=SMS", "lonely", "sent", "tried", "waits")
		wantListed(c, tn, "search=0155+5010+0001", "lonely", "sent", "tried", "waits")
		wantListed(c, tn, "search=M-SENT", "sent")
		wantListed(c, tn, "search=m-sent&status=UNMATCHED")
		wantListed(c, tn, "status=UNMATCHED", "lonely")
	}
	wantListed(c, first, "search="+url.QueryEscape(hook.URL), "sent")
	wantListed(c, first, "search="+url.QueryEscape(down+"/paused"), "tried", "waits")
	wantListed(c, first, "search="+url.QueryEscape(strings.TrimPrefix(hook.URL, "http://")), "sent")
	wantListed(c, first, "search="+url.QueryEscape(strings.TrimPrefix(down, "http://")+"/paused"), "tried", "waits")
	want("/subscriptions/1/subscription?search=/PAUSED", `"subscriptionId":"in"`)
	want("/subscriptions/1/subscription/SMS?search=/paused&sortBy=NAME", `"totalResults":1`)
	want("/search/1/results?q=m-theirs", `"accountId":"acme"`)
	if log, err := first.store.ListAudit("acme", 0, 1); err != nil || log.Items[0].Action != "account.view" {
		t.Errorf("the audit log does not say who looked: %+v, %v", log, err)
	}
	want("/search/1/results?q=m-waits", `"eventId":"waits"`)
	want("/search/1/results?q=/paused", `"id":"in-hook"`)
	want("/events/1/events/lonely", `"reasons":["events: expected DELIVERY; got CLICK"]`)

	c.must(first, http.MethodDelete, "/accounts/1/accounts/acme", nil)
	c.must(first, http.MethodPost, "/accounts/1/accounts", `{"accountId":"acme"}`)
	want("/search/1/results?q=m-theirs", `"events":[]`)

	postMessage(c, last, "default", "again", "CLICK")
	subscribe(c, first, "SMS", "clicks", hook.URL, "CLICK")
	want("/events/1/events/lonely", "it would match now")
	if postMessage(c, first, "default", "again", "CLICK") != 1 {
		t.Error("an unmatched event has used up its id")
	}
	wantListed(c, first, "search=m-again", "again")
	wantListed(c, first, "status=UNMATCHED", "lonely")

	want("/accounts/1/accounts/default/audit?from=2020-01-01T00:00:00Z&cursor=", `"subscription.create"`)
	want("/accounts/1/accounts/default/audit?to=2020-01-01T00:00:00Z", `"results":[]`)

	c.must(first, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", `{"enabled":false}`)
	postMessage(c, first, "default", "off", "DELIVERY")
	want("/events/1/events/off", "endpoint: is disabled")
	c.must(first, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", `{"enabled":true}`)
	want("/events/1/events/off", "was probably disabled")

	// No node takes a copy from one that has yet to erase the deleted account.
	c.eventually("the erasure is done", func() bool { return says("/events/1/erasures", `"state":"DONE"`) })
	c.eventually("the history is copied", func() bool {
		return decode[api.ClusterHealth](t, c.must(first, http.MethodGet, "/cluster/1/health", nil)).History.State == api.HistoryCopied
	})
	c.stop(last)
	want("/search/1/results?q=m-lonely", `"deliveries":[]}}],"unreachableNodes":["n3"],"historyFrom"`) // and not incomplete
	want("/events/1/events/lonely", `"unmatched":{"nodeId":"n3"`)
	c.restart(2)
	c.eventually("the node is back, and its event is found once", func() bool {
		return says("/search/1/results?q=m-lonely", `"deliveries":[]}}],"historyFrom"`) && !says("/search/1/results?q=m-lonely", `}},{"accountId"`)
	})
}

func TestNode_keepsNoUnmatched(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1, func(cfg *config.Config) { cfg.UnmatchedBytes = 0 })
	postMessage(c, c.nodes[0], "default", "lonely", "CLICK")
	wantListed(c, c.nodes[0], "channel=SMS")
}
