package dispatch

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// INV dispatch-transform-never-drops.
func TestTransform_failsForOneOfABatch(t *testing.T) {
	t.Parallel()
	for ordering, atOnce := range map[model.Ordering]int{model.OrderingNone: 99, model.OrderingStrict: 57} {
		t.Run(string(ordering), func(t *testing.T) {
			bubble(t, func(w *world) {
				p := newPicky(w, 0, containing())
				w.profile("p", func(x *model.Profile) {
					x.MaxBucketSize, x.Ordering, x.Retry = 100, ordering, &model.Retry{Policy: model.RetryCustom, Schedule: []int64{60}}
					x.Transform = `{"n": payload.n + 1000, "x": 1 / (payload.n - 57)}`
				})
				ids := w.accept("p", orderly(100, batching)...)
				w.start()
				pass(10 * time.Second)
				if got := p.arrived(); len(got) != atOnce || slices.ContainsFunc(got, func(x numbered) bool { return x.N < 1000 }) {
					t.Errorf("arrived at once: %v", got)
				}
				pass(time.Hour)
				w.wantPending(0)
				d, _, err := w.store.Delivery(ids[57])
				if err != nil || d.Status != event.StatusDead || d.Attempt != 2 || len(p.arrived()) != 99 {
					t.Errorf("%d arrived; the other: %+v, %v", len(p.arrived()), d, err)
				}
				bodiesByID(t, w.sender.requests())
			})
		})
	}
}

// Failures of a transform say nothing about the receiver.
func TestTransform_opensNoBreaker(t *testing.T) {
	bubble(t, func(w *world) {
		p := newPicky(w, 0, containing())
		w.profile("p", func(x *model.Profile) { x.MaxBucketSize, x.Transform = 1, `payload.n < 99 ? payload.none : payload` })
		w.accept("p", orderly(100, batching)...)
		w.start()
		pass(time.Second)
		w.wantPending(99)
		if len(p.arrived()) != 1 {
			t.Errorf("arrived: %v", p.arrived())
		}
	})
}

// INV dispatch-webhook-id-stable.
func TestTransform_changed(t *testing.T) {
	bubble(t, func(w *world) {
		w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 404}
		})
		use := func(source string) {
			w.profile("p", func(x *model.Profile) {
				x.Transform, x.Retry = source, &model.Retry{Policy: model.RetryCustom, Schedule: []int64{100, 100, 100}}
			})
		}
		use(`{"a": payload.n}`)
		ids := w.accept("p", orderly(1, batching)...)
		w.start()
		pass(150 * time.Second)
		for _, source := range []string{`{"b": payload.n}`, ""} {
			use(source)
			pass(100 * time.Second)
		}
		log := w.sender.requests()
		if len(log) != 4 || log[1].id != log[0].id || log[2].body != `{"results":[{"b":0}]}` || log[3].id != ids[0] {
			t.Errorf("sent %+v", log)
		}
		bodiesByID(t, log)
	})
}

func TestTransform_batchGrows(t *testing.T) {
	t.Parallel()
	for over := range 2 {
		text := strings.Repeat("a", MaxBatchBytes-len(`{"results":[[1],[""]]}`)+over)
		q := request{deliveries: []outbox.Delivery{{Event: event.Event{Payload: []byte(`{"x":1}`)}}, {Event: event.Event{Payload: []byte(`{"x":"` + text + `"}`)}}}}
		if _, err := q.transformed(nil, expr.NewTransform(`[payload.x]`)); (err != nil) != (over > 0) {
			t.Errorf("%d bytes over: %v", over, err)
		}
	}
}

// held keeps a turn for a while.
type held time.Duration

func (h held) Check() error {
	time.Sleep(time.Duration(h))
	return nil
}

// occupy lets another account have the only processor.
func (w *world) occupy(d time.Duration) {
	go func() {
		work := w.opts.Processors.Begin(w.t.Context(), "other", expr.ForPeople)
		work.Check(held(d))
		work.End()
	}()
	synctest.Wait()
}

// INV dispatch-load-uses-no-attempt.
func TestTransform_waitsForItsTurn(t *testing.T) {
	bubble(t, func(w *world) {
		w.opts.Processors = expr.NewProcessors(1, nil)
		w.occupy(3 * expr.MaxWait)
		w.profile("p", func(x *model.Profile) { x.Transform, x.Retry = `[payload.n]`, &model.Retry{MaxAttempts: 1} })
		w.profile("plain", nil)
		w.accept("p", orderly(1, batching)...)
		w.accept("plain", flatEvent(`{}`))
		w.start()
		if _, err := w.d.Test(w.t.Context(), "acme", "p", "SMS", "DELIVERY"); model.CodeOf(err) != model.CodeLimit || !strings.Contains(err.Error(), `account "acme"`) {
			t.Errorf("a test event: %v", err)
		}
		pass(2*expr.MaxWait - time.Second)
		w.wantPending(1)
		pass(2 * time.Second)
		w.wantPending(0)
		if log := w.sender.requests(); len(log) != 2 || log[1].body != `{"results":[[0]]}` {
			t.Errorf("sent %+v", log)
		}
	})
}

// What was checked before a request is checked again after a wait.
func TestTransform_changesWhileItWaits(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(w *world){
		"paused": func(w *world) { w.profile("p", func(x *model.Profile) { x.Disabled, x.UpdatedIndex = true, 2 }) },
		"moved":  func(w *world) { w.config.assign("another", 9) },
		"stopped": func(w *world) {
			began := time.Now()
			w.stop()
			if time.Since(began) > time.Second {
				w.t.Errorf("the shutdown took %v", time.Since(began))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.opts.Processors = expr.NewProcessors(1, nil)
				w.occupy(10 * time.Second)
				w.profile("p", func(x *model.Profile) { x.Transform = `[payload.n]` })
				w.accept("p", orderly(1, batching)...)
				w.start()
				pass(time.Second)
				change(w)
				pass(time.Minute)
				w.wantPending(1)
				if len(w.sender.requests()) > 0 {
					t.Errorf("sent %+v", w.sender.requests())
				}
			})
		})
	}
}

// INV dispatch-cursor-covers-returned, dispatch-load-uses-no-attempt.
func TestTransform_pollOverItsShare(t *testing.T) {
	bubble(t, func(w *world) {
		w.opts.Processors = expr.NewProcessors(1, nil)
		p := w.startPulling()
		w.profile("p", func(x *model.Profile) { x.Delivery, x.Transform = model.DeliveryPull, `[payload.n]` })
		ids := w.accept("p", orderly(2, batching)...)
		w.occupy(expr.MaxWait + time.Second)
		if _, err := p.Poll(w.t.Context(), "acme", "p", event.Poll{}); model.CodeOf(err) != model.CodeLimit {
			t.Errorf("the poll: %v", err)
		}
		pass(time.Second)
		p.confirms(p.polls(event.Poll{}, ids...), 2)
	})
}

// INV dispatch-webhook-id-stable: release 0.2 sent [0.1] under the usual id.
func TestTransform_revised(t *testing.T) {
	bubble(t, func(w *world) {
		const source = `[payload.n]`
		w.profile("p", func(x *model.Profile) { x.Transform = source })
		w.start()
		for n, marker := range map[string]string{"0.1": "", "0.10": "_2"} {
			id := w.accept("p", flatEvent(`{"n":`+n+`}`))[0]
			pass(time.Second)
			log := w.sender.requests()
			if last := log[len(log)-1]; last.body != "["+n+"]" || last.id != expr.NewTransform(source).WebhookID(id+marker) {
				t.Errorf("sent %+v", last)
			}
		}
	})
}

// INV dispatch-webhook-id-stable: release 0.3 sent "1.2500005e+06" under the id with _2.
func TestTransform_revisedAgain(t *testing.T) {
	bubble(t, func(w *world) {
		const source = `[string(payload.n), payload.n]`
		w.profile("p", func(x *model.Profile) { x.Transform = source })
		w.start()
		id := w.accept("p", flatEvent(`{"n":1250000.50}`))[0]
		pass(time.Second)
		if sent := w.sender.requests()[0]; sent.body != `["1250000.5",1250000.50]` || sent.id != expr.NewTransform(source).WebhookID(id+"_3") {
			t.Errorf("sent %+v", sent)
		}
	})
}
