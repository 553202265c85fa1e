package index

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// rivalry commits SMS subscriptions, oldest first, each with a profile of its id.
func rivalry(mode model.Routing, subs ...model.Subscription) (*config, *Index) {
	c, x := newConfig(), New()
	c.routing["a"] = mode
	for i, s := range subs {
		s.Account, s.Channel, s.ProfileID, s.CreatedIndex = "a", "SMS", s.ID, uint64(i)
		c.commit(x, c.put(s))
	}
	return c, x
}

func inbound(text string) *event.Event {
	return &event.Event{
		Account: "a", Channel: "SMS", Name: routing.InboundMessage, Payload: []byte(`{"text":"` + text + `"}`),
		ApplicationID: "x", EntityID: "x", CallsConfigurationID: "x", Resource: "x", User: "x",
	}
}

func receivers(targets []Target) string {
	var ids []string
	for _, t := range targets {
		ids = append(ids, t.SubscriptionIDs...)
	}
	return strings.Join(ids, " ")
}

// Each subscription beats an older one that has all lesser conditions.
func TestGroups_ranking(t *testing.T) {
	t.Parallel()
	lesser := model.Subscription{ID: "lesser", Criteria: []model.Criterion{{}}}
	for _, step := range []struct {
		why string
		add func(s *model.Subscription)
	}{
		{"it names the event", func(s *model.Subscription) { s.Events = []model.EventRef{{Event: routing.InboundMessage}} }},
		{"it matches by a filter", func(s *model.Subscription) { s.Filter = "true" }},
		{"it matches by user", func(s *model.Subscription) { s.Users = []string{"x"} }},
		{"it matches by application", func(s *model.Subscription) { s.Criteria[0].ApplicationID = "x" }},
		{"it matches by entity", func(s *model.Subscription) { s.Criteria[0].EntityID = "x" }},
		{"it matches by calls configuration", func(s *model.Subscription) { s.Criteria[0].CallsConfigurationID = "x" }},
		{"it matches by resource", func(s *model.Subscription) { s.Resources = []string{"x"} }},
		{"it matches by keyword", func(s *model.Subscription) { s.Keywords = []string{"HELP"} }},
	} {
		one := model.Subscription{ID: "one", Criteria: []model.Criterion{{}}}
		step.add(&one)
		twin := one
		twin.ID = "a-twin"
		_, x := rivalry(model.RoutingBest, lesser, one, twin, model.Subscription{ID: "audit", GroupID: "g"})
		got, lost := x.Snapshot().Preview(inbound("help!"), &Filters{})
		if receivers(got) != "audit one" || lost["lesser"] != (Loss{"one", step.why}) || lost["a-twin"] != (Loss{"one", "it matches equally well and is older"}) {
			t.Errorf("%s: receivers %q, lost %v", step.why, receivers(got), lost)
		}
		step.add(&lesser)
	}
}

// INV index-winner-keeps.
func TestGroups_haltedWinner(t *testing.T) {
	t.Parallel()
	c, x := rivalry(model.RoutingBest, model.Subscription{ID: "first"}, model.Subscription{ID: "second"})
	for _, tc := range []struct {
		p    model.Profile
		want string
	}{
		{model.Profile{Paused: true}, "first"},
		{model.Profile{Disabled: true, DisabledReason: model.ReasonGone}, "first"},
		{model.Profile{Disabled: true}, "second"},
	} {
		tc.p.Account, tc.p.ID = "a", "first"
		c.commit(x, c.putProfile(tc.p))
		if got := receivers(x.Snapshot().Match(nil, inbound(""))); got != tc.want || !x.Snapshot().Gives("first", inbound(""), &Filters{}) {
			t.Errorf("%+v: %q, want %q", tc.p, got, tc.want)
		}
	}
}

func TestGroups_payloadIsReadOnlyIfItDecides(t *testing.T) {
	t.Parallel()
	_, x := rivalry(model.RoutingBest, model.Subscription{ID: "all"}, model.Subscription{ID: "filtered", Filter: "false"},
		model.Subscription{ID: "help", Keywords: []string{"HELP"}}, model.Subscription{ID: "audit", GroupID: "g"})
	table, report := x.Snapshot(), &event.Event{Account: "a", Channel: "SMS", Name: "DELIVERY"}
	if table.Filtered(inbound("help")) || !table.Filtered(inbound("other")) {
		t.Error("a filter must run exactly when no better match wins")
	}
	if !table.ReadsPayload("all", report) || table.ReadsPayload("audit", report) || !table.ReadsPayload("help", inbound("")) {
		t.Error("a catch-up needs the payload for keywords and for the filters of its group")
	}
}

// INV index-one-decision. What the console and the importer predict from the configuration holds too.
//
//test:long
func TestGroups_allAgree(t *testing.T) {
	t.Parallel()
	losses, shadowed := 0, 0
	for seed := range uint64(30) {
		r, c, x := random(seed), newConfig(), New()
		mode, channel := []model.Routing{model.RoutingAll, model.RoutingBest}[r.n(2)], r.channel()
		c.routing["a"] = mode
		subs := make([]model.Subscription, 40)
		for i := range subs {
			s := r.subscription()
			s.Account, s.Channel, s.ID, s.CreatedIndex = "a", channel, strconv.Itoa(i), uint64(i)
			s.Events = slices.DeleteFunc(s.Events, func(e model.EventRef) bool { return channel == "SMS" && strings.HasSuffix(e.Event, "*") })
			subs[i] = s
			c.commit(x, c.put(s))
		}
		beats, never := map[[2]string]bool{}, map[string]bool{}
		for o := range routing.Overlaps(subs, mode) {
			beats[[2]string{o.Winner.ID, o.Loser.ID}] = true
		}
		for i, s := range subs {
			if never[s.ID] = routing.Shadowing(subs, i, mode, eventNames()) != nil; never[s.ID] {
				shadowed++
			}
		}
		for range 100 {
			e := r.event()
			e.Account, e.Channel = "a", channel
			want := c.scan(e)
			compare(t, x.Snapshot(), e, want)
			got, lost := x.Snapshot().Preview(e, &Filters{})
			for _, s := range subs {
				gets := slices.Contains(strings.Fields(receivers(want)), s.ID)
				loss, loses := lost[s.ID]
				if receivers(got) != receivers(want) || x.Snapshot().Gives(s.ID, e, &Filters{}) != gets || gets && (loses || never[s.ID]) ||
					loses && !beats[[2]string{loss.Winner, s.ID}] || !gets && !loses && len(explain(&s, e)) == 0 {
					t.Fatalf("seed %d: gets %t, never %t, loss %v\n%+v\n%+v", seed, gets, never[s.ID], loss, s, e)
				}
			}
			losses += len(lost)
		}
	}
	if losses < 500 || shadowed < 5 {
		t.Errorf("only %d losses and %d subscriptions that never win", losses, shadowed)
	}
}

// The exact spelling outweighs age and all lesser conditions, but no greater one.
func TestGroups_spelling(t *testing.T) {
	t.Parallel()
	type sub = model.Subscription
	bare, plus, stop := []string{phone}, []string{"+" + phone}, []string{"STOP"}
	calls := []model.Criterion{{CallsConfigurationID: "x"}}
	for _, c := range []struct {
		resource      string
		loser, winner sub
		why           string
	}{
		{phone, sub{Criteria: calls}, sub{Resources: plus}, "it matches by resource"},
		{"+" + phone, sub{}, sub{Resources: bare}, "it matches by resource"},
		{phone, sub{Resources: plus, Criteria: calls}, sub{Resources: bare}, "it has the number's exact spelling"},
		{"+" + phone, sub{Resources: bare}, sub{Resources: slices.Concat(bare, plus)}, "it has the number's exact spelling"},
		{phone, sub{Resources: bare}, sub{Resources: plus, Keywords: stop}, "it matches by keyword"},
		{phone, sub{Resources: bare, Keywords: stop}, sub{Keywords: []string{"STOP.ALL"}}, "it has the exact keyword"},
	} {
		c.loser.ID, c.winner.ID = "loser", "winner"
		_, x := rivalry(model.RoutingBest, c.loser, c.winner)
		e := inbound("Stop.all")
		e.Resource = c.resource
		if got, lost := x.Snapshot().Preview(e, &Filters{}); receivers(got) != "winner" || lost["loser"].Why != c.why {
			t.Errorf("%+v: receivers %q, lost %v", c, receivers(got), lost)
		}
	}
}
