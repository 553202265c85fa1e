package stats

import (
	"encoding/json"
	"reflect"
	"strconv"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// fetch brings to what it lacks of from, and returns how many slots that were.
func fetch(tb testing.TB, to, from *Recorder) (slots int) {
	tb.Helper()
	var all []Changes
	b, err := json.Marshal(from.Changes(to.Versions()))
	if err == nil {
		err = json.Unmarshal(b, &all)
	}
	if err != nil {
		tb.Fatal(err)
	}
	for _, ch := range all {
		to.Keep(ch)
		slots += len(ch.Slots)
	}
	return slots
}

func TestCopies_follow(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	o := Options{Now: func() time.Time { return now }}
	a, b := New(o), New(o)
	a.Attempt("acme", "p", "ok", time.Second)
	late := a.Changes(nil)[0]
	a.Attempt("acme", "p", "gone", time.Minute)
	a.Deliveries("acme", "p", event.StatusDead, 2)
	a.Accepted("acme", 3)
	if first, second := fetch(t, b, a), fetch(t, b, a); first != 2 || second != 0 {
		t.Errorf("fetched %d slots and then %d, want 2 and 0", first, second)
	}
	b.Keep(late)
	if got, want := b.Absent(nil)[0].Series("acme", "", Window), a.Series("acme", "", Window); !reflect.DeepEqual(got, want) {
		t.Errorf("the copy has %+v, want %+v", got, want)
	}
	b.Forget("acme", "p")
	if len(b.Latest("acme")) > 0 {
		t.Error("the copy has a profile that was forgotten")
	}
	now = now.Add(Window + time.Minute)
	if fetch(t, b, a) > 0 || len(b.Absent(nil)) > 0 {
		t.Error("a copy outlasts the window")
	}
}

func TestCopies_limits(t *testing.T) {
	t.Parallel()
	a, b := New(Options{}), New(Options{})
	for i := range MaxChanges + 1 {
		a.Accepted(strconv.Itoa(i), 1)
	}
	if first, second := fetch(t, b, a), fetch(t, b, a); first != MaxChanges || second != 1 {
		t.Errorf("fetched %d slots and then %d", first, second)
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

// A node of 0.2 counts only minutes, which longer windows and totals admit. INV stats-gaps-named.
func TestKeep_ofReleasedNode(t *testing.T) {
	t.Parallel()
	c := newClock()
	r, next, minute := c.recorder(), c.recorder(), byMinute.period(c.now)
	r.Keep(Changes{Run: "OLD", Version: 3, Slots: []Changed{{Account: "a", Profile: "p", Minute: minute, Version: 3, Figures: []uint32{6, 1001, 8, 2, 999, 1}}}})
	follow(t, next, r, &Position{})
	for _, r := range []*Recorder{r, next} {
		if n, l := attempts(r, "a", Window), r.Latest("a")[Webhook{"a", "p"}]; n != 2 || !l.Failure.Equal(byMinute.start(minute).Add(time.Second)) || r.Versions()["OLD"] != 3 {
			t.Errorf("%d attempts, %+v, %v", n, l, r.Versions())
		}
		end := byMinute.start(minute + 1)
		if !r.IncompleteBefore("a", Window).IsZero() || !r.IncompleteBefore("a", day).Equal(end) || !r.IncompleteBefore(event.AnyAccount, Window).Equal(end) || r.UsageIncompleteBefore(c.now).IsZero() {
			t.Errorf("a day is incomplete before %s", r.IncompleteBefore("a", day))
		}
	}
}

// Minutes that a node of 0.2 passes on do not keep the hours and days of their run from coming.
func TestKeep_passedOn(t *testing.T) {
	t.Parallel()
	c := newClock()
	a, b := c.recorder(), c.recorder()
	a.Attempt("a", "p", "ok", 0)
	fetch(t, b, a)
	follow(t, b, a, &Position{})
	if hour, month := attempts(b, "a", Window), attempts(b, "a", month); hour != 1 || month != 1 || !b.IncompleteBefore("a", day).IsZero() {
		t.Errorf("%d and %d attempts, want 1", hour, month)
	}
}
