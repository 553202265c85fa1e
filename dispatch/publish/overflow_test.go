package publish

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// At the limit a destination is full with its share, and not with one less.
func TestAdmission_full(t *testing.T) {
	t.Parallel()
	const none = math.MaxInt // below the limit of all
	g := newAdmission(Admission{MaxAccountBacklog: 100}, fakeBacklog{})
	for _, tc := range []struct {
		name                     string
		own, share, destinations int
		pending                  []int
		want                     []bool
	}{
		{"the only one", 100, none, 1, []int{100}, []bool{true}},
		{"beside one without a backlog", 100, none, 1, []int{0}, []bool{false}},
		{"both", 100, none, 1, []int{100, 0}, []bool{true, false}},
		{"at the share of two", 100, none, 2, []int{50, 50}, []bool{true, true}},
		{"one below", 100, none, 2, []int{51, 49}, []bool{true, false}},
		{"beyond the limit the share is the less", 150, none, 2, []int{25, 24}, []bool{true, false}},
		{"never less than one", 250, none, 3, []int{1, 0}, []bool{true, false}},
		{"more destinations than the limit", 100, none, 1000, []int{1, 0}, []bool{true, false}},
		{"at the share of the account", 60, 60, 2, []int{30, 30}, []bool{true, true}},
		{"one below that", 60, 60, 2, []int{31, 29}, []bool{true, false}},
		{"far above the share of the account", 90, 10, 2, []int{5, 4}, []bool{true, false}},
		{"at both limits the lower one counts", 150, 60, 2, []int{25, 24}, []bool{true, false}},
		{"at both limits the lower one counts, the other way round", 100, 20, 2, []int{10, 9}, []bool{true, false}},
		{"no share is left", 60, 0, 2, []int{1, 0}, []bool{true, false}},
	} {
		if got := g.full(tc.own, tc.share, tc.destinations, tc.pending); !slices.Equal(got, tc.want) {
			t.Errorf("%s: %v, want %v", tc.name, got, tc.want)
		}
	}
}

// fakeShares is what is pending for the destinations of each account.
type fakeShares map[string]map[string]int

func (f fakeShares) PendingIn(account string, keys []outbox.LaneKey) (destinations int, pending []int) {
	for _, k := range keys {
		pending = append(pending, f[account][strings.TrimPrefix(k.Destination, "p:")])
	}
	for _, n := range f[account] {
		destinations += min(n, 1)
	}
	return destinations, pending
}

// INV publish-fair-backlog: how the limit of all, that of an account and the
// share of a destination go together. An account may have 100 waiting, all
// together 160.
func TestAdmission_spill(t *testing.T) {
	t.Parallel()
	const account, share = "the account's limit is 100", "its share of what the service can hold"
	hog := map[string]int{"down": 90, "fine": 0}
	for _, tc := range []struct {
		name    string
		waiting fakeShares
		to      string // destinations of the events of "me"
		refused string // a part of the text; empty: it is taken
		over    int    // deliveries that overflow
	}{
		{"one below the limit of all", fakeShares{"me": hog, "b": {"x": 69}}, "down", "", 0},
		{"at the limit of all, above the share", fakeShares{"me": hog, "b": {"x": 70}}, "down", share, 0},
		{"at the limit of all, above the share, elsewhere", fakeShares{"me": hog, "b": {"x": 70}}, "fine", "", 0},
		{"at the limit of all, above the share, both", fakeShares{"me": hog, "b": {"x": 70}}, "down fine", "", 1},
		{"at the limit of all, below the share", fakeShares{"me": {"down": 70}, "b": {"x": 90}}, "down", "", 0},
		{"at the limit of all, with nothing waiting", fakeShares{"b": {"x": 80}, "c": {"x": 80}}, "down", "", 0},
		{"beyond the limit of all, below the share", fakeShares{"me": {"down": 19}, "b": {"x": 100}, "c": {"x": 61}}, "down", "", 0},
		{"beyond the limit of all, at the share", fakeShares{"me": {"down": 40}, "b": {"x": 100}, "c": {"x": 40}}, "down", share, 0},
		{"at the limit of the account", fakeShares{"me": {"down": 100}}, "down", account, 0},
		{"at the limit of the account, both", fakeShares{"me": {"down": 100}}, "down fine", "", 1},
		{"at both limits", fakeShares{"me": {"down": 100}, "b": {"x": 60}}, "down", account, 0},
		{"at both limits, elsewhere", fakeShares{"me": {"down": 100}, "b": {"x": 60}}, "fine", "", 0},
	} {
		backlog := fakeBacklog{}
		for a, destinations := range tc.waiting {
			for _, n := range destinations {
				backlog[a] += n
			}
		}
		g := newAdmission(Admission{AccountRate: 100, MaxAccountBacklog: 100, MaxBacklog: 160}, backlog)
		s := &proposal{events: []outbox.AcceptedEvent{{Event: event.Event{Account: "me"}}}}
		for to := range strings.FieldsSeq(tc.to) {
			s.events[0].Targets = append(s.events[0].Targets, outbox.Target{ProfileID: to})
		}
		err := g.admit([]*event.Event{&s.events[0].Event})
		if err == nil {
			err = g.spill(s, tc.waiting, nil, false)
		}
		if tc.refused == "" && err != nil || tc.refused != "" && (model.CodeOf(err) != model.CodeLimit || !strings.Contains(err.Error(), tc.refused)) {
			t.Errorf("%s: got %v, want %q", tc.name, err, tc.refused)
		}
		if s.overflow != tc.over {
			t.Errorf("%s: %d deliveries overflow, want %d", tc.name, s.overflow, tc.over)
		}
	}
}

// INV publish-fair-backlog, over a publisher: one account fills what all may
// have waiting, and another one does not notice.
func TestPublish_sharedBacklog(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.opts.Admission.MaxBacklog = 10
		d.subscribeIn("hog", "s1", "down")
		d.subscribeIn("quiet", "s2", "fine")
	}, func(d *desk) {
		for range 10 {
			d.must(of("hog", sms("DELIVERY", "", `{}`)))
		}
		_, err := d.publish(of("hog", sms("DELIVERY", "", `{}`)))
		d.wantError(err, model.CodeLimit)
		taken := 0
		for ; taken < 20; taken++ {
			if _, err = d.publish(of("quiet", sms("DELIVERY", "", `{}`))); err != nil {
				break
			}
		}
		d.wantError(err, model.CodeLimit)
		if taken != 3 {
			d.t.Errorf("%d events of the other account were taken, want 3", taken)
		}
	})
}

// INV publish-destinations-independent.
func TestPublish_overflow(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.opts.Admission.MaxAccountBacklog = 10
		d.subscribeTo("down", "SEEN", "down")
		d.subscribeTo("fine", "DELIVERY", "fine")
		d.subscribeTo("down-too", "DELETED", "down")
		d.subscribeTo("fine-too", "DELETED", "fine")
	}, func(d *desk) {
		t := d.t
		for range 10 {
			d.must(sms("SEEN", "", `{}`))
		}
		_, err := d.publish(sms("SEEN", "", `{}`))
		d.wantError(err, model.CodeLimit)
		if e, _ := errors.AsType[*model.Error](err); e.RetryAfter != backlogWait || !strings.Contains(e.Message, `10 deliveries are pending for the webhook of profile "down"`) {
			t.Errorf("refused with %q and Retry-After %d", e.Message, e.RetryAfter)
		}
		if got := d.must(sms("DELIVERY", "", `{}`)); got != "ACCEPTED/1" {
			t.Errorf("for the destination that is well: %s", got)
		}
		both := sms("DELETED", "given", `{}`)
		if got := d.must(both); got != "ACCEPTED/2" {
			t.Errorf("for both: %s", got)
		}
		if got := d.must(both); got != "DUPLICATE/2" {
			t.Errorf("for both, once more: %s", got)
		}
		if got := d.must(sms("SEEN", "", `{}`), sms("DELIVERY", "", `{}`)); got != "ACCEPTED/1 ACCEPTED/1" {
			t.Errorf("for both in a request of two: %s", got)
		}
		if n := d.store.Stats(); n.Pending != 13 || n.DeadLetters != 2 {
			t.Errorf("%d deliveries are pending and %d dead, want 13 and 2", n.Pending, n.DeadLetters)
		}
		page, err := d.store.DeadLetters("acme", event.DeadFilter{EventID: "given"}, time.Time{}, 10)
		if err != nil || len(page.DeadLetters) != 1 {
			t.Fatalf("dead letters of the event for both: %d, %v", len(page.DeadLetters), err)
		}
		dead := page.DeadLetters[0]
		if dead.ProfileID != "down" || dead.Failure.Outcome != "overflow" || dead.Attempts != 0 || !strings.Contains(dead.Failure.Error, "the account's limit of 10") {
			t.Errorf("dead letter %+v", dead)
		}
		if n := testutil.ToFloat64(d.p.metrics.overflowed); n != 2 {
			t.Errorf("%v deliveries counted, want 2", n)
		}
		resp := d.revive(dead.DeliveryID)
		if len(resp) != 1 || resp[0] != outbox.Settled || d.store.Stats().Pending != 14 {
			t.Errorf("replayed: %v, %d are pending", resp, d.store.Stats().Pending)
		}
	})
}

// subscribeTo lets a subscription of a profile take one event of SMS.
func (d *desk) subscribeTo(id, name, profile string) {
	d.config.index++
	d.config.byID[id] = model.Subscription{Account: "acme", Channel: "SMS", ID: id, ProfileID: profile, Events: []model.EventRef{{Event: name}}}
	d.index.Committed(d.config, model.ChangeSet{Index: d.config.index, Changes: []model.Change{
		{Entity: model.EntitySubscription, Account: "acme", Channel: "SMS", ID: id},
	}})
}

func (d *desk) revive(ids ...string) []outbox.Verdict {
	d.t.Helper()
	_, resp, err := d.group.Propose(context.Background(), outbox.Encode(&outbox.Revive{At: time.Now(), Account: "acme", IDs: ids}))
	if err != nil {
		d.t.Fatal(err)
	}
	vs, err := outbox.DecodeVerdicts(resp)
	if err != nil {
		d.t.Fatal(err)
	}
	return vs
}
