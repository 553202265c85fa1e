package client

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"example.com/belfry/dispatch/event"
)

// EventList is one page of the result of [Client.SearchEvents]. The embedded [event.Coverage]
// reports gaps in the history, for which events may be missing.
type EventList struct {
	// Events holds the events, newest first.
	Events []EventSummary `json:"events"`
	// NextCursor is the Part.Cursor for the next page, or empty on the last page. A page may be
	// short, or even empty, although more follow.
	NextCursor string `json:"nextCursor"`
	// Unreachable lists the nodes that did not respond.
	Unreachable []string `json:"unreachableNodes"`
	event.Coverage
}

// EventSummary is an accepted event without its payload. The embedded [event.Event] holds its ID,
// channel, name and other attributes.
type EventSummary struct {
	event.Event
	// AcceptedAt is the time at which the cluster accepted the event.
	AcceptedAt time.Time `json:"acceptedAt,omitzero"`
	// Deliveries summarizes the event's deliveries, one for each destination.
	Deliveries []DeliverySummary `json:"deliveries"`
	// IDReused reports whether other events have had its id. Read such an event with [Client.EventAt].
	IDReused bool `json:"idReused,omitempty"`
}

// DeliverySummary is the state of one delivery, without the details of its attempts.
type DeliverySummary struct {
	// DeliveryID identifies the delivery.
	DeliveryID string `json:"deliveryId"`
	// ProfileID is the destination profile, or empty for a URL given with the event.
	ProfileID string `json:"profileId"`
	// SubscriptionIDs lists the subscriptions that matched the event.
	SubscriptionIDs []string `json:"subscriptionIds"`
	// URL is the URL of the webhook.
	URL string `json:"url"`
	// Status is "PENDING", "RETRYING", "DELIVERED", "DEAD" or "DROPPED".
	Status event.Status `json:"status"`
	// Attempts is the number of attempts so far.
	Attempts int `json:"attempts"`
	// LastStatusCode is the HTTP status of the last attempt, or zero if there was no response.
	LastStatusCode int `json:"lastStatusCode"`
	// LastOutcome is the outcome of the last attempt, such as "ok", or empty if there was no
	// attempt.
	LastOutcome string `json:"lastOutcome"`
	// NextAttemptAt is the time of the next attempt, or nil if none is scheduled.
	NextAttemptAt *time.Time `json:"nextAttemptAt"`
	// OutcomeUnknown reports whether the delivery has ended but the history lacks its outcome.
	// Status is then "DROPPED", although the event may have been delivered.
	OutcomeUnknown bool `json:"outcomeUnknown,omitempty"`
}

// SearchEvents returns a page of the events in the history that match f, newest first.
//
// It calls GET /events/1/events and requires the scope events:read.
func (c *Client) SearchEvents(ctx context.Context, f event.Filter, p Part) (EventList, error) {
	q, err := queryOf(f)
	if err != nil {
		return EventList{}, err
	}
	return get[EventList](ctx, c, eventsPath, p.add(q))
}

// Event returns one event from the history, with its payload, deliveries and attempts.
//
// It calls GET /events/1/events/{eventId} and requires the scope events:read.
func (c *Client) Event(ctx context.Context, id string) (event.Record, error) {
	return c.EventAt(ctx, id, time.Time{})
}

// EventAt is [Client.Event] for an id that was used more than once. It returns the event that a
// list shows with this time of acceptance, or any of them if the time is zero.
//
// It calls GET /events/1/events/{eventId} and requires the scope events:read.
func (c *Client) EventAt(ctx context.Context, id string, acceptedAt time.Time) (event.Record, error) {
	q := url.Values{}
	if !acceptedAt.IsZero() {
		q.Set("acceptedAt", acceptedAt.UTC().Format(time.RFC3339Nano))
	}
	return get[event.Record](ctx, c, path(eventsPath, id), q)
}

// SentBody returns the request body of one attempt, byte for byte as it was signed.
//
// It calls GET /events/1/deliveries/{deliveryId}/body and requires the scope events:read.
func (c *Client) SentBody(ctx context.Context, ref event.AttemptRef) (event.SentBody, error) {
	q := set(url.Values{}, "eventId", ref.EventID, "webhookId", ref.WebhookID)
	if ref.Attempt != 0 {
		q.Set("attempt", strconv.Itoa(ref.Attempt))
	}
	return get[event.SentBody](ctx, c, path("/events/1/deliveries", ref.DeliveryID, "body"), q)
}
