package stats

import (
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// What the outbox has billed is in the figures, and not in the usage a second time.
func TestBilled(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	r := New(Options{Now: func() time.Time { return now }})
	countOldUsage(r, "acme", atAccepted, 1)
	r.Deliveries("acme", "p", event.StatusRetrying, 1)
	r.Attempt("acme", "p", "temporary", time.Second)
	r.Accepted("acme", 10)
	for _, status := range []event.Status{event.StatusDelivered, event.StatusDead, event.StatusDropped} {
		r.Deliveries("acme", "p", status, 10)
	}
	want := event.UsageDay{Day: now.Truncate(day), Account: "acme", Accepted: 1, Attempts: 1, Failed: 1, Retried: 1}
	if got := slices.Collect(r.Usage("acme", now, now)); len(got) != 1 || got[0] != want {
		t.Errorf("the usage is %+v", got)
	}
	for _, account := range []string{"acme", event.AnyAccount} {
		series := r.Series(account, "", event.MaxStatsWindow)
		if m := series.minute(byMinute.period(want.Day)); m.Accepted != 11 || m.Delivered != 10 || m.Dead != 10 || m.Dropped != 10 {
			t.Errorf("the day of %s is %+v", account, m)
		}
	}
	if a := r.Activity("acme", nil); a[0].FailedAt.IsZero() || !a[0].DeliveredAt.Before(a[0].FailedAt) {
		t.Error("an end that is counted late has hidden a failure")
	}
	r.Confirmed("acme", "p")
	if a := r.Activity("acme", nil); !a[0].DeliveredAt.Equal(now) {
		t.Errorf("after a confirmation: %+v", a)
	}
}
