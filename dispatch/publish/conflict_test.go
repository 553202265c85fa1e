package publish

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// INV publish-request-atomic: an event comes again in another spelling and at
// another time. It is the same one also when release 0.1 remembered it.
func TestPublish_sameEvent(t *testing.T) { //nolint:tparallel // atDesk does
	at := func(e *event.Event, second int64) *event.Event {
		e.OccurredAt = time.Unix(second, 0).UTC()
		return e
	}
	first := func() *event.Event { return at(sms("DELIVERY", "a", `{"b":{"x/y":1.0,"é":[100]},"a":1}`), 1) }
	again := func() *event.Event { return at(sms("DELIVERY", "a", `{"a":1e0,"b":{"\u00e9":[1E2],"x\/y":1}}`), 2) }
	another := func() *event.Event { return at(sms("DELIVERY", "a", `{"a":2,"b":{"x/y":1,"é":[100]}}`), 1) }
	for name, old := range map[string]bool{"accepted now": false, "accepted by release 0.1": true} {
		t.Run(name, func(t *testing.T) {
			known, lookups := true, 0
			atDesk(t, func(d *desk) {
				if old {
					d.acceptedByFirstRelease(first())
				}
				d.subscribe("s1", "p1")
				d.opts.First = func(context.Context, string, string) (event.Record, error) {
					lookups++
					if !known {
						return event.Record{}, model.Errorf(model.CodeNotFound, "no")
					}
					return event.Record{Event: *first()}, nil
				}
			}, func(d *desk) {
				check := func(want string, es ...*event.Event) {
					d.t.Helper()
					if got := d.leniently(es...); got != want {
						d.t.Errorf("%s, want %s", got, want)
					}
				}
				if !old {
					check("ACCEPTED/1", first())
				}
				check("DUPLICATE/1", first())
				if lookups != 0 {
					d.t.Error("the same spelling needed the first event")
				}
				check("DUPLICATE/1 ACCEPTED/1", again(), sms("DELIVERY", "b", `{}`))
				check("DUPLICATE/1! ACCEPTED/1", another(), sms("DELIVERY", "c", `{}`))
				check("DUPLICATE/1! DUPLICATE/1! DUPLICATE/1 DUPLICATE/1! DUPLICATE/1", another(), another(), first(), sms("CLICK", "a", `{}`), again())
				check("DUPLICATE/1 DUPLICATE/1! DUPLICATE/1!", first(), another(), another())
				if old == (lookups == 0) {
					d.t.Errorf("the first event was asked for %d times", lookups)
				}
				known = false
				if old {
					check("DUPLICATE/1! DUPLICATE/1", again(), first())
				}
				d.p.opts.First = func(context.Context, string, string) (event.Record, error) {
					return event.Record{}, errors.New("no answer")
				}
				if old {
					_, err := d.publish(again())
					d.wantError(err, model.CodeUnavailable)
				}
			})
		})
	}
}

// acceptedByFirstRelease gives the desk an outbox in which release 0.1 has accepted e, with the digest of its spelling.
func (d *desk) acceptedByFirstRelease(e *event.Event) {
	d.beginAt(0)
	d.opts.Groups.Levels.Config = func() (uint64, error) { return model.FeatureLevel, nil }
	a := outbox.AcceptedEvent{Event: *e, Digest: event.Digest(e), ForgetAt: time.Now().Add(time.Hour), Targets: []outbox.Target{{DeliveryID: "d", ProfileID: "p1"}}}
	if _, _, err := d.group.Propose(d.t.Context(), outbox.Encode(&outbox.Accept{At: time.Now(), Events: []outbox.AcceptedEvent{a}})); err != nil {
		d.t.Fatal(err)
	}
}

func TestPublisher_Repeats(t *testing.T) {
	atDesk(t, func(d *desk) { d.subscribe("s1", "p1") }, func(d *desk) {
		d.must(sms("DELIVERY", "a", `{"n":1}`))
		foreign := sms("DELIVERY", "a", `{"n":1}`)
		foreign.Account = "another"
		for e, want := range map[*event.Event]bool{
			sms("DELIVERY", "a", `{"n":1.0}`): true, sms("DELIVERY", "a", `{"n":2}`): false, sms("DELIVERY", "b", `{"n":1}`): false, foreign: false,
		} {
			if d.p.Repeats(e) != want {
				d.t.Errorf("%s of %s with %s: want %t", e.ID, e.Account, e.Payload, want)
			}
		}
	})
}

// wantConflict checks that a request is refused for the events at the given positions.
func (d *desk) wantConflict(at string, es ...*event.Event) {
	d.t.Helper()
	_, err := d.publish(es...)
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code != model.CodeConflict {
		d.t.Fatalf("error %v, want a conflict", err)
	}
	var got []string
	for _, v := range e.Violations() {
		got = append(got, v.Field)
	}
	if strings.Join(got, " ") != at {
		d.t.Errorf("conflicts at %v, want %s", got, at)
	}
}

// INV publish-request-atomic: a conflict fails the other events too, however often the request is repeated.
func TestPublish_conflictAcceptsNothing(t *testing.T) {
	accepted := billed{}
	atDesk(t, func(d *desk) {
		d.subscribe("s1", "p1")
		d.opts.Figures = accepted
	}, func(d *desk) {
		d.must(sms("DELIVERY", "a", `1`), sms("DELIVERY", "b", `1`))
		for range 2 {
			d.wantConflict("/1/eventId /4/eventId", sms("DELIVERY", "", `1`), sms("DELIVERY", "a", `2`), sms("DELIVERY", "new", `1`), sms("SEEN", "", `1`), sms("SEEN", "b", `1`))
		}
		d.wantConflict("/1/eventId", sms("DELIVERY", "x", `1`), sms("DELIVERY", "x", `2`))
		d.wantConflict("/1/eventId", sms("SEEN", "x", `1`), sms("SEEN", "x", `2`))
		if n := d.store.Stats().Pending; n != 2 || accepted["acme"] != 2 {
			d.t.Errorf("%d deliveries are pending and %d events accepted, want 2 and 2", n, accepted["acme"])
		}
		if n := testutil.ToFloat64(d.p.metrics.events.WithLabelValues(outcomeConflict)); n != 6 {
			d.t.Errorf("counted %v conflicts, want 6", n)
		}
		d.wantReceipts("DUPLICATE/1 ACCEPTED/1 ACCEPTED/1", sms("DELIVERY", "a", `1`), sms("DELIVERY", "new", `1`), sms("DELIVERY", "x", `2`))
	})
}

// INV publish-request-atomic: that holds for the events of other event groups, and for ids in a group
// that the account has left.
func TestPublish_conflictAcrossGroups(t *testing.T) {
	inGroups(t, func(d *desk, gs *dispatchtest.Groups) {
		d.must(delivery("acme", "1"))
		gs.Grow(4)
		d.must(delivery("acme", "2"))
		if gs.Home("acme") == gs.Home("bolt") {
			d.t.Fatal("the accounts share a group")
		}
		d.wantConflict("/1/eventId", delivery("acme", ""), sms("DELIVERY", "1", `{"a":1}`))
		d.wantConflict("/1/eventId", delivery("bolt", ""), sms("DELIVERY", "2", `{"a":1}`))
		pending := 0
		for _, s := range gs.Stores() {
			pending += s.Pending()
		}
		if pending != 2 {
			d.t.Errorf("%d deliveries are pending, want 2", pending)
		}
		d.wantReceipts("ACCEPTED/1 DUPLICATE/1", delivery("bolt", ""), delivery("acme", "2"))
	})
}
