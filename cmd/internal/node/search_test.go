package node_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

//test:long
func TestCluster_search(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	first, last, hook := c.Nodes[0], c.Nodes[2], nodetest.NewHook(t)
	says := func(path, text string) bool {
		return strings.Contains(c.Must(first, http.MethodGet, path, nil).String(), text)
	}
	want := func(path, text string) {
		t.Helper()
		if !says(path, text) {
			t.Errorf("%s lacks %s: %s", path, text, c.Must(first, http.MethodGet, path, nil))
		}
	}
	c.Must(first, http.MethodPost, "/accounts/1/accounts", `{"accountId":"acme"}`)
	c.Subscribe(first, "SMS", "dlr", hook.URL, "DELIVERY")
	down := "http://" + dispatchtest.ReserveAddress(t)
	c.Subscribe(first, "SMS", "in", down+"/paused", "INBOUND_MESSAGE")
	c.Must(first, http.MethodPut, "/subscriptions/1/profiles/in-hook", `{"ordering":"STRICT","maxBucketSize":1}`)
	c.PostMessage(first, "default", "sent", "DELIVERY")
	c.PostMessage(first, "default", "tried", "INBOUND_MESSAGE")
	c.PostMessage(first, "default", "waits", "INBOUND_MESSAGE")
	c.PostMessage(first, "acme", "theirs", "CLICK")
	c.PostMessage(last, "default", "lonely", "CLICK")
	c.Eventually("it is delivered", func() bool { return says("/events/1/events/sent", "DELIVERED") })

	for _, tn := range c.Nodes {
		c.Eventually("the node has the backlog", func() bool {
			_, _, known := tn.Outboxes().Store(0).Remembered("default", "waits")
			return known
		})
		c.WantListed(tn, "channel=SMS", "lonely", "sent", "tried", "waits")
		c.WantListed(tn, "search=0155+5010+0001", "lonely", "sent", "tried", "waits")
		c.WantListed(tn, "search=M-SENT", "sent")
		c.WantListed(tn, "search=m-sent&status=UNMATCHED")
		c.WantListed(tn, "status=UNMATCHED", "lonely")
	}
	c.WantListed(first, "search="+url.QueryEscape(hook.URL), "sent")
	c.WantListed(first, "search="+url.QueryEscape(down+"/paused"), "tried", "waits")
	c.WantListed(first, "search="+url.QueryEscape(strings.TrimPrefix(hook.URL, "http://")), "sent")
	c.WantListed(first, "search="+url.QueryEscape(strings.TrimPrefix(down, "http://")+"/paused"), "tried", "waits")
	want("/subscriptions/1/subscription?search=/PAUSED", `"subscriptionId":"in"`)
	want("/subscriptions/1/subscription/SMS?search=/paused&sortBy=NAME", `"totalResults":1`)
	want("/search/1/results?q=m-theirs", `"accountId":"acme"`)
	if log, err := first.Store().QueryAudit(model.AuditQuery{Account: "acme"}, 0, 1); err != nil || log.Items[0].Action != "account.view" {
		t.Errorf("the audit log does not say who looked: %+v, %v", log, err)
	}
	want("/search/1/results?q=m-waits", `"eventId":"waits"`)
	want("/search/1/results?q=/paused", `"id":"in-hook"`)
	want("/events/1/events/lonely", `"reasons":["events: expected DELIVERY; got CLICK"]`)

	c.Must(first, http.MethodDelete, "/accounts/1/accounts/acme", nil)
	c.Must(first, http.MethodPost, "/accounts/1/accounts", `{"accountId":"acme"}`)
	want("/search/1/results?q=m-theirs", `"events":[]`)

	c.PostMessage(last, "default", "again", "CLICK")
	c.Subscribe(first, "SMS", "clicks", hook.URL, "CLICK")
	want("/events/1/events/lonely", "it would match now")
	if c.PostMessage(first, "default", "again", "CLICK") != 0 {
		t.Error("the repeat of an unmatched event has a delivery")
	}
	c.WantListed(first, "search=m-again", "again")
	c.WantListed(first, "status=UNMATCHED", "again", "lonely")

	want("/accounts/1/accounts/default/audit?from=2020-01-01T00:00:00Z&cursor=", `"subscription.create"`)
	want("/accounts/1/accounts/default/audit?to=2020-01-01T00:00:00Z", `"results":[]`)

	c.Must(first, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", `{"enabled":false}`)
	c.PostMessage(first, "default", "off", "DELIVERY")
	want("/events/1/events/off", "endpoint: is disabled")
	c.Must(first, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", `{"enabled":true}`)
	want("/events/1/events/off", "was probably disabled")

	// No node takes a copy from one that has yet to erase the deleted account.
	c.Eventually("the erasure is done", func() bool { return says("/events/1/erasures", `"state":"DONE"`) })
	c.Eventually("the history is copied", func() bool {
		return nodetest.Decode[client.ClusterHealth](t, c.Must(first, http.MethodGet, "/cluster/1/health", nil)).History.State == client.HistoryCopied
	})
	c.Stop(last)
	want("/search/1/results?q=m-lonely", `"deliveries":[]}}],"unreachableNodes":["n3"],"historyFrom"`) // and not incomplete
	want("/events/1/events/lonely", `"unmatched":{"nodeId":"n3"`)
	c.Restart(2)
	c.Eventually("the node is back, and its event is found once", func() bool {
		return says("/search/1/results?q=m-lonely", `"deliveries":[]}}],"historyFrom"`) && !says("/search/1/results?q=m-lonely", `}},{"accountId"`)
	})
}

func TestNode_keepsNoUnmatched(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.UnmatchedBytes = 0 })
	c.PostMessage(c.Nodes[0], "default", "lonely", "CLICK")
	c.WantListed(c.Nodes[0], "channel=SMS")
}
