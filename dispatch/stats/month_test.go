package stats

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
)

func TestRecorder_longWindows(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		window, step time.Duration
		points       int
	}{{Window, time.Minute, 61}, {Window + 1, time.Hour, 2}, {day, time.Hour, 25}, {day + 1, day, 2}, {month, day, 31}} {
		c := newClock()
		r, first := c.recorder(), c.now.Truncate(tt.step)
		r.Accepted("a", 3)
		r.Attempt("a", "p", "ok", 100*time.Millisecond)
		r.Deliveries("a", "p", event.StatusDelivered, 2)
		c.now = first.Add(tt.window + tt.step - time.Second)
		want := event.SeriesPoint{At: first, Accepted: 3, Attempts: 1, Delivered: 2, LatencyMs: &event.Quantile{P50: 104.5, P90: 104.5, P99: 104.5}}
		for _, account := range []string{"a", event.AnyAccount} {
			m := r.Series(account, "", tt.window)
			s := m.Series(c.now.Add(-tt.window), c.now)
			if diff := cmp.Diff(want, s.Points[0]); diff != "" || len(s.Points) != tt.points || s.StepSeconds != int(tt.step.Seconds()) {
				t.Errorf("%s of %s: %d points of %d s: %s", tt.window, account, len(s.Points), s.StepSeconds, diff)
			}
		}
		last := attempts(r, "a", tt.window)
		c.pass(time.Second)
		if last != 1 || attempts(r, "a", tt.window) != 0 {
			t.Errorf("%s: %d attempts at its limit, %d beyond", tt.window, last, attempts(r, "a", tt.window))
		}
	}
}

func TestRecorder_usage(t *testing.T) {
	t.Parallel()
	c := newClock()
	r, first := c.recorder(), c.now.Truncate(day)
	empty := r.t.bytes
	countOldUsage(r, "b", atAccepted, 1)
	countOldUsage(r, "a", atAccepted, 2)
	r.Attempt("a", "p", "gone", 0)
	r.Forget("a", "p")
	c.now = first.Add(day)
	r.Attempt("a", "", "ok", 0)
	countOldUsage(r, "a", atDelivered, 4)
	want := []event.UsageDay{
		{Day: first, Account: "a", Accepted: 2, Attempts: 1, Failed: 1}, {Day: first.Add(day), Account: "a", Attempts: 1, Delivered: 4}, {Day: first, Account: "b", Accepted: 1},
	}
	c.now = first.Add(event.UsageDays * day)
	if diff := cmp.Diff(want, slices.Collect(r.Usage(event.AnyAccount, first, c.now))) + cmp.Diff(want[:1], slices.Collect(r.Usage("a", first, first))); diff != "" {
		t.Error(diff)
	}
	c.pass(day)
	if diff := cmp.Diff(want[1:2], slices.Collect(r.Usage(event.AnyAccount, first, c.now))); diff != "" {
		t.Error(diff)
	}
	r.Forget("a", "")
	c.pass(day)
	r.t.fold()
	if r.t.bytes != empty {
		t.Errorf("%d bytes are left, want %d", r.t.bytes, empty)
	}
}

func TestRecorder_Platform(t *testing.T) {
	t.Parallel()
	c := newClock()
	r := New(Options{Now: c.Now, FailingSince: func(_, id string) time.Time { return map[string]time.Time{"q": c.now}[id] }})
	r.Accepted("a", 5)
	r.Attempt("a", "p", "ok", 0)
	r.Attempt("a", "q", "auth", 0)
	r.Attempt("b", "deleted", "ok", 0)
	r.Forget("b", "deleted")
	for _, window := range []time.Duration{Window, day, month} {
		st := r.Platform(window)
		a := st.Accounts[slices.IndexFunc(st.Accounts, func(a event.AccountStats) bool { return a.Account == "a" })]
		if st.Total.Attempts != 3 || st.Total.LatencyMs == nil || a.Accepted != 5 || a.Total.Attempts != 2 || !a.Total.FailingSince.Equal(c.now) {
			t.Errorf("%s: %+v", window, st)
		}
	}
}

func TestRecorder_activityNeverExpires(t *testing.T) {
	t.Parallel()
	c := newClock()
	r, began := c.recorder(), c.now
	r.Confirmed("a", "p")
	c.pass(time.Second)
	r.Attempt("a", "p", "temporary", 0)
	c.pass(3 * month)
	fresh := c.recorder()
	follow(t, fresh, r, &Position{})
	if got := fresh.Activity("a", nil); len(got) != 1 || !got[0].DeliveredAt.Equal(began) || !got[0].FailedAt.Equal(began.Add(time.Second)) {
		t.Errorf("on a new node, months later: %+v", got)
	}
}

func TestRecorder_clockGoesBack(t *testing.T) {
	t.Parallel()
	c := newClock()
	r, other := c.recorder(), c.recorder()
	r.Attempt("a", "mended", "temporary", 0)
	r.Confirmed("a", "broken")
	follow(t, other, r, &Position{})
	c.pass(-month)
	r.Confirmed("a", "mended")
	r.Attempt("a", "broken", "temporary", 0)
	follow(t, r, other, &Position{})
	got := r.Activity("a", []string{"mended", "broken"})
	if len(got) != 2 || !got[0].FailedAt.IsZero() || !got[0].DeliveredAt.Equal(c.now) || !got[1].DeliveredAt.IsZero() || !got[1].FailedAt.Equal(c.now) {
		t.Errorf("at %s: %+v", c.now, got)
	}
}
