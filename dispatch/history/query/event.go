package query

import (
	"cmp"
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

type lookupQuery struct {
	Account string `json:"account"`
	EventID string `json:"eventId"`
}

// Event gathers one event. Pending deliveries come from this node's replica, and
// attempts from the logs of all members. CodeNotFound, with an *event.NotInHistoryError
// as its cause: nobody that answered knows the event.
func (s *Service) Event(ctx context.Context, account, eventID string) (event.Record, error) {
	return s.EventAt(ctx, account, event.Ref{EventID: eventID})
}

// EventAt returns the event with an id that was accepted at a given time. If at has no time and the id was reused,
// it returns one of these events with the deliveries of all of them.
func (s *Service) EventAt(ctx context.Context, account string, at event.Ref) (event.Record, error) {
	q := s.inquiry()
	q.catchUp(ctx, account)
	rec, err := q.event(ctx, account, at.EventID)
	rec.IDReused = slices.ContainsFunc(rec.Deliveries, func(d event.Delivery) bool { return !hasPayloadOf(&rec, &d) })
	if err == nil && !at.AcceptedAt.IsZero() && mayMix(&rec, at) {
		rec, err = q.eventAt(ctx, &rec, at)
		rec = q.forClient(rec)
	}
	if err != nil {
		return event.Record{}, err
	}
	if rec.Channel == "" {
		return event.Record{}, q.notFound(ctx, account, "event")
	}
	rec.Coverage, rec.Unreachable = q.coverageOf(ctx, &rec), q.unreachable()
	q.postponeRetries(ctx, account, rec)
	if rec.Unmatched != nil {
		err = s.explain(ctx, &rec)
	}
	return rec, err
}

// event gathers an event with its payload. Its Channel is empty if nobody knows it.
func (q *inquiry) event(ctx context.Context, account, eventID string) (event.Record, error) {
	byID, err := q.reconciled(ctx, account, []string{eventID}, func(byID map[string]*event.Record, _ []string) {
		ask(ctx, q, methodLookup, lookupQuery{account, eventID}, func(answer event.Record) { mergeRecord(byID[eventID], answer) })
	})
	if err != nil {
		return event.Record{}, err
	}
	return q.forClient(*byID[eventID]), nil
}

// records gathers events for a list.
func (q *inquiry) records(ctx context.Context, account string, ids []string) (map[string]*event.Record, error) {
	return q.reconciled(ctx, account, ids, func(byID map[string]*event.Record, ids []string) {
		ask(ctx, q, methodLookups, lookupsQuery{Account: account, IDs: ids}, func(rs []event.Record) {
			for _, r := range rs {
				if dst := byID[r.ID]; dst != nil {
					mergeRecord(dst, r)
				}
			}
		})
	})
}

// forClient returns a record without the fields that only nodes exchange. An internal inquiry keeps these fields.
func (q *inquiry) forClient(rec event.Record) event.Record {
	if q.internal {
		return rec
	}
	rec.Outlived = false
	if rec.Unmatched != nil {
		rec.Unmatched.ConfigIndex = 0
	}
	rec.Deliveries = slices.Clone(rec.Deliveries)
	for i := range rec.Deliveries {
		d := &rec.Deliveries[i]
		d.EndedAt, d.ConfigIndex, d.Groups = time.Time{}, 0, nil
	}
	return rec
}

// serveLookup answers methodLookup for other nodes.
func (s *Service) serveLookup(_ context.Context, q lookupQuery) (event.Record, error) {
	rec, ok, err := s.lookup(q.Account, q.EventID)
	if err == nil && !ok {
		return rec, model.Errorf(model.CodeNotFound, "not known here")
	}
	exposeFinalStatus(&rec)
	return rec, err
}

// exposeFinalStatus replaces the status from this node's outbox with the final status from its history, in a
// record for another node. That node asks its own outbox which deliveries are pending.
//
// INV query-ends-told: a peer's outbox hides no final status that its history has. That outbox may be behind, and
// a resent delivery would then seem to have ended as it did the time before.
func exposeFinalStatus(rec *event.Record) {
	for i := range rec.Deliveries {
		if d := &rec.Deliveries[i]; d.EndedAs != "" {
			d.Status, d.Reason, d.WaitReason, d.NextAttemptAt = d.EndedAs, d.EndedWhy, "", nil
		}
	}
}

// mergeRecord folds what another node knows of an event into dst: deliveries
// by id, attempts of all nodes in their order, the most final status.
func mergeRecord(dst *event.Record, src event.Record) {
	if supersedes(dst, &src) {
		return
	}
	if supersedes(&src, dst) {
		*dst = event.Record{Event: event.Event{Account: dst.Account}}
	}
	if dst.Channel == "" {
		takeEvent(dst, &src)
		dst.Unmatched = src.Unmatched
	}
	if dst.AcceptedAt.IsZero() {
		dst.AcceptedAt = src.AcceptedAt
	}
	if src.Channel != "" && dst.ReceivedAt.Equal(src.ReceivedAt) && mergePayload(dst, &src) {
		defer erase(dst)
	}
	if dst.Erased {
		dst.Payload = nil // not JSON's null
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

func takeEvent(dst, src *event.Record) {
	account := dst.Account
	dst.Event, dst.Outlived = src.Event, src.Outlived
	dst.Account = account
}

// mergePayload merges the payloads that two nodes have of one event. It reports whether only one of the nodes has
// applied an erasure, which each does at its own pace.
//
// INV query-holders-agree: whether an event has its payload does not depend on which node has which of its
// records. Payload retention counts from the event's last record on any node, and spares an event that the outbox
// holds.
func mergePayload(dst, src *event.Record) (erased bool) {
	switch {
	case dst.Erased == src.Erased:
		dst.Outlived = dst.Outlived && src.Outlived
	case dst.Erased && dst.Outlived:
		takeEvent(dst, src)
	case dst.Erased:
		return true
	default: // a history that erased the event before its last attempt does not say Outlived
		return !src.Outlived && !slices.ContainsFunc(dst.Deliveries, func(d event.Delivery) bool { return d.Held })
	}
	return false
}

// endedLater reports whether d ended after other, where both are records of one delivery that was resent. Records
// of release 0.3 have no end time, so their attempts are compared.
func endedLater(d, other *event.Delivery) bool {
	if !d.EndedAt.IsZero() && !other.EndedAt.IsZero() {
		return d.EndedAt.After(other.EndedAt) || d.EndedAt.Equal(other.EndedAt) && d.RemovedByErasure()
	}
	return d.RemovedByErasure() || !other.RemovedByErasure() && (unrecorded(d) || !unrecorded(other) && attemptsOf(d) > attemptsOf(other))
}

// mergeDelivery keeps the outbox's status, or else a final one. Like one node's history, it has the target of the
// last end, because a resend may change that, and the config index of the first.
//
// INV query-final-status-kept: among the records of the history, a final status is never replaced by a
// non-final one.
func mergeDelivery(dst *event.Delivery, src event.Delivery) {
	later := false
	switch {
	case dst.Held:
		if dst.Status.Final() && src.EndedAt.After(dst.EndedAt) { // jobs go by it, and this node's history may lack it
			dst.EndedAt = src.EndedAt
		}
	case src.Status.Final() && (!dst.Status.Final() || endedLater(&src, dst)):
		dst.Status, dst.NextAttemptAt, dst.Reason, dst.EndedAt = src.Status, nil, src.Reason, src.EndedAt
		dst.URL, later = cmp.Or(src.URL, dst.URL), true
	case !src.Status.Final() && !dst.Status.Final() && len(src.Attempts) > 0 && dst.Status == event.StatusPending:
		dst.Status, dst.NextAttemptAt = src.Status, src.NextAttemptAt
	}
	if dst.Reason == "" && src.Status == dst.Status {
		dst.Reason = src.Reason
	}
	dst.WaitReason = cmp.Or(dst.WaitReason, src.WaitReason)
	if dst.Status.Final() {
		dst.WaitReason = ""
	}
	dst.URL, dst.ConfigIndex = cmp.Or(dst.URL, src.URL), cmp.Or(dst.ConfigIndex, src.ConfigIndex)
	if !dst.Held && src.ConfigIndex > 0 {
		dst.ConfigIndex = min(dst.ConfigIndex, src.ConfigIndex)
	}
	if len(dst.SubscriptionIDs) == 0 || later && len(src.SubscriptionIDs) > 0 {
		dst.SubscriptionIDs, dst.Outranked, dst.Groups = src.SubscriptionIDs, src.Outranked, src.Groups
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
