package publish

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

func (d *desk) wantCounted(outcome string, want int) {
	d.t.Helper()
	if got := testutil.ToFloat64(d.p.metrics.events.WithLabelValues(outcome)); int(got) != want {
		d.t.Errorf("%v events are counted as %s, want %d", got, outcome, want)
	}
}

// fanOut gives each event so many deliveries that tooMany events exceed MaxTargets.
const (
	fanOut  = 20
	tooMany = MaxTargets/fanOut + 1
)

func (d *desk) fanOut() {
	for i := range fanOut {
		d.subscribe("s"+strconv.Itoa(i), "p"+strconv.Itoa(i))
	}
}

func numbered(n int) (es []*event.Event) {
	for i := range n {
		es = append(es, sms("DELIVERY", "e"+strconv.Itoa(i), `{}`))
	}
	return es
}

// INV publish-parts-admitted-once: the rate has room for the events, but not twice.
func TestPublishInParts(t *testing.T) {
	atDesk(t, func(d *desk) { d.fanOut(); d.opts.Admission.AccountRate = 1 }, func(d *desk) {
		es := numbered(tooMany)
		receipts, err := d.p.PublishInParts(d.t.Context(), es)
		if err != nil || !slices.EqualFunc(es, receipts, func(e *event.Event, r event.Receipt) bool {
			return r == event.Receipt{EventID: e.ID, Status: event.Accepted, Deliveries: fanOut}
		}) {
			d.t.Fatalf("%d receipts, %v", len(receipts), err)
		}
		d.wantPendingOf("acme", tooMany*fanOut)
		d.wantCounted(outcomeAccepted, tooMany)
		d.wantCounted(outcomeRefused, 0)
		if parts := d.proposed(); len(parts) != 2 || parts[0].Events[0].Event.ID != "e0" {
			d.t.Errorf("%d parts, or not in order", len(parts))
		}
		_, err = d.p.PublishInParts(d.t.Context(), es)
		d.wantError(err, model.CodeLimit)
	})
}

// INV publish-partial-is-unknown.
func TestPublishInParts_laterPartFails(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.fanOut()
		d.opts.Refresh = func(context.Context) error {
			if d.store.Backlog("acme") > 0 {
				return unavailable("there is no leader")
			}
			return nil
		}
	}, func(d *desk) {
		_, err := d.p.PublishInParts(d.t.Context(), numbered(tooMany))
		d.wantError(err, model.CodeUnknownOutcome)
		d.wantCounted(outcomeAccepted, tooMany/2)
		d.wantCounted(outcomeRefused, tooMany-tooMany/2)
	})
}

// INV publish-parts-share-backlog: else each repeat would deliver the first part again, and fail again.
func TestPublishInParts_backlog(t *testing.T) {
	atDesk(t, func(d *desk) { d.fanOut(); d.opts.Admission.MaxAccountBacklog = 100 }, func(d *desk) {
		d.subscribeIn("other", "s", "p")
		full := slices.Repeat([]*event.Event{sms("DELIVERY", "", `{}`)}, tooMany)
		if _, err := d.p.PublishInParts(d.t.Context(), full); err != nil {
			d.t.Fatalf("the request that crosses the limit: %v", err)
		}
		d.wantOutbox(tooMany*fanOut, 0)
		_, err := d.p.PublishInParts(d.t.Context(), full)
		d.wantError(err, model.CodeLimit)
		if _, err := d.p.PublishInParts(d.t.Context(), append([]*event.Event{smsOf("other", "", `{}`)}, full...)); err != nil {
			d.t.Fatalf("a request whose first part also goes elsewhere: %v", err)
		}
		d.wantPendingOf("other", 1)
		d.wantPendingOf("acme", tooMany*fanOut)
	})
}

func TestAdmission_partsExcess(t *testing.T) {
	t.Parallel()
	for excess, overflow := range map[int]int{maxPartsExcess - 1: 0, maxPartsExcess: 1} {
		g := newAdmission(Admission{MaxAccountBacklog: 100, MaxBacklog: DefaultMaxBacklog}, fakeBacklog{"me": 100 + excess})
		s := &proposal{events: []outbox.AcceptedEvent{{Event: event.Event{Account: "me"}, Targets: []outbox.Target{{ProfileID: "p"}}}}}
		err := g.spill(s, fakeShares{"me": {"p": 100 + excess}}, &parts{belowLimit: map[string]bool{"me": true}, stored: true}, true)
		if err != nil || s.overflow != overflow {
			t.Errorf("%d beyond the limit: %d deliveries overflow, %v", excess, s.overflow, err)
		}
	}
}

// The request will be repeated, so other accounts' events go on only if their ids keep them from arriving twice.
func TestPublishInParts_overItsShare(t *testing.T) {
	t.Run("without an id", func(t *testing.T) { publishBesideFilters(t, "", model.CodeLimit, 0) })
	t.Run("with one", func(t *testing.T) { publishBesideFilters(t, "s1", model.CodeUnknownOutcome, 1) })
}

func publishBesideFilters(t *testing.T, id string, code model.Code, pending int) {
	t.Helper()
	atDesk(t, func(d *desk) { d.opts.Processors = expr.NewProcessors(1, nil) }, func(d *desk) {
		d.filter("big", `payload.l.exists(i, i == 1)`, 1)
		d.subscribeIn("small", "s", "p")
		go func() {
			w := d.opts.Processors.Begin(d.t.Context(), "other", expr.ForPeople)
			w.Check(held(expr.MaxWait + time.Second))
			w.End()
		}()
		synctest.Wait()
		_, err := d.p.PublishInParts(d.t.Context(), []*event.Event{smsOf("small", id, `{}`), smsOf("big", "", `{"l":[`+strings.Repeat("0,", expr.FreeSteps)+`1]}`)})
		d.wantRefusal(err, code, `account "big"`, "/1/accountId")
		d.wantPendingOf("small", pending)
		d.wantCounted(outcomeRefused, 2-pending)
		time.Sleep(2 * time.Second) // virtual: the turn ends
	})
}

// The other account's event has no id, so only its one acceptance keeps it from being delivered twice.
func TestPublishInParts_costOfFilters(t *testing.T) {
	atDesk(t, nil, func(d *desk) {
		d.filter("big", `payload.s.replace("a", payload.s) == ""`, expr.MaxEventCost/expr.MaxFilterCost)
		d.filter("small", `payload.s == "a"`, 1)
		const n = MaxFilterCost/expr.MaxEventCost + 1
		es := slices.Repeat([]*event.Event{smsOf("big", "", `{"s":"`+strings.Repeat("a", 1000)+`"}`)}, n)
		if _, err := d.p.PublishInParts(d.t.Context(), append(es, smsOf("small", "", `{"s":"a"}`))); err != nil {
			d.t.Fatal(err)
		}
		d.wantOutbox(1, n)
		d.wantPendingOf("small", 1)
	})
}
