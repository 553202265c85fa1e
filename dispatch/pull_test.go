package dispatch

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// poller is the receiver of the pull profile p of acme.
type poller struct {
	*world
	*Puller
}

func pulls(p *model.Profile) { p.Delivery = model.DeliveryPull }

// startPulling starts the dispatcher with such a profile.
func (w *world) startPulling() poller {
	w.partition = profileLane("acme", "p").Partition
	w.profile("p", pulls)
	w.start()
	return w.poller()
}

func (w *world) poller() poller {
	return poller{w, NewPuller(PullerOptions{Dispatcher: w.d, OnPoll: func(*model.Profile) {}, CatchUp: func(context.Context, int) error { return nil }})}
}

// polls checks the deliveries of a page, and returns its cursor.
func (p poller) polls(q event.Poll, want ...string) string {
	p.t.Helper()
	page, err := p.Poll(p.t.Context(), "acme", "p", q)
	var got []string
	for _, e := range page.Events {
		got = append(got, e.DeliveryID)
	}
	if err != nil || !slices.Equal(got, want) {
		p.t.Fatalf("polled %v, %v; want %v", got, err, want)
	}
	return page.Cursor
}

func (p poller) confirms(cursor string, want int) {
	p.t.Helper()
	if got, err := p.Confirm(p.t.Context(), "acme", "p", cursor); err != nil || got.Confirmed != want {
		p.t.Fatalf("confirmed %d, %v; want %d", got.Confirmed, err, want)
	}
}

// shows checks the history of an event.
func (p poller) shows(eventID string, status event.Status, attempts int) event.Delivery {
	p.t.Helper()
	rec, _ := p.world.d.Lookup("acme", eventID)
	if len(rec.Deliveries) != 1 || rec.Deliveries[0].Status != status || len(rec.Deliveries[0].Attempts) != attempts {
		p.t.Fatalf("%s has %+v, want %s after %d attempts", eventID, rec.Deliveries, status, attempts)
	}
	return rec.Deliveries[0]
}

func (p poller) replay(ids ...string) {
	p.t.Helper()
	if _, _, err := p.group.Propose(p.t.Context(), outbox.Encode(&outbox.Revive{At: time.Now(), Account: "acme", IDs: ids})); err != nil {
		p.t.Fatal(err)
	}
}

func TestPull_comesAgainUntilConfirmed(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		empty := p.polls(event.Poll{})
		ids := w.accept("p", orderly(5, batching)...)
		p.confirms(empty, 0)
		first := p.polls(event.Poll{Limit: 2}, ids[:2]...)
		second := p.polls(event.Poll{After: first, Limit: 2}, ids[2:4]...)
		p.polls(event.Poll{}, ids...)
		w.config.assign("n1", 2)
		p.confirms(second, 4)
		p.confirms(second, 0)
		p.confirms(first, 0)
		p.polls(event.Poll{After: first}, ids[4])
		pass(time.Minute)
		p.shows("e0004", event.StatusDelivered, 1)
		p.shows("e0005", event.StatusPending, 0)
		if sent := w.sender.requests(); len(sent) > 0 {
			t.Errorf("sent %v", sent)
		}
	})
}

func TestPull_waits(t *testing.T) {
	bubble(t, func(w *world) {
		p, start := w.startPulling(), time.Now()
		p.polls(event.Poll{Wait: 30 * time.Second})
		time.AfterFunc(1500*time.Millisecond, func() { w.accept("p", flatEvent(`{}`)) })
		p.polls(event.Poll{Wait: 30 * time.Second}, "d0001")
		if took := time.Since(start); took != 31500*time.Millisecond {
			t.Errorf("the polls took %s", took)
		}
	})
}

func TestPull_pageBytes(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		sized := func(n int) event.Event { return flatEvent(`"` + strings.Repeat("x", n-2) + `"`) }
		ids := w.accept("p", sized(event.MaxPollBytes), sized(event.MaxPollBytes-1), sized(2), sized(2))
		p.confirms(p.polls(event.Poll{After: p.polls(event.Poll{}, ids[0])}, ids[1:3]...), 3)
	})
}

// INV dispatch-cursor-covers-returned.
func TestPull_expiryAndReplay(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		w.profile("p", func(p *model.Profile) { pulls(p); p.Retry = &model.Retry{MaxAgeSeconds: 60} })
		old := w.accept("p", orderly(maxPendingReview+1, flatEvent)...)
		pass(time.Minute - time.Millisecond)
		young := w.accept("p", flatEvent(`{}`))
		w.wantPending(len(old) + 1)
		pass(time.Millisecond)
		if d := p.shows("e0001", event.StatusDead, 0); d.Reason != reasonUnconfirmed {
			t.Errorf("the reason is %q", d.Reason)
		}
		pass(groupRecheck) // the others were accepted some nanoseconds later, and expire with the next sweep
		cursor := p.polls(event.Poll{}, young...)
		p.replay(old[0])
		p.confirms(cursor, 1)
		pass(30 * time.Second)
		p.confirms(p.polls(event.Poll{After: cursor}, old[0]), 1)
		p.shows("e0001", event.StatusDelivered, 1)
	})
}

func TestPull_refusals(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		cursor := p.polls(event.Poll{}, w.accept("p", flatEvent(`{}`))...)
		w.profileOf("other", "p", pulls)
		w.profile("q", pulls)
		w.profile("pushes", nil)
		for _, tc := range []struct {
			account, profile, cursor string
			want                     model.Code
		}{
			{"other", "p", cursor, model.CodeInvalid},
			{"acme", "q", cursor, model.CodeInvalid},
			{"acme", "p", cursor[:3] + "B" + cursor[4:], model.CodeInvalid},
			{"acme", "p", cursor[:8], model.CodeInvalid},
			{"acme", "p", "?", model.CodeInvalid},
			{"acme", "pushes", cursor, model.CodeConflict},
			{"acme", "missing", cursor, model.CodeNotFound},
		} {
			_, polled := p.Poll(w.t.Context(), tc.account, tc.profile, event.Poll{After: tc.cursor})
			_, confirmed := p.Confirm(w.t.Context(), tc.account, tc.profile, tc.cursor)
			if model.CodeOf(polled) != tc.want || model.CodeOf(confirmed) != tc.want {
				t.Errorf("%+v: %v; %v", tc, polled, confirmed)
			}
		}
		w.profile("p", func(p *model.Profile) { pulls(p); p.Disabled = true })
		if _, err := p.Poll(w.t.Context(), "acme", "p", event.Poll{}); model.CodeOf(err) != model.CodeConflict {
			t.Errorf("disabled: %v", err)
		}
		p.confirms(cursor, 1)
	})
}

// INV dispatch-obsolete-never-sent, for polls.
func TestPull_obsolete(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(w *world){
		"unsubscribed": func(w *world) { w.config.edit(func() { w.config.subscribed["sub-p"] = w.config.index + 1 }) },
		"created again": func(w *world) {
			w.profile("p", func(p *model.Profile) { pulls(p); p.CreatedIndex = w.config.ConfigIndex() + 1 })
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.config.noLease = true // so that the poll comes before the sweep
				p := w.startPulling()
				w.accept("p", orderly(3, flatEvent)...)
				change(w)
				p.confirms(p.polls(event.Poll{Limit: 1}, w.accept("p", flatEvent(`{}`))...), 1)
				p.shows("e0001", map[string]event.Status{"unsubscribed": event.StatusDead, "created again": event.StatusDropped}[name], 0)
			})
		})
	}
}

func TestPull_changeOfMode(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		w.profile("p", nil)
		w.sender.script(always(webhook.ClassTemporary, 0))
		ids := w.accept("p", orderly(20, flatEvent)...)
		pass(2 * time.Second) // the breaker is open
		w.profile("p", pulls)
		w.sender.script(nil)
		failed := len(w.sender.requests())
		p.confirms(p.polls(event.Poll{Limit: 3}, ids[:3]...), 3)
		pass(time.Hour)
		p.shows("e0001", event.StatusDelivered, 2)
		p.polls(event.Poll{}, ids[3:]...)
		if st, _ := w.d.Destinations(w.t.Context(), "acme", []string{"p"}); st[0].Breaker != event.BreakerClosed || st[0].Incident != nil || st[0].Blocked.Reason != event.BlockedAwaitingPoll {
			t.Errorf("the state is %+v", st)
		}
		w.profile("p", nil)
		pass(time.Second)
		w.wantPending(0)
		if len(w.sender.requests()) != failed+17 {
			t.Errorf("%d requests after %d that failed", len(w.sender.requests()), failed)
		}
	})
}

func TestPull_acrossGroups(t *testing.T) {
	bubble(t, func(w *world) {
		gs := w.withGroups()
		p := w.startPulling()
		ids := w.accept("p", orderly(2, flatEvent)...)
		before := p.polls(event.Poll{Limit: 1}, ids[0])
		w.grow(gs, 4)
		ids = append(ids, w.accept("p", orderly(2, flatEvent)...)...)
		p.confirms(p.polls(event.Poll{After: before, Limit: 2}, ids[1:3]...), 3)
		p.polls(event.Poll{}, ids[3])
		w.config.edit(func() { w.config.gone["sub-p"] = true })
		pass(time.Minute)
		if own, _ := gs.Backlog("acme"); own != 0 || gs.Home("acme") == 0 {
			t.Errorf("%d pending, at home in group %d", own, gs.Home("acme"))
		}
	})
}

// A confirmation succeeds only once it is committed, and counts once however often it is made.
func TestPull_confirmWithoutQuorum(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		ids := w.accept("p", orderly(event.MaxPollEvents+1, flatEvent)...)
		cursor := p.polls(event.Poll{After: p.polls(event.Poll{Limit: 1}, ids[0]), Limit: event.MaxPollEvents}, ids[1:]...)
		pass(time.Second)
		w.group.Set(func(outbox.Command) (bool, error) { return false, model.Errorf(model.CodeUnavailable, "no leader") })
		first, err := p.Confirm(w.t.Context(), "acme", "p", cursor)
		if model.CodeOf(err) != model.CodeUnknownOutcome {
			t.Errorf("without a quorum: %v", err)
		}
		w.group.Set(nil)
		var receivers sync.WaitGroup
		var rest atomic.Int64
		for range 3 {
			receivers.Go(func() {
				got, err := p.Confirm(w.t.Context(), "acme", "p", cursor)
				rest.Add(int64(got.Confirmed))
				if err != nil || w.pending() > 0 {
					t.Errorf("%v, with %d pending", err, w.pending())
				}
			})
		}
		receivers.Wait()
		if first.Confirmed+int(rest.Load()) != len(ids) {
			t.Errorf("confirmed %d and %d of %d", first.Confirmed, rest.Load(), len(ids))
		}
		p.shows("e0001", event.StatusDelivered, 1)
	})
}

// INV dispatch-transform-never-drops, for polls.
func TestPull_transform(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		w.profile("p", func(p *model.Profile) { pulls(p); p.Transform = `{"id": payload.n}` })
		ids := w.accept("p", batching(`{}`), batching(`{"n":"a"}`))
		w.group.Set(func(outbox.Command) (bool, error) { return false, model.Errorf(model.CodeUnavailable, "no leader") })
		if page, err := p.Poll(w.t.Context(), "acme", "p", event.Poll{}); err == nil {
			t.Errorf("a cursor has passed an event that is still pending: %+v", page)
		}
		w.group.Set(nil)
		page, err := p.Poll(w.t.Context(), "acme", "p", event.Poll{Limit: 1, Signed: true})
		if err != nil || len(page.Events) != 1 || string(page.Events[0].Payload) != `{"id":"a"}` || page.Events[0].Request.Body != `{"results":[{"id":"a"}]}` {
			w.t.Fatalf("%+v, %v", page, err)
		}
		if a := p.shows("e0001", event.StatusDead, 1).Attempts[0]; a.ErrorClass != string(webhook.ErrorTransform) {
			t.Errorf("the attempt is %+v", a)
		}
		w.profile("p", pulls)
		p.replay(ids[0])
		p.confirms(page.Cursor, 1)
		p.polls(event.Poll{}, ids[0])
	})
}
