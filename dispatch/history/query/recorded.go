package query

import (
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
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

// Recorded reports which of the ended deliveries have a record in the history. Each delivery has its final Status
// and Attempt, and the time of its end in NextAt. The nodes in away are not asked. A delivery without an event id
// is searched for, which takes longer. If all have the Status event.OnlyUnmatched, Recorded looks for their events
// instead, which an earlier event with the same id does not stand for.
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
		x := lookupsQuery{Account: account, IDs: union(ids, nil), History: own[0].Status != event.OnlyUnmatched, Check: true}
		records, err := s.serveLookups(ctx, x)
		if err != nil {
			return Recorded{}, err
		}
		ask(ctx, q, methodLookups, x, func(theirs []event.Record) { records = append(records, theirs...) })
		merged := map[string]*event.Record{}
		for _, id := range x.IDs {
			merged[id] = &event.Record{}
		}
		for _, r := range records {
			if dst := merged[r.ID]; dst != nil {
				mergeRecord(dst, r)
			}
		}
		for i, e := range own {
			rec := merged[ids[i]]
			others, seen := has[e.ID] // a resent delivery may have ended again
			has[e.ID] = (others || !seen) && (hasEnd(deliveryOf(rec, e.ID), e) || !x.History && rec.Channel != "" && !rec.AcceptedAt.Before(e.AcceptedAt))
		}
	}
	return Recorded{has, q.silent, !q.absence().Incomplete}, context.Cause(ctx)
}

// hasEnd reports whether d, a delivery from the history, includes the given end. A resent delivery ends more than
// once.
func hasEnd(d *event.Delivery, end *outbox.Delivery) bool {
	switch {
	case d == nil || !d.Status.Final():
		return false
	case d.EndedAt.After(end.NextAt): // the record of an attempt has its end
		return end.Attempt == 0 || slices.ContainsFunc(d.Attempts, func(a event.Attempt) bool { return a.Attempt == end.Attempt })
	case !d.EndedAt.IsZero():
		return d.EndedAt.Equal(end.NextAt)
	case d.Status == end.Status: // the records of release 0.3 have no time
		return attemptsOf(d) >= end.Attempt || unrecorded(d)
	}
	return attemptsOf(d) > end.Attempt || d.Status == event.StatusDropped && attemptsOf(d) == end.Attempt
}
