package stats

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func TestRejected_bounded(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	r := New(Options{Now: func() time.Time { return now }})
	reject := func(account string, field int) {
		r.Rejected(event.Rejection{Account: account, Field: "/" + strconv.Itoa(field), Reason: "is wrong", Events: 2})
	}
	want := func(account string, kinds, other int) {
		t.Helper()
		all := r.Rejections()
		i := slices.IndexFunc(all, func(x event.Rejection) bool { return x.Account == account && x.Reason == otherFaults })
		if len(all) != kinds || r.refusals.kinds != kinds || (i >= 0) != (other > 0) || i >= 0 && all[i].Events != other {
			t.Fatalf("%d kinds, want %d with %d other events of %q", len(all), kinds, other, account)
		}
	}
	for i := range 2 * MaxAccountRejections {
		reject("noisy", i%MaxAccountRejections)
	}
	want("noisy", MaxAccountRejections, 0)
	reject("noisy", -1)
	reject("noisy", -2)
	want("noisy", MaxAccountRejections+1, 4)
	for i := range MaxRejections - MaxAccountRejections - 1 {
		reject(strconv.Itoa(i), 0)
	}
	want("", MaxRejections, 0)
	reject("late", 0)
	reject("later", 0)
	want("", MaxRejections+1, 4)

	r.Retain(func(account, _ string) bool { return account != "noisy" })
	want("", MaxRejections-MaxAccountRejections, 4)
	now = now.Add(event.HealthWindow)
	reject("0", 0)
	now = now.Add(time.Second)
	want("", 1, 0)
	if x := r.Rejections()[0]; x.Events != 4 || x.LastAt.Sub(x.Since) != event.HealthWindow {
		t.Errorf("what goes on is %+v", x)
	}
}

func TestRefusals_limits(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	r := New(Options{Now: func() time.Time { return now }})
	for i := range MaxRefused + 2 {
		r.Refused(strconv.Itoa(i), "limit", "too fast")
	}
	now = now.Add(event.HealthWindow)
	if n, others := len(r.Refusals()), r.refusals.of[""].Requests; n != MaxRefused+1 || others != 2 {
		t.Errorf("%d entries, %d requests of other accounts", n, others)
	}
	now = now.Add(time.Second)
	if len(r.Refusals()) > 0 {
		t.Error("refusals outlast their window")
	}
}
