package setup

import (
	"context"
	"encoding/json"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// rivalsAPI is the part of client.Client that rivalsOf reads.
type rivalsAPI interface {
	Subscriptions(ctx context.Context, channel string, f client.Filter, r client.Read) (client.Page[client.Subscription], error)
}

// rivals is a saved or draft subscription with the others of its group, which compete with it for events.
type rivals struct {
	mode model.Routing
	subs []model.Subscription // oldest first
	own  int
}

// rivalsOf reads the group of s, which is new or replaces the saved subscription of its ID. It makes no
// request if s does not compete.
func rivalsOf(ctx context.Context, api rivalsAPI, mode model.Routing, s client.ChannelSubscription, saved bool) (rivals, error) {
	g, own := rivals{mode: mode}, s.Model()
	_, more := routing.Group(&own, mode)
	for page := 0; more && page < advice.MaxPages; page++ {
		got, err := api.Subscriptions(ctx, s.Channel, client.Filter{}, client.Read{Page: page, Size: model.MaxPageSize, Stale: true})
		if err != nil {
			return g, err
		}
		for _, other := range got.Results {
			if other.SubscriptionID == own.ID {
				g.subs = append(g.subs, own)
			} else if other.SubscriptionGroupID == own.GroupID {
				g.subs = append(g.subs, client.ChannelSubscription{Channel: s.Channel, Subscription: other}.Model())
			}
		}
		more = page+1 < got.Paging.TotalPages
	}
	slices.Reverse(g.subs) // lists are newest first
	if g.own = g.find(own.ID); g.own < 0 {
		g.own = len(g.subs)
		if saved { // before all that were read
			g.own = 0
		}
		g.subs = slices.Insert(g.subs, g.own, own)
	}
	return g, nil
}

func (g rivals) find(id string) int {
	return slices.IndexFunc(g.subs, func(s model.Subscription) bool { return s.ID == id })
}

// Warnings says if the subscription can never win, or has a keyword that can never match. events are
// the event types of its channel.
func (g rivals) Warnings(events []string) (warnings []string) {
	for _, text := range []string{advice.NeverWins(routing.Shadowing(g.subs, g.own, g.mode, events)), advice.NeverMatches(g.subs[g.own].Keywords)} {
		if text != "" {
			warnings = append(warnings, text)
		}
	}
	return warnings
}

// rivalsOutcome is where an event that matches the subscription would go once that is saved.
type rivalsOutcome struct {
	// Others are the receivers outside its group.
	Others []event.MatchedSubscription
	// LosesTo is the subscription that gets the event instead, and TakesFrom the one that stops getting it.
	LosesTo, TakesFrom string
}

// Outcome adds the subscription to now, which is the API's report about e.
func (g rivals) Outcome(e client.Event, now client.MatchReport) (o rivalsOutcome) {
	own := g.subs[g.own].ID
	matches := map[string]bool{}
	for _, u := range now.Unmatched {
		matches[u.SubscriptionID] = u.LostTo != ""
	}
	for _, m := range now.Matched {
		matches[m.SubscriptionID] = true
		if g.find(m.SubscriptionID) < 0 {
			o.Others = append(o.Others, m)
		} else if m.SubscriptionID != own {
			o.TakesFrom = m.SubscriptionID
		}
	}
	matching := slices.DeleteFunc(slices.Clone(g.subs), func(s model.Subscription) bool { return s.ID != own && !matches[s.ID] })
	payload, _ := json.Marshal(e.Payload) // the client has done so
	text := (&event.Event{Payload: payload}).Text()
	if winner := routing.Winner(matching, g.mode, routing.Probe{
		Event: e.Event, Word: routing.FirstWord(text), Short: routing.ShortWord(text), Resource: e.Resource, User: e.User,
		Criterion: model.Criterion{ApplicationID: e.ApplicationID, EntityID: e.EntityID, CallsConfigurationID: e.CallsConfigurationID},
	}); winner != nil && winner.ID != own {
		o.LosesTo, o.TakesFrom = winner.ID, ""
	}
	return o
}
