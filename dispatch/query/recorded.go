package query

import (
	"context"

	"example.com/belfry/dispatch/outbox"
)

// Recorded says which ends of deliveries the history has.
type Recorded struct {
	// Has is by delivery id.
	Has map[string]bool
	// Away are the nodes that were not asked or did not answer. Whole: the others have all their records.
	Away  []string
	Whole bool
}

// Recorded looks for deliveries that have left the outbox with their Status, without waiting for
// nodes that are away. One without the id of its event is searched for, which takes longer.
func (s *Service) Recorded(ctx context.Context, ends []outbox.Delivery, away []string) (Recorded, error) {
	q, has := s.inquiry(), map[string]bool{}
	q.silent = union(q.silent, away)
	byAccount := map[string][]*outbox.Delivery{}
	for i := range ends {
		byAccount[ends[i].Event.Account] = append(byAccount[ends[i].Event.Account], &ends[i])
	}
	for account, own := range byAccount {
		ids := make([]string, len(own))
		for i, e := range own {
			var err error
			if ids[i] = e.Event.ID; ids[i] == "" {
				ids[i], err = q.locate(ctx, account, e.ID)
			}
			if err != nil {
				return Recorded{}, err
			}
		}
		byID, err := q.records(ctx, account, union(ids, nil))
		if err != nil {
			return Recorded{}, err
		}
		for i, e := range own {
			d := deliveryOf(byID[ids[i]], e.ID)
			has[e.ID] = d != nil && (d.Held || d.Status == e.Status && !d.OutcomeUnknown)
		}
	}
	return Recorded{has, q.silent, !q.absence().Incomplete}, context.Cause(ctx)
}
