//go:build drill

package drill

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// post has one event of an application taken, under an id that the webhooks note.
func (s *Site) post(c *client.Client, application, id string) {
	s.tb.Helper()
	s.Wait("event "+id+" is taken", func() bool {
		_, err := c.Publish(s.tb.Context(), client.Event{
			EventID: id, Channel: "SMS", Event: "DELIVERY", ApplicationID: application, Payload: json.RawMessage(fmt.Sprintf(`{"messageId":%q}`, id)),
		})
		switch model.CodeOf(err) { //nolint:exhaustive // the rest fails the drill
		case "":
			return true
		case model.CodeUnavailable, model.CodeUnknownOutcome, model.CodeLimit:
			return false
		default:
			s.tb.Fatalf("event %s: %v", id, err)
			return false
		}
	})
}

// subscribe is Subscribe for a client of any account, with a retry policy.
func (s *Site) subscribe(c *client.Client, name, url string, retry *client.RetryPolicy) {
	s.tb.Helper()
	_, err := c.CreateSubscription(s.tb.Context(), "SMS", client.Subscription{
		SubscriptionID: name, Events: []client.EventName{{Event: "DELIVERY"}}, Criteria: []client.Criterion{{ApplicationID: name}},
		Profile: client.Profile{ProfileID: name, Webhook: &client.Webhook{NotifyURL: url}, Retry: retry},
	})
	if err != nil {
		s.tb.Fatal(err)
	}
}

// unsubscribe deletes a subscription with its profile.
func (s *Site) unsubscribe(c *client.Client, name string) {
	s.tb.Helper()
	// One change: between two, what is pending could become dead letters.
	if _, err := c.DeleteEndpoint(s.tb.Context(), name); err != nil {
		s.tb.Fatal(err)
	}
}

// none fails the drill when events with the prefix have arrived at h.
func (h *Webhook) none(t *testing.T, prefix string) {
	t.Helper()
	for id := range h.Taken() {
		if strings.HasPrefix(id, prefix) {
			t.Errorf("event %s arrived at the webhook of somebody else", id)
		}
	}
}

// TestDrill_sameNames: a customer leaves while his webhook is down, and another one
// gets his names. What the first was owed, and his dead letters when they are
// replayed, must not reach the second, whose own events must. Then the whole
// account goes and comes back.
func TestDrill_sameNames(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	old, heir := s.Webhook(), s.Webhook()
	old.Answer(http.StatusInternalServerError)
	c := s.Client(ns...)
	s.subscribe(c, "shop", old.URL(), quickRetries())
	s.subscribe(c, "dying", old.URL(), &client.RetryPolicy{Policy: "custom", Schedule: []int64{1}, MaxAttempts: 1})
	for i := range 50 {
		s.post(c, "shop", fmt.Sprintf("old-waits-%d", i))
		s.post(c, "dying", fmt.Sprintf("old-dead-%d", i))
	}
	s.Wait("50 dead letters", func() bool {
		list, err := c.DeadLetters(t.Context(), event.DeadFilter{ProfileID: "dying"}, client.Part{Limit: 100})
		return err == nil && len(list.DeadLetters) == 50
	})
	for _, name := range []string{"shop", "dying"} {
		s.unsubscribe(c, name)
		s.Subscribe(name, heir.URL(), ns...)
	}
	load := s.Load("shop", ns...)
	if _, err := c.StartReplay(t.Context(), client.ReplayRequest{Filter: event.DeadFilter{ProfileID: "dying"}}); err != nil {
		t.Fatal(err)
	}
	ns[0].Kill()
	s.For(3 * time.Second)
	ns[0].Start()
	s.Voters(ns...)
	load.Settled(heir, old)
	s.For(2 * time.Second)
	heir.none(t, "old-")
	rec, err := c.Event(t.Context(), "old-waits-0")
	if err != nil || len(rec.Deliveries) != 1 || rec.Deliveries[0].Status != event.StatusDropped {
		t.Errorf("the page of an old event: %v, %+v", err, rec.Deliveries)
	}

	tenant := func() *client.Client {
		t.Helper()
		if _, err := c.CreateAccount(t.Context(), "tenant", ""); err != nil {
			t.Fatal(err)
		}
		k, err := c.CreateKey(t.Context(), "tenant", client.NewKey{Name: "all", Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeEventsWrite, model.ScopeSubscriptionsManage}})
		if err != nil {
			t.Fatal(err)
		}
		own, err := client.New(client.Options{BaseURLs: []string{ns[1].URL()}, Key: k.Secret, Retry: client.Retry{Attempts: 1}})
		if err != nil {
			t.Fatal(err)
		}
		return own
	}
	first := tenant()
	s.subscribe(first, "dying", old.URL(), &client.RetryPolicy{Policy: "custom", Schedule: []int64{1}, MaxAttempts: 1})
	s.post(first, "dying", "order-1")
	s.Wait("a dead letter of the tenant", func() bool {
		list, err := first.DeadLetters(t.Context(), event.DeadFilter{}, client.Part{Limit: 10})
		return err == nil && len(list.DeadLetters) == 1
	})
	s.unsubscribe(first, "dying")
	if err := c.DeleteAccount(t.Context(), "tenant"); err != nil {
		t.Fatal(err)
	}
	second := tenant()
	if list, err := second.DeadLetters(t.Context(), event.DeadFilter{}, client.Part{Limit: 10}); err != nil || len(list.DeadLetters) != 0 {
		t.Errorf("the next tenant sees %d dead letters of the one before, %v", len(list.DeadLetters), err)
	}
	if _, err := second.Event(t.Context(), "order-1"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("the next tenant asks for an event of the one before: %v", err)
	}
	s.subscribe(second, "dying", heir.URL(), quickRetries())
	s.post(second, "dying", "order-1")
	s.Wait("the next tenant's event with the same id arrives", func() bool { return heir.Taken()["order-1"] == 1 })
}

// TestDrill_restoredNames: a cluster is lost while webhooks are down, and restored
// from a backup with its events. One customer's webhook comes back and gets what it
// is owed. Another one's names go to somebody else, who gets nothing of it.
func TestDrill_restoredNames(t *testing.T) {
	s := New(t)
	lost := s.Cluster(1)[0]
	stays, old, heir := s.Webhook(), s.Webhook(), s.Webhook()
	stays.Answer(http.StatusInternalServerError)
	old.Answer(http.StatusInternalServerError)
	s.Subscribe("stays", stays.URL())
	s.Subscribe("leaves", old.URL())
	c := s.Client(lost)
	for i := range 20 {
		s.post(c, "stays", fmt.Sprintf("stays-old-%d", i))
		s.post(c, "leaves", fmt.Sprintf("leaves-old-%d", i))
	}
	backup := filepath.Join(s.Dir(), "backup")
	f, err := os.Create(backup)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(c.BackupEvents(t.Context(), false, f), f.Close()); err != nil {
		t.Fatal(err)
	}
	lost.Kill()

	n := s.Node("r1", "--bootstrap")
	key, err := os.ReadFile(filepath.Join(lost.Dir, "master.keys"))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.MkdirAll(n.Dir, 0o700), os.WriteFile(filepath.Join(n.Dir, "master.keys"), key, 0o600)); err != nil {
		t.Fatal(err)
	}
	mustCommand(t, n, "backup", "restore", "--file", backup, "--node-id", n.Name, "--data-dir", n.Dir, "--peer-addr", n.Peer)
	n.Start()
	n.Ready()
	s.unsubscribe(s.Client(n), "leaves")
	s.Subscribe("leaves", heir.URL(), n)
	stays.Answer(0)
	leaves, more := s.Load("leaves", n), s.Load("stays", n)
	s.For(2 * time.Second)
	leaves.Settled(heir, old)
	more.Settled(stays)
	s.Wait("what was owed arrives", func() bool {
		for i := range 20 {
			if stays.Taken()[fmt.Sprintf("stays-old-%d", i)] == 0 {
				return false
			}
		}
		return true
	})
	heir.none(t, "leaves-old-")
}

// TestDrill_deadWebhook: a webhook that is down fills its share of the account's
// backlog. The other goes on without a pause, what went to both is replayed when
// it is back, and the log says all that in a few lines, each of them JSON, with
// nothing that the webhook sent.
func TestDrill_deadWebhook(t *testing.T) {
	const limit, canary = 200, "CANARY7d1f"
	s := New(t)
	ns := s.Cluster(3, "--max-account-backlog", fmt.Sprint(limit))
	c := s.Client(ns...)
	down, fine := s.Webhook(), s.Webhook()
	// Its answers are longer than they say, which net/http would quote in the log.
	down.AnswerBy(func(dispatchtest.Arrival) dispatchtest.Answer {
		return dispatchtest.Answer{Raw: "HTTP/1.1 500 " + canary + "\r\nContent-Length: 2\r\nX-Reason: " + canary + "\r\n\r\nno" + canary}
	})
	s.Subscribe("down", down.URL(), ns...)
	s.Subscribe("fine", fine.URL(), ns...)
	if _, err := c.CreateSubscription(t.Context(), "SMS", client.Subscription{ // both get events of "both"
		SubscriptionID: "both-down", Events: []client.EventName{{Event: "DELIVERY"}}, Criteria: []client.Criterion{{ApplicationID: "both"}}, Profile: client.Profile{ProfileID: "down"},
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateSubscription(t.Context(), "SMS", client.Subscription{
		SubscriptionID: "both-fine", Events: []client.EventName{{Event: "DELIVERY"}}, Criteria: []client.Criterion{{ApplicationID: "both"}}, Profile: client.Profile{ProfileID: "fine"},
	}); err != nil {
		t.Fatal(err)
	}
	for i := range limit {
		s.post(c, "down", fmt.Sprintf("fill-%d", i))
	}
	refusals := 0
	s.Wait("an event for the webhook that is down is refused", func() bool {
		refusals++
		_, err := c.Publish(t.Context(), client.Event{EventID: fmt.Sprintf("over-%d", refusals), Channel: "SMS", Event: "DELIVERY", ApplicationID: "down", Payload: json.RawMessage(`{}`)})
		return model.CodeOf(err) == model.CodeLimit && strings.Contains(err.Error(), `profile "down"`)
	})
	load, both := s.Load("fine", ns...), s.Load("both", ns...)
	refused := s.Load("down", ns...)
	s.For(10 * time.Second)
	taken := both.Accepted()
	if load.Accepted() < 100 || taken < 100 {
		t.Errorf("in 10 s %d and %d events were taken for the webhook that works, want about 200 each", load.Accepted(), taken)
	}
	load.Settled(fine)
	both.Settled(fine)

	down.Answer(0)
	refused.Settled(down)
	if _, err := c.StartReplay(t.Context(), client.ReplayRequest{Filter: event.DeadFilter{ProfileID: "down"}, Rate: 1000}); err != nil {
		t.Fatal(err)
	}
	both.Settled(down)
	for i := range limit {
		if id := fmt.Sprintf("fill-%d", i); down.Taken()[id] == 0 {
			t.Errorf("event %s never arrived", id)
		}
	}

	for _, n := range ns {
		about := 0
		for line := range strings.Lines(n.Log()) {
			if strings.Contains(line, canary) {
				t.Errorf("%s logs what a webhook sent: %.300s", n.Name, line)
			}
			if text := strings.TrimSpace(line); text != "" && !json.Valid([]byte(text)) && !strings.HasPrefix(line, "  ") && !strings.HasPrefix(line, "belfry ") {
				t.Errorf("%s logs what is not JSON: %.300s", n.Name, line)
			}
			if strings.Contains(line, `"profile":"down"`) || strings.Contains(line, "requests are refused") {
				about++
			}
		}
		t.Logf("%s has %d lines about the webhook that was down", n.Name, about)
		if about > 60 {
			t.Errorf("%s has %d lines about one webhook", n.Name, about)
		}
	}
}

// TestDrill_retryAfter: clients without event ids repeat only what comes with a
// Retry-After, while leaders die. Then nothing arrives twice that was posted once.
func TestDrill_retryAfter(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook := s.Webhook()
	s.Subscribe("once", hook.URL())
	type answer struct {
		status     int
		code       string
		retryAfter bool
	}
	var mu sync.Mutex
	answers := map[string]answer{}
	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	for w := range 8 {
		clients.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				id := fmt.Sprintf("once-%d-%d", w, i)
				body := fmt.Sprintf(`{"channel":"SMS","event":"DELIVERY","applicationId":"once","payload":{"messageId":%q}}`, id)
				req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, ns[i%3].URL()+"/events/1/events", bytes.NewReader([]byte(body)))
				if err != nil {
					t.Error(err)
					return
				}
				req.Header.Set("Authorization", "App "+AdminKey)
				req.Header.Set("Content-Type", "application/json")
				resp, err := shared.RoundTrip(req)
				if err != nil {
					continue // it may have been taken
				}
				_ = resp.Body.Close()
				mu.Lock()
				answers[id] = answer{resp.StatusCode, resp.Header.Get("Belfry-Error-Code"), resp.Header.Get("Retry-After") != ""}
				mu.Unlock()
				s.For(5 * time.Millisecond)
			}
		})
	}
	for _, n := range ns {
		s.For(time.Second)
		n.Kill()
		s.For(3 * time.Second)
		n.Start()
		s.Voters(ns...)
	}
	stop()
	clients.Wait()
	s.For(2 * time.Second)
	counts := map[answer]int{}
	for id, a := range answers {
		counts[a]++
		arrived := hook.Taken()[id]
		switch {
		case a.status == http.StatusAccepted && arrived == 0:
			t.Errorf("event %s was accepted and never arrived", id)
		case a.retryAfter && arrived > 0:
			t.Errorf("event %s arrived, though it was answered %+v", id, a)
		case a.code == string(model.CodeUnknownOutcome) && a.retryAfter:
			t.Errorf("event %s: an unknown outcome with Retry-After", id)
		}
	}
	t.Logf("answers: %+v", counts)
}
