package index

import (
	"fmt"
	"testing"

	"example.com/belfry/dispatch/event/sample"
	"example.com/belfry/fsm/model"
)

func withFilter(source string) func(*model.Subscription) {
	return func(s *model.Subscription) { s.Filter = source }
}

// INV index-explain-agrees, INV index-table-immutable.
func TestFilters(t *testing.T) {
	t.Parallel()
	subs := []model.Subscription{
		sub("true", "p", withFilter(`payload.n == 1`)), sub("fails", "p", withFilter(`payload.n > "a"`)),
		sub("false", "p", withFilter(`payload.n == 2`)), sub("missing", "q", withFilter(`payload.m != 1`)),
		sub("not asked", "q", withFilter(`payload.n > "a"`), func(s *model.Subscription) { s.Users = []string{"another"} }),
	}
	x, c := restored(subs...)
	e, before := smsDelivery(), x.Snapshot()
	e.Payload = []byte(`{"n":1}`)
	c.commit(x, c.put(sub("true", "p", withFilter(`payload.n == 3`))), c.put(sub("missing", "q")))
	if got := x.Snapshot().Match(nil, e); len(got) != 2 || got[0].Undecided == nil || fmt.Sprint(got[0].SubscriptionIDs, got[1]) != "[fails] {q [missing] [] <nil>}" {
		t.Errorf("matched %v", got)
	}

	var f Filters
	if got := fmt.Sprint(before.MatchWith(nil, e, &f)); got != "[{p [true] [] <nil>}]" || len(f.Failed) != 1 || f.Failed["fails"] == nil {
		t.Errorf("matched %s, failed %v", got, f.Failed)
	}
	for i, want := range []int{0, 1, 1, 1, 1} {
		if why := explain(&subs[i], e); len(why) != want {
			t.Errorf("%s: %q", subs[i].ID, why)
		}
	}
}

// INV index-failure-passes-nothing-on.
func TestFilters_failureInGroup(t *testing.T) {
	t.Parallel()
	grouped := func(s *model.Subscription) { s.GroupID = "g" }
	e := smsDelivery()
	e.Payload = []byte(`{"n":1}`)
	for profile, want := range map[string]string{"p": "rest", "q": "fails"} {
		x, _ := restored(sub("fails", "p", grouped, withFilter(`payload.n > "a"`)), sub("rest", profile, grouped))
		table := x.Snapshot()
		got := table.Match(nil, e)
		if len(got) != 1 || fmt.Sprint(got[0].SubscriptionIDs) != "["+want+"]" || (got[0].Undecided != nil) != (want == "fails") {
			t.Errorf("with a rival of %s: %v", profile, got)
		}
		if table.Gives("fails", e, &Filters{}) || table.Gives("rest", e, &Filters{}) != (want == "rest") {
			t.Errorf("with a rival of %s, a catch-up decides otherwise", profile)
		}
	}
}

// BenchmarkFilters matches a delivery report with n subscriptions, of which one wants it.
// They differ in their resource, in their filter, or in both.
func BenchmarkFilters(b *testing.B) {
	for _, by := range []string{"resource", "both", "filter"} {
		for _, n := range []int{1, 100, 10_000} {
			b.Run(fmt.Sprintf("by=%s/n=%d", by, n), func(b *testing.B) {
				subs := make([]model.Subscription, n)
				for i := range subs {
					subs[i] = sub(fmt.Sprint(i), "p")
					if by != "filter" {
						subs[i].Resources = []string{fmt.Sprint(i)}
					}
					if by != "resource" {
						subs[i].Filter = fmt.Sprintf(`payload.status.groupName != "REJECTED" && payload.price.pricePerMessage >= %d.0`, i)
					}
				}
				x, _ := restored(subs...)
				e := smsDelivery()
				e.Resource, e.Payload = "0", sample.Payload(e.Channel, e.Name)
				found := x.Snapshot().Match(nil, e) // compiles them
				for b.Loop() {
					found = x.Snapshot().Match(found[:0], e)
				}
				if len(found) != 1 || len(found[0].SubscriptionIDs) != 1 {
					b.Fatalf("matched %v", found)
				}
			})
		}
	}
}

// The filter of a loser does not run, so a post needs no turn on the processors for it.
func TestFiltered_loser(t *testing.T) {
	t.Parallel()
	grouped := func(s *model.Subscription) { s.GroupID = "g" }
	e := smsDelivery()
	e.Resource = "Shop"
	x, _ := restored(sub("winner", "p", grouped, func(s *model.Subscription) { s.Resources = []string{"Shop"} }), sub("loser", "p", grouped, withFilter("true")))
	compare(t, x.Snapshot(), e, []Target{{"p", []string{"winner"}, []string{"g"}, nil}})
	if x.Snapshot().Filtered(e) {
		t.Error("a filter is evaluated")
	}
}
