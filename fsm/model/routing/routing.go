// Package routing defines how subscriptions compete for an event: their groups, the ranking, and
// how keywords are compared. dispatch/index applies these rules to events. Overlaps and Shadowing
// apply them to a configuration, for the importer and the console.
package routing

import (
	"math/bits"
	"strconv"

	"example.com/belfry/fsm/model"
)

// HasDefaultGroup reports whether model.RoutingBest applies to a channel: it is one of Infobip's.
func HasDefaultGroup(channel string) bool {
	c, builtIn := model.ChannelByName(channel)
	return builtIn && !c.Reserved
}

// Group returns the group of a subscription in an account with that routing. The default group
// has the id "". competes is false if the subscription gets every event that it matches.
func Group(s *model.Subscription, mode model.Routing) (id string, competes bool) {
	return s.GroupID, s.GroupID != "" || mode == model.RoutingBest && HasDefaultGroup(s.Channel)
}

// GroupName names a group in a sentence.
func GroupName(id string) string {
	if id == "" {
		return "the default group"
	}
	return "the group " + strconv.Quote(id)
}

// Rank is the set of conditions by which a subscription matched an event. It is the main part
// of its Score.
type Rank uint8

// The conditions. Each outweighs all earlier ones together.
const (
	ByEventName Rank = 1 << iota
	ByFilter
	ByUser
	ByApplication
	ByEntity
	ByCalls
	ByResource
	ByKeyword
)

// If returns r, or no rank if the subscription does not have the condition.
func (r Rank) If(has bool) Rank {
	if has {
		return r
	}
	return 0
}

// OfCriterion returns the rank that a matching criterion gives.
func OfCriterion(c model.Criterion) Rank {
	return ByApplication.If(c.ApplicationID != "") | ByEntity.If(c.EntityID != "") | ByCalls.If(c.CallsConfigurationID != "")
}

// Why explains why a winner of rank r beats a loser, as a clause such as "it matches by resource".
func (r Rank) Why(loser Rank) string { return r.Score(0).Why(loser.Score(0)) }

// Score is a Rank together with how exactly the resource and the keyword matched. In a group the
// highest score wins, and of equal scores the oldest subscription.
type Score uint16

// Score returns the score of a rank. exact has ByResource if the subscription spells the resource as
// the event does, and ByKeyword if it has the FirstWord. Each weighs just less than its condition.
func (r Rank) Score(exact Rank) Score {
	keyword := Score(r&ByKeyword)<<2 | Score(exact&ByKeyword)<<1
	resource := Score(r&ByResource)<<1 | Score(exact&ByResource)
	return keyword | resource | Score(r&(ByResource-1))
}

// Why is Rank.Why for scores.
func (s Score) Why(loser Score) string {
	return [...]string{
		"it matches equally well and is older", "it names the event", "it matches by a filter", "it matches by user", "it matches by application",
		"it matches by entity", "it matches by calls configuration", "it has the number's exact spelling", "it matches by resource",
		"it has the exact keyword", "it matches by keyword",
	}[bits.Len16(uint16(s^loser))]
}
