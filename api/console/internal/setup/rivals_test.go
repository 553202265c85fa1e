package setup

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// saved are the subscriptions of a channel, newest first.
type saved []client.Subscription

func (s saved) Subscriptions(_ context.Context, _ string, _ client.Filter, r client.Read) (p client.Page[client.Subscription], _ error) {
	p.Results, p.Paging.TotalPages = s[r.Page*r.Size:min(len(s), (r.Page+1)*r.Size)], (len(s)+r.Size-1)/r.Size
	return p, nil
}

func (s saved) with(t *testing.T, mode model.Routing, draft client.Subscription) rivals {
	t.Helper()
	g, err := rivalsOf(t.Context(), s, mode, client.ChannelSubscription{Channel: "SMS", Subscription: draft}, draft.SubscriptionID != "")
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestRivals(t *testing.T) {
	t.Parallel()
	subs := saved{{SubscriptionID: "audit", SubscriptionGroupID: "g"}, {SubscriptionID: "spare"}, {SubscriptionID: "all"}}
	now := client.MatchReport{
		Matched:   []event.MatchedSubscription{{SubscriptionID: "all"}, {SubscriptionID: "audit"}},
		Unmatched: []event.UnmatchedSubscription{{SubscriptionID: "spare", LostTo: "all"}},
	}
	for _, c := range []struct {
		mode                        model.Routing
		draft                       client.Subscription
		warning, losesTo, takesFrom string
		others                      int
	}{
		{model.RoutingAll, client.Subscription{}, "", "", "", 2},
		{model.RoutingAll, client.Subscription{SubscriptionGroupID: "g"}, `never win in the group "g"`, "audit", "", 1},
		{model.RoutingBest, client.Subscription{}, "It loses to all: that one matches equally well and is older.", "all", "", 1},
		{model.RoutingBest, client.Subscription{SubscriptionID: "all"}, "", "", "", 1},
		{model.RoutingBest, client.Subscription{SubscriptionID: "spare", SubscriptionGroupID: "g"}, "", "", "audit", 1},
		{model.RoutingBest, client.Subscription{Keywords: []string{"help", "STOP ALL"}}, `"STOP ALL" can never match`, "", "all", 1},
	} {
		g := subs.with(t, c.mode, c.draft)
		if got := strings.Join(g.Warnings([]string{"INBOUND_MESSAGE"}), " "); !strings.Contains(got, c.warning) || c.warning == "" && got != "" {
			t.Errorf("%+v: warns %q", c, got)
		}
		o := g.Outcome(client.Event{Event: "INBOUND_MESSAGE", Payload: map[string]string{"text": "Help"}}, now)
		if o.LosesTo != c.losesTo || o.TakesFrom != c.takesFrom || len(o.Others) != c.others {
			t.Errorf("%+v: %+v", c, o)
		}
	}
}

func TestRivalsOf_limit(t *testing.T) {
	t.Parallel()
	var subs saved
	for i := range advice.MaxPages*model.MaxPageSize + 1 {
		subs = append(subs, client.Subscription{SubscriptionID: strconv.Itoa(i)})
	}
	g := subs.with(t, model.RoutingBest, client.Subscription{})
	if g.find(subs[len(subs)-2].SubscriptionID) < 0 || g.find(subs[len(subs)-1].SubscriptionID) >= 0 {
		t.Errorf("%d subscriptions were read", len(g.subs)-1)
	}
	if got := subs.with(t, model.RoutingBest, subs[len(subs)-1]).Warnings([]string{"DELIVERY"}); got != nil {
		t.Errorf("the oldest is said to lose: %q", got)
	}
}

func TestRivals_shortWordAndOtherSpelling(t *testing.T) {
	t.Parallel()
	draft := client.Subscription{Keywords: []string{"STOP"}, Resources: []string{"+441632960100"}}
	g := saved{{SubscriptionID: "all"}}.with(t, model.RoutingBest, draft)
	e := client.Event{Event: "INBOUND_MESSAGE", Resource: "441632960100", Payload: map[string]string{"text": "Stop,thanks"}}
	if o := g.Outcome(e, client.MatchReport{Matched: []event.MatchedSubscription{{SubscriptionID: "all"}}}); o.TakesFrom != "all" {
		t.Errorf("the draft does not take the message: %+v", o)
	}
}
