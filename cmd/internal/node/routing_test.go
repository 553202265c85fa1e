package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
)

// routeBest gives the default account the routing BEST.
func routeBest(c *testCluster) {
	c.tb.Helper()
	c.must(c.nodes[0], http.MethodPut, "/accounts/1/accounts/default", `{"routing":"BEST"}`)
}

// Posting, the preview and catch-ups agree, with a paused winner and beside a listener.
func TestNode_routing(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	n, hooks := c.nodes[0], map[string]*dispatchtest.Receiver{}
	routeBest(c)
	add := func(id, fields string) {
		hooks[id] = newHook(t)
		c.must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", fmt.Sprintf(
			`{"subscriptionId":%[1]q,"events":[],%[2]s"profile":{"profileId":%[1]q,"ordering":"STRICT","transform":"{'i': payload.i}","webhook":{"notifyUrl":%[3]q}}}`, id, fields, hooks[id].URL))
	}
	add("all", "")
	add("shop", `"resources":["Shop"],`)
	add("help", `"keywords":["HELP"],`)
	c.must(n, http.MethodPut, "/subscriptions/1/profiles/shop", `{"paused":true}`)
	c.must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", `{"subscriptionId":"listen","events":["DELIVERY"],"profile":{"profileId":"listen","delivery":"PULL","temporary":true}}`)
	events := []json.RawMessage{
		[]byte(`{"channel":"SMS","event":"DELIVERY","payload":{"i":0,"text":"HELP"}}`),
		[]byte(`{"channel":"SMS","event":"DELIVERY","resource":"Shop","payload":{"i":1}}`),
		[]byte(`{"channel":"SMS","event":"INBOUND_MESSAGE","resource":"Shop","payload":{"i":2,"text":"Help, please"}}`),
		[]byte(`{"channel":"SMS","event":"INBOUND_MESSAGE","payload":{"i":3,"text":"please HELP"}}`),
	}
	c.must(n, http.MethodPost, "/events/1/events", events)

	report := decode[client.MatchReport](t, c.must(n, http.MethodPost, "/events/1/match", string(events[2])))
	if u := report.Unmatched; len(report.Matched) != 1 || len(u) != 3 || u[0].LostTo != "help" || u[2].LostTo != "" ||
		!slices.Equal(u[1].Reasons, []string{"group: help wins in the default group, because it matches by keyword"}) {
		t.Errorf("preview: %+v", report)
	}
	add("audit", `"subscriptionGroupId":"audit",`)
	for id, want := range map[string]int{"all": 0, "shop": 0, "help": 0, "audit": 4} {
		if job := caughtUp(c, n, c.must(n, http.MethodPost, catchUpsPath, catchUpOf(id, 1000))); job.Replayed != want {
			t.Errorf("the catch-up of %s: %+v", id, job)
		}
	}
	c.must(n, http.MethodPut, "/subscriptions/1/profiles/shop", `{"paused":false}`)
	c.eventually("only the listener's events are pending", func() bool { return c.backlog(n).Pending == 2 })
	for id, want := range map[string][]int{"all": {0, 3}, "shop": {1}, "help": {2}, "audit": {0, 1, 2, 3}} {
		if got := numbersAt(t, hooks[id], "i"); !slices.Equal(got, want) {
			t.Errorf("%s got %v, want %v", id, got, want)
		}
	}
	for id, want := range map[string]string{"help": "keywords", "audit": "subscriptionGroupId", "all": ""} {
		a := c.must(n, http.MethodPut, "/subscriptions/1/subscription/SMS/"+id, `{"events":[],"profile":{"profileId":"all"}}`)
		if got := a.header.Get("Belfry-Removed-Members"); got != want {
			t.Errorf("replacing %s removed %q, want %q", id, got, want)
		}
	}
}
