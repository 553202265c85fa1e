package query

import (
	"cmp"
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

type lookupQuery struct {
	Account string `json:"account"`
	EventID string `json:"eventId"`
}

// Event gathers one event. Pending deliveries come from this node's
// replica; what was attempted is in the log of the node that did it, so every
// member is asked, and those that do not answer are named in the record.
// CodeNotFound: nobody that answered knows the event.
func (s *Service) Event(ctx context.Context, account, eventID string) (event.Record, error) {
	rec, found, err := s.gatherEvent(ctx, account, eventID)
	if err != nil {
		return event.Record{}, err
	}
	if !found {
		return event.Record{}, model.Errorf(model.CodeNotFound, "there is no event %q, or it is older than the retention", eventID)
	}
	if rec.Unmatched != nil {
		err = s.explain(ctx, &rec)
	}
	return rec, err
}

// gatherEvent names the nodes that did not answer even if no other knows the event.
func (s *Service) gatherEvent(ctx context.Context, account, eventID string) (rec event.Record, found bool, err error) {
	if rec, found, err = s.lookup(account, eventID); err != nil {
		return rec, false, err
	}
	asking, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	rec.Unreachable = gather(asking, s, methodLookup, lookupQuery{account, eventID}, func(answer event.Record) {
		found = true
		mergeRecord(&rec, answer)
	})
	return rec, found, nil
}

// serveLookup answers methodLookup for other nodes.
func (s *Service) serveLookup(_ context.Context, q lookupQuery) (event.Record, error) {
	rec, ok, err := s.lookup(q.Account, q.EventID)
	if err == nil && !ok {
		return rec, model.Errorf(model.CodeNotFound, "not known here")
	}
	return rec, err
}

// mergeRecord folds what another node knows of an event into dst: deliveries
// by id, attempts of all nodes in their order, the most final status.
func mergeRecord(dst *event.Record, src event.Record) {
	if supersedes(&src, dst) {
		*dst = event.Record{Event: event.Event{Account: dst.Account}}
	}
	if dst.Channel == "" {
		account := dst.Account
		dst.Event, dst.Unmatched = src.Event, src.Unmatched
		dst.Account = account
	}
	if dst.AcceptedAt.IsZero() {
		dst.AcceptedAt = src.AcceptedAt
	}
	for _, d := range src.Deliveries {
		i := slices.IndexFunc(dst.Deliveries, func(have event.Delivery) bool { return have.DeliveryID == d.DeliveryID })
		if i < 0 {
			dst.Deliveries = append(dst.Deliveries, d)
			continue
		}
		mergeDelivery(&dst.Deliveries[i], d)
	}
}

// mergeDelivery keeps a final status. INV query-final-status-kept.
func mergeDelivery(dst *event.Delivery, src event.Delivery) {
	switch {
	case src.Status.Final() && (!dst.Status.Final() || attemptsOf(&src) > attemptsOf(dst)): // a resent one ends more than once
		dst.Status, dst.NextAttemptAt, dst.Reason = src.Status, nil, src.Reason
	case !src.Status.Final() && !dst.Status.Final() && len(src.Attempts) > 0 && dst.Status == event.StatusPending:
		dst.Status, dst.NextAttemptAt = src.Status, src.NextAttemptAt
	}
	if dst.Reason == "" && src.Status == dst.Status {
		dst.Reason = src.Reason
	}
	if dst.WaitReason = cmp.Or(dst.WaitReason, src.WaitReason); dst.Status.Final() {
		dst.WaitReason = ""
	}
	if dst.URL == "" {
		dst.URL = src.URL
	}
	if len(dst.SubscriptionIDs) == 0 {
		dst.SubscriptionIDs = src.SubscriptionIDs
	}
	for _, a := range src.Attempts {
		known := slices.ContainsFunc(dst.Attempts, func(have event.Attempt) bool {
			return have.Attempt == a.Attempt && have.NodeID == a.NodeID && have.At.Equal(a.At)
		})
		if !known {
			dst.Attempts = append(dst.Attempts, a)
		}
	}
	slices.SortFunc(dst.Attempts, func(a, b event.Attempt) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Attempt, b.Attempt))
	})
}
