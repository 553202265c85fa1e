package wire

import "example.com/belfry/dispatch/event"

// Receipts is the response to published events.
type Receipts struct {
	Events []event.Receipt `json:"events"`
}

// EventHealth lists the delivery problems that need attention.
type EventHealth struct {
	event.Health
	// ExpiredCertificates and ExpiringCertificates (within 30 days) count the client
	// certificates of the caller's account, for callers with subscriptions:read. Their
	// list has a low rate limit, which a page that stays open would use up.
	ExpiredCertificates  int `json:"expiredCertificates,omitempty"`
	ExpiringCertificates int `json:"expiringCertificates,omitempty"`
}

// Stats are delivery statistics.
type Stats struct {
	event.Stats
	// ProfilesFound counts the profiles that fit the filter, ProfilesTotal all
	// that have figures.
	ProfilesFound int `json:"profilesFound"`
	ProfilesTotal int `json:"profilesTotal"`
	// AccountsFound and AccountsTotal are the same in the figures of all accounts.
	AccountsFound int `json:"accountsFound,omitempty"`
	AccountsTotal int `json:"accountsTotal,omitempty"`
}

// MatchReport says which subscriptions match an event, and why the others do not.
type MatchReport struct {
	Matched   []event.MatchedSubscription   `json:"matched"`
	Unmatched []event.UnmatchedSubscription `json:"unmatched"`
	More      bool                          `json:"more"`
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
