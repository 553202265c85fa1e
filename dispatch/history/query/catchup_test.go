package query

import (
	"fmt"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

func (h *nodeLog) LookupAt(_, eventID string, at time.Time) (event.Record, bool, error) {
	if i := slices.IndexFunc(h.records, func(r event.Record) bool { return r.ID == eventID && r.AcceptedAt.Equal(at) }); i >= 0 {
		return h.records[i], true, nil
	}
	return event.Record{}, false, nil
}

// expiring is a log of unmatched events that has none, and reaches back to a time.
type expiring struct {
	emptyLog
	to time.Time
}

func (e expiring) Gaps(string) []event.Gap { return []event.Gap{{Reason: event.GapExpired, To: e.to}} }

func (expiring) Lookup(_, _ string) (event.Record, bool, error) { return event.Record{}, false, nil }

// catcher is a resender with the subscription s of the profile p, which is younger than all events.
// Its histories never learn of what it sends, like those of nodes that were lost.
type catcher struct {
	*resender
	t        *testing.T
	since    time.Time
	sub      atomic.Pointer[model.Subscription] // nil: deleted
	disabled atomic.Bool

	mu   sync.Mutex
	sent []outbox.ResentEvent
}

func newCatcher(t *testing.T, account string) *catcher {
	t.Helper()
	return newCatcherAt(t, account, model.FeatureLevel)
}

func newCatcherAt(t *testing.T, account string, level uint64) *catcher {
	t.Helper()
	c := &catcher{resender: newResenderAt(t, account, level), t: t, since: time.Now().UTC().Add(-time.Hour)}
	young := model.Meta{CreatedAt: c.since.Add(30 * time.Minute)}
	c.subscribe(&model.Subscription{Account: account, Channel: "SMS", ID: "s", ProfileID: "p", Meta: young})
	c.o.Subscription = func(_, _, _ string) (model.Subscription, error) {
		if s := c.sub.Load(); s != nil {
			return *s, nil
		}
		return model.Subscription{}, model.Errorf(model.CodeNotFound, "there is none")
	}
	c.o.Profile = func(_, id string) (model.Profile, error) {
		return model.Profile{ID: id, Disabled: c.disabled.Load(), Meta: model.Meta{CreatedAt: c.since}}, nil
	}
	c.job.Filter = event.DeadFilter{Channel: "SMS", SubscriptionID: "s", From: c.since.Add(-time.Hour)}
	c.watch(0)
	return c
}

// indexed is the config of an account that has these subscriptions.
type indexed struct {
	model.View
	subs []model.Subscription
}

func (indexed) Index() uint64                                       { return 0 }
func (indexed) Account(string) (model.Account, bool)                { return model.Account{}, true }
func (indexed) Profiles(string) iter.Seq[model.Profile]             { return slices.Values([]model.Profile{}) }
func (v indexed) Subscriptions(string) iter.Seq[model.Subscription] { return slices.Values(v.subs) }

// subscribe replaces the subscription, or deletes it with nil, and the others of its account.
func (c *catcher) subscribe(s *model.Subscription, others ...model.Subscription) {
	c.sub.Store(s)
	if s != nil {
		others = append(others, *s)
	}
	c.o.Index.Restored(indexed{subs: others})
}

func (c *catcher) watch(group int) {
	c.groups.Logs[group].Set(func(cmd outbox.Command) (bool, error) {
		if step, ok := cmd.(*outbox.Resend); ok {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.sent = append(c.sent, step.Events...)
		}
		return false, nil
	})
}

// keep adds an event without deliveries, a millisecond after the one before, on the nodes in turn.
func (c *catcher) keep(id string, change ...func(*event.Record)) {
	n := len(c.logs[0].records) + len(c.logs[1].records)
	at := c.since.Add(time.Duration(n) * time.Millisecond)
	rec := event.Record{Event: event.Event{Account: c.job.Account, ID: id, Channel: "SMS", Name: "DELIVERY", ReceivedAt: at, Payload: []byte(`{"n":1}`)}, AcceptedAt: at}
	for _, f := range change {
		f(&rec)
	}
	c.logs[n%2].records = append(c.logs[n%2].records, rec)
}

func (c *catcher) keepMany(n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprint("e", n-i))
		c.keep(ids[i])
	}
	return ids
}

func (c *catcher) start(id string) {
	c.t.Helper()
	c.job.ID = id
	if _, err := c.StartReplay(c.t.Context(), c.job); err != nil {
		c.t.Fatal(err)
	}
}

func (c *catcher) state(id string) event.ReplayJob {
	job, _ := c.ReplayJob(c.t.Context(), c.job.Account, id)
	return job
}

func (c *catcher) ids() (ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.sent {
		ids = append(ids, c.sent[i].Event.ID)
	}
	return ids
}

func (c *catcher) deliver(group int) {
	for _, e := range c.sent {
		t := e.Copies[0].Target
		c.groups.Must(group, &outbox.Settle{At: time.Now(), Settlements: []outbox.Settlement{{DeliveryID: t.DeliveryID, Partition: t.Partition, Status: event.StatusDelivered, Attempt: 1}}})
	}
}

func to(profileID string, status event.Status) func(*event.Record) {
	return func(r *event.Record) {
		r.Deliveries = []event.Delivery{{DeliveryID: "d-" + r.ID, ProfileID: profileID, Status: status}}
	}
}

func accepted(at time.Time) func(*event.Record) {
	return func(r *event.Record) { r.AcceptedAt, r.ReceivedAt = at, at }
}

func payload(text string) func(*event.Record) {
	return func(r *event.Record) { r.Payload = []byte(text) }
}

// A catch-up sends the events that the subscription would win, from whichever node has the payload.
func TestCatchUp_inAGroup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		sub := c.sub.Load()
		sub.GroupID = "g"
		help, shop, audit := *sub, *sub, *sub
		help.ID, help.Keywords = "with keywords", []string{"HELP"}
		shop.ID, shop.Resources = "shop", []string{"Shop"}
		audit.ID, audit.GroupID, audit.Filter = "audit", "other", "true"
		c.subscribe(sub, help, shop, audit)
		for _, text := range []string{"help here", "help there", "hello here", "hello there"} {
			c.keep(text, payload(`{"text":"`+text+`"}`), func(r *event.Record) { r.Name = "INBOUND_MESSAGE" })
		}
		c.keep("the shop's", func(r *event.Record) { r.Resource = "Shop" })
		c.start("j")
		c.lead(t, 0, time.Minute)
		if got := c.ids(); !slices.Equal(got, []string{"hello here", "hello there"}) {
			t.Errorf("sent %q", got)
		}
	})
}

// A replica that is behind does not take its own feature level for the cluster's.
func TestCatchUp_levelOfStaleReplica(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		first, err := outbox.Open(outbox.Options{Path: t.TempDir() + "/outbox.db", NoSync: true})
		if err != nil {
			t.Fatal(err)
		}
		defer first.Close()
		c.o.Outbox = outbox.Single(first, &dispatchtest.Group{Before: func(outbox.Command) (bool, error) { return false, model.Errorf(model.CodeUnavailable, "no quorum") }})
		c.o.Outbox.Levels.Config = func() (uint64, error) { return model.FeatureLevel, nil }
		if _, err := c.CountReplay(t.Context(), "a", c.job.Filter); model.CodeOf(err) != model.CodeUnavailable {
			t.Errorf("got %v, want unavailable", err)
		}
	})
}

// Nor does it resend by the rules of that level.
func TestResend_levelOfStaleReplica(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, store := newResender(t, "a"), dispatchtest.OpenOutboxAt(t, model.LevelFive)
		r.o.Outbox = outbox.Single(store, &dispatchtest.Group{Stores: []*outbox.Store{store}})
		r.o.Outbox.Levels.Config = func() (uint64, error) { return model.FeatureLevel, nil }
		rec := r.add(0, time.Now().UTC().Add(-time.Hour), event.StatusDelivered)
		if _, err := r.Resend(t.Context(), "a", deliveryID(0), rec.ID); err != nil || store.Pending() != 1 || store.Level() != model.FeatureLevel {
			t.Errorf("%d deliveries were resent at level %d: %v", store.Pending(), store.Level(), err)
		}
	})
}

// An event that seems older than its account is left out only if another account had that id.
func TestCatchUp_slowClock(t *testing.T) {
	t.Parallel()
	for namesake, want := range map[bool]int{false: 1, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			c.o.Account = func(id string) (model.Account, error) {
				return model.Account{ID: id, Meta: model.Meta{CreatedAt: time.Now()}}, nil
			}
			c.o.HadNamesake = func(string) bool { return namesake }
			c.keep("early")
			if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Count != want {
				t.Errorf("namesake %t: %+v, %v", namesake, n, err)
			}
		})
	}
}

// An event that another node has dated after this node's clock was still accepted before the job.
func TestCatchUp_logTimeAhead(t *testing.T) {
	t.Parallel()
	for lead, stamped := range map[time.Duration]time.Duration{timeline.MaxLead: timeline.MaxLead, timeline.MaxLead + 1: 0} {
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			c.groups.Must(0, &outbox.Erase{At: time.Now().Add(lead)})
			c.keep("early", accepted(time.Now().UTC().Add(time.Minute)))
			if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Count != 1 {
				t.Errorf("%s ahead: %+v, %v", lead, n, err)
			}
			if got := time.Until(c.replayCutoff()); got != stamped {
				t.Errorf("%s ahead: the job is stamped %s ahead", lead, got)
			}
		})
	}
}

func TestCatchUp_selects(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		sub := c.sub.Load()
		sub.Events, sub.Resources, sub.Filter = []model.EventRef{{Event: "DELIVERY"}, {Event: "INBOUND_MESSAGE"}}, []string{""}, "1 / int(payload.n) == 1"
		c.subscribe(sub)
		c.o.Account = func(id string) (model.Account, error) {
			return model.Account{ID: id, Meta: model.Meta{CreatedAt: c.since.Add(-30 * time.Minute)}}, nil
		}
		c.keep("namesake's", accepted(c.since.Add(-time.Minute)), to("p", event.StatusDelivered))
		c.keep("unmatched")
		c.keep("inbound", func(r *event.Record) { r.Name = "INBOUND_MESSAGE" })
		c.keep("another's", to("q", event.StatusDelivered))
		c.keep("dropped", to("p", event.StatusDropped))
		c.keep("dead letter is gone", to("p", event.StatusDead))
		c.keep("filter fails", payload(`{"n":0}`)) // it is skipped
		want := []string{"namesake's", "unmatched", "inbound", "another's", "dropped", "dead letter is gone"}

		c.keep("delivered", to("p", event.StatusDelivered))
		c.keep("outcome unknown", to("p", event.StatusRetrying))
		c.keep("pending", to("p", event.StatusPending))
		c.keep("dead", to("p", event.StatusDead))
		for _, id := range []string{"pending", "dead"} {
			c.groups.Must(0, &outbox.Accept{At: c.since, Events: []outbox.AcceptedEvent{{
				Event: event.Event{Account: "a", ID: id}, Targets: []outbox.Target{{DeliveryID: "d-" + id, ProfileID: "p"}},
			}}})
		}
		c.groups.Must(0, &outbox.Settle{At: c.since, Settlements: []outbox.Settlement{{DeliveryID: "d-dead", Status: event.StatusDead, Attempt: 1}}})
		c.keep("filtered here", payload(`{"n":2}`))
		c.keep("filtered there", payload(`{"n":2}`))
		c.keep("other type", func(r *event.Record) { r.Name = "CLICK" })
		c.keep("other resource", func(r *event.Record) { r.Resource = "r" })
		c.keep("silent", func(r *event.Record) { r.Webhook = &event.Webhook{Notify: new(false)} })
		c.keep("own URL", func(r *event.Record) { r.Webhook = &event.Webhook{URL: "https://example.org/"} })
		c.keep("erased", func(r *event.Record) { r.Erase() })
		c.keep("former account's", accepted(c.since.Add(-31*time.Minute)))
		c.keep("too old", accepted(c.job.Filter.From.Add(-1)))

		if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Count != len(want) || n.AlreadySent != 4 || n.Skipped.Filtered != 1 || n.More || n.Incomplete {
			t.Errorf("count: %+v, %v", n, err)
		}
		c.start("j")
		c.lead(t, 0, time.Minute)
		if got := c.ids(); !slices.Equal(got, want) {
			t.Fatalf("sent %q", got)
		}
		if job := c.state("j"); job.State != event.ReplayDone || job.Replayed != len(want) || job.Total != len(want) || job.Filter.ProfileID != "p" {
			t.Errorf("job: %+v", job)
		}
		if c.sent[1].Event.Counted || !c.sent[2].Event.Counted {
			t.Error("counts do not follow the type of the event")
		}
	})
}

// INV query-catch-up-once and query-resend-in-order: with changes of the leader, two jobs at a time,
// and a third in another event group.
func TestCatchUp_onceAndInOrder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		account := "a"
		for outbox.GroupOf(account, 2) == 0 {
			account += "a"
		}
		c := newCatcher(t, account)
		want := c.keepMany(walkPage + 50)
		c.start("j1")
		c.start("j2")
		c.lead(t, 0, 950*time.Millisecond)
		c.groups.Grow(2)
		c.watch(1)
		c.start("j3")
		c.lead(t, 1, time.Minute)
		for range 5 {
			c.deliver(0)
			c.lead(t, 0, 950*time.Millisecond)
		}
		c.deliver(0)
		c.lead(t, 1, time.Minute)
		var got []string // both jobs may propose a delivery, and the outbox takes the first
		for _, id := range c.ids() {
			if !slices.Contains(got, id) {
				got = append(got, id)
			}
		}
		j1, j2, j3 := c.state("j1"), c.state("j2"), c.state("j3")
		if !slices.Equal(got, want) || j1.Replayed+j2.Replayed != len(want) || j3.Replayed != 0 || j3.State != event.ReplayDone {
			t.Errorf("the jobs made %d, %d and %d deliveries: %v", j1.Replayed, j2.Replayed, j3.Replayed, got)
		}
	})
}

// INV query-catch-up-as-confirmed.
func TestCatchUp_ends(t *testing.T) {
	t.Parallel()
	changed := func(m model.Meta) func(*catcher) {
		return func(c *catcher) {
			sub := *c.sub.Load()
			sub.Meta = m
			c.subscribe(&sub)
		}
	}
	for _, tc := range []struct {
		reason string
		do     func(*catcher)
	}{
		{"the subscription was deleted", func(c *catcher) { c.subscribe(nil) }},
		{"the subscription was deleted", changed(model.Meta{CreatedIndex: 1, UpdatedIndex: 1})},
		{"the subscription was changed: start another catch-up to send the remaining events", changed(model.Meta{UpdatedIndex: 1})},
		{"", func(c *catcher) { _, _ = c.CancelReplay(t.Context(), "a", "j") }},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			c.keepMany(10)
			c.job.Rate = 1
			c.start("j")
			time.AfterFunc(2500*time.Millisecond, func() { tc.do(c) })
			c.lead(t, 0, time.Minute)
			if job := c.state("j"); job.State != event.ReplayCancelled || job.Reason != tc.reason || job.Replayed != 3 || len(c.ids()) != 3 {
				t.Errorf("%q: %+v", tc.reason, job)
			}
		})
	}
}

func TestCatchUp_waits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		want := c.keepMany(10)
		var full atomic.Bool
		c.o.Room = func(string) error {
			if full.Load() {
				return model.Errorf(model.CodeLimit, "too many")
			}
			return nil
		}
		c.start("j")
		for name, cause := range map[string]*atomic.Bool{"the backlog is full": &full, "the endpoint is disabled": &c.disabled} {
			cause.Store(true)
			c.lead(t, 0, time.Minute)
			if len(c.ids()) > 0 {
				t.Errorf("it sends while %s", name)
			}
			cause.Store(false)
		}
		c.lead(t, 0, time.Minute)
		if !slices.Equal(c.ids(), want) {
			t.Errorf("sent %v", c.ids())
		}
		c.disabled.Store(true)
		if _, err := c.StartReplay(t.Context(), c.job); model.CodeOf(err) != model.CodeConflict {
			t.Errorf("a start for a disabled profile: %v", err)
		}
	})
}

// An id that was used again stands for another event, unless the content is the same.
func TestCatchUp_reusedID(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		later := c.since.Add(time.Minute)
		c.keep("x", to("p", event.StatusDelivered))
		c.keep("x", accepted(later), payload(`{"n":2}`))
		c.keep("y")
		c.keep("y", accepted(later.Add(1)))
		c.keep("slow", func(r *event.Record) { r.AcceptedAt = later.Add(2) })
		c.start("j")
		c.lead(t, 0, time.Minute)
		if got := c.ids(); !slices.Equal(got, []string{"y", "x", "slow"}) || string(c.sent[1].Event.Payload) != `{"n":2}` || !c.sent[1].AcceptedAt.Equal(later) {
			t.Errorf("sent %+v", c.sent)
		}
	})
}

// A delivery of a catch-up can be resent, and one that was dropped is made anew.
func TestCatchUp_afterwards(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		c.keepMany(2)
		c.start("j1")
		c.lead(t, 0, time.Minute)
		c.deliver(0)
		first := slices.Clone(c.sent)
		for i, status := range []event.Status{event.StatusDelivered, event.StatusDropped} {
			t := first[i].Copies[0].Target
			c.logs[i].records[0].Deliveries = []event.Delivery{{
				DeliveryID: t.DeliveryID, ProfileID: "p", SubscriptionIDs: t.SubscriptionIDs, Status: status, Attempts: []event.Attempt{{Attempt: 1, At: time.Now()}},
			}}
		}
		c.start("j2")
		c.lead(t, 0, time.Minute)
		if len(c.sent) != 3 || c.sent[2].Event.ID != first[1].Event.ID || c.state("j2").Replayed != 1 {
			t.Errorf("sent %+v", c.sent)
		}
		id := first[0].Copies[0].Target.DeliveryID
		if made, ok := TimeInID(id); !ok || !made.Equal(first[0].AcceptedAt) {
			t.Errorf("the id %s has the time %v", id, made)
		}
		if _, err := c.Resend(t.Context(), "a", id, first[0].Event.ID); err != nil {
			t.Errorf("resend: %v", err)
		}
	})
}

// INV query-gaps-named, for jobs and counts of both kinds.
func TestReplays_incomplete(t *testing.T) {
	t.Parallel()
	reasons := func(c event.Coverage) (all []event.GapReason) {
		for _, g := range c.Gaps {
			all = append(all, g.Reason)
		}
		return all
	}
	for _, tc := range []struct {
		name   string
		resend event.Status
		away   bool
		want   []event.GapReason
	}{
		{"catch-up", "", false, []event.GapReason{event.GapUnmatchedExpired}},
		{"catch-up without a node", "", true, []event.GapReason{event.GapUnmatchedExpired, event.GapUnreachable}},
		{"resend", event.StatusAny, false, nil},
		{"resend without a node", event.StatusAny, true, []event.GapReason{event.GapUnreachable}},
		{"resend of what is replicated", event.StatusUndelivered, true, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			c.sub.Load().UpdatedAt = c.sub.Load().CreatedAt
			c.keepMany(2)
			c.o.Unmatched = (expiring{to: c.since})
			if tc.away {
				c.o.Caller = peers{}
			}
			if tc.resend != "" {
				c.job.Filter = event.DeadFilter{Status: tc.resend}
			}
			n, err := c.CountReplay(t.Context(), "a", c.job.Filter)
			c.start("j")
			c.lead(t, 0, time.Minute)
			job := c.state("j")
			if err != nil || !slices.Equal(reasons(n.Coverage), tc.want) || !slices.Equal(reasons(job.Coverage()), tc.want) || job.Incomplete != (tc.want != nil) || job.State != event.ReplayDone {
				t.Errorf("%s: count %+v, %v; job %+v", tc.name, n, err, job.Coverage())
			}
		})
	}
}

// slow is a history whose scans take a while.
type slow struct {
	Attempts
	scan time.Duration
}

func (s slow) Scan(account string, f *event.Filter, after event.Ref, limit int) (event.Scan, error) {
	time.Sleep(s.scan)
	return s.Attempts.Scan(account, f, after, limit)
}

func TestCountReplay_countTime(t *testing.T) {
	t.Parallel()
	for scan, want := range map[time.Duration]event.ReplayCount{countTime/2 - 1: {Count: walkPage + 1}, countTime/2 + 1: {Count: walkPage - 1, More: true}} { // the last instant of a page goes with the next
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			c.keepMany(walkPage + 1)
			c.o.Attempts = slow{c.o.Attempts, scan}
			if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Count != want.Count || n.More != want.More || n.Incomplete {
				t.Errorf("with scans of %v: %+v, %v", scan, n, err)
			}
		})
	}
}

// Each event of a reused id is resent with its own payload, and caught up in its own channel.
func TestReplays_reusedID(t *testing.T) {
	t.Parallel()
	for status, want := range map[event.Status]string{event.StatusDelivered: `{"n":1}{"n":2}`, "": `{"n":2}`} {
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			c.keep("x", to("q", event.StatusDelivered), func(r *event.Record) {
				r.Channel, r.Deliveries[0].DeliveryID = "EMAIL", catchUpID(&r.Event, &model.Profile{}, 0)
			})
			c.keep("x", to("q", event.StatusDelivered), accepted(c.since.Add(time.Minute)), payload(`{"n":2}`), func(r *event.Record) {
				r.Deliveries[0].DeliveryID = catchUpID(&r.Event, &model.Profile{}, 0) // it has the time of its event
			})
			if status != "" {
				c.job.Filter = event.DeadFilter{Status: status}
			}
			c.start("j")
			c.lead(t, 0, time.Minute)
			var got []byte
			for i := range c.sent {
				got = append(got, c.sent[i].Event.Payload...)
			}
			if j := c.state("j"); string(got) != want || j.Replayed != len(c.sent) || j.Skipped.Total() != 0 {
				t.Errorf("%q: %s by %+v", status, got, j)
			}
		})
	}
}
