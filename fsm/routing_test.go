package fsm

import (
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// A node of release 0.3 stops at a field that it does not know, so none may reach the log.
func TestWriter_routingNeedsLevelFour(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	ctx, by, h := t.Context(), model.Actor{Name: model.SystemActor}, head(epoch)
	old := testSub("default", "old", "p")
	mustDo(t, l.s, SetFeatureLevel{h, model.LevelThree}, CreateSubscription{h, old, new(newProfile(testProfile("default", "p"), nil))})
	grouped, worded, defaults := testSub("default", "new", "p"), old, model.ProfileDefaults{Routing: model.RoutingBest}
	grouped.GroupID, worded.Keywords = "g", []string{"HELP"}
	errOf := func(_ any, err error) error { return err }
	together := func(c model.ObjectChange) error {
		return errOf(w.Together(ctx, by, []model.ObjectChange{c}, nil, false))
	}
	before := l.s.AppliedIndex()
	for i, err := range []error{
		errOf(w.CreateSubscription(ctx, by, model.SubscriptionDraft{Subscription: grouped})),
		errOf(w.ReplaceSubscription(ctx, by, worded)),
		errOf(w.CreateAccount(ctx, by, model.Account{ID: "new", Routing: model.RoutingBest})),
		errOf(w.UpdateAccount(ctx, by, "default", model.AccountPatch{Routing: model.Some(model.RoutingBest)})),
		Defaults{w}.Set(ctx, by, defaults),
		together(model.ObjectChange{Defaults: &defaults}),
		together(model.ObjectChange{Subscription: &grouped}),
		together(model.ObjectChange{Account: "default", Channel: old.Channel, ID: old.ID, Seen: before, Subscription: &worded}),
	} {
		if model.CodeOf(err) != model.CodeConflict || l.s.AppliedIndex() != before {
			t.Errorf("change %d: %v, and %d entries were proposed", i, err, l.s.AppliedIndex()-before)
		}
	}
	if a, err := w.CreateAccount(ctx, by, model.Account{ID: "new", Routing: model.RoutingAll}); err != nil || a.Routing != "" {
		t.Errorf("ALL needs no upgrade: %q, %v", a.Routing, err)
	}
}

func TestSubscription_routingLimits(t *testing.T) {
	t.Parallel()
	s, h := seeded(t), head(epoch)
	mustDo(t, s, SetFeatureLevel{h, model.LevelFour}, CreateSubscription{Header: h, Subscription: testSub("a", "x", "p")})
	for field, set := range map[string]func(s *model.Subscription, over int){
		"subscriptionGroupId": func(s *model.Subscription, over int) { s.GroupID = strings.Repeat("ž", 255+over) },
		"keywords":            func(s *model.Subscription, over int) { s.Keywords = slices.Repeat([]string{""}, 255+over) },
		"keywords[0]":         func(s *model.Subscription, over int) { s.Keywords = []string{strings.Repeat("ž", 50+over)} },
	} {
		sub := testSub("a", "x", "p")
		set(&sub, 0)
		mustDo(t, s, ReplaceSubscription{h, sub})
		set(&sub, 1)
		if got := show(do(t, s, ReplaceSubscription{h, sub})); !strings.HasPrefix(got, "invalid "+field+":") {
			t.Errorf("%s above its limit: %s", field, got)
		}
	}
}

func TestSubscription_routesSince(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{model.LevelFour, model.LevelFive} {
		w, _ := switchWriter(t, level)
		s := model.Subscription{Account: "default", Channel: "SMS", ID: "s", ProfileID: "p"}
		stored := func(_ model.Refs, err error) model.Subscription {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			got, _ := w.o.Store.Subscription(s.Account, s.Channel, s.ID)
			return got
		}
		s = stored(w.CreateSubscription(t.Context(), actor, model.SubscriptionDraft{Subscription: s}))
		for _, s.Name = range []string{"renamed", "again"} {
			if s = stored(w.ReplaceSubscription(t.Context(), actor, s)); (s.RoutesSince().Index == s.CreatedIndex) != (level == model.LevelFive) {
				t.Errorf("level %d, with a new name: %+v", level, s)
			}
		}
		s.Resources = []string{"Shop"}
		if s = stored(w.ReplaceSubscription(t.Context(), actor, s)); s.RoutesSince().Index != s.UpdatedIndex {
			t.Errorf("level %d, with a new resource: %+v", level, s)
		}
	}
}
