package node_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestPullProfile_rules(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n := c.Nodes[0]
	const list, one, files = "/subscriptions/1/profiles", "/subscriptions/1/profiles/p", "/accounts/1/configuration"
	for _, step := range []struct{ method, path, body, want string }{
		{"POST", list, `{"profileId":"p","delivery":"pull"}`, "must be PUSH or PULL"},
		{"POST", list, `{"profileId":"p","delivery":"PUSH"}`, "webhook.notifyUrl"},
		{"POST", list, `{"profileId":"p","temporary":true,"webhook":{"notifyUrl":"http://127.0.0.1:9/"}}`, "requires delivery PULL"},
		{"POST", list, `{"profileId":"p","delivery":"PULL","retry":{"maxAge":60}}`, "201 "},
		{"GET", one, "", `"delivery":"PULL"`},
		{"POST", "/events/1/profiles/p/test", `{"channel":"SMS","event":"DELIVERY"}`, "no webhook to test"},
		{"PUT", one, `{"webhook":{"notifyUrl":"","contentType":"application/json"}}`, "200 "},
		{"PUT", one, `{"delivery":"PUSH"}`, "webhook.notifyUrl"},
		{"PUT", one, `{"delivery":null,"webhook":{"notifyUrl":"http://127.0.0.1:9/"}}`, "200 "},
		{"GET", "/events/1/profiles/p/poll", "", "409 "},
		{"PUT", one, `{"delivery":"PULL"}`, "200 "},
		{"GET", one, "", "127.0.0.1:9"},
		{"PUT", files, `{"profiles":[{"profileId":"p","delivery":"PULL"}]}`, `"action":"update"`},
		{"PUT", files, `{"profiles":[{"profileId":"p","delivery":"PULL"}]}`, `"changes":[]`},
		{"PUT", files, `{"profiles":[{"profileId":"p"}]}`, "400 "},
	} {
		var body any
		if step.body != "" {
			body = json.RawMessage(step.body)
		}
		if got := c.Do(n, step.method, step.path, body).String(); !strings.Contains(got, step.want) {
			t.Errorf("%+v: %s", step, got)
		}
	}
}

func TestPull_onEveryNode(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	first := c.Nodes[0]
	for id, temporary := range map[string]bool{"polled": true, "abandoned": true, "lasting": false} {
		c.Must(first, "POST", "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": id, "events": []string{"DELIVERY"}, "profile": map[string]any{"profileId": id, "delivery": "PULL", "temporary": temporary},
		})
	}
	for i, n := range c.Nodes {
		id := "for-" + n.Config.NodeID
		c.Must(first, "POST", "/events/1/events", map[string]any{"eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": map[string]int{"n": i}})
		var page event.PollPage
		got := c.Must(c.Nodes[1+i%2], "GET", "/events/1/profiles/polled/poll?wait=0", nil)
		if json.Unmarshal(got.Body, &page) != nil || len(page.Events) != 1 || page.Events[0].ID != id {
			t.Fatalf("polled %s", got)
		}
		c.Must(n, "POST", "/events/1/profiles/polled/confirm", map[string]string{"cursor": page.Cursor})
		if got := c.Must(n, "GET", "/events/1/events/"+id, nil).String(); strings.Count(got, `"DELIVERED"`) != 1 {
			t.Errorf("the history is %s", got)
		}
		c.Must(n, "POST", "/events/1/deliveries/"+page.Events[0].DeliveryID+"/resend", nil)
		c.Must(n, "POST", "/events/1/profiles/polled/confirm", map[string]string{"cursor": page.Cursor})
		got = c.Must(c.Nodes[1], "GET", "/events/1/profiles/polled/poll?wait=0&after="+page.Cursor, nil)
		if json.Unmarshal(got.Body, &page) != nil || len(page.Events) != 1 || page.Events[0].ID != id {
			t.Fatalf("after a resend and the old confirmation: %s", got)
		}
		c.Must(n, "POST", "/events/1/profiles/polled/confirm", map[string]string{"cursor": page.Cursor})
	}

	// Only other nodes have seen polls.
	used, err := first.Temporaries().DeleteIdle(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		passed time.Duration
		left   int
	}{{model.TemporaryIdle - time.Minute, 3}, {time.Minute, 2}} {
		for key, at := range used {
			used[key] = at.Add(-step.passed)
		}
		c.Eventually("a look ends without an error", func() bool { // the duty too looks again after one
			used, err = first.Temporaries().DeleteIdle(t.Context(), used)
			return err == nil
		})
		if got := c.Must(first, "GET", "/subscriptions/1/profiles", nil).String(); strings.Count(got, `"profileId"`) != step.left {
			t.Errorf("%+v: %s", step, got)
		}
	}
	if got, _ := c.Served(first, "GET", "/subscriptions/1/subscription/SMS/abandoned", nil); got.Status != 404 {
		t.Errorf("the subscription of the abandoned profile: %s", got)
	}
}
