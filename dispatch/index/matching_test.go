package index

import (
	"slices"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestMatching(t *testing.T) {
	t.Parallel()
	grouped := func(s *model.Subscription) { s.GroupID = "g" }
	resource := func(r string) func(*model.Subscription) {
		return func(s *model.Subscription) { s.Resources = []string{r} }
	}
	x, c := restored(sub("winner", "q", grouped, resource("Shop")), sub("loser", "p", grouped), sub("elsewhere", "p", resource("Bank")),
		sub("passes", "p", withFilter("true")), sub("rejects", "p", withFilter("false")), sub("fails", "p", withFilter("payload.none > 1")))
	e := smsDelivery()
	e.Resource, e.Payload = "Shop", []byte(`{}`)
	for _, disabled := range []bool{false, true} {
		c.profiles[profileKey{"acme", "p"}] = model.Profile{Account: "acme", ID: "p", Disabled: disabled}
		x.Restored(c)
		if got := x.Snapshot().Matching("p", e, &Filters{}); !slices.Equal(got, []string{"loser", "passes"}) {
			t.Errorf("disabled %t: %q", disabled, got)
		}
	}
	if got := x.Snapshot().Matching("p", e, nil); !slices.Equal(got, []string{"fails", "loser", "passes", "rejects"}) || x.Wants("none", e, nil) {
		t.Errorf("without filters: %q", got)
	}
}

func TestWants_keywords(t *testing.T) {
	t.Parallel()
	x, _ := restored(sub("s", "p", func(s *model.Subscription) { s.Events, s.Keywords = nil, []string{"STOP"} }))
	for payload, want := range map[string]bool{`{"text":"stop it"}`: true, `{"text":"go on"}`: false} {
		e := &event.Event{Account: "acme", Channel: "SMS", Name: "INBOUND_MESSAGE", Payload: []byte(payload)}
		if got := x.Wants("p", e, &Filters{}); got != want || !x.Wants("p", e, nil) {
			t.Errorf("%s: %t", payload, got)
		}
	}
}

func TestPlanned(t *testing.T) {
	t.Parallel()
	old, other := sub("old", "p"), sub("other", "p")
	x, _ := restored(old, other)
	for name, tc := range map[string]struct {
		changes []model.ObjectOutcome
		want    bool
	}{
		"another stays":     {[]model.ObjectOutcome{{Before: old}}, true},
		"all are deleted":   {[]model.ObjectOutcome{{Before: old}, {Before: other}}, false},
		"renamed":           {[]model.ObjectOutcome{{Before: old}, {Before: other}, {After: sub("new", "p")}}, true},
		"the other moves":   {[]model.ObjectOutcome{{Before: old}, {Before: other, After: sub("other", "q")}}, false},
		"the other filters": {[]model.ObjectOutcome{{Before: old}, {Before: other, After: sub("other", "p", withFilter("false"))}}, false},
	} {
		before, after := x.Snapshot().Planned(tc.changes).Matching("p", smsDelivery(), &Filters{})
		if !slices.Equal(before, []string{"old", "other"}) || after != tc.want {
			t.Errorf("%s: %q, %t", name, before, after)
		}
	}
}
