package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestNode_filterAndTransform(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	const sub, profile = "/subscriptions/1/subscription/SMS/dlr", "/subscriptions/1/profiles/dlr-hook"
	c, h := nodetest.NewCluster(t, 1), nodetest.NewHook(t)
	n := c.Nodes[0]
	c.Subscribe(n, "SMS", "dlr", h.URL, "DELIVERY")
	answer := func(method, path string, body any) string {
		return string(nodetest.Decode[json.RawMessage](t, c.Do(n, method, path, body)))
	}
	wants := func(method, path string, body any, part string) {
		t.Helper()
		if got := answer(method, path, body); !strings.Contains(got, part) {
			t.Fatalf("%s %s: %s, want %s", method, path, got, part)
		}
	}
	filtered := func(source string) object {
		return object{"events": []string{}, "profile": object{"profileId": "dlr-hook"}, "filter": source}
	}
	report := func(id string, payload object) object {
		return object{"eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": payload}
	}
	wants("PUT", sub, filtered(`payload.price >`), "line 1, column 16")
	wants("PUT", sub, filtered("true"+strings.Repeat(" ", model.MaxExpressionLength-3)), "4096 bytes")
	wants("PUT", profile, object{"transform": `{id: 1}`}, "strings must be quoted")
	wants("POST", "/events/1/evaluate", object{"channel": "SMS"}, "is required")
	wants("POST", "/events/1/evaluate", object{"channel": "SMS", "filter": `has(payload.status)`}, `[{"channel":"SMS","event":"DELIVERY","passes":true}]`)
	c.Eventually("the feature level", func() bool {
		return strings.Contains(answer("PUT", sub, filtered("true"+strings.Repeat(" ", model.MaxExpressionLength-4))), `"dlr"`)
	})
	c.Must(n, http.MethodPut, sub, filtered(`payload.price > 0.05`))
	c.Must(n, http.MethodPut, profile, object{"transform": `{"id": event.eventId, "to": payload.to}`})
	c.Must(n, http.MethodPut, profile, object{"maxBucketSize": 5})
	wants("GET", sub, nil, `"filter":"payload.price`)
	wants("GET", profile, nil, `"transform":"{`)

	cheap, odd := report("cheap", object{"price": 0.01}), report("odd", object{"price": "free", "to": "385"})
	wants("POST", "/events/1/match", cheap, "filter: is false; payload.price is 0.01")
	wants("POST", "/events/1/match", odd, "becomes a dead letter")
	wants("POST", "/events/1/events", cheap, `"deliveries":0`)
	wants("POST", "/events/1/events", odd, `"deliveries":1`)
	wants("GET", "/events/1/dead-letters", nil, `"outcome":"filter","error":"the filter failed: cannot evaluate string`)
	if d := nodetest.Decode[event.Record](t, c.Must(n, http.MethodGet, "/events/1/events/odd", nil)).Deliveries[0]; !strings.Contains(d.FilterErrors["dlr"], "string > double") {
		t.Errorf("record: %+v", d)
	}
	replay := func(want string) {
		t.Helper()
		job := nodetest.Decode[event.ReplayJob](t, c.Must(n, http.MethodPost, "/events/1/replays", object{"all": true}))
		c.Eventually("the end of the replay", func() bool { return strings.Contains(answer("GET", "/events/1/replays/"+job.ID, nil), "DONE") })
		wants("GET", "/events/1/replays/"+job.ID, nil, want)
	}
	replay(`"replayed":0,"skipped":{"filtered":1}`)
	c.Must(n, http.MethodPut, sub, filtered(`payload.price == "free" || payload.price > 0.05`))
	replay(`"replayed":1`)
	got := h.Next(t)
	if string(got.Body) != `{"results":[{"id":"odd","to":"385"}]}` {
		t.Errorf("arrived: %s", got.Body)
	}
	attempted := func(id string) (d event.Delivery) {
		c.Eventually("an attempt for "+id, func() bool {
			d = nodetest.Decode[event.Record](t, c.Must(n, http.MethodGet, "/events/1/events/"+id, nil)).Deliveries[0]
			return len(d.Attempts) > 0
		})
		return d
	}
	if d := attempted("odd"); d.Attempts[0].WebhookID != got.Header.Get("Webhook-Id") {
		t.Errorf("record: %+v", d)
	}
	wants("POST", "/events/1/evaluate", object{"eventId": "odd", "transform": `[payload.price]`}, `"payload":["free"]`)
	wants("POST", "/events/1/events", report("anonymous", object{"price": 1}), `"deliveries":1`)
	if a := attempted("anonymous").Attempts[0]; a.ErrorClass != "transform" || !strings.Contains(a.Error, "no such key: to") {
		t.Errorf("attempt: %+v", a)
	}

	c.Must(n, http.MethodPut, sub, filtered(""))
	c.Must(n, http.MethodPut, profile, object{"transform": nil})
	if both := answer("GET", sub, nil) + answer("GET", profile, nil); strings.Contains(both, "filter") || strings.Contains(both, "transform") {
		t.Errorf("shown though not set: %s", both)
	}
}

// Every way to an expression leads through the node's Processors: each compiles one here, which takes a turn.
func TestNode_expressionsTakeTurns(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	c, h := nodetest.NewCluster(t, 1), nodetest.NewHook(t)
	n := c.Nodes[0]
	c.Subscribe(n, "SMS", "dlr", h.URL, "DELIVERY")
	seconds := func() string {
		for line := range strings.Lines(string(c.Must(n, http.MethodGet, "/metrics", nil).Body)) {
			if strings.HasPrefix(line, "belfry_expression_seconds_total") {
				return line
			}
		}
		return ""
	}
	report := object{"channel": "SMS", "event": "DELIVERY", "payload": json.RawMessage(`{"sim":89490200001234567891,"to":"385"}`)}
	filtered := func(source string) object {
		return object{"events": []string{}, "profile": object{"profileId": "dlr-hook"}, "filter": source}
	}
	const sub = "/subscriptions/1/subscription/SMS/dlr"
	takesTurn := func(method, path string, body any, then func()) {
		t.Helper()
		before := seconds()
		c.Must(n, method, path, body)
		then()
		if seconds() == before {
			t.Errorf("%s %s took no turn", method, path)
		}
	}
	takesTurn(http.MethodPut, sub, filtered(`math.abs(payload.sim) < 0`), func() {})
	takesTurn(http.MethodPost, "/events/1/events", report, func() {})
	takesTurn(http.MethodPost, "/events/1/match", report, func() {})
	c.Must(n, http.MethodPut, sub, filtered(""))
	c.Must(n, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", object{"transform": `payload.transformMap(k, v, k != "to", v)`})
	takesTurn(http.MethodPost, "/events/1/events", report, func() {
		if got := h.Next(t); string(got.Body) != `{"results":[{"sim":89490200001234567891}]}` {
			t.Errorf("arrived: %s", got.Body)
		}
	})
}
