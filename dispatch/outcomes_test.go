package dispatch

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// endings are the final records and counts of a node.
type endings struct {
	Attempts
	mu                sync.Mutex
	recorded, counted []event.Status
}

func (e *endings) Record(ev *event.Event, entry history.Entry) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.Attempts.Record(ev, entry)
	if entry.Status.Final() {
		e.recorded = append(e.recorded, entry.Status)
	}
}

func (*endings) Attempt(_, _, _ string, _ time.Duration) {}
func (*endings) Confirmed(_, _ string)                   {}

func (e *endings) Deliveries(_, _ string, status event.Status, n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for ; n > 0 && status.Final(); n-- {
		e.counted = append(e.counted, status)
	}
}

// booking starts a dispatcher whose webhook answers after a second.
func (w *world) booking(res webhook.Result) *endings {
	e := &endings{Attempts: w.log}
	w.opts.Attempts, w.opts.Figures = e, e
	w.profile("p", nil)
	w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
		time.Sleep(time.Second)
		return res
	})
	w.start()
	w.accept("p", flatEvent(`{}`))
	pass(time.Millisecond)
	return e
}

func (w *world) propose(c outbox.Command) {
	w.t.Helper()
	if _, _, err := w.group.Propose(w.t.Context(), outbox.Encode(c)); err != nil {
		w.t.Fatal(err)
	}
}

// wantEnds compares the ends, and the status and number of attempts that a look-up shows.
func (w *world) wantEnds(e *endings, ends, shown string) {
	w.t.Helper()
	rec, _ := w.d.Lookup("acme", "e0001")
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(rec.Deliveries) != 1 || fmt.Sprint(e.recorded) != ends || fmt.Sprint(e.counted) != ends || fmt.Sprint(rec.Deliveries[0].Status, " ", len(rec.Deliveries[0].Attempts)) != shown {
		w.t.Errorf("recorded %s, counted %s, shown %+v; want %s and %s", e.recorded, e.counted, rec.Deliveries, ends, shown)
	}
}

var answeredOK = webhook.Result{Class: webhook.ClassOK, StatusCode: 200}

// INV outcomes-end-once.
func TestOutcomes_answerAfterErasure(t *testing.T) {
	t.Parallel()
	for _, res := range []webhook.Result{answeredOK, {Class: webhook.ClassTemporary, StatusCode: 500}, {Class: webhook.ClassGone, StatusCode: 410}} {
		t.Run(string(res.Class), func(t *testing.T) {
			bubble(t, func(w *world) {
				e := w.booking(res)
				ds, err := w.store.Event("acme", "e0001")
				for i := 0; i < 2 && err == nil; i++ { // as by two nodes
					err = w.d.Erase(w.t.Context(), 0, ds)
				}
				if err != nil {
					w.t.Fatal(err)
				}
				pass(time.Minute)
				w.wantEnds(e, "[DROPPED]", "DROPPED 1")
			})
		})
	}
}

func TestOutcomes_answerAfterTakeover(t *testing.T) {
	bubble(t, func(w *world) {
		e := w.booking(answeredOK)
		w.propose(&outbox.Claim{Partition: w.partition, Owner: "n2", Epoch: 2})
		pass(time.Minute)
		w.wantEnds(e, "[]", "PENDING 1")
	})
}

func TestOutcomes_lostAnswers(t *testing.T) {
	bubble(t, func(w *world) {
		e, lost := w.booking(answeredOK), 0
		w.group.Set(func(outbox.Command) (bool, error) {
			if lost++; lost > 2 {
				return false, nil
			}
			return true, model.Errorf(model.CodeUnknownOutcome, "no answer")
		})
		pass(time.Second)
		w.wantEnds(e, "[DELIVERED]", "DELIVERED 1") // INV outcomes-never-in-between: the outbox has it no more
		pass(time.Minute)
		w.wantEnds(e, "[DELIVERED]", "DELIVERED 1")
	})
}

func TestOutcomes_withoutQuorum(t *testing.T) {
	bubble(t, func(w *world) {
		e := w.booking(answeredOK)
		var back atomic.Bool
		w.group.Set(func(outbox.Command) (bool, error) {
			if back.Load() {
				return false, nil
			}
			return false, model.Errorf(model.CodeUnavailable, "no leader")
		})
		pass(time.Second)
		began := time.Now()
		w.d.AwaitRecords("other", "")
		if time.Since(began) > 0 {
			w.t.Error("another account's read waits")
		}
		for range 2 {
			w.wantEnds(e, "[]", "PENDING 1")
			if time.Since(began) > report.MaxHold {
				w.t.Errorf("look-ups have waited for %s", time.Since(began))
			}
		}
		back.Store(true)
		pass(time.Minute)
		w.wantEnds(e, "[DELIVERED]", "DELIVERED 1")
	})
}
