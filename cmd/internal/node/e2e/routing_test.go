package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// routeBest gives the default account the routing BEST.
func routeBest(c *nodetest.Cluster) {
	c.TB.Helper()
	c.Must(c.Nodes[0], http.MethodPut, "/accounts/1/accounts/default", `{"routing":"BEST"}`)
}

// Posting, the preview and catch-ups agree, with a paused winner and beside a listener.
func TestNode_routing(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n, hooks := c.Nodes[0], map[string]*dispatchtest.Receiver{}
	routeBest(c)
	add := func(id, fields string) {
		hooks[id] = nodetest.NewHook(t)
		c.Must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", fmt.Sprintf(
			`{"subscriptionId":%[1]q,"events":[],%[2]s"profile":{"profileId":%[1]q,"ordering":"STRICT","transform":"{'i': payload.i}","webhook":{"notifyUrl":%[3]q}}}`, id, fields, hooks[id].URL))
	}
	add("all", "")
	add("shop", `"resources":["Shop"],`)
	add("help", `"keywords":["HELP"],`)
	c.Must(n, http.MethodPut, "/subscriptions/1/profiles/shop", `{"paused":true}`)
	c.Must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", `{"subscriptionId":"listen","events":["DELIVERY"],"profile":{"profileId":"listen","delivery":"PULL","temporary":true}}`)
	events := []json.RawMessage{
		[]byte(`{"channel":"SMS","event":"DELIVERY","payload":{"i":0,"text":"HELP"}}`),
		[]byte(`{"channel":"SMS","event":"DELIVERY","resource":"Shop","payload":{"i":1}}`),
		[]byte(`{"channel":"SMS","event":"INBOUND_MESSAGE","resource":"Shop","payload":{"i":2,"text":"Help, please"}}`),
		[]byte(`{"channel":"SMS","event":"INBOUND_MESSAGE","payload":{"i":3,"text":"please HELP"}}`),
	}
	c.Must(n, http.MethodPost, "/events/1/events", events)

	report := nodetest.Decode[client.MatchReport](t, c.Must(n, http.MethodPost, "/events/1/match", string(events[2])))
	if u := report.Unmatched; len(report.Matched) != 1 || len(u) != 3 || u[0].LostTo != "help" || u[2].LostTo != "" ||
		!slices.Equal(u[1].Reasons, []string{"group: help wins in the default group, because it matches by keyword"}) {
		t.Errorf("preview: %+v", report)
	}
	add("audit", `"subscriptionGroupId":"audit",`)
	for id, want := range map[string]int{"all": 0, "shop": 0, "help": 0, "audit": 4} {
		if job := c.CaughtUp(n, c.Must(n, http.MethodPost, nodetest.CatchUpsPath, nodetest.CatchUpOf(id, 1000))); job.Replayed != want {
			t.Errorf("the catch-up of %s: %+v", id, job)
		}
	}
	c.Must(n, http.MethodPut, "/subscriptions/1/profiles/shop", `{"paused":false}`)
	c.Eventually("only the listener's events are pending", func() bool { return c.Backlog(n).Pending == 2 })
	for id, want := range map[string][]int{"all": {0, 3}, "shop": {1}, "help": {2}, "audit": {0, 1, 2, 3}} {
		if got := nodetest.NumbersAt(t, hooks[id], "i"); !slices.Equal(got, want) {
			t.Errorf("%s got %v, want %v", id, got, want)
		}
	}
	for id, want := range map[string]string{"help": "keywords", "audit": "subscriptionGroupId", "all": ""} {
		a := c.Must(n, http.MethodPut, "/subscriptions/1/subscription/SMS/"+id, `{"events":[],"profile":{"profileId":"all"}}`)
		if got := a.Header.Get("Belfry-Removed-Members"); got != want {
			t.Errorf("replacing %s removed %q, want %q", id, got, want)
		}
	}
}
