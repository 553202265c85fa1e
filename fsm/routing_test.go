package fsm

import (
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestSubscription_routingLimits(t *testing.T) {
	t.Parallel()
	s, h := seeded(t), head(epoch)
	mustDo(t, s, CreateSubscription{Header: h, Subscription: testSub("a", "x", "p")})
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
	for _, level := range []uint64{model.LevelFour, model.FeatureLevel} {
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
			if s = stored(w.ReplaceSubscription(t.Context(), actor, s)); (s.RoutesSince().Index == s.CreatedIndex) != (level == model.FeatureLevel) {
				t.Errorf("level %d, with a new name: %+v", level, s)
			}
		}
		s.Resources = []string{"Shop"}
		if s = stored(w.ReplaceSubscription(t.Context(), actor, s)); s.RoutesSince().Index != s.UpdatedIndex {
			t.Errorf("level %d, with a new resource: %+v", level, s)
		}
	}
}
