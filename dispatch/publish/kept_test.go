package publish

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// oneProfile is a config in which every profile is this one.
type oneProfile struct {
	model.View
	p model.Profile
}

func (c oneProfile) Profile(_, _ string) (model.Profile, bool) { return c.p, true }

var gone = model.Profile{Disabled: true, DisabledReason: model.ReasonGone}

func (d *desk) switchTo(id string, p model.Profile) {
	d.config.index++
	d.index.Committed(oneProfile{p: p}, model.ChangeSet{Index: d.config.index, Changes: []model.Change{{Entity: model.EntityProfile, Account: "acme", ID: id}}})
}

func (d *desk) wantOutbox(pending, dead int) {
	d.t.Helper()
	if n := d.store.Stats(); n.Pending != pending || n.DeadLetters != dead {
		d.t.Errorf("%d deliveries are pending and %d dead, want %d and %d", n.Pending, n.DeadLetters, pending, dead)
	}
}

// INV publish-repeat-makes-up.
func TestPublish_kept(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.subscribe("a", "audit")
		d.subscribe("s", "shop")
		d.switchTo("shop", gone)
	}, func(d *desk) {
		one, two := sms("DELIVERY", "1", `{}`), sms("DELIVERY", "2", `{}`)
		d.wantReceipts("ACCEPTED/2 ACCEPTED/2 ACCEPTED/2", one, two, sms("DELIVERY", "", `{}`))
		d.wantReceipts("DUPLICATE/2", one)
		d.wantOutbox(3, 3)
		page, err := d.store.DeadLetters("acme", event.DeadFilter{EventID: "2"}, time.Time{}, 10)
		if err != nil || len(page.DeadLetters) != 1 || page.DeadLetters[0].ProfileID != "shop" || page.DeadLetters[0].Failure.Outcome != "disabled" {
			d.t.Fatalf("dead letters: %+v, %v", page.DeadLetters, err)
		}
		if n := testutil.ToFloat64(d.p.metrics.kept); n != 3 {
			d.t.Errorf("%v are counted as kept, want 3", n)
		}
		d.switchTo("shop", model.Profile{})
		d.wantReceipts("DUPLICATE/2!", sms("DELIVERY", "1", `{"other":1}`))
		d.revive(page.DeadLetters[0].DeliveryID)
		d.wantReceipts("ACCEPTED/1 DUPLICATE/2 DUPLICATE/1", one, two, one)
		d.wantReceipts("DUPLICATE/2", one)
		d.wantOutbox(5, 1)
	})
}

// Posting an erased event again does not bring it back, although its delivery is owed.
func TestPublish_keptAndErased(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.subscribe("s", "shop")
		d.switchTo("shop", gone)
	}, func(d *desk) {
		es := []*event.Event{sms("DELIVERY", "whole", `{}`), sms("DELIVERY", "being-erased", `{}`)}
		d.must(es...)
		d.p.opts.Groups.Hide(func(e *event.Event, _ time.Time) (bool, error) { return e.ID == "being-erased", nil })
		d.switchTo("shop", model.Profile{})
		d.wantReceipts("ACCEPTED/1 DUPLICATE/1", es...)
		d.wantOutbox(1, 1)
	})
}

// A power failure has taken the level from the replica's file, and the log is not applied yet.
func TestPublish_replicaBelowLevel(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.beginAt(0)
		d.opts.Groups.Levels.Config = func() (uint64, error) { return model.FeatureLevel, nil }
		d.group.Set(func(outbox.Command) (bool, error) { return false, unavailable("no leader") })
		d.subscribe("s", "shop")
		d.switchTo("shop", gone)
	}, func(d *desk) {
		e := sms("DELIVERY", "1", `{}`)
		e.CloudEventID = "order-7"
		_, err := d.publish(e)
		d.wantError(err, model.CodeUnavailable)
		d.group.Set(nil)
		d.wantReceipts("ACCEPTED/1", e)
		d.wantOutbox(0, 1)
		if got := d.proposed()[0].Events[0].Event.CloudEventID; got != "order-7" {
			d.t.Errorf("the id of the CloudEvent is %q", got)
		}
	})
}

func TestPublish_intake(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		profile       model.Profile
		pending, dead int
	}{
		"disabled by belfry":             {gone, 0, 1},
		"disabled by a person":           {model.Profile{Disabled: true}, 0, 0},
		"and paused":                     {model.Profile{Disabled: true, Paused: true}, 0, 0},
		"paused":                         {model.Profile{Paused: true}, 1, 0},
		"paused, and disabled by belfry": {model.Profile{Paused: true, Disabled: true, DisabledReason: model.ReasonGone}, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			atDesk(t, nil, func(d *desk) {
				d.subscribe("s", "shop")
				d.switchTo("shop", c.profile)
				d.must(sms("DELIVERY", "1", `{}`))
				d.wantOutbox(c.pending, c.dead)
				d.switchTo("shop", model.Profile{})
				d.must(sms("DELIVERY", "1", `{}`))
				d.wantOutbox(c.pending+c.dead, 0) // a repeat makes up for a dead letter, and adds no delivery
			})
		})
	}
}

// What is kept adds to no backlog, so a full one neither refuses it nor lets it excuse an overflow.
func TestPublish_keptBesideFullBacklog(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.opts.Admission.MaxAccountBacklog = 2
		d.subscribeTo("shop", "SEEN", "shop")
		d.subscribeTo("down", "DELIVERY", "down")
	}, func(d *desk) {
		d.must(sms("SEEN", "", `{}`), sms("SEEN", "", `{}`), sms("DELIVERY", "", `{}`), sms("DELIVERY", "", `{}`))
		d.switchTo("shop", gone)
		d.wantReceipts("ACCEPTED/1", sms("SEEN", "", `{}`))
		_, err := d.publish(sms("SEEN", "", `{}`), sms("DELIVERY", "", `{}`))
		d.wantError(err, model.CodeLimit)
		if strings.Contains(err.Error(), "disabl") {
			d.t.Errorf("the remedy loses events: %v", err)
		}
		d.wantOutbox(4, 1)
	})
}

func TestPublish_keptInAnEarlierGroup(t *testing.T) {
	inGroups(t, func(d *desk, gs *dispatchtest.Groups) {
		d.switchTo("p", gone)
		d.must(delivery("acme", "1"))
		gs.Grow(2)
		d.must(delivery("acme", "2"))
		if m := gs.Missed("acme", "p", time.Time{}); m.DeadLetters != 2 {
			d.t.Errorf("missed: %+v", m)
		}
		d.switchTo("p", model.Profile{})
		d.wantReceipts("ACCEPTED/1 ACCEPTED/1", delivery("acme", "1"), delivery("acme", "2"))
		d.wantReceipts("DUPLICATE/1 DUPLICATE/1", delivery("acme", "1"), delivery("acme", "2"))
		d.wantPendingIn(gs, 1, 1)
	})
}

func TestAddress_groups(t *testing.T) {
	t.Parallel()
	found := []index.Target{{ProfileID: "p", SubscriptionIDs: []string{"shop"}, Groups: []string{"g"}}}
	var a outbox.AcceptedEvent
	address(&a, index.New().Snapshot(), found)
	if got := strings.Join(append(a.Targets[0].SubscriptionIDs, a.Targets[0].Groups...), " "); got != "shop g" {
		t.Errorf("the target has %q", got)
	}
}
