package dispatch

import (
	"path/filepath"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// With payloads kept until delivered, a dead letter has the outbox's, and can be replayed.
func TestDispatcher_lookupUntilDelivered(t *testing.T) {
	bubble(t, func(w *world) {
		log, err := history.Open(history.Options{
			Path: filepath.Join(w.t.TempDir(), "attempts.db"), Retention: func(string) (time.Duration, bool) { return 0, true },
		})
		if err != nil {
			w.t.Fatal(err)
		}
		w.t.Cleanup(func() { _ = log.Close() })
		w.opts.Attempts = log
		w.sender.script(always(webhook.ClassTemporary, 500))
		w.profile("p", func(p *model.Profile) { p.Retry = &model.Retry{MaxAttempts: 1} })
		ids := w.accept("p", flatEvent(`{"a":1}`))
		w.start()
		pass(time.Minute)
		if rec, _ := w.d.Lookup("acme", "e0001"); rec.Erased || string(rec.Payload) != `{"a":1}` || rec.Deliveries[0].Status != event.StatusDead {
			w.t.Errorf("dead: %+v", rec)
		}
		w.sender.script(nil)
		if _, _, err := w.group.Propose(w.t.Context(), outbox.Encode(&outbox.Revive{At: time.Now(), Account: "acme", IDs: ids})); err != nil {
			w.t.Fatal(err)
		}
		pass(time.Hour)
		if rec, _ := w.d.Lookup("acme", "e0001"); !rec.Erased || len(rec.Payload) > 0 || rec.Deliveries[0].Status != event.StatusDelivered {
			w.t.Errorf("delivered: %+v", rec)
		}
	})
}

// The end in the history is kept beside the outbox's status, for INV query-ends-told.
func TestDispatcher_lookupOfReplayed(t *testing.T) {
	bubble(t, func(w *world) {
		w.sender.script(always(webhook.ClassTemporary, 500))
		w.profile("p", func(p *model.Profile) { p.Retry = &model.Retry{MaxAttempts: 1} })
		ids := w.accept("p", flatEvent(`{}`))
		w.start()
		pass(time.Minute)
		w.config.edit(func() { w.config.noLease = true })
		w.propose(&outbox.Revive{At: time.Now(), Account: "acme", IDs: ids})
		pass(time.Second)
		if rec, _ := w.d.Lookup("acme", "e0001"); !rec.Deliveries[0].Held || rec.Deliveries[0].Status.Final() || rec.Deliveries[0].EndedAs != event.StatusDead {
			w.t.Errorf("got %+v", rec.Deliveries)
		}
	})
}
