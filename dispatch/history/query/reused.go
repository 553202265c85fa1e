package query

import (
	"cmp"
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// reuseAfter is the shortest time between two events with the same id.
const reuseAfter = time.Second

// listedAt returns the event at a position of the event list. all is the record of its id, which shows one of the
// events with that id and the deliveries of all of them. The result's Channel is empty if no event is listed at
// that position.
//
// INV query-each-use-listed: each event of a reused id is listed with its own fields and deliveries.
func (q *inquiry) listedAt(ctx context.Context, all *event.Record, at event.Ref) (rec event.Record, err error) {
	if mayMix(all, at) {
		if rec, err = q.eventAt(ctx, all, at); err != nil {
			return rec, err
		}
	}
	superseded := at.AcceptedAt.Before(all.AcceptedAt) && at.AcceptedAt.Before(all.ReceivedAt)
	switch {
	case rec.Channel == "" && !superseded:
		rec = *all
		rec.AcceptedAt = at.AcceptedAt
	// It may be the same event: posted again for a repaired subscription, or after the idempotency window.
	case rec.Unmatched != nil && superseded, q.matchesFor != "" && !rec.ReceivedAt.Equal(all.ReceivedAt) && !goesTo(&rec, q.matchesFor):
		other, err := q.event(ctx, all.Account, all.ID)
		if err != nil || event.Identity(&other.Event) == event.Identity(&rec.Event) {
			return event.Record{}, err
		}
	}
	return rec, nil
}

// mayMix reports whether all, the record of an id, may have data of another event than the one at the position at.
func mayMix(all *event.Record, at event.Ref) bool {
	return !all.AcceptedAt.Equal(at.AcceptedAt) || slices.ContainsFunc(all.Deliveries, func(d event.Delivery) bool {
		made, ok := TimeInID(d.DeliveryID)
		return ok && made.Sub(all.ReceivedAt).Abs() > reuseAfter
	})
}

// eventAt asks all nodes for the event at a position of the list, with its payload. Of the deliveries in all, the
// record of its id, it keeps the event's own. The result's Channel is empty if no node knows the event.
func (q *inquiry) eventAt(ctx context.Context, all *event.Record, at event.Ref) (event.Record, error) {
	x := occurrenceQuery{all.Account, at}
	rec, err := q.s.serveOccurrence(ctx, x)
	if err != nil {
		return rec, err
	}
	ask(ctx, q, methodOccurrence, x, func(other event.Record) { mergeRecord(&rec, other) })
	rec.AcceptedAt = at.AcceptedAt
	rec.Deliveries = slices.DeleteFunc(slices.Clone(all.Deliveries), func(d event.Delivery) bool { return deliveryOf(&rec, d.DeliveryID) == nil })
	rec.IDReused = !rec.ReceivedAt.Equal(all.ReceivedAt) || len(rec.Deliveries) < len(all.Deliveries)
	err = q.s.hide(&rec)
	return rec, err
}

// eventOf returns the event to which a delivery in all, the record of a reused id, belongs. It returns all if no
// node knows that event.
func (q *inquiry) eventOf(ctx context.Context, all *event.Record, deliveryID string) (event.Record, error) {
	made, _ := TimeInID(deliveryID)
	span := locateSpans[len(locateSpans)-1]
	refs, err := q.positionsOf(ctx, scanQuery{Account: all.Account, Filter: event.Filter{EventID: all.ID, From: made.Add(-span), To: made.Add(span)}, Limit: walkPage})
	if refs = slices.DeleteFunc(refs, func(r event.Ref) bool { return r.EventID != all.ID }); len(refs) == 0 || err != nil {
		return *all, err
	}
	nearest := slices.MinFunc(refs, func(a, b event.Ref) int {
		return cmp.Compare(a.AcceptedAt.Sub(made).Abs(), b.AcceptedAt.Sub(made).Abs())
	})
	rec, err := q.eventAt(ctx, all, nearest)
	if deliveryOf(&rec, deliveryID) == nil {
		return *all, err
	}
	return rec, err
}

// positionsOf returns the list positions of the events with the id in x: all of them, or more than x.Limit.
func (q *inquiry) positionsOf(ctx context.Context, x scanQuery) (refs []event.Ref, _ error) {
	held, err := q.s.o.Outbox.Event(x.Account, x.Filter.EventID)
	if err != nil {
		return nil, err
	}
	for i := range held {
		refs = append(refs, event.Ref{AcceptedAt: held[i].AcceptedAt, EventID: held[i].Event.ID})
	}
	x.Limit++
	logged, err := q.s.serveScan(ctx, x)
	ask(ctx, q, methodScan, x, func(found event.Scan) { refs = append(refs, found.Refs...) })
	return append(refs, logged.Refs...), err
}

type occurrenceQuery struct {
	Account string    `json:"account"`
	At      event.Ref `json:"at"`
}

// serveOccurrence answers methodOccurrence with the event that has an id and a time. For deliveries in the outbox
// it returns only their ids.
func (s *Service) serveOccurrence(_ context.Context, q occurrenceQuery) (rec event.Record, _ error) {
	held, err := s.o.Outbox.Event(q.Account, q.At.EventID)
	for i := range held {
		if held[i].AcceptedAt.Equal(q.At.AcceptedAt) {
			rec.Event, rec.Deliveries = held[i].Event, append(rec.Deliveries, event.Delivery{DeliveryID: held[i].ID})
		}
	}
	for _, log := range []Log{s.o.Attempts, s.o.Unmatched} {
		logged, _, failed := log.LookupAt(q.Account, q.At.EventID, q.At.AcceptedAt)
		mergeRecord(&rec, logged)
		err = cmp.Or(err, failed)
	}
	rec.Account, rec.ID = q.Account, q.At.EventID
	return rec, err
}
