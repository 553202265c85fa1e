package query

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// recoverer is a catcher whose profile p has the subscriptions s and twin in SMS, and mail in EMAIL. Its job
// is a recovery since the first event that keep adds.
type recoverer struct {
	*catcher
	Config
	subs    atomic.Pointer[[]model.Subscription]
	profile atomic.Pointer[model.Profile] // nil: deleted
	made    []string                      // the events whose deliveries became pending, in order
	urged   int
}

// withOutbox is a history as a dispatcher shows it: with what the outbox has.
type withOutbox struct {
	*nodeLog
	set   *outbox.Set
	index *index.Index
}

func (h withOutbox) Lookup(account, eventID string) (event.Record, bool) {
	rec, found := h.nodeLog.Lookup(account, eventID)
	rec.Deliveries = slices.Clone(rec.Deliveries)
	held, _ := h.set.Event(account, eventID)
	for _, x := range held {
		rec.Event, rec.AcceptedAt, found = x.Event, x.AcceptedAt, true
		rec.Deliveries = append(slices.DeleteFunc(rec.Deliveries, func(d event.Delivery) bool { return d.DeliveryID == x.ID }),
			event.Delivery{DeliveryID: x.ID, ProfileID: x.Target.ProfileID, SubscriptionIDs: x.Target.SubscriptionIDs, Status: x.Status, Reason: x.Reason(), Held: true})
	}
	return rec, found
}

func (h withOutbox) Orphaned(d *outbox.Delivery) string {
	if slices.Contains(d.Target.SubscriptionIDs, "deleted") && !h.index.Wants(d.Target.ProfileID, &d.Event, &index.Filters{}) {
		return event.ReasonUnsubscribed
	}
	if slices.Contains(d.Target.SubscriptionIDs, "of a namesake") {
		return "its endpoint was deleted"
	}
	return ""
}

func newRecoverer(t *testing.T, account string) *recoverer {
	t.Helper()
	return newRecovererAt(t, account, model.FeatureLevel)
}

func newRecovererAt(t *testing.T, account string, level uint64) *recoverer {
	t.Helper()
	c := &recoverer{catcher: newCatcherAt(t, account, level)}
	c.o.Config, c.o.Deliveries = c, withOutbox{&c.logs[0], c.groups.Set, c.o.Index}
	c.profile.Store(&model.Profile{ID: "p", Ordering: model.OrderingStrict})
	c.o.Profile = func(string, string) (model.Profile, error) {
		if p := c.profile.Load(); p != nil {
			return *p, nil
		}
		return model.Profile{}, model.Errorf(model.CodeNotFound, "there is none")
	}
	s := model.Subscription{Account: account, Channel: "SMS", ID: "s", ProfileID: "p", Events: []model.EventRef{{Event: "DELIVERY"}}}
	twin, mail := s, s
	twin.ID, twin.Filter, mail.ID, mail.Channel = "twin", "payload.n == 1", "mail", "EMAIL"
	c.setSubs(s, twin, mail)
	c.job.Filter = event.DeadFilter{Recover: true, ProfileID: "p", From: c.since}
	c.record(0)
	return c
}

func (c *recoverer) setSubs(subs ...model.Subscription) {
	c.subs.Store(&subs)
	c.subscribe(&subs[0], slices.Clone(subs[1:])...)
}

func (c *recoverer) ListSubscriptions(_, _ string, _ model.SubscriptionFilter, _, size int) (model.Page[model.Subscription], error) {
	return model.Page[model.Subscription]{Items: *c.subs.Load(), Size: size}, nil
}

func (c *recoverer) record(group int) {
	c.groups.Logs[group].Set(func(cmd outbox.Command) (bool, error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		var dead []string
		switch x := cmd.(type) {
		case *outbox.Revive:
			dead = x.IDs
		case *outbox.Hasten:
			if x.Urge == outbox.UrgeWake {
				c.urged++
			}
		case *outbox.Resend:
			dead, c.sent = x.Step.Recovery.Dead, append(c.sent, x.Events...)
			defer func() {
				for _, e := range x.Events {
					c.made = append(c.made, e.Event.ID)
				}
			}()
		default:
		}
		for _, id := range dead {
			c.made = append(c.made, strings.TrimPrefix(id, "d-"))
		}
		return false, nil
	})
}

// hold accepts an event some minutes after the job's From, and gives its delivery a status some minutes after that.
func (c *recoverer) hold(id string, accepted, settled int, status event.Status, subscriptionID string) {
	at := func(minutes int) time.Time { return c.since.Add(time.Duration(minutes) * time.Minute) }
	target := outbox.Target{DeliveryID: "d-" + id, ProfileID: "p", SubscriptionIDs: []string{subscriptionID}, Partition: profileLane(c.job.Account, "p").Partition}
	c.groups.Must(0, &outbox.Accept{At: at(accepted), Events: []outbox.AcceptedEvent{{
		Event: event.Event{Account: c.job.Account, ID: id, Channel: "SMS", Name: "DELIVERY", ReceivedAt: at(accepted), Payload: []byte(`{"n":1}`)}, Targets: []outbox.Target{target},
	}}})
	s := outbox.Settlement{DeliveryID: target.DeliveryID, Partition: target.Partition, Status: status, Attempt: 1}
	if status == event.StatusRetrying {
		s.NextAt = time.Now().Add(time.Hour)
	}
	c.groups.Must(0, &outbox.Settle{At: at(settled), Settlements: []outbox.Settlement{s}})
}

func (c *recoverer) count() event.ReplayCount {
	c.t.Helper()
	n, err := c.CountReplay(c.t.Context(), c.job.Account, c.job.Filter)
	if err != nil {
		c.t.Fatal(err)
	}
	return n
}

// forgotten gives an event a delivery to p that the outbox no longer has.
func forgotten(status event.Status, at time.Time, subscriptionID string) func(*event.Record) {
	return func(r *event.Record) {
		r.Deliveries = append(r.Deliveries, event.Delivery{DeliveryID: "d-" + r.ID, ProfileID: "p", Status: status, EndedAt: at, SubscriptionIDs: []string{subscriptionID}})
	}
}

// INV query-recovery-once and query-resend-in-order, for every way in which an event can be missed.
func TestRecovery_selects(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newRecoverer(t, "a")
		at := func(minutes int) time.Time { return c.since.Add(time.Duration(minutes) * time.Minute) }
		madeUp := func(r *event.Record) {
			r.Deliveries = append(r.Deliveries, event.Delivery{DeliveryID: catchUpID(&r.Event, c.profile.Load(), 0), ProfileID: "p", Status: event.StatusDelivered})
		}
		c.hold("died earlier", -50, -49, event.StatusDead, "s")
		c.hold("waits since long", -48, -47, event.StatusRetrying, "s")
		c.keep("removed earlier", accepted(at(-40)), forgotten(event.StatusDead, at(-39), "s"))
		c.keep("unmatched earlier", accepted(at(-35)))
		c.keep("old, removed", accepted(at(-30)), forgotten(event.StatusDead, at(1), "s"))
		c.keep("old, dropped", accepted(at(-25)), forgotten(event.StatusDropped, at(1), "deleted"))
		c.hold("first to fail", -20, 0, event.StatusDead, "s")
		c.keep("at the border", accepted(at(0)))
		c.keep("by mail", func(r *event.Record) { r.Channel = "EMAIL" })
		c.keep("another's", to("q", event.StatusDelivered))
		c.keep("removed", forgotten(event.StatusDead, at(1), "s"))
		c.keep("removed, and matches no more", forgotten(event.StatusDead, at(1), "s"), func(r *event.Record) { r.Name = "CLICK" })
		c.hold("dead", 2, 3, event.StatusDead, "s")
		c.keep("dead", accepted(at(2)), forgotten(event.StatusDead, at(3), "s"))
		c.hold("dead, subscribed anew", 4, 5, event.StatusDead, "deleted")
		want := []string{
			"old, removed", "old, dropped", "first to fail", "at the border", "by mail", "another's", "removed", "removed, and matches no more", "dead", "dead, subscribed anew",
		}

		c.hold("dead, caught up", 6, 7, event.StatusDead, "s")
		c.keep("dead, caught up", accepted(at(6)), madeUp)
		c.keep("removed, caught up", forgotten(event.StatusDead, at(1), "s"), madeUp)
		c.keep("delivered", to("p", event.StatusDelivered))
		c.keep("removed, unsubscribed", forgotten(event.StatusDead, at(1), "deleted"), func(r *event.Record) { r.Channel = "VIBER" })
		c.keep("other type", func(r *event.Record) { r.Name = "CLICK" })
		c.keep("own URL", func(r *event.Record) { r.Webhook = &event.Webhook{URL: "https://example.org/"} })
		c.keep("erased", forgotten(event.StatusDead, at(1), "s"), func(r *event.Record) { r.Erase() })
		c.keep("erased after delivery", to("p", event.StatusDelivered), func(r *event.Record) { r.Erase() })
		c.keep("too late", accepted(at(30)))
		c.job.Filter.To = at(30)

		kinds := event.Recovery{Failed: 6, Waiting: 1, NeverSent: 4}
		if n := c.count(); n.Kinds != kinds || n.Count != 11 || n.Skipped.Total() != 1 || n.Earlier != 2 || n.MayRepeat || n.More || n.Incomplete {
			t.Errorf("count: %+v", n)
		}
		c.start("j")
		c.lead(t, 0, time.Minute)
		if job := c.state("j"); !slices.Equal(c.made, want) || job.State != event.ReplayDone || job.Recovered != kinds || job.Replayed != 11 || job.Total != 11 || job.Skipped.Total() != 1 {
			t.Fatalf("%q by %+v", c.made, job)
		}
		if d, _, _ := c.o.Outbox.Delivery("a", "d-waits since long"); d.NextAt.After(time.Now()) || c.urged != 1 {
			t.Errorf("the retry is due at %v, and its lane was woken %d times", d.NextAt, c.urged)
		}
		if ids := c.sent[2].Copies[0].Target.SubscriptionIDs; !slices.Equal(ids, []string{"s", "twin"}) {
			t.Errorf("%s is for %q", c.sent[2].Event.ID, ids)
		}
		if n := c.count(); n.Kinds != (event.Recovery{Waiting: 11}) {
			t.Errorf("afterwards: %+v", n)
		}
	})
}

// INV query-recovery-once over several pages on both sides of From: with changes of the leader, and beside another
// recovery, a catch-up and a replay.
func TestRecovery_once(t *testing.T) {
	t.Parallel()
	for _, beside := range []event.DeadFilter{{}, {Recover: true, ProfileID: "p"}, {Channel: "SMS", SubscriptionID: "s"}, {Status: event.StatusUndelivered}} {
		synctest.Test(t, func(t *testing.T) {
			c := newRecoverer(t, "a")
			c.profile.Store(&model.Profile{ID: "p", Ordering: model.OrderingKey, WindowSize: 2 * walkPage}) // nothing is sent here
			var want []string
			for i := range walkPage + 10 {
				id := fmt.Sprint("old", i)
				want = append(want, id)
				c.keep(id, accepted(c.since.Add(time.Duration(i-1000))), forgotten([]event.Status{event.StatusDead, event.StatusDead, event.StatusDropped}[i%3], c.since, "s"))
			}
			want = append(want, c.keepMany(20)...)
			c.hold("dead", 1, 2, event.StatusDead, "s")
			want = append(want, "dead")
			c.start("j1")
			c.job.Filter = beside
			if beside != (event.DeadFilter{}) {
				c.job.Filter.From, c.job.Rate = c.since.Add(-time.Hour), 1000
				c.start("j2")
			}
			for range 8 {
				c.lead(t, 0, 950*time.Millisecond)
			}
			j1, j2 := c.state("j1"), c.state("j2")
			if pending := c.groups.Set.Store(0).Pending(); pending != len(want) || j1.State != event.ReplayDone || j2.State == event.ReplayRunning {
				t.Errorf("beside %+v: %d of %d are pending after %+v and %+v", beside, pending, len(want), j1, j2)
			}
			if j2.ID == "" && (!slices.Equal(c.made, want) || j1.Replayed != len(want) || c.urged == 0) {
				t.Errorf("%q by %+v, which woke the lane %d times", c.made, j1, c.urged)
			}
		})
	}
}

// What waits at the start is counted, also if it goes out before the first step.
func TestRecovery_waitingAtStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newRecoverer(t, "a")
		c.hold("e", 1, 2, event.StatusRetrying, "s")
		c.start("j")
		c.groups.Must(0, &outbox.Settle{At: time.Now(), Settlements: []outbox.Settlement{{DeliveryID: "d-e", Partition: profileLane("a", "p").Partition, Status: event.StatusDelivered, Attempt: 2}}})
		c.lead(t, 0, time.Minute)
		if job := c.state("j"); job.State != event.ReplayDone || job.Recovered != (event.Recovery{Waiting: 1}) || job.Replayed != 1 || job.Total != 1 || c.groups.Set.Store(0).Pending() != 0 {
			t.Errorf("job: %+v", job)
		}
	})
}

// INV unpause-once, for jobs that read the history, and for one dead letter.
func TestReplays_wakeOnce(t *testing.T) {
	t.Parallel()
	for status, want := range map[event.Status]int{event.StatusDelivered: 3, event.StatusUndelivered: 3, "": 1} {
		synctest.Test(t, func(t *testing.T) {
			c := newRecoverer(t, "a")
			for i := range 3 {
				c.keep(fmt.Sprint("delivered", i), forgotten(event.StatusDelivered, c.since, "s"))
				c.hold(fmt.Sprint("dead", i), i+1, i+1, event.StatusDead, "s")
			}
			if status != "" {
				c.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: event.ReplayJob{ID: "j", Account: "a", Rate: 1, Filter: event.DeadFilter{Status: status}}})
				c.lead(t, 0, time.Minute)
			} else if err := c.Replay(t.Context(), "a", "d-dead0"); err != nil {
				t.Error(err)
			}
			if len(c.made) != want || c.urged != 1 {
				t.Errorf("%q: %q were sent, and their lane was woken %d times", status, c.made, c.urged)
			}
		})
	}
}

// A recovery leaves a removed dead letter to an earlier replay, which sends it under its old id.
func TestRecovery_afterReplay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newRecoverer(t, "a")
		for i := range 5 {
			c.keep(fmt.Sprint("e", i), forgotten(event.StatusDead, c.since, "s"))
		}
		c.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: event.ReplayJob{ID: "replay", Account: "a", Rate: 1, Filter: event.DeadFilter{Status: event.StatusUndelivered}}})
		c.start("j")
		c.lead(t, 0, 1500*time.Millisecond)
		if c.state("j").WaitReason != waitConflict {
			t.Errorf("meanwhile: %+v", c.state("j"))
		}
		c.lead(t, 0, time.Minute)
		if len(c.made) != 5 || c.state("replay").Replayed != 5 || c.state("j").State != event.ReplayDone {
			t.Errorf("%q by %+v", c.made, c.state("j"))
		}
	})
}

// The outbox alone has a dead letter that an earlier job made, as after a restore, in a group that the account has left.
func TestRecovery_withoutHistory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		account := "a"
		for outbox.GroupOf(account, 2) == 0 {
			account += "a"
		}
		c := newRecoverer(t, account)
		c.keep("e")
		c.start("j1")
		c.lead(t, 0, time.Second)
		made := c.sent[0].Copies[0].Target
		c.groups.Must(0, &outbox.Settle{At: time.Now(), Settlements: []outbox.Settlement{{DeliveryID: made.DeliveryID, Partition: made.Partition, Status: event.StatusDead, Attempt: 1}}})
		c.logs[0].records = nil
		c.groups.Grow(2)
		time.Sleep(time.Second)
		c.start("j2")
		c.lead(t, 1, time.Second)
		if job := c.state("j2"); job.Recovered != (event.Recovery{Failed: 1}) || job.State != event.ReplayDone || c.groups.Set.Store(0).Pending() != 1 {
			t.Errorf("job: %+v", job)
		}
	})
}

// INV query-wait-explained and query-catch-up-as-confirmed.
func TestRecovery_configChanges(t *testing.T) {
	t.Parallel()
	profile := func(p *model.Profile) func(*recoverer) { return func(c *recoverer) { c.profile.Store(p) } }
	for _, tc := range []struct {
		do       func(*recoverer)
		state    event.ReplayState
		replayed int
		why      string
	}{
		{profile(nil), event.ReplayCancelled, 3, "the endpoint was deleted"},
		{profile(&model.Profile{ID: "p", Meta: model.Meta{CreatedIndex: 1}}), event.ReplayCancelled, 3, "the endpoint was deleted"},
		{profile(&model.Profile{ID: "p", Disabled: true}), event.ReplayRunning, 3, "enable it"},
		{profile(&model.Profile{ID: "p", Paused: true}), event.ReplayRunning, 3, "resume it"},
		{profile(&model.Profile{ID: "p", URL: "https://example.org/", Meta: model.Meta{UpdatedIndex: 1}}), event.ReplayDone, 10, ""},
		{func(c *recoverer) { c.setSubs((*c.subs.Load())[2]) }, event.ReplayDone, 3, ""},
		{func(c *recoverer) { c.setSubs(model.Subscription{ID: "new", Meta: model.Meta{UpdatedIndex: 1}}) }, event.ReplayCancelled, 3, "recover again"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newRecoverer(t, "a")
			c.keepMany(10)
			c.job.Rate = 1
			c.start("j")
			time.AfterFunc(2200*time.Millisecond, func() { tc.do(c) })
			c.lead(t, 0, time.Minute)
			if job := c.state("j"); job.State != tc.state || job.Replayed != tc.replayed || !strings.Contains(job.Reason+job.WaitReason, tc.why) {
				t.Errorf("%q: %+v", tc.why, job)
			}
		})
	}
}

// An erased event that went to another profile was missed only if this one may have been disabled at the time.
func TestRecovery_erasedOfOthers(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		resumed  time.Duration // since the event; zero: never
		disabled bool
		want     int
	}{
		"repaired since":       {},
		"enabled long before":  {resumed: -timeline.MaxLead - 1},
		"enabled just before":  {resumed: -timeline.MaxLead, want: 1},
		"enabled since":        {resumed: time.Minute, want: 1},
		"it is still disabled": {disabled: true, want: 1},
	} {
		c := newRecoverer(t, "a")
		sub := (*c.subs.Load())[0]
		sub.UpdatedAt = c.since.Add(-time.Hour)
		c.setSubs(sub)
		p := model.Profile{ID: "p", Disabled: tc.disabled, Meta: model.Meta{UpdatedAt: c.since.Add(time.Minute)}}
		if tc.resumed != 0 {
			p.ResumedAt = c.since.Add(tc.resumed)
		}
		c.profile.Store(&p)
		c.keep("e", to("q", event.StatusDelivered), func(r *event.Record) { r.Erase() })
		if n := c.count(); n.Skipped.Total() != tc.want || n.Count != 0 {
			t.Errorf("%s: %+v", name, n)
		}
	}
}

// INV index-platform-apart, also for a notice that is erased, or whose subscription has lost AllAccounts.
func TestRecovery_platformNotices(t *testing.T) {
	t.Parallel()
	for all, want := range map[bool][]string{false: {"own"}, true: {"platform-new", "platform-removed"}} {
		synctest.Test(t, func(t *testing.T) {
			c := newRecoverer(t, "a")
			c.setSubs(model.Subscription{Account: "a", Channel: event.ChannelOperator, ID: "s", ProfileID: "p", AllAccounts: all})
			notice := func(r *event.Record) { r.Channel, r.Name = event.ChannelOperator, event.NoticeFailing }
			c.keep("own", notice)
			c.keep(index.PlatformPrefix+"new", notice)
			c.keep(index.PlatformPrefix+"removed", notice, forgotten(event.StatusDead, c.since, "s"))
			c.keep(index.PlatformPrefix+"erased", notice, func(r *event.Record) { r.Erase() })
			c.start("j")
			c.lead(t, 0, time.Minute)
			if job := c.state("j"); !slices.Equal(c.made, want) || job.Skipped.Total() != len(want)-1 {
				t.Errorf("allAccounts %v: %q by %+v", all, c.made, job)
			}
		})
	}
}

// INV query-no-record-no-proof: a backup has dead letters and pending deliveries, and no history.
func TestRecovery_afterRestore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newRecoverer(t, "a")
		sub := (*c.subs.Load())[0]
		sub.UpdatedAt = c.since.Add(-time.Hour)
		c.setSubs(sub)
		c.o.Attempts = restored{c.o.Attempts, c.since.Add(10 * time.Minute)}
		c.keep("sent without a record", to("q", event.StatusDelivered))
		c.hold("dead", 1, 2, event.StatusDead, "s")
		c.hold("waiting", 3, 4, event.StatusRetrying, "s")
		c.keep("since the restore", accepted(c.since.Add(20*time.Minute)))
		want := event.Recovery{Failed: 1, Waiting: 1, NeverSent: 1}
		if n := c.count(); n.Kinds != want || !n.MayRepeat || !n.Incomplete {
			t.Errorf("count: %+v", n)
		}
		c.start("j")
		c.lead(t, 0, time.Minute)
		if job := c.state("j"); !slices.Equal(c.made, []string{"dead", "since the restore"}) || job.Recovered != want || !job.MayRepeat || !job.Incomplete {
			t.Errorf("%q by %+v", c.made, job)
		}
	})
}

func TestRecovery_refused(t *testing.T) {
	t.Parallel()
	c := newRecoverer(t, "a")
	c.keepMany(2)
	c.profile.Store(&model.Profile{ID: "p", Disabled: true})
	if _, err := c.StartReplay(t.Context(), c.job); model.CodeOf(err) != model.CodeConflict || c.count().Count != 2 {
		t.Errorf("a disabled profile: %v, and %+v", err, c.count())
	}
}

// The profile may be resumed as soon as a recovery has started, so every node knows the job by then.
func TestRecovery_knownToAllAtStart(t *testing.T) {
	t.Parallel()
	c := newRecoverer(t, "a")
	c.hold("e", 1, 2, event.StatusRetrying, "s")
	var knows atomic.Bool
	peer := c.o
	peer.CatchUp = func(context.Context, int) error {
		knows.Store(c.state("j").State == event.ReplayRunning)
		return nil
	}
	c.o.Caller = peers{"n2": serviceOf(peer)}
	c.start("j")
	if !knows.Load() {
		t.Error("the other node has not caught up since the job was committed")
	}
}

// A delivery whose subscriptions were deleted is sent again once another subscription of its profile matches, whether
// the outbox has it or only the history.
func TestReplays_unsubscribed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newRecoverer(t, "a")
		c.hold("held", 1, 2, event.StatusDead, "deleted")
		c.keep("removed", payload(`{"n":1}`), forgotten(event.StatusDead, c.since, "deleted"))
		c.keep("namesake", payload(`{"n":1}`), forgotten(event.StatusDelivered, c.since, "s"))
		send := func() []error {
			_, removed := c.Resend(t.Context(), "a", "d-removed", "removed")
			_, namesake := c.Resend(t.Context(), "a", "d-namesake", "namesake")
			return []error{removed, namesake, c.Replay(t.Context(), "a", "d-held")}
		}
		s := model.Subscription{Account: "a", Channel: "SMS", ID: "s", ProfileID: "p", Filter: "payload.n == 2", Meta: model.Meta{CreatedAt: time.Now()}}
		c.setSubs(s)
		for i, err := range send() {
			if model.CodeOf(err) != model.CodeConflict || !strings.Contains(err.Error(), event.ReasonUnsubscribed) {
				t.Errorf("request %d with a filter that rejects it: %v", i, err)
			}
		}
		c.start("j")
		c.lead(t, 0, time.Minute)
		if len(c.made) > 0 {
			t.Errorf("made %q", c.made)
		}
		s.Filter = "payload.n == 1"
		c.setSubs(s)
		if err := errors.Join(send()...); err != nil || !slices.Equal(c.made, []string{"removed", "namesake", "held"}) {
			t.Fatalf("made %q: %v", c.made, err)
		}
		if got := fmt.Sprint(c.sent[len(c.sent)-2].Copies[0].Target.SubscriptionIDs, c.sent[len(c.sent)-1].Copies[0].Target.SubscriptionIDs); got != "[deleted] [s]" {
			t.Errorf("resent for %s", got)
		}
	})
}

// A delivery that is about to end unsent does not wait. Those beyond the ones that are checked all count.
func TestRecovery_waitingObsolete(t *testing.T) {
	t.Parallel()
	c := newRecoverer(t, "a")
	c.setSubs((*c.subs.Load())[2]) // none matches it
	c.hold("obsolete", -2, -2, event.StatusRetrying, "deleted")
	for i := 1; i <= waitingChecked; i++ {
		c.hold(fmt.Sprint("e", i), -1, -1, event.StatusRetrying, "s")
		if (i == 1 || i >= waitingChecked-1) && c.count().Kinds.Waiting != i {
			t.Errorf("with %d: %+v", i, c.count())
		}
	}
}

// An erasure removes dead letters while a count reads them: the list still has them, and the outbox does not.
func TestRecovery_countDuringErasure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newRecoverer(t, "a")
		for id, at := range map[string]time.Time{"earlier": c.since.Add(-time.Minute), "covered": c.since.Add(time.Minute)} {
			c.keep(id, accepted(at), forgotten(event.StatusDead, at, "s"), func(r *event.Record) {
				r.Erased, r.Deliveries[len(r.Deliveries)-1].Held = true, true
			})
		}
		if n := c.count(); n.Count != 0 || n.Skipped != (event.Skipped{Erased: 1}) {
			t.Errorf("count: %+v", n)
		}
	})
}
