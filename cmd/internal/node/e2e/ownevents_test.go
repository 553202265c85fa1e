package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

// Own events keep their order, their webhook-ids and their bodies, whatever becomes of their type.
// INV event-form-fixed-at-acceptance.
func TestNode_ownEvents(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	n1, n2, n3 := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	c.WaitBalanced(n1, "n1", "n2", "n3")
	send := func(at *nodetest.Node, method, path, format string, args ...any) nodetest.Response {
		t.Helper()
		return c.Must(at, method, path, json.RawMessage(fmt.Sprintf(format, args...)))
	}
	declare := func(paid string) {
		t.Helper()
		send(n1, http.MethodPut, "/catalogue/1/channels/BILLING", `{"events":[{"name":"invoice.paid"%s},{"name":"orders/create","example":{"id":"o_1"}}]}`, paid)
	}
	post := func(at *nodetest.Node, n int) {
		t.Helper()
		send(at, http.MethodPost, "/events/1/events", `{"eventId":"e%d","event":"invoice.paid","payload":{"n":%[1]d}}`, n)
	}
	ordered, rejecting := nodetest.NewHook(t), nodetest.NewHook(t)
	ordered.Always(dispatchtest.Answer{Status: http.StatusOK})
	rejecting.Always(dispatchtest.Answer{Status: http.StatusInternalServerError})
	declare("")
	for id, profile := range map[string]string{
		"ordered":   fmt.Sprintf(`"webhook":{"notifyUrl":%q,"contentType":"application/xml"},"ordering":"STRICT","maxBucketSize":1,"paused":true`, ordered.URL),
		"rejecting": fmt.Sprintf(`"webhook":{"notifyUrl":%q},"retry":{"policy":"custom","schedule":[1]}`, rejecting.URL),
		"polled":    `"delivery":"PULL"`,
	} {
		send(n2, http.MethodPost, "/subscriptions/1/subscription/BILLING", `{"subscriptionId":%q,"events":["invoice.*"],"profile":{"profileId":%[1]q,%s}}`, id, profile)
	}

	// Each post goes to another node than the change before it.
	post(n2, 1)
	dead := rejecting.Next(t)
	c.Eventually("it is a dead letter", func() bool { return len(c.Search(n1, "profileId=rejecting&status=DEAD")) == 1 })
	send(n1, http.MethodPut, "/subscriptions/1/profiles/rejecting", `{"paused":true}`)
	declare(`,"batched":true`)
	post(n3, 2)
	post(n2, 3)
	declare("")
	post(n3, 4)
	if got := send(n1, http.MethodPost, "/events/1/events", `{"eventId":"e2","channel":"BILLING","event":"invoice.paid","payload":{"n":2}}`); !strings.Contains(got.String(), `"DUPLICATE","deliveries":3}`) {
		t.Errorf("the same event with its channel: %s", got)
	}
	declare(`,"batched":true,"archived":true`)
	if got, _ := c.Served(n2, http.MethodPost, "/events/1/events", json.RawMessage(`{"event":"invoice.paid","payload":{}}`)); got.Status != http.StatusBadRequest || !strings.Contains(got.String(), "archived") {
		t.Errorf("an archived type: %s", got)
	}
	if got := send(n1, http.MethodPost, "/events/1/events", `{"eventId":"e2","event":"invoice.paid","payload":{"n":2}}`); !strings.Contains(got.String(), "DUPLICATE") {
		t.Errorf("an accepted event of an archived type: %s", got)
	}

	send(n1, http.MethodPut, "/subscriptions/1/profiles/ordered", `{"paused":false}`)
	expect := func(h *dispatchtest.Receiver, id, body string) string {
		t.Helper()
		got := h.Next(t)
		if string(got.Body) != body || id != "" && got.Header.Get("Webhook-Id") != id || got.Header.Get("Content-Type") != event.ContentTypeJSON {
			t.Fatalf("got %v %s, want %s %s", got.Header, got.Body, id, body)
		}
		return got.Header.Get("Webhook-Id")
	}
	first := expect(ordered, "", `{"n":1}`)
	second := expect(ordered, "", `{"results":[{"n":2}]}`)
	expect(ordered, "", `{"results":[{"n":3}]}`)
	last := expect(ordered, "", `{"n":4}`)

	page := nodetest.Decode[event.PollPage](t, c.Must(n3, http.MethodGet, "/events/1/profiles/polled/poll?wait=0&signed=true", nil))
	var polled []string
	for _, e := range page.Events {
		polled = append(polled, e.Request.Headers["Belfry-Event"]+" "+e.Request.Body)
	}
	if got := strings.Join(polled, " "); got != `invoice.paid {"n":1} invoice.paid {"results":[{"n":2}]} invoice.paid {"results":[{"n":3}]} invoice.paid {"n":4}` {
		t.Errorf("polled %s", got)
	}
	send(n2, http.MethodPost, "/events/1/profiles/polled/confirm", `{"cursor":%q}`, page.Cursor)

	rejecting.Always(dispatchtest.Answer{Status: http.StatusOK})
	send(n1, http.MethodPut, "/subscriptions/1/profiles/rejecting", `{"paused":false}`)
	c.Eventually("nothing is pending", func() bool {
		return c.Backlog(n1).Pending+c.Backlog(n2).Pending+c.Backlog(n3).Pending == 0
	})
	for rejecting.Unread() > 0 {
		rejecting.Next(t)
	}
	send(n2, http.MethodPost, "/events/1/replays", `{"filter":{"event":"invoice.paid"}}`)
	expect(rejecting, dead.Header.Get("Webhook-Id"), `{"n":1}`)
	c.Eventually("the history has the deliveries", func() bool { return len(c.Search(n1, "profileId=ordered&status=DELIVERED")) == 4 })
	c.Must(n3, http.MethodPost, "/events/1/deliveries/"+first+"/resend", nil)
	expect(ordered, first, `{"n":1}`)
	send(n3, http.MethodPost, "/events/1/replays", `{"filter":{"status":"DELIVERED","profileId":"ordered","eventId":"e4"}}`)
	expect(ordered, last, `{"n":4}`)
	declare(`,"archived":true`)
	send(n2, http.MethodPost, "/events/1/replays", `{"filter":{"status":"DELIVERED","profileId":"ordered","eventId":"e2"}}`)
	expect(ordered, second, `{"results":[{"n":2}]}`)

	send(n3, http.MethodPost, "/events/1/profiles/ordered/test", `{"channel":"BILLING","event":"orders/create"}`)
	expect(ordered, "", `{"id":"o_1"}`)
	send(n3, http.MethodPost, "/events/1/profiles/ordered/test", `{"channel":"BILLING","event":"invoice.paid"}`)
	expect(ordered, "", `{}`)
	send(n2, http.MethodPost, "/events/1/events", `{"event":"orders/create","webhook":{"url":%q},"payload":{"n":5}}`, ordered.URL)
	expect(ordered, "", `{"n":5}`)

	for _, id := range []string{"ordered", "rejecting", "polled"} {
		c.Must(n1, http.MethodDelete, "/subscriptions/1/subscription/BILLING/"+id, nil)
	}
	c.Must(n1, http.MethodDelete, "/catalogue/1/channels/BILLING", nil)
	for _, query := range []string{"event=invoice.paid", "channel=BILLING&event=invoice.paid"} {
		if got := c.Search(n2, query); len(got) != 4 {
			t.Errorf("%s finds %v of a deleted channel", query, got)
		}
	}
}
