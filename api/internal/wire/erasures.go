package wire

import (
	"time"

	"example.com/belfry/fsm/model"
)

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
