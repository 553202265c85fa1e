package client

import (
	"context"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

const (
	eventsPath = "/events/1/events"
	matchPath  = "/events/1/match"
)

// Event is an event to publish, as event.Event; its ID makes publishing
// repeatable.
type Event struct {
	EventID string `json:"eventId,omitempty"`
	// AccountID names the account that the event is of, which needs the scope
	// admin:events; empty: that of the credentials.
	AccountID string `json:"accountId,omitempty"`
	// Channel may be empty if exactly one own channel has the event.
	Channel              string         `json:"channel,omitempty"`
	Event                string         `json:"event"`
	Format               string         `json:"format,omitempty"`
	ApplicationID        string         `json:"applicationId,omitempty"`
	EntityID             string         `json:"entityId,omitempty"`
	CallsConfigurationID string         `json:"callsConfigurationId,omitempty"`
	Resource             string         `json:"resource,omitempty"`
	User                 string         `json:"user,omitempty"`
	OccurredAt           time.Time      `json:"occurredAt,omitzero"`
	OrderingKey          string         `json:"orderingKey,omitempty"`
	Webhook              *event.Webhook `json:"webhook,omitempty"`
	// Payload is encoded as JSON and must give an object.
	Payload any `json:"payload"`
}

// Receipt answers an accepted event. Its Status is DUPLICATE if an event with this id
// was accepted before.
type Receipt = event.Receipt

// Receipts is the response to published events.
type Receipts struct {
	Events []event.Receipt `json:"events"`
}

// Publish posts events, at most event.MaxBatchEvents: all are taken or none.
// When it returns without an error, their deliveries are on the disks of a
// quorum. If every event has an EventID the call is sent again when its answer
// is lost; otherwise that is CodeUnknownOutcome.
func (c *Client) Publish(ctx context.Context, es ...Event) ([]event.Receipt, error) {
	var out Receipts
	err := c.do(ctx, call{
		method: http.MethodPost, path: eventsPath, in: c.ofAccount(es), out: &out, named: true,
		repeatable: !slices.ContainsFunc(es, func(e Event) bool { return e.EventID == "" }),
	})
	return out.Events, err
}

// PublishRaw posts a body as it is; contentType is application/json or
// application/x-ndjson. repeatable says that every event in it has an eventId.
func (c *Client) PublishRaw(ctx context.Context, contentType string, body []byte, repeatable bool) ([]event.Receipt, error) {
	var out Receipts
	err := c.do(ctx, call{method: http.MethodPost, path: eventsPath, raw: body, contentType: contentType, out: &out, repeatable: repeatable})
	return out.Events, err
}

// MatchReport says which subscriptions match an event, and why the others do not.
type MatchReport struct {
	Matched   []event.MatchedSubscription   `json:"matched"`
	Unmatched []event.UnmatchedSubscription `json:"unmatched"`
	More      bool                          `json:"more"`
}

// Match says which deliveries e would have; nothing is published. The payload may be
// left out.
func (c *Client) Match(ctx context.Context, e Event) (rep MatchReport, err error) {
	return rep, c.do(ctx, call{method: http.MethodPost, path: matchPath, in: c.ofAccount([]Event{e})[0], out: &rep, repeatable: true, named: true})
}

// Expressions are a filter and a transform to preview; one of them may be empty. The
// other fields select the events to evaluate them on.
type Expressions struct {
	Filter    string `json:"filter,omitempty"`
	Transform string `json:"transform,omitempty"`

	EventID   string `json:"eventId,omitempty"`
	Channel   string `json:"channel,omitempty"`
	Event     string `json:"event,omitempty"`
	ProfileID string `json:"profileId,omitempty"`
}

// Evaluate tries expressions on recent events. Nothing is stored or sent.
func (c *Client) Evaluate(ctx context.Context, x Expressions) (out event.Evaluations, err error) {
	return out, c.do(ctx, call{method: http.MethodPost, path: "/events/1/evaluate", in: x, out: &out, repeatable: true})
}
