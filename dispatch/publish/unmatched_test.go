package publish

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV publish-receipt-after-commit: the id of an event without deliveries is remembered like any other, also
// during an upgrade.
func TestPublish_unmatched(t *testing.T) {
	t.Parallel()
	for level := model.MinLevel; level <= model.FeatureLevel; level++ {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			l := &recorder{}
			var kept []string
			atDesk(t, func(d *desk) {
				d.beginAt(level)
				recorded(l)(d)
				d.opts.Unmatched = func(e *event.Event) { kept = append(kept, e.ID) }
			}, func(d *desk) {
				lonely, silent, unanswered := sms("SEEN", "lonely", `1`), sms("DELIVERY", "silent", `1`), sms("SEEN", "unanswered", `1`)
				silent.Webhook = &event.Webhook{Notify: new(false)}
				d.wantReceipts("ACCEPTED/0 DUPLICATE/0 ACCEPTED/0", lonely, lonely, silent)
				d.wantReceipts("DUPLICATE/0 DUPLICATE/0", lonely, silent)
				if got := d.leniently(sms("DELIVERY", "lonely", `2`)); got != "DUPLICATE/0!" {
					t.Errorf("another event with the id: %s", got)
				}
				d.group.Set(noAnswer)
				_, err := d.publish(unanswered)
				d.wantError(err, model.CodeUnknownOutcome)
				d.group.Set(nil)
				d.wantReceipts("DUPLICATE/0", unanswered)
				d.wantRecorded(l, "3 accepted, 0 dead, 0 records", 3)
				if !slices.Equal(kept, []string{"lonely", "silent", "unanswered"}) {
					t.Errorf("the history got %v", kept)
				}
			})
		})
	}
}

// A repeat is a duplicate, whatever has become of the subscriptions.
func TestPublish_repeatAfterAChange(t *testing.T) {
	atDesk(t, nil, func(d *desk) {
		early, late := sms("DELIVERY", "early", `1`), sms("DELIVERY", "late", `1`)
		d.wantReceipts("ACCEPTED/0", early)
		d.subscribe("s1", "p1")
		d.wantReceipts("DUPLICATE/0 ACCEPTED/1", early, late)
		delete(d.config.byID, "s1")
		d.index.Restored(d.config)
		d.wantReceipts("DUPLICATE/0 DUPLICATE/1", early, late)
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

// INV outbox-accepted-at-rises: events with and without deliveries are dated in the order of their request.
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
