package e2e

import (
	"fmt"
	"net/http"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

// Every node resends what one of them has attempted, by the id of the delivery alone.
func TestNode_resend(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	c.WaitBalanced(c.Nodes[0], "n1", "n2", "n3")
	h := nodetest.RefusingHook(t)
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/EMAIL", map[string]any{
		"subscriptionId": "opens", "events": []string{"OPEN"},
		"profile": map[string]any{"profileId": "p", "webhook": map[string]any{"notifyUrl": h.URL}, "retry": map[string]any{"policy": "custom", "schedule": []int{3600}}},
	})
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", map[string]any{"eventId": "e", "channel": "EMAIL", "event": "OPEN", "payload": map[string]any{"i": 1}})
	first, attempts := h.Next(t), 1
	id := first.Header.Get("Webhook-Id")
	h.Always(dispatchtest.Answer{Status: http.StatusOK})
	again := func(at *nodetest.Node, from event.Status, path string, body any) {
		t.Helper()
		c.Eventually("the attempt is on record", func() bool {
			d := nodetest.Decode[event.Record](t, c.Must(at, http.MethodGet, "/events/1/events/e", nil)).Deliveries[0]
			return d.Status == from && len(d.Attempts) == attempts && (body == nil || c.Backlog(at).Pending == 0)
		})
		c.Must(at, http.MethodPost, path, body)
		attempts++
		if got := h.Next(t); got.Header.Get("Webhook-Id") != id || got.Header.Get("Belfry-Attempt") != fmt.Sprint(attempts) || string(got.Body) != string(first.Body) {
			t.Errorf("attempt %d: %v %s", attempts, got.Header, got.Body)
		}
	}
	resend := "/events/1/deliveries/" + id + "/resend"
	again(c.Nodes[1], event.StatusRetrying, resend, nil)
	for _, at := range c.Nodes {
		again(at, event.StatusDelivered, resend, nil)
	}
	again(c.Nodes[2], event.StatusDelivered, "/events/1/replays", map[string]any{"filter": map[string]any{"status": "DELIVERED", "profileId": "p", "from": "2000-01-01T00:00:00Z"}})
	if got := c.Search(c.Nodes[0], "channel=EMAIL"); len(got) != 1 {
		t.Errorf("the event is listed as %v", got)
	}
}
