package query

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// newUndecided returns a recoverer whose subscription s has a corrected filter, and dead letters of the old one. The
// filter now passes those named "true". The outbox has removed those named "removed".
func newUndecided(t *testing.T, level uint64) *recoverer {
	t.Helper()
	c := newRecovererAt(t, "a", level)
	c.setSubs(model.Subscription{Account: "a", Channel: "SMS", ID: "s", ProfileID: "p", Filter: "payload.n > 1"})
	const why = event.FilterFailed + "no such overload"
	for i, x := range [][2]string{{"true", `{"n":2}`}, {"false", `{"n":1}`}, {"fails", `{"n":"secret"}`}} {
		id, at := x[0], c.since.Add(time.Duration(i+1)*time.Minute)
		c.keep("removed "+id, payload(x[1]), forgotten(event.StatusDead, c.since, "s"), func(r *event.Record) { r.Deliveries[0].Reason = why })
		accept := &outbox.Accept{At: at, Events: []outbox.AcceptedEvent{{
			Event:     event.Event{Account: "a", ID: id, Channel: "SMS", Name: "DELIVERY", ReceivedAt: at, Payload: []byte(x[1])},
			Targets:   []outbox.Target{{DeliveryID: "d-" + id, ProfileID: "p", SubscriptionIDs: []string{"s"}, Partition: profileLane("a", "p").Partition}},
			Undecided: []outbox.Undecided{{Error: why}},
		}}}
		if level < model.LevelSix {
			accept.UndecidedAsOverflow()
		}
		c.groups.Must(0, accept)
	}
	return c
}

// INV query-filter-decides-again and query-skips-counted, for the jobs that walk.
func TestWithheld_jobs(t *testing.T) {
	t.Parallel()
	for level, skipped := range map[uint64]event.Skipped{model.LevelFive: {NotKept: 1}, model.LevelSix: {Filtered: 1}} {
		for _, f := range []event.DeadFilter{{Recover: true}, {Status: event.StatusUndelivered}, {Status: event.StatusAny}} {
			synctest.Test(t, func(t *testing.T) {
				c := newUndecided(t, level)
				f.ProfileID, f.From = "p", c.since
				c.job.Filter = f
				if level < model.LevelSix { // a node of release 0.5 has started it
					c.job.ID = "j"
					c.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: c.job})
				} else {
					c.start("j")
				}
				c.lead(t, 0, time.Minute)
				want := event.Skipped{NotKept: 4 * skipped.NotKept, Filtered: 4 * skipped.Filtered}
				if j := c.state("j"); j.State != event.ReplayDone || j.Replayed != 2 || j.Skipped != want || !slices.Equal(c.made, []string{"removed true", "true"}) {
					t.Errorf("level %d: made %q by %+v", level, c.made, j)
				}
			})
		}
	}
}

// A leader of release 0.5 would run these jobs without asking the filter.
func TestWithheld_jobsWaitForLevelSix(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newUndecided(t, model.LevelFive)
		c.job.ID = "j"
		for _, c.job.Filter = range []event.DeadFilter{
			{ProfileID: "p"}, {Status: event.StatusAny}, {Recover: true, ProfileID: "p", From: c.since}, {Channel: "SMS", SubscriptionID: "s", From: c.since},
		} {
			if _, err := c.StartReplay(t.Context(), c.job); model.CodeOf(err) != model.CodeConflict || !strings.Contains(err.Error(), model.NeedsUpgrade) {
				t.Errorf("%+v: %v", c.job.Filter, err)
			}
		}
		c.job.Filter = event.DeadFilter{EventID: "true"}
		c.start("j")
	})
}

// INV query-filter-decides-again, for single deliveries.
func TestWithheld_one(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newUndecided(t, model.LevelSix)
		if n, err := c.CountReplay(t.Context(), "a", event.DeadFilter{ProfileID: "p"}); err != nil || n.Count != 1 || n.Skipped.Filtered != 2 {
			t.Errorf("count: %+v, %v", n, err)
		}
		for id, why := range map[string]string{"false": "no current filter", "fails": "still fails: cannot evaluate string > int"} {
			_, held := c.Resend(t.Context(), "a", "d-"+id, id)
			_, removed := c.Resend(t.Context(), "a", "d-removed "+id, "removed "+id)
			for i, err := range []error{held, removed, c.Replay(t.Context(), "a", "d-"+id)} {
				if model.CodeOf(err) != model.CodeConflict || !strings.Contains(err.Error(), why) {
					t.Errorf("%s, request %d: %v", id, i, err)
				}
			}
			if d, err := c.DeadLetter(t.Context(), "a", "d-"+id); err != nil || !strings.Contains(d.Unwanted, why) {
				t.Errorf("%s: %+v, %v", id, d, err)
			}
		}
		_, removed := c.Resend(t.Context(), "a", "d-removed true", "removed true")
		if held := c.Replay(t.Context(), "a", "d-true"); held != nil || removed != nil || !slices.Equal(c.made, []string{"removed true", "true"}) {
			t.Errorf("made %q: %v, %v", c.made, held, removed)
		}
	})
}

// A later subscription with the id of the failed one decides nothing.
func TestWithheld_namesake(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newUndecided(t, model.LevelSix)
		c.setSubs(model.Subscription{Account: "a", Channel: "SMS", ID: "s", ProfileID: "q", Meta: model.Meta{CreatedIndex: 9}})
		if err := c.Replay(t.Context(), "a", "d-true"); model.CodeOf(err) != model.CodeConflict || len(c.made) > 0 {
			t.Errorf("made %q: %v", c.made, err)
		}
	})
}

func TestWithheld_recoveryForAnotherSubscription(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newUndecided(t, model.LevelSix)
		c.setSubs(*c.sub.Load(), model.Subscription{Account: "a", Channel: "SMS", ID: "other", ProfileID: "p", Filter: `payload.n == "secret"`})
		c.start("j")
		c.lead(t, 0, time.Minute)
		if want := []string{"removed true", "removed fails", "true", "fails"}; !slices.Equal(c.made, want) {
			t.Errorf("made %q", c.made)
		}
	})
}
