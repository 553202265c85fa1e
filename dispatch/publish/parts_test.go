package publish

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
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
	atDesk(t, func(d *desk) { d.fanOut(); d.opts.Admission.MaxAccountBacklog = 100 }, func(d *desk) {
		d.raise(model.LevelFour)
		_, err := d.p.PublishInParts(d.t.Context(), numbered(tooMany))
		d.wantError(err, model.CodeUnknownOutcome)
		d.wantCounted(outcomeAccepted, tooMany/2)
		d.wantCounted(outcomeRefused, tooMany-tooMany/2)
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
		d.wantPendingOf("big", n)
		d.wantPendingOf("small", 1)
	})
}
