package event

import (
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

// MatchesEvent reports whether the filter's members that speak of the event
// hold; those of a delivery are MatchesDelivery's.
func (f *Filter) MatchesEvent(e *Event, acceptedAt time.Time) bool {
	return fits(f.EventID, e.ID) && fits(f.Channel, e.Channel) && fits(f.Name, e.Name) &&
		(f.Resource == "" || model.SameResource(f.Resource, e.Resource)) &&
		fits(f.ApplicationID, e.ApplicationID) && fits(f.EntityID, e.EntityID) && fits(f.User, e.User) && fits(f.OrderingKey, e.OrderingKey) &&
		(f.From.IsZero() || !acceptedAt.Before(f.From)) && (f.To.IsZero() || acceptedAt.Before(f.To))
}

// MatchesDelivery reports whether a delivery fits the filter's members that
// speak of one.
func (f *Filter) MatchesDelivery(status Status, profileID string, subscriptionIDs []string) bool {
	return fits(f.Status, status) && fits(f.ProfileID, profileID) &&
		(f.SubscriptionID == "" || slices.Contains(subscriptionIDs, f.SubscriptionID))
}

// Predates reports whether a delivery that was matched at a config index is older than the filter's
// profile. An index of zero is unknown.
func (f *Filter) Predates(matchedAt uint64) bool { return matchedAt != 0 && matchedAt < f.ProfileIndex }

// MatchesRecord reports whether an event fits with one of its deliveries, or without any.
func (f *Filter) MatchesRecord(r *Record, acceptedAt time.Time) bool {
	if len(r.Deliveries) == 0 {
		return f.MatchesEvent(&r.Event, acceptedAt) && f.TakesUnmatched()
	}
	return f.MatchesEvent(&r.Event, acceptedAt) && slices.ContainsFunc(r.Deliveries, func(d Delivery) bool {
		return f.MatchesDelivery(d.Status, d.ProfileID, d.SubscriptionIDs)
	})
}

// TakesUnmatched reports whether events without deliveries can fit.
func (f *Filter) TakesUnmatched() bool { return f.MatchesDelivery(OnlyUnmatched, "", nil) }

func fits[T ~string](want, have T) bool { return want == "" || want == have }

// Matches reports whether a dead letter fits the filter.
func (f *DeadFilter) Matches(d *DeadLetter) bool {
	return fits(f.ProfileID, d.ProfileID) && fits(f.Channel, d.Event.Channel) && fits(f.Name, d.Event.Name) &&
		fits(f.EventID, d.Event.ID) && d.ConfigIndex >= f.ProfileIndex &&
		(f.From.IsZero() || !d.DeadAt.Before(f.From)) && (f.To.IsZero() || d.DeadAt.Before(f.To))
}
