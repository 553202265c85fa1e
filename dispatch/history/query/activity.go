package query

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
)

// Activity gathers the last delivery and failure of the given profiles, or of all of
// the account's if none is given, by profile.
func (s *Service) Activity(ctx context.Context, account string, profileIDs []string) (latest map[string]event.Activity, unreachable []string) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	latest = map[string]event.Activity{}
	merge := func(found []event.Activity) {
		for _, a := range found {
			known := latest[a.ProfileID]
			if known.DeliveredAt.After(a.DeliveredAt) {
				a.DeliveredAt = known.DeliveredAt
			}
			if known.FailedAt.After(a.FailedAt) {
				a.FailedAt = known.FailedAt
			}
			if since := known.FailingSince; since.After(a.DeliveredAt) && (!a.FailingSince.After(a.DeliveredAt) || since.Before(a.FailingSince)) {
				a.FailingSince = since
			} else if !a.FailingSince.After(a.DeliveredAt) {
				a.FailingSince = time.Time{}
			}
			latest[a.ProfileID] = a
		}
	}
	own := s.o.Stats.Activity(account, profileIDs)
	merge(own)
	unreachable = gather(ctx, s, methodActivity, destinationsQuery{Account: account, ProfileIDs: profileIDs}, merge)
	if outboxDecides(s.o.Outbox) { // the last delivery may have been that of a notice
		for _, a := range own {
			merged := latest[a.ProfileID]
			merged.FailingSince = a.FailingSince
			latest[a.ProfileID] = merged
		}
	}
	return latest, unreachable
}

func (s *Service) serveActivity(_ context.Context, q destinationsQuery) ([]event.Activity, error) {
	return s.o.Stats.Activity(q.Account, q.ProfileIDs), nil
}
