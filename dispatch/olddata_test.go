package dispatch

// These tests deliver what releases 0.1 to 0.4 have left in an outbox.

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// beginAt gives the world the outbox of an old release, which is raised when the dispatcher starts.
func (w *world) beginAt(level uint64) {
	w.store = dispatchtest.OpenOutboxAt(w.t, level)
	w.group = &dispatchtest.Group{Stores: []*outbox.Store{w.store}}
	w.proposeThrough(w.group)
	w.opts.Groups.Levels.Config = func() (uint64, error) { return model.FeatureLevel, nil }
}

// failedOnce settles the first attempt of a delivery as those releases did.
func (w *world) failedOnce(id string, status event.Status) {
	w.propose(&outbox.Claim{Partition: w.partition, Owner: "n1", Epoch: 1})
	w.propose(&outbox.Settle{At: time.Now(), Settlements: []outbox.Settlement{
		{DeliveryID: id, Partition: w.partition, Epoch: 1, Attempt: 1, Status: status, NextAt: time.Now().Add(time.Minute), WebhookID: id},
	}})
	w.config.assign("n1", 2)
}

// A pending delivery, a retry, and a dead letter with its running replay job all arrive.
func TestOldData_delivered(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{0, model.LevelTwo, model.LevelThree, model.LevelFour} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.beginAt(level)
				w.profile("p", nil)
				ids := w.accept("p", many(3, flatEvent(`{}`))...)
				w.failedOnce(ids[1], event.StatusRetrying)
				w.failedOnce(ids[2], event.StatusDead)
				pass(time.Second)
				w.startReplay(event.ReplayJob{ID: "j1"})
				w.start()
				defer w.lead(1)()
				pass(2 * time.Minute)
				if st, sent := w.store.Stats(), w.sender.requests(); st.Pending+st.DeadLetters != 0 || len(sent) != len(ids) {
					w.t.Errorf("sent %+v, which leaves %+v", sent, st)
				}
			})
		})
	}
}

// Events that releases 0.1 and 0.2 have accepted keep their bodies without counts, and new ones have them.
func TestOldData_counts(t *testing.T) {
	bubble(t, func(w *world) {
		inbound := func(n int) event.Event {
			return event.Event{Channel: "SMS", Name: "INBOUND_MESSAGE", Payload: fmt.Appendf(nil, `{"n":%d}`, n)}
		}
		w.beginAt(model.LevelTwo)
		w.sender.script(always(webhook.ClassTemporary, 404))
		w.profile("p", func(p *model.Profile) { p.ContentType = event.ContentTypeXML })
		w.accept("p", inbound(1), inbound(2))
		w.start()
		pass(time.Second)
		w.accept("p", inbound(3), inbound(4))
		pass(90 * time.Second)
		var got []string
		for _, r := range w.sender.requests() {
			got = append(got, r.body)
		}
		old, counted := `{"results":[{"n":1},{"n":2}]}`, `{"results":[{"n":3},{"n":4}],"messageCount":2,"pendingMessageCount":0}`
		if want := []string{old, counted, old, counted}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// Up to release 0.3, the record of an attempt does not say that it was a form.
func TestOldData_form(t *testing.T) {
	bubble(t, func(w *world) {
		w.beginAt(model.LevelThree)
		w.sender.script(always(webhook.ClassTemporary, 404))
		id := w.accept("p", flatEvent(listPayload))[0]
		w.failedOnce(id, event.StatusRetrying)
		sendForms(w, func(p *model.Profile) { p.FormStyle = scheme.FormJSON })
		w.start()
		wantNext(w, 100*time.Second, id+inBrackets)
		w.sender.script(nil)
		wantNext(w, 100*time.Second, id+inBrackets)
		id = w.accept("p", flatEvent(listPayload))[0]
		pass(time.Second)
		if all := w.sender.requests(); all[len(all)-1].id+" "+all[len(all)-1].body != id+inJSON {
			t.Errorf("a new event is %+v", all[len(all)-1])
		}
	})
}
