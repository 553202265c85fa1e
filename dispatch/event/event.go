// Package event defines the types that the api and dispatch packages share: the [Event] that
// a platform posts, its [Receipt], and its deliveries and attempts as the API shows them.
//
// [Decode] and [DecodeBinary] parse and validate posted events, including CloudEvents. The
// package knows nothing of storage or matching, and of belfry's other packages it imports
// only fsm/model and its own internal/mention. See DESIGN.md.
package event

import (
	"encoding/json"
	"strings"
	"time"
)

// Limits of what is taken in. Each is a default that the node may lower or
// raise, up to the hard bound beside it where there is one.
const (
	DefaultMaxEventBytes = 256 << 10 // one event with its payload
	MaxEventBytes        = 1 << 20   // hard bound of the setting
	MaxBatchEvents       = 1000      // events in one request
	MaxIDLength          = 255       // eventId
	MaxFieldLength       = 255       // every other string member
	MaxURLLength         = 2048      // webhook.url
	MaxJSONDepth         = 32        // nesting of a payload
)

// Event is one event of one account, as accepted.
type Event struct {
	// Account is that of the caller's key, or what Options.AnyAccount lets the
	// event name.
	Account string `json:"-"`
	// ID is the caller's eventId, or one that the node made (UUIDv7). A
	// given id is an idempotency key: see Receipt.
	ID      string `json:"eventId"`
	GivenID bool   `json:"-"`
	// CloudEventID is the id of a CloudEvent whose ID is a hash and does not contain it.
	CloudEventID string `json:"cloudEventId,omitempty"`
	Channel      string `json:"channel"`
	Name         string `json:"event"`
	// Format of the payload, passed on in a header. Optional.
	Format string `json:"format,omitempty"`

	ApplicationID        string `json:"applicationId,omitempty"`
	EntityID             string `json:"entityId,omitempty"`
	CallsConfigurationID string `json:"callsConfigurationId,omitempty"`
	Resource             string `json:"resource,omitempty"`
	User                 string `json:"user,omitempty"`

	OccurredAt  time.Time `json:"occurredAt,omitzero"`
	ReceivedAt  time.Time `json:"receivedAt,omitzero"` // stamped by the accepting node
	OrderingKey string    `json:"orderingKey,omitempty"`
	Webhook     *Webhook  `json:"webhook,omitempty"`
	// Trace is the parent of the spans of its attempts. It is no part of the content.
	Trace Trace `json:"-"`
	// Counted: requests with this event have counts beside their results. The outbox sets
	// it on acceptance, so that no upgrade changes the body behind a webhook-id.
	Counted bool `json:"counted,omitempty"`
	// Declared: its type is one that the platform has declared, and was Batched or not when
	// the event was accepted. See Batches.
	Declared bool `json:"declared,omitempty"`
	Batched  bool `json:"batched,omitempty"`
	// RevisedXML reports whether the event has an XML form that feature level four added or changed, and
	// was accepted at that level or later. See XMLForm.
	RevisedXML bool `json:"revisedXml,omitempty"`
	// ConfigIndex is the index of the configuration that the event was matched against. The history needs
	// it, because the times of events and of the configuration come from different clocks. Zero means
	// unknown, as below feature level four.
	ConfigIndex uint64 `json:"-"`
	// Erased: an erasure or the account's payload retention has removed what Erase removes.
	Erased bool `json:"erased,omitempty"`

	Payload json.RawMessage `json:"payload"`
}

// Webhook is the override that came with the submit: a URL here skips all
// subscriptions; Notify false delivers nothing at all.
type Webhook struct {
	URL         string `json:"url,omitempty"`
	ContentType string `json:"contentType,omitempty"`
	Notify      *bool  `json:"notify,omitempty"`
}

// Suppressed reports whether the event asks for no delivery at all.
func (e *Event) Suppressed() bool {
	return e.Webhook != nil && e.Webhook.Notify != nil && !*e.Webhook.Notify
}

// Acceptance is the status in a Receipt.
type Acceptance string

// What can become of a posted event.
const (
	Accepted  Acceptance = "ACCEPTED"
	Duplicate Acceptance = "DUPLICATE" // the eventId was seen before; the first receipt stands
	Rejected  Acceptance = "REJECTED"  // only in a lenient post: posting it again would not help
)

// Receipt acknowledges one published event. Once a caller has it, the event's
// deliveries are on the disks of a quorum, unless it is Rejected.
type Receipt struct {
	// EventID is the ID that the event was posted with, or the one that the node generated. It is
	// empty for a rejected event without a valid ID.
	EventID string `json:"eventId"`
	// Status is Accepted, Duplicate if an event with this ID was accepted before, or Rejected.
	Status Acceptance `json:"status"`
	// Deliveries is the number of destinations that get the event. Zero means that nothing matched.
	Deliveries int `json:"deliveries"`
	// Conflict reports whether the ID belongs to an earlier event with different content.
	// If so, this event was not accepted.
	Conflict bool `json:"conflict,omitempty"`
	// TooLarge reports whether the event was rejected for its size.
	TooLarge bool `json:"tooLarge,omitempty"`
	// Field is a JSON pointer into a rejected event, such as "/accountId". It is empty if the event as a
	// whole is wrong.
	Field string `json:"field,omitempty"`
	// Reason says what is wrong with Field, such as "must be a string".
	Reason string `json:"reason,omitempty"`
}

// Why returns Field and Reason as one statement, or "" if the event was not rejected.
func (r Receipt) Why() string {
	if r.Reason == "" {
		return ""
	}
	return why(r.Field, r.Reason)
}

func why(field, reason string) string {
	if field == "" {
		return "the event " + reason
	}
	return "the field " + strings.TrimPrefix(field, "/") + " " + reason
}

// Status is the state of one delivery.
type Status string

// The states of a delivery. The last three are final.
const (
	StatusPending   Status = "PENDING"  // not tried yet
	StatusRetrying  Status = "RETRYING" // tried, waits for its next attempt
	StatusDelivered Status = "DELIVERED"
	StatusDead      Status = "DEAD"    // gave up; kept as a dead letter
	StatusDropped   Status = "DROPPED" // its subscription or profile was deleted
)

// Final reports whether nothing more will happen to the delivery by itself.
func (s Status) Final() bool {
	return s == StatusDelivered || s == StatusDead || s == StatusDropped
}
