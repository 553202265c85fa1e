package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const erasuresPath = "/events/1/erasures"

// The states of an erasure.
const (
	ErasureRunning = "RUNNING"
	ErasureDone    = "DONE"
	ErasureFailed  = "FAILED"
)

// Erasure is a job that removes the content of events from every node. It never has its terms.
type Erasure struct {
	ErasureID string            `json:"erasureId"`
	State     string            `json:"state"`
	Kind      model.ErasureKind `json:"kind"`
	EventID   string            `json:"eventId,omitempty"`
	// AccountID is the account whose events it covers.
	AccountID string `json:"accountId,omitempty"`
	// Terms is how many phone numbers, addresses and values it looks for.
	Terms int `json:"terms,omitempty"`
	// DeletedAccountID is the account whose deletion has started it.
	DeletedAccountID string `json:"deletedAccountId,omitempty"`
	// Before limits it to the events accepted before that time.
	Before time.Time `json:"before,omitzero"`
	// Events is how many it has erased so far; Estimated: too many to count exactly.
	Events    int  `json:"events"`
	Estimated bool `json:"estimated,omitempty"`
	// WaitingFor are the nodes that have not finished; UnreachableNodes those of them that do not respond.
	WaitingFor       []string `json:"waitingFor,omitempty"`
	UnreachableNodes []string `json:"unreachableNodes,omitempty"`
	// Problems say why it does not advance, or has failed.
	Problems   []string  `json:"problems,omitempty"`
	CreatedAt  time.Time `json:"createdAt"`
	CreatedBy  string    `json:"createdBy"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
}

// ErasurePreview is the result of a dry run.
type ErasurePreview struct {
	// Events is how many would be erased; Estimated: too many to count exactly.
	Events    int       `json:"events"`
	Estimated bool      `json:"estimated,omitempty"`
	Before    time.Time `json:"before"`
	// AccountID is the account whose events were counted.
	AccountID string `json:"accountId,omitempty"`
	// Matches are the newest of the events, for a caller with events:read.
	Matches []ErasureMatch `json:"matches,omitempty"`
	// UnreachableNodes may have further events.
	UnreachableNodes []string `json:"unreachableNodes,omitempty"`
}

// ErasureMatch is an event that an erasure would cover.
type ErasureMatch struct {
	EventID    string    `json:"eventId"`
	Channel    string    `json:"channel"`
	Event      string    `json:"event"`
	AcceptedAt time.Time `json:"acceptedAt"`
}

// ErasureTerms are up to 1,000 phone numbers, addresses and values for one erasure.
type ErasureTerms = event.ErasureTerms

// ErasureRequest selects the events to erase. Set exactly one field.
type ErasureRequest struct {
	// EventID is an event's id, or the id that a CloudEvent was posted with.
	EventID string `json:"eventId,omitempty"`
	// Search is a complete phone number or email address.
	Search string `json:"search,omitempty"`
	// Value is an id that is a whole JSON value, ordering key or URL segment.
	Value string `json:"value,omitempty"`
	// ErasureTerms selects the events that have any of several searches and values.
	*ErasureTerms
	// Before selects all events accepted before that time.
	Before time.Time `json:"before,omitzero"`
}

// ErasureOf returns the request for some terms. One term alone is not sent as a list, because a
// cluster that is being upgraded takes a single search.
func ErasureOf(terms ErasureTerms) ErasureRequest {
	switch {
	case terms.Count() == 0:
		return ErasureRequest{}
	case terms.Count() > 1:
		return ErasureRequest{ErasureTerms: &terms}
	case len(terms.Values) == 1:
		return ErasureRequest{Value: terms.Values[0]}
	}
	return ErasureRequest{Search: terms.Searches[0]}
}

// Erase starts an erasure, which cannot be cancelled or undone. Like the other methods for
// erasures, it needs the scope events:erase.
func (c *Client) Erase(ctx context.Context, r ErasureRequest) (Erasure, error) {
	return post[Erasure](ctx, c, erasuresPath, r)
}

// PreviewErasure counts the events that Erase would erase, and changes nothing.
func (c *Client) PreviewErasure(ctx context.Context, r ErasureRequest) (p ErasurePreview, err error) {
	err = c.do(ctx, call{method: http.MethodPost, path: erasuresPath, query: url.Values{"dryRun": {"true"}}, in: r, out: &p, repeatable: true})
	return p, err
}

// Erasure shows one erasure with its progress.
func (c *Client) Erasure(ctx context.Context, id string) (Erasure, error) {
	return get[Erasure](ctx, c, path(erasuresPath, id), nil)
}

// Erasures lists the erasures of the account, newest first.
func (c *Client) Erasures(ctx context.Context, r Read) (Page[Erasure], error) {
	return get[Page[Erasure]](ctx, c, erasuresPath, r.query())
}
