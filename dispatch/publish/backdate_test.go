package publish

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// INV publish-backdated-not-erased. All other events follow a clock that has gone back, in the order of their request.
func TestPublish_backdated(t *testing.T) {
	dates := map[string]time.Time{}
	atDesk(t, func(d *desk) {
		d.subscribe("s1", "p1")
		d.opts.Unmatched = func(e *event.Event) { dates[e.ID] = e.ReceivedAt }
	}, func(d *desk) {
		now, logged := time.Now(), time.Now().Add(time.Hour)
		if _, _, err := d.group.Propose(t.Context(), outbox.Encode(&outbox.Inherit{LogTime: logged})); err != nil {
			d.t.Fatal(err)
		}
		erased := func(e *event.Event) bool { return strings.HasPrefix(e.ID, "erased") }
		ended := func(e *event.Event) bool { return strings.HasPrefix(e.ID, "erased-earlier") }
		d.p.opts.Groups.Hide(func(e *event.Event, at time.Time) (bool, error) {
			return erased(e) && !ended(e) && at.Before(logged), nil
		})
		d.p.opts.Censors = func(e *event.Event, at time.Time) bool { return ended(e) && at.Before(logged) }
		es := []*event.Event{
			sms("CLICK", "a", "1"), sms("DELIVERY", "b", "1"), sms("DELIVERY", "c", "1"), sms("CLICK", "d", "1"),
			sms("CLICK", "erased-1", "1"), sms("DELIVERY", "erased-2", "1"), sms("DELIVERY", "e", "1"),
			sms("DELIVERY", "erased-earlier-1", "1"), sms("CLICK", "erased-earlier-2", "1"),
		}
		for _, e := range es {
			e.ReceivedAt = now
		}
		d.must(es...)
		for i, e := range es {
			if ds, _ := d.store.Event(e.Account, e.ID); len(ds) > 0 {
				dates[e.ID] = ds[0].AcceptedAt
			}
			if at := dates[e.ID]; erased(e) && at.Before(logged) || !erased(e) && at.Sub(now) != time.Duration(i) {
				d.t.Errorf("event %s is dated %s ahead", e.ID, at.Sub(now))
			}
		}
	})
}
