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

// The values of Erasure.State. ErasureDone means that no file of any node holds the erased data.
const (
	ErasureRunning = "RUNNING"
	ErasureDone    = "DONE"
	ErasureFailed  = "FAILED"
)

// Erasure is a background job that removes the content of events from every node. It never reveals
// the phone numbers, addresses or values that it looks for.
type Erasure struct {
	// ErasureID identifies the job.
	ErasureID string `json:"erasureId"`
	// State is ErasureRunning, ErasureDone or ErasureFailed.
	State string `json:"state"`
	// Kind says how the job selects events: "EVENT", "SEARCH", "BEFORE", or "ACCOUNT" for a deleted
	// account.
	Kind model.ErasureKind `json:"kind"`
	// EventID is the event to erase, for the kind "EVENT".
	EventID string `json:"eventId,omitempty"`
	// AccountID is the account whose events the job covers.
	AccountID string `json:"accountId,omitempty"`
	// Terms is the number of phone numbers, addresses and values to look for, for the kind
	// "SEARCH".
	Terms int `json:"terms,omitempty"`
	// DeletedAccountID is the account whose deletion started the job, for the kind "ACCOUNT".
	DeletedAccountID string `json:"deletedAccountId,omitempty"`
	// Before limits the job to events accepted before this time.
	Before time.Time `json:"before,omitzero"`
	// Events is the number of events erased so far.
	Events int `json:"events"`
	// Estimated reports whether Events is an estimate, which it is above 100,000.
	Estimated bool `json:"estimated,omitempty"`
	// WaitingFor lists the nodes that have not finished.
	WaitingFor []string `json:"waitingFor,omitempty"`
	// UnreachableNodes lists the nodes in WaitingFor that do not respond. The job waits until they
	// are back or removed.
	UnreachableNodes []string `json:"unreachableNodes,omitempty"`
	// Problems explains why the job is stalled or has failed.
	Problems []string `json:"problems,omitempty"`
	// CreatedAt is the time at which the job was started.
	CreatedAt time.Time `json:"createdAt"`
	// CreatedBy identifies who started the job, in the form of AuditRecord.Actor.
	CreatedBy string `json:"createdBy"`
	// FinishedAt is the time at which the job ended, or zero while it runs.
	FinishedAt time.Time `json:"finishedAt,omitzero"`
}

// ErasurePreview is the result of [Client.PreviewErasure].
type ErasurePreview struct {
	// Events is the number of events that would be erased.
	Events int `json:"events"`
	// Estimated reports whether Events is an estimate, which it is above 100,000.
	Estimated bool `json:"estimated,omitempty"`
	// Before is the cutoff: only events accepted before this time were counted.
	Before time.Time `json:"before"`
	// AccountID is the account whose events were counted.
	AccountID string `json:"accountId,omitempty"`
	// Matches lists up to five of the newest events. It is empty without the scope events:read.
	Matches []ErasureMatch `json:"matches,omitempty"`
	// TermCounts has an entry for each search and then for each value, in the order of the request.
	// With UnreachableNodes, the counts may be too low.
	TermCounts []ErasureTermCount `json:"termCounts,omitempty"`
	// UnreachableNodes lists the nodes that did not respond, and may have more events.
	UnreachableNodes []string `json:"unreachableNodes,omitempty"`
}

// ErasureTermCount says how many events contain one phone number, address or value.
type ErasureTermCount struct {
	// Events is the number of events. An event with several terms counts for each.
	Events int `json:"events"`
	// Estimated reports whether Events is an estimate, which it can be above 1,000.
	Estimated bool `json:"estimated,omitempty"`
}

// ErasureMatch identifies an event that an erasure would cover.
type ErasureMatch struct {
	// EventID is the ID of the event.
	EventID string `json:"eventId"`
	// Channel is the channel of the event.
	Channel string `json:"channel"`
	// Event is the name of the event type.
	Event string `json:"event"`
	// AcceptedAt is the time at which the cluster accepted the event.
	AcceptedAt time.Time `json:"acceptedAt"`
}

// ErasureTerms lists up to 1,000 phone numbers, addresses and values for one erasure. See
// [event.ErasureTerms] for its fields, Searches and Values.
type ErasureTerms = event.ErasureTerms

// ErasureRequest selects the events to erase. Set exactly one field.
type ErasureRequest struct {
	// EventID selects one event by its ID, or by the ID with which it was posted as a CloudEvent.
	EventID string `json:"eventId,omitempty"`
	// Search selects the events whose payload contains this complete phone number or email address.
	Search string `json:"search,omitempty"`
	// Value selects the events that contain this ID as a whole JSON value, ordering key or URL
	// segment.
	Value string `json:"value,omitempty"`
	// ErasureTerms selects the events that contain any of several searches and values.
	*ErasureTerms
	// Before selects all events accepted before this time.
	Before time.Time `json:"before,omitzero"`
}

// ErasureOf returns the request that erases the events containing any of terms. It sends a single
// term as Search or Value instead of a list, because a cluster in the middle of an upgrade accepts
// only a single search.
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

// Erase starts a job that removes the payloads, webhook responses and searchable values of the
// selected events from every node, and drops their pending deliveries. Event IDs, times and
// outcomes are kept. The job cannot be cancelled or undone; follow it with [Client.Erasure].
//
// It calls POST /events/1/erasures and requires the scope events:erase.
func (c *Client) Erase(ctx context.Context, r ErasureRequest) (Erasure, error) {
	return post[Erasure](ctx, c, erasuresPath, r)
}

// PreviewErasure counts the events that [Client.Erase] would erase, and changes nothing. It
// requires the scope events:erase.
func (c *Client) PreviewErasure(ctx context.Context, r ErasureRequest) (p ErasurePreview, err error) {
	err = c.do(ctx, call{method: http.MethodPost, path: erasuresPath, query: url.Values{"dryRun": {"true"}}, in: r, out: &p, repeatable: true})
	return p, err
}

// Erasure returns one erasure with its progress.
//
// It calls GET /events/1/erasures/{erasureId} and requires the scope events:erase.
func (c *Client) Erasure(ctx context.Context, id string) (Erasure, error) {
	return get[Erasure](ctx, c, path(erasuresPath, id), nil)
}

// Erasures returns a page of the account's erasures, newest first.
//
// It calls GET /events/1/erasures and requires the scope events:erase.
func (c *Client) Erasures(ctx context.Context, r Read) (Page[Erasure], error) {
	return get[Page[Erasure]](ctx, c, erasuresPath, r.query())
}
