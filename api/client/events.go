package client

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

const (
	eventsPath = "/events/1/events"
	matchPath  = "/events/1/match"
)

// Event is an event to publish. Event and Payload are required, and usually Channel.
type Event struct {
	// EventID is an optional idempotency key of up to 255 bytes. Publishing the same event with the
	// same ID again returns the first receipt, so the call is safe to repeat. By default an ID is
	// generated.
	EventID string `json:"eventId,omitempty"`
	// AccountID is the account to which the event belongs, or empty for the client's account.
	// Naming another account requires the scope admin:events. To have a missing ID rejected, publish
	// through [Client.ForAccount] instead.
	AccountID string `json:"accountId,omitempty"`
	// Channel is the name of the channel, such as "SMS". It may be empty if exactly one of the
	// platform's own channels has the event type.
	Channel string `json:"channel,omitempty"`
	// Event is the name of the event type, such as "DELIVERY" or "invoice.paid".
	Event string `json:"event"`
	// Format optionally names the payload's format. The webhook gets it in the Belfry-Format
	// header.
	Format string `json:"format,omitempty"`
	// ApplicationID is matched against the Criteria of subscriptions.
	ApplicationID string `json:"applicationId,omitempty"`
	// EntityID is matched against the Criteria of subscriptions.
	EntityID string `json:"entityId,omitempty"`
	// CallsConfigurationID is matched against the Criteria of subscriptions.
	CallsConfigurationID string `json:"callsConfigurationId,omitempty"`
	// Resource, such as the sender of a message, is matched against the Resources of subscriptions.
	Resource string `json:"resource,omitempty"`
	// User is matched against the Users of subscriptions.
	User string `json:"user,omitempty"`
	// OccurredAt is the time at which the event happened. It is optional.
	OccurredAt time.Time `json:"occurredAt,omitzero"`
	// OrderingKey groups the events that a profile with the Ordering "KEY" delivers in order.
	OrderingKey string `json:"orderingKey,omitempty"`
	// Webhook, if not nil, can send the event to a URL of its own instead of the matching
	// subscriptions, or suppress its delivery.
	Webhook *event.Webhook `json:"webhook,omitempty"`
	// Payload is the content to deliver. It must encode to a JSON object.
	Payload any `json:"payload"`
}

// Receipt acknowledges a published event. See [event.Receipt] for its fields: EventID, Status,
// Deliveries, Conflict, Field and Reason.
type Receipt = event.Receipt

// Receipts is the body of the response to POST /events/1/events. [Client.Publish] returns its
// Events.
type Receipts struct {
	// Events holds one receipt for each event, in the order of the request.
	Events []event.Receipt `json:"events"`
}

// Publish posts up to 1,000 events in one request and returns their receipts in the same order. One
// invalid event rejects them all. When it succeeds, the events' deliveries are on the disks of a
// quorum. If an ID belongs to another event, it fails with [model.CodeConflict] and accepts nothing.
//
// If the response is lost, the request is repeated only if every event has an EventID. Otherwise
// the error has the code [model.CodeUnknownOutcome]. A [Publisher] adds IDs, batching and retries.
//
// It calls POST /events/1/events and requires the scope events:write.
func (c *Client) Publish(ctx context.Context, es ...Event) ([]event.Receipt, error) {
	return c.publish(ctx, c.posting(es), nil)
}

// PublishLenient is like [Client.Publish], but an event that can never succeed gets a receipt with
// the status [event.Rejected] and the reason, and the others are accepted. An error concerns the
// whole request.
//
// It calls POST /events/1/events?handling=lenient and requires the scope events:write.
func (c *Client) PublishLenient(ctx context.Context, es ...Event) ([]event.Receipt, error) {
	return c.publish(ctx, c.posting(es), leniently())
}

func leniently() url.Values { return url.Values{"handling": {"lenient"}} }

func (c *Client) posting(es []Event) call {
	return call{in: c.ofAccount(es), named: true, repeatable: !slices.ContainsFunc(es, func(e Event) bool { return e.EventID == "" })}
}

func (c *Client) publish(ctx context.Context, k call, query url.Values) ([]event.Receipt, error) {
	var out Receipts
	k.method, k.path, k.query, k.out = http.MethodPost, eventsPath, query, &out
	if err := c.about(&k); err != nil { // while the path is without its query
		return nil, err
	}
	err := c.do(ctx, k)
	return out.Events, err
}

// PublishRaw is like [Client.Publish] for a body that is already encoded, with the contentType
// "application/json" or "application/x-ndjson". Set repeatable only if every event in it has an
// eventId: the request is then repeated if its response is lost.
func (c *Client) PublishRaw(ctx context.Context, contentType string, body []byte, repeatable bool) ([]event.Receipt, error) {
	return c.publish(ctx, call{raw: body, contentType: contentType, repeatable: repeatable}, nil)
}

// PublishRawLenient is [Client.PublishRaw] with the receipts of [Client.PublishLenient].
func (c *Client) PublishRawLenient(ctx context.Context, contentType string, body []byte, repeatable bool) ([]event.Receipt, error) {
	return c.publish(ctx, call{raw: body, contentType: contentType, repeatable: repeatable}, leniently())
}

// MatchReport is the result of [Client.Match].
type MatchReport struct {
	// Matched lists the subscriptions that would get the event.
	Matched []event.MatchedSubscription `json:"matched"`
	// Unmatched lists up to 500 of the channel's other subscriptions, each with the reasons why it
	// would not.
	Unmatched []event.UnmatchedSubscription `json:"unmatched"`
	// More reports whether Unmatched is truncated.
	More bool `json:"more"`
}

// Match returns the subscriptions that would get e, and explains why the others would not. It
// publishes nothing, and e.Payload may be nil.
//
// It calls POST /events/1/match and requires the scope events:read.
func (c *Client) Match(ctx context.Context, e Event) (rep MatchReport, err error) {
	return rep, c.do(ctx, call{method: http.MethodPost, path: matchPath, in: c.ofAccount([]Event{e})[0], out: &rep, repeatable: true, named: true})
}

// Expressions is the input of [Client.Evaluate]. At least one of Filter and Transform is required.
// The other fields are optional, and select the events to evaluate.
type Expressions struct {
	// Filter is a CEL expression, as in Subscription.Filter.
	Filter string `json:"filter,omitempty"`
	// Transform is a CEL expression, as in Profile.Transform.
	Transform string `json:"transform,omitempty"`

	// EventID selects a single event.
	EventID string `json:"eventId,omitempty"`
	// Channel selects the events of this channel.
	Channel string `json:"channel,omitempty"`
	// Event selects the events of this event type.
	Event string `json:"event,omitempty"`
	// ProfileID selects the events that went to this profile.
	ProfileID string `json:"profileId,omitempty"`
}

// Evaluate tries a filter, a transform or both on the 20 newest events that x selects, or on a
// sample if the channel has no events. Nothing is stored or sent.
//
// It calls POST /events/1/evaluate and requires the scope events:read.
func (c *Client) Evaluate(ctx context.Context, x Expressions) (out event.Evaluations, err error) {
	return out, c.do(ctx, call{method: http.MethodPost, path: "/events/1/evaluate", in: x, out: &out, repeatable: true})
}
