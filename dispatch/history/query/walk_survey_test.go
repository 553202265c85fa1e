package query

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// noted is a node that notes which events it looks up.
type noted struct {
	Deliveries
	ids map[string]bool
}

func (n noted) Lookup(account, eventID string) (event.Record, bool) {
	n.ids[eventID] = true
	return n.Deliveries.Lookup(account, eventID)
}

func noteLookups(s *Service) map[string]bool {
	n := noted{s.o.Deliveries, map[string]bool{}}
	s.o.Deliveries = n
	return n.ids
}

// INV query-recovery-reads-little.
func TestRecovery_readsWhatItCouldHaveMissed(t *testing.T) {
	t.Parallel()
	const changed = 10 // the config index of the subscription's last change
	for name, tc := range map[string]struct {
		change func(*recoverer, *model.Subscription, *model.Profile)
		all    bool
	}{
		"unchanged since": {change: func(*recoverer, *model.Subscription, *model.Profile) {}},
		"a repaired URL": {change: func(_ *recoverer, _ *model.Subscription, p *model.Profile) {
			p.UpdatedAt, p.UpdatedIndex = time.Now(), 99
		}},
		"in a group": {all: true, change: func(_ *recoverer, s *model.Subscription, _ *model.Profile) { s.GroupID = "g" }},
		"disabled":   {all: true, change: func(_ *recoverer, _ *model.Subscription, p *model.Profile) { p.Disabled = true }},
		"enabled again": {all: true, change: func(c *recoverer, _ *model.Subscription, p *model.Profile) {
			p.Skipping = &model.Interval{To: model.Moment{At: c.since, Index: changed + 1}}
		}},
		"a changed account": {all: true, change: func(c *recoverer, _ *model.Subscription, _ *model.Profile) {
			c.o.Account = func(string) (model.Account, error) {
				return model.Account{Meta: model.Meta{UpdatedIndex: changed + 1}}, nil
			}
		}},
		"a gap": {all: true, change: func(c *recoverer, _ *model.Subscription, _ *model.Profile) {
			c.o.Attempts = gappy{c.o.Attempts, event.Gap{Reason: event.GapLost, From: c.since, To: time.Now()}}
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newRecoverer(t, "a")
			s := model.Subscription{Account: "a", Channel: "SMS", ID: "s", ProfileID: "p", Users: []string{"ada"}}
			s.UpdatedAt, s.UpdatedIndex = c.since.Add(time.Millisecond), changed
			p := *c.profile.Load()
			tc.change(c, &s, &p)
			c.setSubs(s)
			c.profile.Store(&p)
			of := func(user string, index uint64) func(*event.Record) {
				return func(r *event.Record) { r.User, r.ConfigIndex = user, index }
			}
			c.keep("before by its date", of("ada", changed))
			c.keep("before, of another user", of("bob", changed-1))
			c.keep("before by its index", of("ada", changed-1))
			c.keep("since", of("ada", changed), to("q", event.StatusDelivered))
			c.keep("since, of another user", of("bob", changed))
			c.keep("failed", of("bob", changed), forgotten(event.StatusDead, c.since, "s"))
			want, read := []string{"before by its date", "before by its index", "failed"}, noteLookups(c.Service)
			if tc.all {
				want = append(want, "since")
			}
			c.count()
			if len(read) != len(want) || slices.ContainsFunc(want, func(id string) bool { return !read[id] }) {
				t.Errorf("%s: it has read %v, want %q", name, read, want)
			}
		})
	}
}

// gappy is a history with a gap.
type gappy struct {
	Attempts
	gap event.Gap
}

func (g gappy) Gaps(string) []event.Gap { return []event.Gap{g.gap} }

// A job sends its first events before it has read the others. INV query-total-true.
func TestRunReplays_countsWhileItSends(t *testing.T) {
	t.Parallel()
	for _, events := range []int{estimatePages*(walkPage-1) + 1, estimatePages*(walkPage-1) + 2, 4000} {
		synctest.Test(t, func(t *testing.T) {
			r := newResender(t, "a")
			r.job.Rate = event.MaxReplayRate
			for i := range events {
				r.add(i, time.Now().UTC().Add(time.Duration(i-events)*time.Second), event.StatusDelivered)
			}
			counted := events <= estimatePages*(walkPage-1)+1 // a page leaves its last event to the next
			job, err := r.StartReplay(t.Context(), r.job)
			if err != nil || job.Counting == counted || counted != (job.Total == events) {
				t.Fatalf("%d events: %+v, %v", events, job, err)
			}
			read, readFirst, totals := noteLookups(r.Service), 0, map[string]bool{}
			r.groups.Logs[0].Set(func(c outbox.Command) (bool, error) {
				if step, ok := c.(*outbox.Resend); ok && readFirst == 0 && len(step.Events) > 0 {
					readFirst = len(read)
				}
				if job, _ := r.ReplayJob(t.Context(), "a", job.ID); job.Replayed < events {
					totals[fmt.Sprint(job.Counting, job.Total == events)] = true
				}
				return false, nil
			})
			r.lead(t, 0, time.Minute)
			job, _ = r.ReplayJob(t.Context(), "a", job.ID)
			if job.State != event.ReplayDone || job.Replayed != events || job.Total != events || job.Counting || totals["false false"] {
				t.Errorf("%d events: %+v; counting and true: %v", events, job, totals)
			}
			if events > 10*walkPage && (readFirst > 10*walkPage || !totals["false true"]) {
				t.Errorf("it has read %d of %d events before the first step; counting and true: %v", readFirst, events, totals)
			}
		})
	}
}
