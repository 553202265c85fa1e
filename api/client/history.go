package client

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"example.com/belfry/dispatch/event"
)

// EventList is a part of the list of events, newest first.
type EventList struct {
	Events []EventSummary `json:"events"`
	// NextCursor is where the list goes on; empty: it ends here. A part may
	// be short, even empty, and the list go on all the same.
	NextCursor  string   `json:"nextCursor"`
	Unreachable []string `json:"unreachableNodes"`
	event.Coverage
}

// EventSummary is an event without its payload.
type EventSummary struct {
	event.Event
	AcceptedAt time.Time         `json:"acceptedAt,omitzero"`
	Deliveries []DeliverySummary `json:"deliveries"`
}

// DeliverySummary is a delivery without its attempts.
type DeliverySummary struct {
	DeliveryID      string       `json:"deliveryId"`
	ProfileID       string       `json:"profileId"`
	SubscriptionIDs []string     `json:"subscriptionIds"`
	URL             string       `json:"url"`
	Status          event.Status `json:"status"`
	Attempts        int          `json:"attempts"`
	LastStatusCode  int          `json:"lastStatusCode"`
	LastOutcome     string       `json:"lastOutcome"`
	NextAttemptAt   *time.Time   `json:"nextAttemptAt"`
	// OutcomeUnknown is that of event.Delivery.
	OutcomeUnknown bool `json:"outcomeUnknown,omitempty"`
}

// SearchEvents lists the events that fit f, newest first.
func (c *Client) SearchEvents(ctx context.Context, f event.Filter, p Part) (EventList, error) {
	q, err := queryOf(f)
	if err != nil {
		return EventList{}, err
	}
	return get[EventList](ctx, c, eventsPath, p.add(q))
}

// Event shows an event with its deliveries and their attempts.
func (c *Client) Event(ctx context.Context, id string) (event.Record, error) {
	return get[event.Record](ctx, c, path(eventsPath, id), nil)
}

// SentBody returns the body of an attempt's request, byte for byte as it was signed.
func (c *Client) SentBody(ctx context.Context, ref event.AttemptRef) (event.SentBody, error) {
	q := set(url.Values{}, "eventId", ref.EventID, "webhookId", ref.WebhookID)
	if ref.Attempt != 0 {
		q.Set("attempt", strconv.Itoa(ref.Attempt))
	}
	return get[event.SentBody](ctx, c, path("/events/1/deliveries", ref.DeliveryID, "body"), q)
}
