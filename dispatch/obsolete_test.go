package dispatch

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// recreate deletes the profile p with its subscription, if there is one, and creates
// both again with the same ids and that URL.
func (w *world) recreate(url string) {
	const id = "p"
	w.config.edit(func() {
		created := w.config.index + 1
		p := model.Profile{Account: "acme", ID: id, URL: url}
		p.CreatedIndex = created
		w.config.profiles["acme/"+id] = p
		w.config.subscribed["sub-"+id] = created
	})
	if w.d != nil {
		w.d.ConfigChanged()
	}
}

// wantEnd checks how the page of the event shows the end of its delivery.
func (w *world) wantEnd(eventID string, status event.Status, reason string) {
	w.t.Helper()
	rec, ok := w.d.Lookup("acme", eventID)
	if !ok || len(rec.Deliveries) != 1 {
		w.t.Fatalf("event %s: found %v, %d deliveries, want one", eventID, ok, len(rec.Deliveries))
	}
	if d := rec.Deliveries[0]; d.Status != status || d.Reason != reason {
		w.t.Errorf("event %s: %s because %q, want %s because %q", eventID, d.Status, d.Reason, status, reason)
	}
}

// INV dispatch-obsolete-never-sent: whatever a delivery waits for while its
// profile is deleted and created again, it is not sent to the later one, and
// what is accepted for that arrives.
func TestDispatcher_recreated(t *testing.T) {
	t.Parallel()
	const newURL = "https://new.example.org/hook"
	hour := func(p *model.Profile) { at(wrongURL)(p) }
	for _, tc := range []struct {
		name   string
		before func(w *world) // the event is accepted and waits
		url    string         // of the later profile
		reason string
	}{
		{"waits for its retry", func(w *world) {
			w.sender.script(always(webhook.ClassTemporary, 500))
			w.profile("p", hour)
			w.accept("p", flatEvent(`1`))
			w.start()
			pass(time.Minute)
		}, newURL, orphanRecreated},
		{"waits for its retry, and the URL is the same", func(w *world) {
			w.sender.script(always(webhook.ClassTemporary, 500))
			w.profile("p", hour)
			w.accept("p", flatEvent(`1`))
			w.start()
			pass(time.Minute)
		}, wrongURL, orphanRecreated},
		{"its destination asked for a day's rest", func(w *world) {
			w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
				return webhook.Result{Class: webhook.ClassThrottled, StatusCode: 429, RetryAfter: aDay}
			})
			w.profile("p", hour)
			w.accept("p", flatEvent(`1`))
			w.start()
			pass(time.Minute)
		}, newURL, orphanRecreated},
		{"its profile is disabled", func(w *world) {
			w.profile("p", func(p *model.Profile) { p.Disabled = true })
			w.accept("p", flatEvent(`1`))
			w.start()
			pass(time.Minute)
		}, newURL, orphanRecreated},
		{"no node delivers", func(w *world) {
			w.profile("p", hour)
			w.accept("p", flatEvent(`1`))
		}, newURL, orphanRecreated},
		{"a dead letter that is replayed later", func(w *world) {
			w.sender.script(always(webhook.ClassTemporary, 500))
			w.profile("p", func(p *model.Profile) { p.Retry = &model.Retry{MaxAttempts: 1} })
			w.accept("p", flatEvent(`1`))
			w.start()
			pass(time.Minute)
			if n := w.store.Stats().DeadLetters; n != 1 {
				w.t.Fatalf("%d dead letters, want 1", n)
			}
		}, newURL, orphanRecreated},
	} {
		t.Run(tc.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				tc.before(w)
				old := len(w.sender.requests())
				w.sender.script(nil)
				w.recreate(tc.url)
				if w.d == nil {
					w.start()
				}
				pass(time.Second)
				if w.store.Stats().DeadLetters > 0 {
					if _, _, err := w.group.Propose(t.Context(), outbox.Encode(&outbox.Revive{At: time.Now(), Account: "acme", IDs: []string{"d0001"}})); err != nil {
						t.Fatal(err)
					}
				}
				w.accept("p", flatEvent(`"for the later one"`))
				pass(2 * time.Hour)
				w.wantPending(0)
				w.wantEnd("e0001", event.StatusDropped, tc.reason)
				w.wantEnd("e0002", event.StatusDelivered, "")
				if got := w.sender.requests()[old:]; len(got) != 1 || !strings.Contains(got[0].body, "later one") || got[0].url != tc.url {
					t.Errorf("after the profile was created again: %d requests, want one with the new event: %+v", len(got), got)
				}
			})
		})
	}
}

// A subscription that is created again does not get the events of before that it does not match.
func TestDispatcher_resubscribed(t *testing.T) {
	bubble(t, func(w *world) {
		w.sender.script(always(webhook.ClassTemporary, 500))
		w.profile("p", at(wrongURL))
		w.accept("p", flatEvent(`1`))
		w.start()
		pass(time.Minute)
		w.config.edit(func() { w.config.subscribed["sub-p"] = w.config.index + 1 })
		w.wantEnd("e0001", event.StatusRetrying, event.ReasonUnsubscribed)
		w.d.ConfigChanged()
		w.sender.script(nil)
		w.accept("p", flatEvent(`2`))
		pass(2 * time.Hour)
		w.wantEnd("e0001", event.StatusDead, event.ReasonUnsubscribed)
		w.wantEnd("e0002", event.StatusDelivered, "")
		if n := len(w.sender.requests()); n != 2 {
			w.t.Errorf("%d requests, want the first attempt and the new event", n)
		}
	})
}

// What an account that is deleted was owed at a URL of a submit is not sent either.
func TestDispatcher_closedAccount(t *testing.T) {
	bubble(t, func(w *world) {
		w.sender.script(always(webhook.ClassTemporary, 500))
		w.accept("https://else.example.org/", flatEvent(`1`))
		w.start()
		pass(time.Second)
		tried := len(w.sender.requests())
		w.config.edit(func() { w.config.closed = map[string]bool{"acme": true} })
		w.d.ConfigChanged()
		pass(aDay)
		w.wantPending(0)
		w.wantEnd("e0001", event.StatusDropped, orphanAccount)
		if n := len(w.sender.requests()); n != tried {
			w.t.Errorf("%d requests after the account was deleted", n-tried)
		}
	})
}

// What an answer to the earlier profile says is no matter of the later one: not
// its 410, and not its failures.
func TestDispatcher_recreatedWhileInFlight(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		var gone []uint64
		w.opts.OnWebhookGone = func(_, _ string, createdIndex uint64, _ string) { gone = append(gone, createdIndex) }
		answer := make(chan struct{})
		w.sender.script(func(_ context.Context, n int, _ *webhook.Request) webhook.Result {
			if n > 0 {
				return ok200
			}
			<-answer
			return webhook.Result{Class: webhook.ClassGone, StatusCode: 410}
		})
		w.recreate(wrongURL)
		first := w.config.ConfigIndex()
		w.accept("p", flatEvent(`1`))
		w.start()
		pass(time.Second)
		w.recreate(wrongURL)
		close(answer)
		synctest.Wait()
		w.accept("p", flatEvent(`2`))
		synctest.Wait()
		if n := len(w.sender.requests()); n != 2 {
			t.Errorf("%d requests: the later profile waits because an earlier one's webhook answered 410", n)
		}
		if len(gone) != 1 || gone[0] != first {
			t.Errorf("OnWebhookGone for the profile created at %v, want %d", gone, first)
		}
		pass(time.Second)
		w.wantEnd("e0001", event.StatusDropped, orphanRecreated)
	})
}

// A dead letter that is replayed is pending again, also before its next attempt.
func TestDispatcher_replayedLookup(t *testing.T) {
	bubble(t, func(w *world) {
		w.sender.script(always(webhook.ClassTemporary, 500))
		once := func(disabled bool) func(*model.Profile) {
			return func(p *model.Profile) { p.Disabled, p.Retry = disabled, &model.Retry{MaxAttempts: 1} }
		}
		w.profile("p", once(false))
		ids := w.accept("p", flatEvent(`1`))
		w.start()
		pass(time.Minute)
		w.wantEnd("e0001", event.StatusDead, "")
		w.profile("p", once(true))
		if _, _, err := w.group.Propose(w.t.Context(), outbox.Encode(&outbox.Revive{At: time.Now(), Account: "acme", IDs: ids})); err != nil {
			w.t.Fatal(err)
		}
		pass(time.Minute)
		w.wantEnd("e0001", event.StatusRetrying, "")
		w.sender.script(nil)
		w.profile("p", once(false))
		w.d.ConfigChanged()
		pass(time.Hour)
		w.wantEnd("e0001", event.StatusDelivered, "")
	})
}
