package query

import (
	"cmp"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// past is today's configuration of the subscription s, and of one for which the profile q got an event.
// Unless a test changes it, all is older than that event, and both are in one group.
type past struct {
	account    model.Account
	profile    model.Profile
	sub, other model.Subscription // other has no ID if it was deleted
	groups     []string           // these three are of its delivery
	status     event.Status
	reason     string
	catchUp    bool

	before, after model.Moment // the event
}

type edit func(*past)

func ungrouped(x *past)     { x.sub.GroupID, x.other.GroupID, x.groups = "", "", nil }
func best(x *past)          { x.account.Routing, x.groups = model.RoutingBest, []string{""} }
func wasBest(x *past)       { x.groups = []string{""} }
func belowFive(x *past)     { x.groups = nil }
func doomed(x *past)        { x.status, x.reason = event.StatusPending, "its subscription was deleted" }
func ownGroup(x *past)      { x.sub.GroupID = "p" }
func accountEdited(x *past) { x.account.UpdatedAt = x.after.At }
func subEdited(x *past)     { x.sub.UpdatedAt = x.after.At }
func subRenamed(x *past)    { x.sub.UpdatedAt, x.sub.Rerouted = x.after.At, x.before }
func otherDeleted(x *past)  { x.other.ID = "" }
func otherLeft(x *past)     { x.other.GroupID, x.other.UpdatedAt = "h", x.after.At }
func wasDisabled(x *past)   { x.profile.Skipping = &model.Interval{From: x.before, To: x.after} }
func disabledLater(x *past) {
	x.profile.Disabled, x.profile.Skipping = true, &model.Interval{From: x.after}
}
func disabledEarlier(x *past) { x.profile.Skipping = &model.Interval{To: x.before} }
func wasPaused(x *past)       { x.profile.ResumedAt, x.profile.Skipping = x.after.At, &model.Interval{} }
func isPaused(x *past)        { x.profile.Paused, x.profile.Skipping = true, &model.Interval{} }
func catchingUp(x *past)      { x.catchUp = true }
func notices(x *past)         { x.sub.Channel = event.ChannelOperator }

func there(s event.Status) edit { return func(x *past) { x.status = s } }

func withPast(t *testing.T, edits []edit) (*recoverer, *past) {
	t.Helper()
	c := newRecoverer(t, "a")
	x := &past{profile: *c.profile.Load(), sub: (*c.subs.Load())[0], groups: []string{"g"}}
	x.before, x.after = model.Moment{At: c.since.Add(-time.Second), Index: 1}, model.Moment{At: c.since.Add(time.Second), Index: 2}
	x.sub.GroupID, x.sub.UpdatedAt, x.account.UpdatedAt = "g", x.before.At, x.before.At
	x.other = x.sub
	x.other.ID, x.other.ProfileID = "other", "q"
	for _, f := range edits {
		f(x)
	}
	c.profile.Store(&x.profile)
	c.setSubs(x.sub) // so it wins now
	c.o.Account = func(string) (model.Account, error) { return x.account, nil }
	c.o.Subscription = func(_, _, id string) (model.Subscription, error) {
		if s, ok := map[string]model.Subscription{x.sub.ID: x.sub, x.other.ID: x.other}[id]; ok {
			return s, nil
		}
		return model.Subscription{}, model.Errorf(model.CodeNotFound, "there is none")
	}
	if x.catchUp {
		c.job.Filter = event.DeadFilter{Channel: x.sub.Channel, SubscriptionID: "s", From: c.since}
	}
	return c, x
}

func (x *past) delivery(r *event.Record) {
	status := cmp.Or(x.status, event.StatusDelivered)
	r.Deliveries = []event.Delivery{{
		DeliveryID: "d-" + r.ID, ProfileID: "q", SubscriptionIDs: []string{"other"}, Groups: x.groups, Status: status, Reason: x.reason, Held: !status.Final(),
	}}
}

// INV query-recovery-only-missed, for an event with its payload and one without.
func TestRecovery_groups(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		edits  []edit
		missed int
	}{
		"the next best got it":        {[]edit{wasDisabled}, 0},
		"it is pending there":         {[]edit{wasDisabled, there(event.StatusRetrying)}, 0},
		"it failed there":             {[]edit{wasDisabled, there(event.StatusDead)}, 1},
		"in the default group":        {[]edit{wasDisabled, ungrouped, best}, 0},
		"without groups":              {[]edit{wasDisabled, ungrouped, accountEdited}, 1},
		"in another group":            {[]edit{wasDisabled, ownGroup}, 1},
		"it wins only since":          {[]edit{subEdited}, 0},
		"the winner was deleted":      {[]edit{otherDeleted}, 0},
		"before it was sent":          {[]edit{otherDeleted, there(event.StatusDropped)}, 1},
		"the winner left the group":   {[]edit{otherLeft}, 0},
		"the routing is BEST no more": {[]edit{ungrouped, wasBest}, 0},
		"and its winner failed":       {[]edit{ungrouped, wasBest, there(event.StatusDead)}, 1},
		"subscribed after BEST":       {[]edit{ungrouped, wasBest, subEdited}, 1},
		"the next best was deleted":   {[]edit{wasDisabled, otherDeleted}, 0},
		"it is about to be dropped":   {[]edit{otherDeleted, doomed}, 1},
		"no groups are on record":     {[]edit{wasDisabled, belowFive}, 0},
		"the group is unknown":        {[]edit{wasDisabled, otherDeleted, belowFive}, 1},
		"a catch-up takes it":         {[]edit{otherDeleted, catchingUp}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, x := withPast(t, tc.edits)
			c.keep("whole", x.delivery)
			c.keep("erased", x.delivery, erased)
			if x.status != "" && !x.status.Final() { // every node knows what is pending
				c.logs[0].records = append(c.logs[0].records, c.logs[1].records...)
			}
			n := c.count()
			c.start("j")
			c.lead(t, 0, time.Second)
			if job := c.state("j"); n.Count != tc.missed || n.Skipped.Total() != tc.missed || len(c.made) != n.Count || job.Skipped != n.Skipped {
				t.Errorf("%s: counted %+v, and %+v made %q", name, n, job, c.made)
			}
		})
	}
}

// The configuration is older than the event, but its clock was ahead.
func TestRecovery_configDatedAhead(t *testing.T) {
	t.Parallel()
	c, x := withPast(t, []edit{ungrouped, wasBest, subEdited, wasDisabled, func(x *past) { x.sub.UpdatedIndex = x.after.Index }})
	for id, index := range map[string]uint64{"missed": x.before.Index, "went elsewhere": x.after.Index} {
		c.keep(id, x.delivery, func(r *event.Record) { r.Deliveries[0].ConfigIndex = index })
	}
	if n := c.count(); n.Count != 1 {
		t.Errorf("counted %+v, want one event", n)
	}
}

// Two subscriptions of different groups were deleted, and only that of g has delivered.
func TestRecovery_twoDeletedWinners(t *testing.T) {
	t.Parallel()
	for group, want := range map[string]int{"g": 0, "h": 1} {
		c, x := withPast(t, []edit{otherDeleted, func(x *past) { x.sub.GroupID = group }})
		c.keep("e", x.delivery, func(r *event.Record) {
			r.Deliveries = append(r.Deliveries, event.Delivery{
				DeliveryID: "d", ProfileID: "r", SubscriptionIDs: []string{"third"}, Groups: []string{"h"}, Status: event.StatusDropped,
			})
		})
		if n := c.count(); n.Count != want {
			t.Errorf("in the group %s: counted %+v, want %d", group, n, want)
		}
	}
}

// A rival that cannot be read is not a deleted one, whose events would be sent again.
func TestRecovery_rivalUnreadable(t *testing.T) {
	t.Parallel()
	c, x := withPast(t, []edit{wasDisabled, belowFive})
	c.keep("e", x.delivery)
	unreadable := errors.New("the disk has failed")
	c.o.Subscription = func(_, _, _ string) (model.Subscription, error) { return model.Subscription{}, unreadable }
	if n, err := c.CountReplay(t.Context(), c.job.Account, c.job.Filter); !errors.Is(err, unreadable) {
		t.Errorf("counted %+v, %v", n, err)
	}
}

// A delivery's groups are for jobs alone.
func TestEvent_hidesGroups(t *testing.T) {
	t.Parallel()
	c, x := withPast(t, nil)
	c.keep("e", x.delivery)
	if rec, err := c.Event(t.Context(), "a", "e"); err != nil || rec.Deliveries[0].Groups != nil {
		t.Errorf("got %+v, %v", rec, err)
	}
}

// A job has sent the event for a subscription that is deleted now. That says nothing of its first routing.
func TestRecovery_afterOthersJob(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		original, want int
		ofJob          event.Status
	}{
		"it was unmatched":        {0, 1, event.StatusDelivered},
		"the winner delivered it": {1, 0, event.StatusDropped},
	} {
		c, x := withPast(t, []edit{otherDeleted})
		c.keep("e", x.delivery, func(r *event.Record) {
			later := event.Delivery{DeliveryID: catchUpID(&r.Event, &model.Profile{}, 0), ProfileID: "r", SubscriptionIDs: []string{"third"}, Status: tc.ofJob}
			r.Deliveries = append(r.Deliveries[:tc.original], later)
		})
		if n := c.count(); n.Count != tc.want {
			t.Errorf("%s: counted %+v, want %d", name, n, tc.want)
		}
	}
}

// A later subscription with the same id has to match the event, also where the clocks say the opposite of the config indexes.
func TestResend_namesakeByIndex(t *testing.T) {
	t.Parallel()
	const matched = 5
	for want, made := range map[model.Code]model.Meta{
		"":                 {CreatedIndex: matched, CreatedAt: time.Now().Add(time.Minute)},
		model.CodeConflict: {CreatedIndex: matched + 1},
	} {
		c, _ := withPast(t, []edit{func(x *past) { x.sub.Meta, x.sub.Filter = made, "false" }})
		c.keep("e", func(r *event.Record) {
			r.Deliveries = []event.Delivery{{DeliveryID: "d", ProfileID: "p", SubscriptionIDs: []string{"s"}, Status: event.StatusDelivered, ConfigIndex: matched}}
		})
		if _, err := c.Resend(t.Context(), "a", "d", "e"); model.CodeOf(err) != want {
			t.Errorf("for a subscription of index %d: %v, want the code %q", made.CreatedIndex, err, want)
		}
	}
}

// An endpoint that has missed nothing lacks neither the erased events of others, nor expired unmatched ones.
func TestRecovery_nothingMissed(t *testing.T) {
	t.Parallel()
	for name, edits := range map[string][]edit{
		"a group of its own":         {ownGroup},
		"beside a deleted endpoint":  {ownGroup, otherDeleted, there(event.StatusDropped)},
		"beside a deleted group":     {func(x *past) { x.sub.GroupID = "h" }, otherDeleted},
		"a rival that fails":         {there(event.StatusDead)},
		"the default group":          {ungrouped, best},
		"a renamed account":          {ungrouped, accountEdited, there(event.StatusDead)},
		"a renamed subscription":     {ungrouped, subRenamed},
		"a pause":                    {ungrouped, isPaused},
		"a pause that is over":       {ungrouped, wasPaused},
		"disabled before the events": {ungrouped, disabledEarlier},
		"disabled after them":        {ungrouped, disabledLater},
	} {
		c, x := withPast(t, edits)
		c.o.Unmatched = expiring{to: c.since.Add(time.Millisecond)}
		c.keep("another's", x.delivery, erased)
		c.keep("unmatched", erased)
		if n := c.count(); n.Count != 0 || n.Skipped.Total() != 0 || n.Incomplete {
			t.Errorf("%s: %+v", name, n)
		}
	}
}

// INV query-gaps-named for unmatched events, of which an account's own notices are never kept.
func TestRecovery_unmatchedNotKept(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		edits        []edit
		expired, gap bool
	}{
		"all are kept":              {edits: []edit{subEdited, wasDisabled}},
		"subscribed since":          {edits: []edit{subEdited}, expired: true, gap: true},
		"disabled then":             {edits: []edit{wasDisabled}, expired: true, gap: true},
		"notices, disabled then":    {edits: []edit{notices, wasDisabled}, gap: true},
		"notices, subscribed since": {edits: []edit{notices, subEdited}},
		"a catch-up of these":       {edits: []edit{notices, subEdited, catchingUp}, gap: true},
	} {
		c, _ := withPast(t, tc.edits)
		if tc.expired {
			c.o.Unmatched = expiring{to: c.since}
		}
		if n := c.count(); n.Incomplete != tc.gap || tc.gap && n.Gaps[0].Reason != event.GapUnmatchedExpired {
			t.Errorf("%s: %+v", name, n)
		}
	}
}
