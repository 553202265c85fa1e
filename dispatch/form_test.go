package dispatch

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

const (
	listPayload = `{"a":[1,2]}`
	inBrackets  = "_form a%5B%5D=1&a%5B%5D=2"
	repeated    = "_repeated_form a=1&a=2"
	inJSON      = "_json_form payload=%7B%22a%22%3A%5B1%2C2%5D%7D"
)

// sendForms makes p a profile that sends forms and retries every 100 seconds, four times.
func sendForms(w *world, edit func(p *model.Profile)) {
	w.profile("p", func(p *model.Profile) {
		p.ContentType, p.Retry = model.ContentTypeForm, &model.Retry{Policy: model.RetryCustom, Schedule: slices.Repeat([]int64{100}, 4)}
		edit(p)
	})
}

// wantNext lets d pass, in which there must be one request: its webhook-id, a space and its body.
func wantNext(w *world, d time.Duration, want string) {
	w.t.Helper()
	begin := time.Now() // a count of the requests so far would race with one that is due now
	pass(d)
	got := slices.DeleteFunc(w.sender.requests(), func(s sent) bool { return s.at.Before(begin) })
	if len(got) != 1 || got[0].id+" "+got[0].body != want {
		w.t.Errorf("got %+v, want %s", got, want)
	}
}

// INV dispatch-form-keeps-style.
func TestForm_retriesKeepTheirStyle(t *testing.T) {
	bubble(t, func(w *world) {
		signed := func(name string) {
			sendForms(w, func(p *model.Profile) { p.SchemeForms, p.Signature.Scheme = true, name })
		}
		w.sender.script(always(webhook.ClassTemporary, 404))
		signed("twilio")
		id := w.accept("p", batching(listPayload))[0]
		w.start()
		wantNext(w, 50*time.Second, id+repeated)
		signed("github")
		wantNext(w, 100*time.Second, id+repeated)
		w.config.edit(func() { w.config.broken = errors.New("no key") }) // an attempt without a body
		pass(100 * time.Second)
		w.config.edit(func() { w.config.broken = nil })
		wantNext(w, 100*time.Second, id+repeated)
		w.stop()
		w.config.assign("n1", 2)
		w.start()
		wantNext(w, 100*time.Second, id+repeated)
		w.wantPending(0)

		w.sender.script(nil)
		w.propose(&outbox.Revive{At: time.Now(), Account: "acme", IDs: []string{id}})
		pass(time.Minute)
		if all := w.sender.requests(); all[len(all)-1].id+" "+all[len(all)-1].body != id+inJSON {
			t.Errorf("the replay is %+v", all[len(all)-1])
		}
	})
}

// INV dispatch-form-keeps-style: a revision of the transform's result is no other transform.
func TestForm_revisedKeepsItsStyle(t *testing.T) {
	t.Parallel()
	for mark, n := range map[string]string{"_2": "0.10", "_3": "1250000.5"} {
		t.Run(mark, func(t *testing.T) {
			bubble(t, func(w *world) {
				const source = `{"a": [payload.n, string(payload.n).size()]}`
				use := func(style string) {
					sendForms(w, func(p *model.Profile) { p.FormStyle, p.Transform = style, source })
				}
				w.sender.script(always(webhook.ClassTemporary, 404))
				use(scheme.FormRepeated)
				id := w.accept("p", flatEvent(`{"n":`+n+`}`))[0]
				want := expr.NewTransform(source).WebhookID(id+"_repeated_form"+mark) + " a=" + n + "&a=" + strconv.Itoa(len(strings.TrimSuffix(n, "0")))
				w.start()
				wantNext(w, 50*time.Second, want)
				use(scheme.FormJSON)
				wantNext(w, 100*time.Second, want)
			})
		})
	}
}

// No receiver has seen a form that could not be built, so correcting the profile decides its style.
func TestForm_unbuiltHasNoStyle(t *testing.T) {
	bubble(t, func(w *world) {
		sendForms(w, func(p *model.Profile) { p.Transform = "payload.missing" }) // as release 0.3 stored it
		id := w.accept("p", flatEvent(listPayload))[0]
		w.start()
		pass(150 * time.Second)
		sendForms(w, func(p *model.Profile) { p.FormStyle = scheme.FormJSON })
		wantNext(w, 100*time.Second, id+inJSON)
	})
}

// Another content type or transform gives another body anyway, which has the profile's style.
func TestForm_otherChangesApply(t *testing.T) {
	bubble(t, func(w *world) {
		const source = `{"payload": json.encode(payload)}`
		use := func(contentType, transform string) {
			sendForms(w, func(p *model.Profile) {
				p.SchemeForms, p.Signature.Scheme, p.ContentType, p.Transform = true, "github", contentType, transform
			})
		}
		w.sender.script(always(webhook.ClassTemporary, 404))
		use("", "")
		id := w.accept("p", flatEvent(listPayload))[0]
		w.start()
		wantNext(w, 50*time.Second, id+" "+listPayload)
		use(model.ContentTypeForm, "")
		wantNext(w, 100*time.Second, id+inJSON)
		use(model.ContentTypeForm, source)
		wantNext(w, 100*time.Second, expr.NewTransform(source).WebhookID(id+event.MarkForm)+inJSON[len("_json_form"):])
		use("", "")
		wantNext(w, 100*time.Second, id+" "+listPayload)
	})
}

func TestForm_testEventAndPoll(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		sendForms(w, func(p *model.Profile) { p.FormStyle, p.Transform = scheme.FormRepeated, listPayload })
		if r, err := w.d.Test(w.t.Context(), "acme", "p", "SMS", "DELIVERY"); err != nil || r.Body != "a=1&a=2" {
			t.Errorf("the test event: %+v, %v", r, err)
		}
		sendForms(w, func(p *model.Profile) { pulls(p); p.FormStyle = scheme.FormJSON })
		id := w.accept("p", batching(listPayload))[0]
		page, err := p.Poll(w.t.Context(), "acme", "p", event.Poll{Signed: true})
		if err != nil || len(page.Events) != 1 {
			t.Fatalf("%+v, %v", page, err)
		}
		if q := page.Events[0].Request; q.Headers["Webhook-Id"]+" "+q.Body != id+inJSON {
			t.Errorf("the poll has %+v", q)
		}
	})
}

// INV dispatch-webhook-id-stable: a signed poll names a revised body as a push does.
func TestForm_revisedPoll(t *testing.T) {
	bubble(t, func(w *world) {
		const source = `{"t": string(payload.n)}`
		p := w.startPulling()
		sendForms(w, func(p *model.Profile) { pulls(p); p.Transform = source })
		id := w.accept("p", flatEvent(`{"n":1250000.5}`))[0]
		page, err := p.Poll(w.t.Context(), "acme", "p", event.Poll{Signed: true})
		if err != nil || len(page.Events) != 1 {
			t.Fatalf("%+v, %v", page, err)
		}
		if q := page.Events[0].Request; q.Headers["Webhook-Id"] != expr.NewTransform(source).WebhookID(id+"_form_3") || q.Body != "t=1250000.5" {
			t.Errorf("the poll has %+v", q)
		}
	})
}
