package dispatch

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// acceptAs puts n events for the profile p into the outbox, matched with a subscription at a config index.
func (w *world) acceptAs(subscription string, matchedAt uint64, n int) {
	w.t.Helper()
	c := &outbox.Accept{At: time.Now(), NodeID: "n1", ConfigIndex: matchedAt}
	for range n {
		w.next++
		e := flatEvent(strconv.Quote(subscription))
		e.Account, e.ID, e.OrderingKey = "acme", fmt.Sprintf("e%04d", w.next), "k"
		c.Events = append(c.Events, outbox.AcceptedEvent{Event: e, Request: w.next, Targets: []outbox.Target{
			{DeliveryID: fmt.Sprintf("d%04d", w.next), Partition: w.partition, ProfileID: "p", SubscriptionIDs: []string{subscription}, Groups: []string{"g"}},
		}})
	}
	if _, _, err := w.group.Propose(w.t.Context(), outbox.Encode(c)); err != nil {
		w.t.Fatal(err)
	}
}

// deletes edits the config and tells the dispatcher, as a node does, that something of an account was deleted.
func (w *world) deletes(account string, what model.Entity, edit func()) {
	w.config.edit(edit)
	w.d.Committed(model.ChangeSet{Changes: []model.Change{{Entity: what, Account: account, Deleted: true}}})
}

func (w *world) deletesSubscription(id string) {
	w.deletes("acme", model.EntitySubscription, func() { w.config.gone[id] = true })
}

// INV dispatch-deleted-dropped.
func TestDispatcher_deletedWhereverItWaits(t *testing.T) {
	t.Parallel()
	fails, rests := always(webhook.ClassTemporary, 500), func(context.Context, int, *webhook.Request) webhook.Result {
		return webhook.Result{Class: webhook.ClassThrottled, StatusCode: 429, RetryAfter: aDay}
	}
	for _, tc := range []struct {
		name    string
		profile func(*model.Profile)
		answer  func(context.Context, int, *webhook.Request) webhook.Result
		account model.Account
		sends   int // deliveries within unsubscribeGrace
	}{
		{name: "for retries, or an open breaker", answer: fails},
		{name: "behind a rate limit", profile: func(p *model.Profile) { p.RateLimit = 1 }, sends: 2},
		{name: "behind a full window", answer: func(ctx context.Context, _ int, _ *webhook.Request) webhook.Result { return hangs(ctx, time.Minute) }},
		{name: "behind a Retry-After", answer: rests},
		{name: "behind the head of its key", profile: func(p *model.Profile) { p.Ordering = model.OrderingKey }, answer: fails},
		{name: "behind the head of its lane", profile: func(p *model.Profile) { p.Ordering = model.OrderingStrict }, answer: fails},
		{name: "for a paused profile", profile: func(p *model.Profile) { p.Paused = true }},
		{name: "for a disabled profile", profile: func(p *model.Profile) { p.Disabled = true }},
		{name: "for a disabled account", account: model.Account{Disabled: true}},
		{name: "for a poll", profile: pulls},
	} {
		t.Run(tc.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.partition = profileLane("acme", "p").Partition
				w.withAccount().Store(&tc.account)
				w.sender.script(tc.answer)
				w.profile("p", func(p *model.Profile) {
					at(wrongURL)(p)
					if tc.profile != nil {
						tc.profile(p)
					}
				})
				w.acceptAs("stays", w.config.ConfigIndex(), 30)
				w.acceptAs("goes", w.config.ConfigIndex(), 5)
				w.start()
				pass(1500 * time.Millisecond)
				before := w.pending()
				w.deletesSubscription("goes")
				pass(unsubscribeGrace + 100*time.Millisecond)
				w.wantPending(before - 5 - tc.sends)
				w.wantEnd("e0035", event.StatusDead, event.ReasonUnsubscribed)

				sent := len(w.sender.requests())
				w.deletes("acme", model.EntityProfile, func() { delete(w.config.profiles, "acme/p") })
				pass(100 * time.Millisecond)
				w.wantEnd("e0030", event.StatusDropped, orphanProfile)
				if st, err := w.d.Destinations(w.t.Context(), "acme", []string{"p"}); err != nil || len(st) > 0 {
					w.t.Errorf("the deleted profile has the state %+v, %v", st, err)
				}
				pass(time.Minute) // for the request in flight
				w.wantPending(0)
				_ = w.d.ask(w.t.Context(), func(s *scheduler) {
					if len(s.lanes)+s.health.failing.Len()+s.open+len(w.sender.requests()) != sent {
						w.t.Errorf("left: %d lanes, %d failing, %d breakers; %d more requests", len(s.lanes), s.health.failing.Len(), s.open, len(w.sender.requests())-sent)
					}
				})
			})
		})
	}
}

func TestDispatcher_deletedBeforeTheClaim(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", func(p *model.Profile) { p.Paused = true })
		w.acceptAs("stays", w.config.ConfigIndex(), siftPage)
		w.acceptAs("goes", w.config.ConfigIndex(), siftPage+1)
		w.config.edit(func() { w.config.gone["goes"] = true })
		w.start()
		pass(time.Second)
		w.wantPending(siftPage)
	})
}

// What joins a lane after it was read: events that were matched before the deletion, and replays.
func TestDispatcher_deletedOnItsWayIn(t *testing.T) {
	bubble(t, func(w *world) {
		w.sender.script(always(webhook.ClassTemporary, 500))
		w.profile("p", func(p *model.Profile) { p.Retry = &model.Retry{MaxAttempts: 1} })
		w.acceptAs("goes", w.config.ConfigIndex(), 1)
		w.start()
		pass(time.Second)
		w.profile("p", func(p *model.Profile) { p.Paused = true })
		matchedAt := w.config.ConfigIndex()
		w.acceptAs("stays", matchedAt, 1)
		w.deletesSubscription("goes")
		pass(time.Minute)
		w.acceptAs("goes", matchedAt, 3)
		pass(time.Second)
		w.wantPending(1)
		if _, _, err := w.group.Propose(w.t.Context(), outbox.Encode(&outbox.Revive{At: time.Now(), Account: "acme", IDs: []string{"d0001"}})); err != nil {
			w.t.Fatal(err)
		}
		pass(time.Second)
		if n := w.store.Stats(); n.Pending != 1 || n.DeadLetters != 4 {
			w.t.Errorf("after the replay %d are pending and %d dead", n.Pending, n.DeadLetters)
		}
	})
}

// judging counts how often a delivery is compared with the subscriptions.
type judging struct {
	*fakeConfig
	n atomic.Int64
}

func (c *judging) AliveAt(account, channel string, ids []string, matchedAt uint64) bool {
	c.n.Add(1)
	return c.fakeConfig.AliveAt(account, channel, ids, matchedAt)
}

func TestDispatcher_siftsOnlyWhatMayBeConcerned(t *testing.T) {
	t.Parallel()
	for _, kinds := range []int{maxKinds, maxKinds + 1} {
		t.Run(strconv.Itoa(kinds), func(t *testing.T) {
			bubble(t, func(w *world) {
				c := &judging{fakeConfig: w.config}
				w.opts.Subscriptions = c
				w.profile("p", func(p *model.Profile) { p.Paused = true })
				w.start()
				pass(time.Second)
				for i := range kinds {
					w.acceptAs(strconv.Itoa(i), w.config.ConfigIndex(), 2)
				}
				judged := func(what string, want int, change func()) {
					w.t.Helper()
					change()
					pass(unsubscribeGrace + time.Second)
					if n := c.n.Swap(0); n != int64(want) {
						w.t.Errorf("%s: %d comparisons, want %d", what, n, want)
					}
				}
				judged("no deletion", 0, func() {
					w.config.edit(func() {})
					w.d.Committed(model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: "acme"}, {Entity: model.EntityKey, Account: "acme", Deleted: true}}})
				})
				judged("one in another account", 0, func() { w.deletes("other", model.EntityProfile, func() {}) })
				judged("the first one", 2*kinds, func() { w.deletesSubscription("x") })
				judged("the second one", map[int]int{maxKinds: kinds, maxKinds + 1: 2 * kinds}[kinds], func() { w.deletesSubscription("y") })
				w.deletesSubscription(strconv.Itoa(kinds - 1))
				pass(unsubscribeGrace + time.Second)
				w.wantPending(2*kinds - 2)
			})
		})
	}
}

func TestDeletions_limit(t *testing.T) {
	t.Parallel()
	for _, n := range []int{maxDeletedIn, maxDeletedIn + 1} {
		var x deletions
		for i := range n {
			x.add(strconv.Itoa(i))
		}
		concerns := x.take()
		later := model.Account{ID: "7", Generation: 9}.EventName()
		if !concerns(outbox.LaneKey{Account: later}) || concerns(outbox.LaneKey{Account: "other"}) != (n > maxDeletedIn) || x.take() != nil {
			t.Errorf("wrong with %d accounts", n)
		}
	}
}

// crowdedLog never has room.
type crowdedLog struct{ Attempts }

func (crowdedLog) Crowded() bool { return true }

func TestDispatcher_dropsWaitForTheHistory(t *testing.T) {
	bubble(t, func(w *world) {
		w.opts.Attempts = crowdedLog{w.log}
		w.acceptAs("goes", w.config.ConfigIndex(), 3) // there is no profile
		w.start()
		pass(maxCrowded - time.Millisecond)
		w.wantPending(3)
		pass(time.Millisecond)
		w.wantPending(0)
	})
}

// figured has the outcomes of the attempts that were counted.
type figured struct{ classes []string }

func (f *figured) Attempt(_, _, class string, _ time.Duration) { f.classes = append(f.classes, class) }
func (*figured) Confirmed(_, _ string)                         {}
func (*figured) Deliveries(string, string, event.Status, int)  {}

func TestDispatcher_lateFailureIsNotTheNamesakes(t *testing.T) {
	bubble(t, func(w *world) {
		f := &figured{}
		w.opts.Figures = f
		w.sender.script(func(ctx context.Context, _ int, _ *webhook.Request) webhook.Result { return hangs(ctx, time.Minute) })
		w.recreate(wrongURL)
		w.accept("p", flatEvent(`1`))
		w.start()
		pass(time.Second)
		w.sender.script(nil)
		w.recreate(wrongURL)
		w.accept("p", flatEvent(`2`))
		pass(time.Minute)
		w.wantPending(0)
		if !slices.Equal(f.classes, []string{"ok"}) {
			w.t.Errorf("the figures have %q", f.classes)
		}
	})
}
