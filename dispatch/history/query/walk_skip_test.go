package query

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

func erased(r *event.Record) { r.Erase() }

func gapReasons(c event.Coverage) (all []event.GapReason) {
	for _, g := range c.Gaps {
		all = append(all, g.Reason)
	}
	slices.Sort(all)
	return all
}

// retaining gives the account a payload retention.
func (c *catcher) retaining(keep time.Duration) {
	c.o.Account = func(id string) (model.Account, error) {
		return model.Account{ID: id, PayloadRetention: new(int64(keep / time.Second))}, nil
	}
}

// INV query-skips-counted: each once, over several pages and leaders.
func TestReplays_skipped(t *testing.T) {
	t.Parallel()
	for _, resend := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c, profile := newCatcher(t, "a"), "q"
			c.retaining(30 * time.Minute)
			c.job.Rate = 1
			if resend {
				c.job.Filter, profile = event.DeadFilter{Status: event.StatusDelivered}, "p"
			}
			for i := range 2*walkPage + 5 {
				c.keep(deliveryID(i), to(profile, event.StatusDelivered), erased)
				if i%100 == 0 {
					c.keep("whole"+deliveryID(i), to(profile, event.StatusDelivered))
				}
			}
			c.keep("on request", to(profile, event.StatusDelivered), erased, accepted(time.Now().UTC().Add(-time.Minute)))
			want := event.Skipped{Retention: 2*walkPage + 5, Erased: 1}
			n, err := c.CountReplay(t.Context(), "a", c.job.Filter)
			if err != nil || n.Count != 5 || n.Skipped != want || !slices.Equal(gapReasons(n.Coverage), []event.GapReason{event.GapRetention}) || n.MayRepeat {
				t.Errorf("count: %+v, %v", n, err)
			}
			c.start("j")
			for range 6 {
				c.lead(t, 0, 1500*time.Millisecond)
			}
			gaps := []event.GapReason{event.GapRetention}
			if j := c.state("j"); j.State != event.ReplayDone || j.Replayed != 5 || j.Total != 5 || j.Skipped != want || !j.Incomplete || !slices.Equal(gapReasons(j.Coverage()), gaps) {
				t.Errorf("resend %t: %+v, %v", resend, j, j.Coverage())
			}
		})
	}
}

// What an earlier payload retention has removed was not erased on request.
func TestReplays_retentionRaised(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		c.o.Account = func(id string) (model.Account, error) { return model.Account{ID: id, PayloadsGoneBy: c.since}, nil }
		c.keep("outlived", erased, func(r *event.Record) {
			r.Deliveries = []event.Delivery{{DeliveryID: "d", ProfileID: "q", Status: event.StatusDelivered, Attempts: []event.Attempt{{At: time.Now()}}}}
		})
		c.keep("on request", erased)
		if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Skipped != (event.Skipped{Retention: 1, Erased: 1}) {
			t.Errorf("%+v, %v", n, err)
		}
	})
}

// What loses its payload after its page was read is counted too.
func TestReplays_skippedMeanwhile(t *testing.T) {
	t.Parallel()
	for _, status := range []event.Status{"", event.StatusDelivered} {
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			for _, id := range []string{"sent", "erased", "expired"} {
				c.keep(id, to("q", event.StatusDelivered))
			}
			if status != "" {
				c.job.Filter = event.DeadFilter{Status: status}
			}
			c.job.Rate, c.o.Room = 1, func(string) error {
				c.logs[1].records[0].Erase()
				c.logs[0].records = c.logs[0].records[:1]
				return nil
			}
			c.start("j")
			c.lead(t, 0, time.Minute)
			if j := c.state("j"); j.Replayed != 1 || j.Skipped != (event.Skipped{Erased: 1, NotKept: 1}) {
				t.Errorf("%q: %+v", status, j)
			}
		})
	}
}

// Of erased events, a catch-up counts only those that the profile may lack.
func TestCatchUp_erasedEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		sub := c.sub.Load()
		sub.Events, sub.Resources, sub.UpdatedAt = []model.EventRef{{Event: "DELIVERY"}}, []string{"lost with the payload"}, sub.CreatedAt
		c.subscribe(sub)
		later := accepted(sub.UpdatedAt.Add(time.Second))
		c.keep("may match", erased)
		c.keep("dropped", to("p", event.StatusDropped), erased, later)
		c.keep("did not match", erased, later)
		c.keep("delivered", to("p", event.StatusDelivered), erased)
		c.keep("own URL", to("", event.StatusDelivered), erased)
		c.keep("other type", erased, func(r *event.Record) { r.Name = "CLICK" })
		if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Skipped != (event.Skipped{Erased: 2}) || n.AlreadySent != 1 || n.Count != 0 || n.Incomplete {
			t.Errorf("%+v, %v", n, err)
		}
	})
}

// A clock was ahead, so events that were matched before the subscription changed seem younger than that.
func TestCatchUp_erasedEventsDatedAhead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		sub := c.sub.Load()
		sub.UpdatedAt, sub.UpdatedIndex = sub.CreatedAt, 7
		c.subscribe(sub)
		later := accepted(sub.UpdatedAt.Add(time.Second))
		for _, index := range []uint64{6, 7} {
			c.keep(fmt.Sprint("unmatched at ", index), erased, later, func(r *event.Record) { r.Unmatched = &event.Unmatched{ConfigIndex: index} })
			c.keep(fmt.Sprint("matched at ", index), to("q", event.StatusDelivered), erased, later, func(r *event.Record) { r.Deliveries[0].ConfigIndex = index })
		}
		if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Skipped != (event.Skipped{Erased: 2}) {
			t.Errorf("%+v, %v", n, err)
		}
		page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 10)
		if text, _ := json.Marshal(page.Records); err != nil || len(page.Records) != 4 || strings.Contains(string(text), "configIndex") {
			t.Errorf("the list is %s, %v", text, err)
		}
	})
}

// INV query-resend-same-profile: the config index decides, whether a clock was behind or ahead.
func TestReplays_namesakeByConfigIndex(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		c.job.Filter = event.DeadFilter{Status: event.StatusDelivered}
		c.o.Profile = func(_, id string) (model.Profile, error) {
			return model.Profile{ID: id, Meta: model.Meta{CreatedAt: c.since, CreatedIndex: 7}}, nil
		}
		matchedAt := func(index uint64) func(*event.Record) {
			return func(r *event.Record) { r.Deliveries[0].ConfigIndex = index }
		}
		c.keep("its own", to("p", event.StatusDelivered), accepted(c.since.Add(-time.Second)), matchedAt(7))
		c.keep("the deleted one's", to("p", event.StatusDelivered), accepted(c.since.Add(time.Second)), matchedAt(6))
		c.start("j")
		c.lead(t, 0, time.Minute)
		if !slices.Equal(c.ids(), []string{"its own"}) {
			t.Errorf("sent %v: %+v", c.ids(), c.state("j"))
		}
	})
}

// A job of dead letters counts those that the outbox no longer has, in the last of its event groups.
func TestReplays_deadLettersGone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		account := "a"
		for outbox.GroupOf(account, 2) == 0 {
			account += "a"
		}
		c := newCatcher(t, account)
		c.groups.Grow(2)
		c.job.Filter = event.DeadFilter{ProfileID: "p", From: c.since}
		early := accepted(c.since.Add(-time.Hour))
		c.keep("removed", to("p", event.StatusDead))
		c.keep("died late", to("p", event.StatusDead), early, func(r *event.Record) { r.Deliveries[0].Attempts = []event.Attempt{{At: c.since}} })
		c.keep("erased", to("p", event.StatusDead), erased)
		c.keep("died early", to("p", event.StatusDead), early)
		c.keep("another's", to("q", event.StatusDead))
		c.keep("caught up", to("p", event.StatusDead), func(r *event.Record) {
			r.Deliveries = append(r.Deliveries, event.Delivery{DeliveryID: catchUpID(&r.Event, &model.Profile{}, 0), ProfileID: "p", Status: event.StatusDelivered})
		})
		c.o.Profile = func(_, id string) (model.Profile, error) { return model.Profile{ID: id}, nil }
		want, gaps := event.Skipped{NotKept: 2, Erased: 1}, []event.GapReason{event.GapNotKept}
		if n, err := c.CountReplay(t.Context(), account, c.job.Filter); err != nil || n.Skipped != want || !n.Incomplete {
			t.Errorf("count: %+v, %v", n, err)
		}
		c.start("j")
		c.keep("removed while it runs", to("p", event.StatusDead))
		for group := range 2 {
			c.groups.Must(group, &outbox.Revive{At: time.Now(), Account: account, JobID: "j", Done: true})
		}
		c.lead(t, 1, time.Minute)
		want.NotKept++
		if j := c.state("j"); j.State != event.ReplayDone || j.Skipped != want || !j.Incomplete || !slices.Equal(gapReasons(j.Coverage()), gaps) {
			t.Errorf("%+v, %v", j, j.Coverage())
		}
	})
}

// ended gives a record's delivery the log time of its end, and an attempt of a second by its node's clock.
func ended(logged, tried time.Time) func(*event.Record) {
	return func(r *event.Record) {
		r.Deliveries[0].EndedAt, r.Deliveries[0].Attempts = logged, []event.Attempt{{At: tried, DurationMs: 1000}}
	}
}

// INV query-skips-counted: a clock was ahead, and log time stands still until the others get there.
func TestReplays_deadLettersGoneWhileLogTimeIsAhead(t *testing.T) {
	t.Parallel()
	for group := range 2 {
		synctest.Test(t, func(t *testing.T) {
			account := "a"
			for outbox.GroupOf(account, 2) == 0 {
				account += "a"
			}
			c, now := newCatcher(t, account), time.Now().UTC()
			ahead := now.Add(30 * time.Second)
			c.groups.Grow(2)
			c.groups.Must(group, &outbox.Settle{At: ahead})
			c.job.Filter = event.DeadFilter{ProfileID: "p"}
			c.keep("accepted then", to("p", event.StatusDead), erased, accepted(ahead), ended(ahead, now))
			c.keep("tried then", to("p", event.StatusDead), erased, ended(ahead, ahead))
			c.start("j")
			c.keep("died since", to("p", event.StatusDead), erased, ended(ahead.Add(time.Second), now))
			for group := range 2 {
				c.groups.Must(group, &outbox.Revive{At: now, Account: account, JobID: "j", Done: true})
			}
			c.lead(t, 1, time.Minute)
			if j := c.state("j"); j.State != event.ReplayDone || j.Skipped != (event.Skipped{Erased: 2}) {
				t.Errorf("ahead in group %d: %+v", group, j)
			}
		})
	}
}

// Only log time tells whether a delivery was sent again since a job began.
func TestReplays_resendsWhatAClockHasDatedAhead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, now := newCatcher(t, "a"), time.Now().UTC()
		c.job.Filter = event.DeadFilter{Status: event.StatusDelivered}
		c.keep("before", to("p", event.StatusDelivered), ended(now, now.Add(time.Second)))
		c.keep("since", to("p", event.StatusDelivered), ended(now.Add(time.Second), now.Add(time.Second)))
		c.start("j")
		c.lead(t, 0, time.Minute)
		if j := c.state("j"); j.Replayed != 2 || !slices.Equal(c.ids(), []string{"before"}) {
			t.Errorf("sent %v: %+v", c.ids(), j)
		}
		if page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 1); err != nil || !page.Records[0].Deliveries[0].EndedAt.IsZero() {
			t.Errorf("a list has the log time: %+v, %v", page, err)
		}
	})
}

// In an account without erasures, a payload is gone by its retention even if a clock makes its event look young.
func TestReplays_retentionWithoutErasures(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		c.retaining(time.Second)
		c.o.HasErasures = func(string) bool { return false }
		c.keep("outlived", erased, accepted(time.Now().UTC()))
		if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Skipped != (event.Skipped{Retention: 1}) {
			t.Errorf("%+v, %v", n, err)
		}
	})
}

// The history counts a retention by the clock, and log time may be ahead of that.
func TestReplays_retentionWhileLogTimeIsAhead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, ahead := newCatcher(t, "a"), time.Now().UTC().Add(30*time.Second)
		c.groups.Must(0, &outbox.Settle{At: ahead})
		c.retaining(time.Second)
		c.keep("outlived", erased, accepted(ahead), func(r *event.Record) { r.Outlived = true })
		c.keep("on request", erased, accepted(ahead))
		if n, err := c.CountReplay(t.Context(), "a", c.job.Filter); err != nil || n.Skipped != (event.Skipped{Retention: 1, Erased: 1}) {
			t.Errorf("%+v, %v", n, err)
		}
	})
}

// A payload retention does not hide that an erasure has removed a dead letter.
func TestReplays_deadLetterErasedBesideRetention(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCatcher(t, "a")
		c.retaining(0)
		c.keep("erased", to("p", event.StatusDead), erased, func(r *event.Record) { r.Deliveries[0].Reason = "it expired; " + event.ReasonErased })
		if n, err := c.CountReplay(t.Context(), "a", event.DeadFilter{ProfileID: "p"}); err != nil || n.Skipped != (event.Skipped{Erased: 1}) || n.Incomplete {
			t.Errorf("%+v, %v", n, err)
		}
	})
}

// restored is a history that begins at a restore.
type restored struct {
	Attempts
	at time.Time
}

func (r restored) Gaps(string) []event.Gap { return []event.Gap{{Reason: event.GapRestored, To: r.at}} }

// INV query-no-record-no-proof: an event is known from its delivery to another profile alone.
func TestCatchUp_afterRestore(t *testing.T) {
	t.Parallel()
	const before, after, afterRestore = -time.Minute, time.Minute, 10 * time.Minute
	for name, tc := range map[string]struct {
		subscribed, created, changed time.Duration // since the event
		group                        string
		receipt                      []string // profiles
		sent, mayRepeat              bool
	}{
		"nothing changed":       {subscribed: before, created: before, changed: before},
		"the receipt tells":     {subscribed: before, created: before, changed: after, receipt: []string{"q", "p"}},
		"it was disabled":       {subscribed: before, created: before, changed: after, receipt: []string{"q"}, sent: true, mayRepeat: true},
		"no receipt":            {subscribed: before, created: before, changed: after, sent: true, mayRepeat: true},
		"subscription changed":  {subscribed: after, created: before, changed: before, sent: true, mayRepeat: true},
		"a rival may have won":  {subscribed: before, created: before, changed: before, group: "g", sent: true, mayRepeat: true},
		"new since the restore": {subscribed: afterRestore, created: afterRestore, changed: afterRestore, sent: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			c.o.Attempts = restored{c.o.Attempts, c.since.Add(afterRestore - 1)}
			sub := c.sub.Load()
			other := *sub
			sub.UpdatedAt, sub.GroupID, other.ID, other.ProfileID = c.since.Add(tc.subscribed), tc.group, "other", "q"
			c.subscribe(sub, other)
			c.o.Profile = func(_, id string) (model.Profile, error) {
				return model.Profile{ID: id, Meta: model.Meta{CreatedAt: c.since.Add(tc.created), UpdatedAt: c.since.Add(tc.changed)}}, nil
			}
			c.keep("e", to("q", event.StatusDelivered), func(r *event.Record) { r.GivenID = true })
			e := (outbox.AcceptedEvent{Event: c.logs[0].records[0].Event, ForgetAt: time.Now().Add(time.Hour)})
			if tc.receipt != nil {
				for _, id := range tc.receipt {
					e.Targets = append(e.Targets, outbox.Target{DeliveryID: id, ProfileID: id})
				}
				c.groups.Must(0, &outbox.Accept{At: c.since, Events: []outbox.AcceptedEvent{e}})
			}
			n, err := c.CountReplay(t.Context(), "a", c.job.Filter)
			if err != nil || (n.Count == 1) != tc.sent || n.Count+n.AlreadySent != 1 || n.MayRepeat != tc.mayRepeat || !n.Incomplete {
				t.Errorf("%s: count %+v, %v", name, n, err)
			}
			c.start("j")
			c.lead(t, 0, time.Minute)
			if j := c.state("j"); j.Replayed != n.Count || j.MayRepeat != tc.mayRepeat {
				t.Errorf("%s: %+v", name, j)
			}
		})
	}
}

// INV query-skips-counted for the deliveries of a deleted subscription that no other matches, in the count as in the job.
func TestReplays_deletedSubscription(t *testing.T) {
	t.Parallel()
	for status, want := range map[event.Status]int{"": 1, event.StatusDelivered: 1, event.StatusUndelivered: 2, event.StatusAny: 3} {
		synctest.Test(t, func(t *testing.T) {
			c := newRecoverer(t, "a")
			c.setSubs(model.Subscription{Account: "a", Channel: "SMS", ID: "s", ProfileID: "p", Events: []model.EventRef{{Event: "CLICK"}}})
			for i, id := range []string{"s", "deleted"} {
				c.keep("delivered for "+id, forgotten(event.StatusDelivered, c.since, id))
				c.hold("dead for "+id, 2*i+1, 2*i+1, event.StatusDead, id)
				c.hold("waits for "+id, 2*i+2, 2*i+2, event.StatusRetrying, id)
			}
			c.job.Filter = event.DeadFilter{ProfileID: "p", Status: status}
			skipped := event.Skipped{Deleted: want}
			if n := c.count(); n.Count != want || n.Skipped != skipped {
				t.Errorf("%q: count %+v", status, n)
			}
			c.start("j")
			if status == "" {
				c.groups.Must(0, &outbox.Revive{At: time.Now(), Account: "a", JobID: "j", IDs: []string{"d-dead for s"}, Done: true})
			}
			c.lead(t, 0, time.Minute)
			if j := c.state("j"); j.State != event.ReplayDone || j.Replayed != want || j.Total != want || j.Skipped != skipped {
				t.Errorf("%q: %+v", status, j)
			}
			if _, err := c.DeadLetter(t.Context(), "a", "d-dead for deleted"); err != nil {
				t.Errorf("%q: %v", status, err)
			}
		})
	}
}

// A list has no payloads, but the count needs them if another subscription's filter decides.
func TestReplays_deletedSubscriptionBesideFilter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newRecoverer(t, "a")
		c.setSubs(model.Subscription{Account: "a", Channel: "SMS", ID: "s", ProfileID: "p", Filter: "payload.n > 1"})
		c.keep("filtered out", forgotten(event.StatusDelivered, c.since, "deleted"))
		c.keep("passed", forgotten(event.StatusDelivered, c.since, "deleted"), func(r *event.Record) { r.Payload = []byte(`{"n":2}`) })
		c.job.Filter = event.DeadFilter{ProfileID: "p", Status: event.StatusDelivered}
		if n := c.count(); n.Count != 1 || n.Skipped != (event.Skipped{Deleted: 1}) {
			t.Errorf("count %+v", n)
		}
	})
}
