package dispatch

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

func (w *world) erase(ids ...string) {
	w.t.Helper()
	for _, c := range []outbox.Command{&outbox.Erase{}, &outbox.Erase{IDs: ids}} {
		if _, _, err := w.group.Propose(w.t.Context(), outbox.Encode(c)); err != nil {
			w.t.Fatal(err)
		}
	}
}

// INV dispatch-erased-never-sent: also what waits in a lane's queue. It delays the others by one request at most.
func TestDispatcher_erasedWhileQueued(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", func(p *model.Profile) { p.RateLimit, p.MaxBucketSize = 1, 100 })
		gone := flatEvent(`{"gone":1}`)
		ids := w.accept("p", flatEvent(`{}`), gone, gone, gone, gone, flatEvent(`{}`))
		w.start()
		pass(time.Millisecond)
		if n := w.store.Taken(); n != 5 {
			w.t.Fatalf("%d deliveries are queued", n)
		}
		w.erase(ids[1:5]...)
		pass(2 * time.Second)
		if sent := w.sender.requests(); len(sent) != 2 || sent[1].id != ids[5] {
			w.t.Errorf("sent %+v", sent)
		}
		w.wantPending(0)
	})
}

// INV dispatch-webhook-id-stable: the rest of a batch arrives under another id.
func TestDispatcher_erasedMemberOfBatch(t *testing.T) {
	bubble(t, func(w *world) {
		w.partition = partition.Of("acme", "p:p")
		w.profile("p", func(p *model.Profile) { p.MaxBucketSize = 100 })
		w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
			if strings.Contains(string(r.Body), "gone") {
				return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 503, Body: r.Body}
			}
			return webhook.Result{Class: webhook.ClassOK, StatusCode: 200}
		})
		ids := w.accept("p", batching(`{"n":1}`), batching(`{"gone":2}`), batching(`{"n":3}`))
		w.start()
		pass(time.Millisecond)
		w.erase(ids[1])
		if err := w.d.EraseResponses(w.t.Context(), "acme"); err != nil {
			w.t.Fatal(err)
		}
		states, err := w.d.Destinations(w.t.Context(), "acme", []string{"p"})
		if err != nil || len(states) != 1 || states[0].Incident.StatusCode != http.StatusServiceUnavailable || states[0].Incident.Response != "" {
			w.t.Errorf("the incident: %+v, %v", states, err)
		}
		pass(time.Hour)
		if sent := w.sender.requests(); len(sent) != 2 || sent[1].id == sent[0].id || sent[1].body != `{"results":[{"n":1},{"n":3}]}` {
			w.t.Errorf("sent %+v", sent)
		}
		w.wantPending(0)
	})
}

// The history has the end of an erased delivery, but nothing of its event.
func TestDispatcher_Erase(t *testing.T) {
	bubble(t, func(w *world) {
		w.partition = partition.Of("acme", "u:https://example.org")
		ids := w.accept("https://example.org/gone", batching(`{"gone":1}`), batching(`{"gone":2}`))
		pending, dead := ids[0], ids[1]
		w.propose(&outbox.Claim{Partition: w.partition, Owner: "n2", Epoch: 2})
		w.propose(&outbox.Settle{At: time.Now(), Settlements: []outbox.Settlement{
			{DeliveryID: dead, Partition: w.partition, Epoch: 2, Attempt: 1, Status: event.StatusDead, Failure: event.Failure{Error: "full"}},
		}})
		w.config.assign("n2", 2)
		w.start()
		for id, want := range map[string]event.Status{pending: event.StatusDropped, dead: event.StatusDead} {
			o, _, err := w.store.Delivery(id)
			if err == nil {
				err = w.d.Erase(w.t.Context(), 0, []outbox.Delivery{o})
			}
			if err != nil {
				w.t.Fatal(err)
			}
			reason := strings.TrimPrefix(o.Reason()+"; "+event.ReasonErased, "; ")
			r, ok, err := w.log.Lookup("acme", o.Event.ID)
			if err != nil || !ok || !r.Erased || r.Payload != nil || r.Deliveries[0].URL != "" || r.Deliveries[0].Status != want || r.Deliveries[0].Reason != reason {
				w.t.Errorf("%s: %+v, %v", id, r, err)
			}
		}
	})
}

// hide has the events with a text in their payloads hidden, as by a running erasure.
func (w *world) hide(text string, unsure *atomic.Bool) {
	w.d.opts.Groups.Hide(func(e *event.Event, _ time.Time) (bool, error) {
		if unsure.Load() {
			return false, errors.New("the term cannot be decrypted")
		}
		return strings.Contains(string(e.Payload), text), nil
	})
}

// INV dispatch-erased-never-sent: also before the erasure has come to the outbox.
func TestDispatcher_hidden(t *testing.T) {
	bubble(t, func(w *world) {
		var unsure atomic.Bool
		unsure.Store(true)
		w.profile("p", func(p *model.Profile) { p.MaxBucketSize = 100 })
		w.start()
		w.hide("gone", &unsure)
		w.accept("p", batching(`{"n":1}`), batching(`{"gone":2}`), batching(`{"n":3}`))
		pass(time.Minute)
		w.wantPending(3)
		if len(w.sender.requests()) > 0 {
			w.t.Error("it sends what may be erased")
		}
		unsure.Store(false)
		pass(time.Minute)
		if sent := w.sender.requests(); len(sent) != 1 || sent[0].body != `{"results":[{"n":1},{"n":3}]}` {
			w.t.Errorf("sent %+v", sent)
		}
		w.wantPending(0)
	})
}

func TestDispatcher_erasedDuringRequest(t *testing.T) {
	bubble(t, func(w *world) {
		w.partition = partition.Of("acme", "p:p")
		w.profile("p", func(*model.Profile) {})
		w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
			time.Sleep(time.Second)
			return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 503, Body: r.Body}
		})
		ids := w.accept("p", flatEvent(`{"gone":1}`))
		w.start()
		pass(time.Millisecond)
		w.erase(ids...)
		pass(time.Second)
		states, err := w.d.Destinations(w.t.Context(), "acme", []string{"p"})
		if err != nil || len(states) != 1 || states[0].Incident.StatusCode != http.StatusServiceUnavailable || states[0].Incident.Response != "" {
			w.t.Errorf("the incident: %+v, %v", states, err)
		}
	})
}
