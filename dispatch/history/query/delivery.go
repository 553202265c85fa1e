package query

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/model"
)

// locateTime is how long a node searches its history for a delivery.
const locateTime = peercall.Timeout / 2

// locateSpans are how far from the time in a delivery's id its event is looked for, in
// turn. The two are usually milliseconds apart, but come from different clocks.
var locateSpans = []time.Duration{100 * time.Millisecond, 10 * time.Second, 24 * time.Hour}

type locateQuery struct {
	Account    string    `json:"account"`
	DeliveryID string    `json:"deliveryId"`
	From       time.Time `json:"from"`
	To         time.Time `json:"to"`
}

// findDelivery gathers a delivery with its event, whose id may be empty.
func (q *inquiry) findDelivery(ctx context.Context, account, deliveryID, eventID string) (event.Record, *event.Delivery, error) {
	var rec event.Record
	err := q.read(ctx, func() (err error) {
		if eventID == "" {
			eventID, err = q.locate(ctx, account, deliveryID)
		}
		return err
	})
	if err == nil && eventID != "" {
		rec, err = q.event(ctx, account, eventID)
	}
	if d := deliveryOf(&rec, deliveryID); d != nil && !hasPayloadOf(&rec, d) {
		rec, err = q.eventOf(ctx, &rec, deliveryID)
	}
	switch d := deliveryOf(&rec, deliveryID); {
	case err != nil || d != nil:
		return rec, d, err
	case q.absence().Incomplete:
		return event.Record{}, nil, q.unavailable("the delivery was not found")
	}
	return event.Record{}, nil, q.notFound(ctx, account, "delivery")
}

func deliveryOf(rec *event.Record, deliveryID string) *event.Delivery {
	if i := slices.IndexFunc(rec.Deliveries, func(d event.Delivery) bool { return d.DeliveryID == deliveryID }); i >= 0 {
		return &rec.Deliveries[i]
	}
	return nil
}

// locate finds the event of a delivery; empty: no node that answered knows it.
func (q *inquiry) locate(ctx context.Context, account, deliveryID string) (eventID string, err error) {
	if held, ok, err := q.s.o.Outbox.Delivery(account, deliveryID); ok || err != nil {
		return held.Event.ID, err
	}
	made, ok := TimeInID(deliveryID)
	if !ok {
		return "", nil
	}
	for _, span := range locateSpans {
		x := locateQuery{account, deliveryID, made.Add(-span), made.Add(span)}
		if eventID, err = q.s.serveLocate(ctx, x); model.CodeOf(err) != model.CodeNotFound {
			return eventID, err
		}
		ask(ctx, q, methodLocate, x, func(id string) { eventID = id })
		if eventID != "" {
			break
		}
	}
	return eventID, nil
}

// TimeInID returns the time with which the id of a delivery begins, and false if the id has none.
func TimeInID(deliveryID string) (time.Time, bool) {
	id, err := uuid.Parse(deliveryID)
	made := time.UnixMilli(int64(binary.BigEndian.Uint64(id[:]) >> 16))
	return made, err == nil && (id.Version() == 7 || id.Version() == catchUpVersion) && made.Year() < 9999 // later ones have no JSON
}

// hasPayloadOf reports whether a delivery belongs to the event in rec. An event id may be
// used again after the idempotency window. The history then has the deliveries of both
// events under one payload, and only the times in their ids tell them apart.
func hasPayloadOf(rec *event.Record, d *event.Delivery) bool {
	made, ok := TimeInID(d.DeliveryID)
	return !ok || made.Sub(rec.ReceivedAt).Abs() <= reuseAfter || !slices.ContainsFunc(rec.Deliveries, func(other event.Delivery) bool {
		at, ok := TimeInID(other.DeliveryID)
		return ok && at.Sub(rec.ReceivedAt).Abs() < made.Sub(rec.ReceivedAt).Abs()-reuseAfter
	})
}

// serveLocate answers methodLocate.
func (s *Service) serveLocate(ctx context.Context, q locateQuery) (eventID string, err error) {
	ctx, cancel := context.WithTimeout(ctx, locateTime)
	defer cancel()
	f := event.Filter{DeliveryID: q.DeliveryID, From: q.From, To: q.To}
	for scan := (event.Scan{}); !scan.Done && ctx.Err() == nil; {
		if scan, err = s.o.Attempts.Scan(q.Account, &f, scan.Upto, 1); err != nil {
			return "", err
		}
		if len(scan.Refs) > 0 {
			return scan.Refs[0].EventID, nil
		}
	}
	return "", model.Errorf(model.CodeNotFound, "not known here")
}

// without returns a Service that does not wait for some nodes again. Its answers do not name
// them, but are incomplete if they are needed.
func (s *Service) without(nodes []string) *Service {
	less := New(s.o)
	less.absent = union(s.absent, nodes)
	return less
}
