package query

import (
	"context"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
)

// Activity gathers the last delivery and failure of the given profiles, or of all of
// the account's if none is given, by profile.
func (s *Service) Activity(ctx context.Context, account string, profileIDs []string) (latest map[string]event.Activity, unreachable []string) {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	latest = map[string]event.Activity{}
	merge := func(found []event.Activity) {
		for _, a := range found {
			known, seen := latest[a.ProfileID]
			if known.DeliveredAt.After(a.DeliveredAt) {
				a.DeliveredAt = known.DeliveredAt
			}
			if known.FailedAt.After(a.FailedAt) {
				a.FailedAt = known.FailedAt
			}
			if seen { // every node has it from the outbox, so the first one decides
				a.FailingSince = known.FailingSince
			}
			latest[a.ProfileID] = a
		}
	}
	merge(s.o.Stats.Activity(account, profileIDs))
	unreachable = gather(ctx, s, methodActivity, destinationsQuery{Account: account, ProfileIDs: profileIDs}, merge)
	return latest, unreachable
}

func (s *Service) serveActivity(_ context.Context, q destinationsQuery) ([]event.Activity, error) {
	return s.o.Stats.Activity(q.Account, q.ProfileIDs), nil
}
