package dispatch

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// renames deletes the subscription of the profile p, and gives p another whose filter passes some payloads.
func (w *world) renames(passes ...string) {
	w.deletes("acme", model.EntitySubscription, func() { w.config.gone["sub-p"], w.config.wants = true, map[string][]string{"p": passes} })
}

func (w *world) wantUnsubscribed(deliveryIDs ...string) {
	w.t.Helper()
	for _, id := range deliveryIDs {
		if d, _, err := w.store.Delivery(id); err != nil || d.Status != event.StatusDead || d.Failure.Outcome != event.OutcomeUnsubscribed {
			w.t.Errorf("%s is %s after %+v, %v", id, d.Status, d.Failure, err)
		}
	}
}

// INV dispatch-unsubscribed-kept, for deliveries that wait: over several pages, at a second deletion, and when
// the subscription that has kept them is edited.
func TestDispatcher_unsubscribedWhileWaiting(t *testing.T) {
	t.Parallel()
	for name, waits := range map[string]func(*model.Profile){
		"paused": func(p *model.Profile) { p.Paused = true }, "disabled": func(p *model.Profile) { p.Disabled = true }, "polled": pulls,
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.profile("p", waits)
				for i := range siftPage + 2 {
					w.accept("p", flatEvent(fmt.Sprint(i)))
				}
				w.start()
				pass(time.Second)
				w.renames("0", "1", "2", fmt.Sprint(siftPage))
				pass(unsubscribeGrace + time.Second)
				w.wantPending(4)
				w.config.edit(func() { w.config.wants["p"] = []string{"0", "1", fmt.Sprint(siftPage)} })
				w.d.Committed(model.ChangeSet{Changes: []model.Change{{Entity: model.EntitySubscription, Account: "acme"}}})
				pass(unsubscribeGrace + time.Second)
				w.wantPending(3)
				w.renames("1", fmt.Sprint(siftPage))
				pass(unsubscribeGrace + time.Second)
				w.wantPending(2)
				w.wantUnsubscribed("d0001", "d0003", fmt.Sprintf("d%04d", siftPage+2))
				w.profile("p", nil)
				pass(time.Minute)
				w.wantEnd("e0002", event.StatusDelivered, "")
				if n := w.store.Stats(); len(w.sender.requests()) != 2 || n.Pending != 0 || n.DeadLetters != siftPage {
					w.t.Errorf("%d requests left %+v", len(w.sender.requests()), n)
				}
			})
		})
	}
}

// A profile can only be deleted after its subscriptions, and a subscription is often replaced in two steps.
func TestDispatcher_unsubscribedForAMoment(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		next    func(*world)
		pending int
	}{
		"the profile follows": {func(w *world) { w.deletes("acme", model.EntityProfile, func() { delete(w.config.profiles, "acme/p") }) }, 0},
		"a successor follows": {func(w *world) { w.config.edit(func() { w.config.wants["p"] = []string{"1"} }) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.profile("p", func(p *model.Profile) { p.Paused = true })
				w.accept("p", flatEvent(`1`))
				w.start()
				pass(time.Second)
				w.renames()
				pass(unsubscribeGrace - time.Millisecond)
				tc.next(w)
				pass(time.Minute)
				if n := w.store.Stats(); n.Pending != tc.pending || n.DeadLetters != 0 {
					w.t.Errorf("%+v are left, want %d pending and no dead letter", n, tc.pending)
				}
			})
		})
	}
}

// INV dispatch-unsubscribed-kept, for a batch whose turn comes before the scan.
func TestDispatcher_unsubscribedInItsTurn(t *testing.T) {
	t.Parallel()
	for _, order := range []model.Ordering{model.OrderingNone, model.OrderingStrict} {
		t.Run(string(order), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.profile("p", func(p *model.Profile) { p.Ordering, p.Paused = order, true })
				w.start()
				pass(time.Second)
				w.accept("p", batching(`"a"`), batching(`"secret"`), batching(`"b"`))
				pass(time.Second)
				w.config.edit(func() { w.config.gone["sub-p"], w.config.wants = true, map[string][]string{"p": {`"a"`, `"b"`}} })
				w.profile("p", func(p *model.Profile) { p.Ordering = order })
				pass(time.Second)
				w.wantPending(0)
				w.wantUnsubscribed("d0002")
				if got := w.sender.requests(); len(got) != 1 || !strings.Contains(got[0].body, `["a","b"]`) {
					w.t.Errorf("sent %+v", got)
				}
				if n, err := w.d.Busy(w.t.Context()); n != 0 || err != nil {
					w.t.Errorf("%d are unsettled, %v", n, err)
				}
			})
		})
	}
}

// A cursor passes an unwanted delivery only as a dead letter, which a later subscription can get.
func TestPull_unsubscribed(t *testing.T) {
	bubble(t, func(w *world) {
		w.config.noLease = true // so that the poll comes before the scan
		p := w.startPulling()
		w.accept("p", flatEvent(`1`), flatEvent(`2`))
		w.renames("2")
		cursor := p.polls(event.Poll{}, "d0002")
		w.wantUnsubscribed("d0001")
		dead, _, _ := w.store.Delivery("d0001")
		before := w.d.Orphaned(&dead)
		w.renames("1", "2")
		if after := w.d.Orphaned(&dead); before != event.ReasonUnsubscribed || after != "" {
			w.t.Errorf("unwanted because %q, and then because %q", before, after)
		}
		p.confirms(cursor, 1)
		p.replay("d0001")
		p.confirms(p.polls(event.Poll{After: cursor}, "d0001"), 1)
	})
}

// A profile's namesake gets nothing, although its subscription matches.
func TestDispatcher_namesakeSubscribes(t *testing.T) {
	bubble(t, func(w *world) {
		w.accept("p", flatEvent(`1`))
		w.recreate(wrongURL)
		w.config.edit(func() { w.config.gone["sub-p"], w.config.wants = true, map[string][]string{"p": {"1"}} })
		w.start()
		pass(time.Second)
		w.wantEnd("e0001", event.StatusDropped, orphanRecreated)
	})
}
