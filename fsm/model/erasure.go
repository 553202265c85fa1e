package model

import "time"

// Limits of erasures and of the payload retention.
const (
	// MaxRunningErasures is how many erasures of one account may be unfinished, and
	// MaxClusterErasures how many of all accounts. Deleting an account is never rejected for them.
	MaxRunningErasures = 1_000
	MaxClusterErasures = 10_000
	// AssuredErasures is how many unfinished erasures each account may have even if the cluster has
	// reached MaxClusterErasures, from feature level four on.
	AssuredErasures = 100
	// MaxErasureTerms is how many terms one erasure has, and MaxRunningTerms how many the lists of an
	// account's unfinished erasures have together.
	MaxErasureTerms = 1_000
	MaxRunningTerms = 100_000
	// MaxErasureMatches is how many events a dry run names.
	MaxErasureMatches = 5
	// MaxKeptErasures is how many erasures an account's list has: the oldest finished one makes room.
	MaxKeptErasures = 2_000
	// MaxPayloadRetention is the longest payload retention, in seconds: ten years.
	MaxPayloadRetention = 10 * 365 * 24 * 60 * 60
)

// EntityErasure and FieldSearch are the place that the search term of an erasure is sealed for.
const (
	EntityErasure Entity      = "erasure"
	FieldSearch   SecretField = "search"
)

// ErasureKind says how an erasure selects events.
type ErasureKind string

// The kinds of erasures.
const (
	ErasureOfEvent   ErasureKind = "EVENT"
	ErasureOfSearch  ErasureKind = "SEARCH"
	ErasureOfBefore  ErasureKind = "BEFORE"
	ErasureOfAccount ErasureKind = "ACCOUNT" // a deleted one
)

// Erasure is a job that removes the content of events from all files of the cluster. It is
// stored from feature level three on.
type Erasure struct {
	// Account has the job in its list: DefaultAccount for that of a deleted account.
	Account string      `json:"account"`
	ID      string      `json:"id"`
	Kind    ErasureKind `json:"kind"`
	// Of is the EventName of the account whose events are erased.
	Of      string `json:"of,omitempty"`
	EventID string `json:"eventId,omitempty"`
	// Search is the term, until every member has erased its events.
	Search Sealed `json:"search,omitempty"`
	// Terms is the number of terms if Search is a list, and otherwise 0. It needs feature level four.
	Terms int `json:"terms,omitempty"`
	// Before limits the job to the events accepted before it. Zero: all of a deleted account.
	Before time.Time `json:"before,omitzero"`

	// The state machine sets the rest.
	CreatedBy string `json:"createdBy,omitempty"`
	// Order is CreatedAt, raised where needed so that it rises with every job of the cluster.
	Order time.Time `json:"order,omitzero"`
	// Erased says that every member has erased the events. What remains is to remove the
	// sealed term from their files.
	Erased     bool      `json:"erased,omitempty"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
	ErasureOutcome
	Meta
}

// ErasureOutcome is what the members have found for an erasure.
type ErasureOutcome struct {
	// Events is how many were erased; Estimated: there were too many to count exactly.
	Events    int  `json:"events,omitempty"`
	Estimated bool `json:"estimated,omitempty"`
	// Unreadable says that a member could not decrypt the term, so the job has failed.
	Unreadable bool `json:"unreadable,omitempty"`
}

// ErasureProgress is how far one member is with the erasures of the cluster. It works off
// those of each account in their Order.
type ErasureProgress struct {
	Node string `json:"node"`
	// Erased is the Order up to which no file of the member has the events, and Cleaned the
	// Order up to which none has the terms.
	Erased  time.Time `json:"erased,omitzero"`
	Cleaned time.Time `json:"cleaned,omitzero"`
	// Away says that it does not respond, and Problem why its last try has failed.
	Away    bool   `json:"away,omitempty"`
	Problem string `json:"problem,omitempty"`
	// Ahead has the accounts with whose jobs the member is further than with the rest, or is nil. It
	// needs feature level four.
	Ahead *ErasuresAhead `json:"ahead,omitempty"`
}

// ErasuresAhead has, by Erasure.Of, the progress of accounts whose jobs have overtaken those of others.
type ErasuresAhead struct {
	Erased  map[string]time.Time `json:"erased,omitempty"`
	Cleaned map[string]time.Time `json:"cleaned,omitempty"`
}

// WaitsFor reports whether the job needs more from a member.
func (x Erasure) WaitsFor(p ErasureProgress) bool {
	var ahead ErasuresAhead
	if p.Ahead != nil {
		ahead = *p.Ahead
	}
	if x.Erased {
		return x.FinishedAt.IsZero() && p.Cleaned.Before(x.Order) && ahead.Cleaned[x.Of].Before(x.Order)
	}
	return p.Erased.Before(x.Order) && ahead.Erased[x.Of].Before(x.Order)
}

// ErasureDraft is a request for an erasure. It has an EventID, a Search or neither.
type ErasureDraft struct {
	Account string // its id
	EventID string
	Search  Secret
	// Terms is the number of terms if Search is a list, and otherwise 0.
	Terms int
	// Before is zero for the time of the request.
	Before time.Time
}

// Kind returns that of the job.
func (d ErasureDraft) Kind() ErasureKind {
	switch {
	case d.EventID != "":
		return ErasureOfEvent
	case !d.Search.IsZero():
		return ErasureOfSearch
	}
	return ErasureOfBefore
}

// ErasurePreview is what an erasure would cover.
type ErasurePreview struct {
	Before time.Time
	ErasureOutcome
	// Unreachable are the nodes whose history is not counted.
	Unreachable []string
	// Newest are the ids of the last MaxErasureMatches events, from the newest on.
	Newest []string
	// Terms has the count of each term, searches before values; nil: there are none, or a node cannot tell.
	Terms []ErasureOutcome
}

// CheckPayloadRetention returns CodeInvalid for a retention, in seconds, that is out of range.
func CheckPayloadRetention(seconds *int64) error {
	if seconds != nil && (*seconds < 0 || *seconds > MaxPayloadRetention) {
		return Invalid("payloadRetentionSeconds", "must be between 0 (until delivered) and %d, or null to keep payloads as long as the history", MaxPayloadRetention)
	}
	return nil
}
