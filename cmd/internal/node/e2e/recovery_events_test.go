package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
)

// A customer's endpoint fails in three ways, and asks for an hour's rest. Its recovery since the first
// failure sends everything at once, and nothing twice.
func TestNode_recoverEvents(t *testing.T) {
	t.Parallel()
	const profile, recovery = "/subscriptions/1/profiles/p", "/events/1/profiles/p/recover"
	var (
		mu          sync.Mutex
		status      = http.StatusOK
		firstFailed time.Time
		took        []string
	)
	answers := func(code int) {
		mu.Lock()
		defer mu.Unlock()
		status = code
	}
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case status == http.StatusOK:
			took = append(took, r.Header.Get("Belfry-Event-Id"))
		case status == http.StatusTooManyRequests:
			w.Header().Set("Retry-After", "3600")
		case firstFailed.IsZero():
			firstFailed = time.Now()
		}
		w.WriteHeader(status)
	}))
	defer hook.Close()
	c := nodetest.NewCluster(t, 1)
	n := c.Nodes[0]
	subscribe := func(channel, id string, p map[string]any) {
		c.Must(n, http.MethodPost, "/subscriptions/1/subscription/"+channel, map[string]any{"subscriptionId": id, "events": []string{}, "profile": p})
	}
	post := func(channel, id string, until event.Status) {
		c.Must(n, http.MethodPost, "/events/1/events", map[string]any{"eventId": id, "channel": channel, "event": "DELIVERY", "payload": map[string]any{"id": id}})
		c.Eventually(fmt.Sprint(id, " is ", until), func() bool { return slices.Contains(c.Search(n, "status="+string(until)), id) })
	}
	subscribe("SMS", "sms", map[string]any{
		"profileId": "p", "maxBucketSize": 1, "webhook": map[string]any{"notifyUrl": hook.URL}, "retry": map[string]any{"policy": "standard", "maxAttempts": 1},
	})
	same := map[string]any{"profileId": "p"}
	subscribe("SMS", "twin", same)
	subscribe("EMAIL", "mail", same)
	post("SMS", "delivered", event.StatusDelivered)
	answers(http.StatusInternalServerError)
	post("SMS", "dead", event.StatusDead)
	post("EMAIL", "orphan", event.StatusDead)
	c.Must(n, http.MethodDelete, "/subscriptions/1/subscription/EMAIL/mail", nil)
	subscribe("EMAIL", "mail", same)
	c.Must(n, http.MethodPut, profile, `{"enabled":false}`)
	post("SMS", "skipped", event.OnlyUnmatched)
	c.Must(n, http.MethodPut, profile, `{"enabled":true,"retry":{"policy":"custom","schedule":[3600]}}`)
	answers(http.StatusTooManyRequests)
	post("SMS", "waiting", event.StatusRetrying)
	answers(http.StatusOK)

	mu.Lock()
	since := client.RecoveryRequest{From: firstFailed}
	mu.Unlock()
	for _, want := range []event.Recovery{{Failed: 2, Waiting: 1, NeverSent: 1}, {}} {
		if got := nodetest.Decode[client.RecoveryCount](t, c.Must(n, http.MethodPost, recovery+"/count", since)); got.Recovery != want || got.Unrecoverable != 0 || got.Incomplete {
			t.Errorf("counted %+v, want %+v", got, want)
		}
		if job := c.CaughtUp(n, c.Must(n, http.MethodPost, recovery, since)); job.State != event.ReplayDone || job.Recovered != want || job.Total != want.Total() {
			t.Errorf("job %+v, want %+v", job, want)
		}
		c.Eventually("all are delivered", func() bool { return c.Backlog(n).Pending == 0 })
	}
	mu.Lock()
	defer mu.Unlock()
	slices.Sort(took)
	if !slices.Equal(took, []string{"dead", "delivered", "orphan", "skipped", "waiting"}) {
		t.Errorf("the endpoint took %q", took)
	}
}
