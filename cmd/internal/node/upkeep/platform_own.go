package upkeep

import (
	"context"
	"fmt"
	"maps"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// This file adds to an account's own notices what the replicated record must not hold, because an erasure would
// have to remove it. Such a notice names its event, so that it is erased with it.

// ownOutageNotice builds the notice about a failing or recovered webhook. A URL that was given with an event is
// read from the history, so it is empty after an erasure or the payload retention.
func (p *Platform) ownOutageNotice(ctx context.Context, group int, o *outbox.OutageNotice) (notice, error) {
	n := p.waitingNotice(group, accountsQueue, o)
	if _, _, err := p.about(&n); err != nil {
		return n, err
	}
	if o.ProfileID != "" {
		n.own["profileId"] = o.ProfileID
		return n, nil
	}
	n.own["url"] = ""
	if d := p.recorded(ctx, o.Account, o.Delivery.EventID, o.Delivery.DeliveryID); d.DeliveryID != "" && !d.Event.Erased {
		maps.Copy(n.own, map[string]any{"url": model.MaskURL(d.URL), "deliveryId": d.DeliveryID, "eventId": d.Event.ID, "acceptedAt": d.AcceptedAt})
	}
	return n, nil
}

// deadNotice builds the notice about dead letters. If the one that it names has been sent again, discarded or
// erased meanwhile, the history describes it.
func (p *Platform) deadNotice(ctx context.Context, death *outbox.DeathNotice) (notice, error) {
	id := death.Delivery
	d, _, err := p.opts.Outboxes.DeadLetter(death.Account, id.DeliveryID)
	if err != nil {
		d = p.recorded(ctx, death.Account, id.EventID, id.DeliveryID)
	}
	hidden, err := p.opts.Outboxes.Hidden(&d.Event, d.AcceptedAt)
	if err != nil {
		return notice{}, err
	}
	if hidden || d.Event.Erased {
		d.URL, d.Failure.Error = "", ""
	}
	fields := map[string]any{
		"deliveryId": id.DeliveryID, "eventId": id.EventID, "channel": d.Event.Channel, "event": d.Event.Name,
		"subscriptionIds": d.SubscriptionIDs, "attempts": death.Attempts, "outcome": death.Outcome,
		"statusCode": death.StatusCode, "error": d.Failure.Error, "acceptedAt": d.AcceptedAt,
	}
	if death.ProfileID != "" {
		fields["profileId"] = death.ProfileID
	} else {
		fields["url"] = model.MaskURL(d.URL)
	}
	if death.Count > 1 {
		fields["count"] = death.Count
	}
	// The number tells apart the deaths of a delivery that was sent again.
	return notice{fact: fact{death.Account, death.ProfileID, event.NoticeDead, fmt.Sprint(id.DeliveryID, " ", death.Number)}, own: fields}, nil
}

// recorded returns what the history has of a delivery, without its failure. It is zero if the history has nothing,
// or cannot be read: a notice with less in it is better than none.
func (p *Platform) recorded(ctx context.Context, account, eventID, deliveryID string) event.DeadLetter {
	rec, err := p.history(ctx, account, eventID)
	for i := range rec.Deliveries {
		if d := &rec.Deliveries[i]; err == nil && d.DeliveryID == deliveryID {
			return event.DeadLetter{DeliveryID: deliveryID, URL: d.URL, SubscriptionIDs: d.SubscriptionIDs, Event: rec.Event, AcceptedAt: rec.AcceptedAt}
		}
	}
	return event.DeadLetter{}
}
