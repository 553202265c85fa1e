package query

import (
	"context"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Withheld says why a dead letter whose filter had failed must not be sent now. It returns "" if the current filter of
// one of its subscriptions passes the event or, if those were deleted, another subscription of its profile matches.
// It also returns "" for any other delivery.
//
// INV query-filter-decides-again: such a dead letter becomes pending only after Withheld has returned "".
func (s *Service) Withheld(ctx context.Context, d *outbox.Delivery) (string, error) {
	if d.Failure.Outcome != event.OutcomeFilter {
		return "", nil
	}
	filters := index.Filters{Work: s.o.Processors.Begin(ctx, d.Event.Account, expr.ForPeople)}
	table, ids := s.o.Index.Snapshot(), d.Target.SubscriptionIDs
	passes := table.Passes(ids, d.ConfigIndex, &d.Event, &filters) ||
		!table.AliveAt(d.Event.Account, d.Event.Channel, ids, d.ConfigIndex) && table.Wants(d.Target.ProfileID, &d.Event, &filters)
	if err := filters.Work.End(); passes || err != nil {
		return "", err
	}
	for _, id := range ids {
		if err := filters.Failed[id]; err != nil {
			return "its filter still fails: " + expr.Unquoted(err), nil
		}
	}
	return "no current filter of its subscriptions passes the event", nil
}

// withheld is Withheld for a delivery of a record, which the outbox may have removed. A removed one is not judged
// if the record has no payload, since addCopy refuses it.
func (s *Service) withheld(ctx context.Context, rec *event.Record, d *event.Delivery) (string, error) {
	switch held, ok, err := s.o.Outbox.Delivery(rec.Account, d.DeliveryID); {
	case err != nil:
		return "", err
	case ok:
		return s.Withheld(ctx, &held)
	case !d.Undecided(), rec.Erased, len(rec.Payload) == 0:
		return "", nil
	}
	subs, err := s.existingSubscriptions(rec, d, d.SubscriptionIDs)
	if err != nil {
		return "", err
	}
	removed := outbox.Delivery{Event: rec.Event, ConfigIndex: s.o.Index.ConfigIndex(), Failure: event.Failure{Outcome: event.OutcomeFilter}}
	removed.Target.ProfileID = d.ProfileID
	for i := range subs {
		removed.Target.SubscriptionIDs = append(removed.Target.SubscriptionIDs, subs[i].ID)
	}
	return s.Withheld(ctx, &removed)
}

// mayWithhold refuses a job that has to hold events back while a node of release 0.5 may run it, which would send them.
func (w *walk) mayWithhold(n *event.ReplayCount) error {
	if n.Skipped.Filtered == 0 || w.level() >= model.LevelSix {
		return nil
	}
	return model.Errorf(model.CodeConflict, "a filter does not pass some of these events, and leaving them out %s", model.NeedsUpgrade)
}

// refuseWithheld turns the result of Withheld into the refusal of a request to send one delivery.
func refuseWithheld(why string, err error) error {
	if why == "" {
		return err
	}
	return model.Errorf(model.CodeConflict, "the delivery is not sent, because %s. It is sent only if the subscription's filter passes it: correct the filter, then send it again", why)
}
