package publish

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// INV publish-unmatched-before-log-time: the clock is set back between the receipt and the count.
func TestPublish_unmatchedBeforeLogTime(t *testing.T) {
	var at []time.Time
	atDesk(t, func(d *desk) {
		d.opts.Unmatched = func(e *event.Event) { at = append(at, e.ReceivedAt) }
	}, func(d *desk) {
		es := []*event.Event{sms("CLICK", "1", `1`), sms("CLICK", "2", `1`), sms("CLICK", "3", `1`)}
		for _, e := range es {
			e.ReceivedAt = time.Now().Add(time.Minute)
		}
		d.must(es...)
		now := time.Now()
		if want := []time.Time{now, now.Add(1), now.Add(2)}; !slices.EqualFunc(at, want, time.Time.Equal) {
			d.t.Errorf("the events are at %v, want %v", at, want)
		}
	})
}

// The history gets the config index of every event.
func TestPublish_configIndex(t *testing.T) {
	var got []uint64
	atDesk(t, func(d *desk) {
		d.subscribe("s1", "p1")
		d.opts.Unmatched = func(e *event.Event) { got = append(got, e.ConfigIndex) }
	}, func(d *desk) {
		d.must(sms("CLICK", "1", `1`), sms("DELIVERY", "2", `1`))
		ds, _ := d.store.Event("acme", "2")
		if got = append(got, ds[0].Event.ConfigIndex); !slices.Equal(got, []uint64{1, 1}) {
			d.t.Errorf("the indexes are %v, want 1 twice", got)
		}
	})
}

// INV publish-unmatched-in-order.
func TestPublish_unmatchedInOrder(t *testing.T) {
	at := map[string]time.Time{}
	atDesk(t, func(d *desk) {
		d.subscribe("s1", "p1")
		d.opts.Unmatched = func(e *event.Event) { at[e.ID] = e.ReceivedAt }
	}, func(d *desk) {
		var es []*event.Event
		for i, name := range []string{"CLICK", "CLICK", "DELIVERY", "CLICK", "CLICK", "DELIVERY", "DELIVERY", "CLICK", "DELIVERY", "CLICK"} {
			es = append(es, sms(name, fmt.Sprint(20-i), `1`))
			es[i].ReceivedAt = time.Now().Add(-time.Millisecond)
		}
		d.must(es...)
		var last time.Time
		for _, e := range es {
			if ds, _ := d.store.Event(e.Account, e.ID); len(ds) > 0 {
				at[e.ID] = ds[0].AcceptedAt
			}
			if !at[e.ID].After(last) {
				d.t.Errorf("event %s is at %v, and the one before it at %v", e.ID, at[e.ID], last)
			}
			last = at[e.ID]
		}
	})
}
