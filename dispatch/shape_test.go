package dispatch

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// A batch that is on record is sent in parts once its profile sends alone, and in its order.
//
// INV dispatch-webhook-id-stable.
func TestShape_changedWhilePending(t *testing.T) {
	t.Parallel()
	for _, ordering := range []model.Ordering{model.OrderingNone, model.OrderingKey, model.OrderingStrict} {
		t.Run(string(ordering), func(t *testing.T) {
			bubble(t, func(w *world) {
				use := func(envelope, contentType string) {
					w.profile("p", func(p *model.Profile) {
						p.Envelope, p.ContentType, p.Ordering = envelope, contentType, ordering
						p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: slices.Repeat([]int64{100}, 20)}
					})
				}
				w.sender.script(always(webhook.ClassTemporary, 404))
				use("", "")
				ids := w.accept("p", orderly(4, batching, "a", "b")...)
				w.start()
				pass(50 * time.Second)
				if first := w.sender.requests()[0]; !strings.HasPrefix(first.id, webhookIDPrefix) {
					t.Fatalf("the first request is no batch: %+v", first)
				}
				for _, to := range [][2]string{{model.EnvelopeNone, ""}, {"", model.ContentTypeForm}, {"", ""}} {
					use(to[0], to[1])
					pass(100 * time.Second)
				}
				use(model.EnvelopeNone, "")
				w.sender.script(nil)
				failed := len(w.sender.requests())
				pass(time.Hour)
				w.wantPending(0)
				var got []string
				for _, s := range w.sender.requests()[failed:] {
					got = append(got, s.id+" "+s.body)
				}
				var want []string
				for i, id := range ids {
					want = append(want, fmt.Sprintf(`%s_bare {"n":%d,"key":"%c"}`, id, i, 'a'+i%2))
				}
				inOrder := slices.Index(got, want[0]) < slices.Index(got, want[2]) && slices.Index(got, want[1]) < slices.Index(got, want[3])
				if !slices.Equal(slices.Sorted(slices.Values(got)), want) || ordering == model.OrderingKey && !inOrder || ordering == model.OrderingStrict && !slices.Equal(got, want) {
					t.Errorf("got %q, want %q", got, want)
				}
				if !slices.ContainsFunc(w.sender.requests(), func(s sent) bool { return s.id == ids[0]+"_form" && s.body == "n=0&key=a" }) {
					t.Error("no form was sent")
				}
				bodiesByID(t, w.sender.requests())
			})
		})
	}
}

// The destination can be newer than the settings by which the batch was formed.
func TestShape_batchOfAnEarlierProfile(t *testing.T) {
	t.Parallel()
	a := &attempt{request: request{deliveries: make([]outbox.Delivery, 2)}}
	if _, ok := (&Dispatcher{}).prepare(a, &webhook.Destination{Bare: true}); ok {
		t.Error("it would be sent with one of its payloads")
	}
}

func TestShape_computedHeaders(t *testing.T) {
	bubble(t, func(w *world) {
		shops := map[string]string{}
		w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
			w.sender.mu.Lock()
			defer w.sender.mu.Unlock()
			shops[string(r.Body)] = r.Computed["X-Shop"]
			return ok200
		})
		use := func(source string) {
			w.profile("p", func(p *model.Profile) {
				p.ComputedHeaders, p.Transform = map[string]string{"X-Shop": source}, `{"id": payload.n}`
			})
		}
		use("payload.shop")
		w.accept("p", batching(`{"n":1,"shop":"a"}`), batching(`{"n":2}`), batching(`{"n":3,"shop":"b"}`))
		w.start()
		pass(time.Second)
		w.wantPending(1)
		use(`payload.?shop.orValue("c")`)
		pass(time.Hour)
		w.wantPending(0)
		if want := map[string]string{`{"results":[{"id":1}]}`: "a", `{"results":[{"id":2}]}`: "c", `{"results":[{"id":3}]}`: "b"}; !maps.Equal(shops, want) {
			t.Errorf("got %v, want %v", shops, want)
		}
	})
}

func TestShape_testEvent(t *testing.T) {
	bubble(t, func(w *world) {
		w.start()
		test := func(edit func(*model.Profile)) event.TestReport {
			w.profile("p", edit)
			r, err := w.d.Test(w.t.Context(), "acme", "p", "SMS", "DELIVERY")
			if err != nil {
				t.Fatal(err)
			}
			return r
		}
		r := test(func(p *model.Profile) {
			p.HeaderPrefix, p.ContentType, p.Transform = "x-acme-", model.ContentTypeForm, `{"a": "b c"}`
		})
		names := slices.Sorted(maps.Keys(w.sender.requests()[0].headers))
		if r.Body != "a=b+c" || string(r.Payload) != `{"a":"b c"}` || strings.Join(names, " ") != "X-Acme-Attempt X-Acme-Channel X-Acme-Event X-Acme-Event-Id X-Acme-Test" {
			t.Errorf("%+v with %s", r, names)
		}
		test(func(p *model.Profile) { p.HeaderPrefix = model.NoHeaderPrefix })
		if len(w.sender.requests()[1].headers) > 0 {
			t.Errorf("sent %+v", w.sender.requests()[1])
		}
		for want, edit := range map[string]func(*model.Profile){
			"cannot be sent as a form": func(p *model.Profile) { p.ContentType, p.Transform = model.ContentTypeForm, `[1]` },
			"computed header A":        func(p *model.Profile) { p.ComputedHeaders = map[string]string{"A": "payload.nothing"} },
		} {
			if a := test(edit).Attempt; a.ErrorClass != string(webhook.ErrorTransform) || !strings.Contains(a.Error, want) || len(w.sender.requests()) != 2 {
				t.Errorf("want %q, got %+v", want, a)
			}
		}
	})
}

func TestShape_signedPoll(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		w.profile("p", func(p *model.Profile) { pulls(p); p.ContentType, p.HeaderPrefix = model.ContentTypeForm, "Acme-" })
		ids := w.accept("p", batching(`{"n":1}`))
		page, err := p.Poll(w.t.Context(), "acme", "p", event.Poll{Signed: true})
		if err != nil || len(page.Events) != 1 {
			t.Fatalf("%+v, %v", page, err)
		}
		if e := page.Events[0]; string(e.Payload) != `{"n":1}` || e.Request.Body != "n=1" || e.Request.Headers["Acme-Channel"] != "SMS" || e.Request.Headers["Webhook-Id"] != ids[0]+"_form" {
			t.Errorf("%s in %+v", e.Payload, e.Request)
		}
	})
}
