package query

import (
	"cmp"
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// lookup is what this node alone knows of an event. Its Channel is empty if that is nothing.
func (s *Service) lookup(account, eventID string) (rec event.Record, found bool, err error) {
	if rec, found = s.o.Deliveries.Lookup(account, eventID); !found {
		rec, found, err = s.o.Unmatched.Lookup(account, eventID)
	}
	rec.Account, rec.ID = account, eventID
	if found && err == nil {
		err = s.hide(&rec)
	}
	return rec, found, err
}

// supersedes reports whether r is shown in place of an event with the same id. One without
// deliveries gives way to one that has some, as after a catch-up, and to a later one.
func supersedes(r, other *event.Record) bool {
	return r.Channel != "" && other.Unmatched != nil && (r.Unmatched == nil || r.AcceptedAt.After(other.AcceptedAt))
}

// explain fills in why each subscription did not take an event. Reasons are worked out
// when somebody asks, which costs a post nothing; so a subscription that is younger than
// the event says so.
func (s *Service) explain(ctx context.Context, rec *event.Record) error {
	why := rec.Unmatched
	why.Subscriptions = []event.UnmatchedSubscription{}
	if rec.Suppressed() || rec.Erased { // what it would be matched by is gone
		return nil
	}
	e := rec.Event
	e.Account = model.AccountOf(e.Account)
	now, err := s.Match(ctx, &e)
	if err != nil {
		return err
	}
	var all []event.UnmatchedSubscription
	for _, m := range now.Matched {
		all = append(all, event.UnmatchedSubscription{SubscriptionID: m.SubscriptionID, ProfileID: m.ProfileID, MatchesNow: true})
	}
	all = append(all, now.Unmatched...)
	why.More = now.More || len(all) > event.MaxUnmatched
	for _, u := range all[:min(len(all), event.MaxUnmatched)] {
		sub, errSub := s.o.Subscription(e.Account, e.Channel, u.SubscriptionID)
		profile, errProfile := s.o.Config.Profile(e.Account, u.ProfileID)
		switch err := cmp.Or(errSub, errProfile); {
		case model.CodeOf(err) == model.CodeNotFound: // deleted this moment
		case err != nil:
			return err
		default:
			u.Reasons = reasonsAt(rec.AcceptedAt, &sub.Meta, &profile, u.Reasons)
			why.Subscriptions = append(why.Subscriptions, u)
		}
	}
	return nil
}

// reasonsAt makes the reasons that a subscription has now those for an earlier event.
func reasonsAt(accepted time.Time, sub *model.Meta, profile *model.Profile, now []string) []string {
	var since string
	switch {
	case sub.CreatedAt.After(accepted):
		since = "the subscription was created after the event"
	case sub.UpdatedAt.After(accepted):
		since = "the subscription was changed after the event"
	case profile.UpdatedAt.After(accepted) && len(now) == 0:
		since = "the endpoint was changed after the event, and was probably disabled until then"
	case profile.UpdatedAt.After(accepted) && profile.Disabled:
		since = "the endpoint was changed after the event"
	case len(now) > 0:
		return now
	case profile.Intake() == model.IntakeKeep:
		return []string{"endpoint: it was disabled automatically, and not all servers supported keeping its events yet; enable it and recover them"}
	default:
		since = "the subscription had not taken effect yet"
	}
	if len(now) == 0 {
		return []string{since + "; it would match now"}
	}
	return append([]string{since + "; it would not match now either"}, now...)
}
