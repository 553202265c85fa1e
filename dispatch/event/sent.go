package event

import "time"

// AttemptRef names an attempt of a delivery.
type AttemptRef struct {
	DeliveryID string
	// EventID may be empty; it saves a search of the history.
	EventID string
	// Attempt is its number; 0: the last one.
	Attempt int
	// WebhookID tells apart the parts of a split batch, which share a number; empty: the first.
	WebhookID string
}

// RequestRef names a request that a node has made, by one of its events.
type RequestRef struct {
	Account   string    `json:"account"`
	EventID   string    `json:"eventId"`
	WebhookID string    `json:"webhookId"`
	At        time.Time `json:"at"`
}

// SentBody is the body of an attempt's request, byte for byte as it was signed.
type SentBody struct {
	Attempt   int    `json:"attempt"`
	WebhookID string `json:"webhookId"`
	Body      string `json:"body"`
}
