package outbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

func TestSet_Drops(t *testing.T) {
	t.Parallel()
	set, ds := openSet(t, Options{}, 1)
	made := 0
	pend := func(n int, account, channel, profile string, subscriptions ...string) {
		c := &Accept{At: time.Unix(1, 0)}
		for range n {
			made++
			e := given(fmt.Sprint("e", made))
			e.Account, e.Channel = account, channel
			c.Events = append(c.Events, AcceptedEvent{Event: e, ForgetAt: time.Unix(9, 0), Targets: []Target{{DeliveryID: fmt.Sprint("d", made), ProfileID: profile, SubscriptionIDs: subscriptions}}})
		}
		ds[0].apply(c)
	}
	pend(dropsPage+1, "acme", "SMS", "p", "a")
	pend(2, "acme", "SMS", "p", "a", "b")
	pend(4, "acme", "RCS", "p", "a")
	pend(8, "acme", "SMS", "p", "gone", "b")
	pend(16, "acme", "SMS", "former", "b")
	pend(32, "other", "SMS", "p", "a")
	const inP = dropsPage + 15
	a := model.ObjectOutcome{Before: model.Subscription{Channel: "SMS", ID: "a", ProfileID: "p"}}
	b := model.ObjectOutcome{Before: model.Subscription{Channel: "SMS", ID: "b", ProfileID: "p", Meta: model.Meta{UpdatedIndex: 1}}}
	p := model.ObjectOutcome{Before: model.Profile{ID: "p"}}
	for _, tt := range []struct {
		name    string
		changes []model.ObjectOutcome
		looks   int
		want    []int
		all     bool
	}{
		{"what another subscription wants stays", []model.ObjectOutcome{a}, inP, []int{dropsPage + 1}, true},
		{"one more than is read", []model.ObjectOutcome{a}, inP - 1, []int{dropsPage + 1}, false},
		{"also with a former profile", []model.ObjectOutcome{b}, 1000, []int{24}, true},
		{"each once", []model.ObjectOutcome{a, b}, 1000, []int{dropsPage + 3, 24}, true},
		{"a profile is only counted", []model.ObjectOutcome{a, p}, 0, []int{0, inP}, true},
		{"an update", []model.ObjectOutcome{{Before: p.Before, After: p.Before}}, 0, []int{0}, true},
	} {
		alive := func(_, id string, _ uint64) bool { return id != "gone" }
		if got, all := set.Drops(t.Context(), Plan{Account: "acme", Changes: tt.changes, Alive: alive, MaxLooks: tt.looks}); !slices.Equal(got, tt.want) || all != tt.all {
			t.Errorf("%s: %v, %t", tt.name, got, all)
		}
	}
}

// A delivery counts only if no subscription of its profile matches it afterwards, also one that has outlived its own.
func TestSet_Drops_matching(t *testing.T) {
	t.Parallel()
	set, ds := openSet(t, Options{}, 1)
	e := given("e")
	ds[0].apply(&Accept{At: time.Unix(1, 0), Events: []AcceptedEvent{{
		Event: e, Targets: []Target{{DeliveryID: "d", ProfileID: "p", SubscriptionIDs: []string{"shop"}, Outranked: []string{"rest"}}},
	}}})
	for _, tc := range []struct {
		gone, deletes string
		after         bool
		want          int
	}{{"", "shop", false, 1}, {"", "shop", true, 0}, {"", "rest", false, 0}, {"shop", "rest", false, 1}, {"shop", "rest", true, 0}, {"shop", "other", false, 0}} {
		plan := Plan{
			Account: e.Account, MaxLooks: 1, Changes: []model.ObjectOutcome{{Before: model.Subscription{Channel: e.Channel, ID: tc.deletes, ProfileID: "p"}}},
			Alive:    func(_, id string, _ uint64) bool { return id != tc.gone },
			Matching: func(*Delivery) ([]string, bool) { return []string{"rest"}, tc.after },
		}
		if got, _ := set.Drops(t.Context(), plan); got[0] != tc.want {
			t.Errorf("%+v: %v", tc, got)
		}
	}
}
