package client

import (
	"context"
	"net/url"

	"example.com/belfry/dispatch/event"
)

// What a Search can be limited to.
const (
	OnlyObjects = "objects"
	OnlyEvents  = "events"
)

// Search asks for everything with an id, a name, a phone number or a URL.
type Search struct {
	Text string
	// Only is OnlyObjects or OnlyEvents; empty: both.
	Only string
	// Limit is how many of each kind at most; 0 is the server's default of 10.
	Limit int
}

// SearchResults is what a Search has found.
type SearchResults struct {
	Objects []FoundObject `json:"objects"`
	Events  []FoundEvent  `json:"events"`
	// More are the kinds, "event" among them, of which there may be more.
	More        []string `json:"more,omitempty"`
	Unreachable []string `json:"unreachableNodes,omitempty"`
	event.Coverage
}

// FoundObject is a search result other than an event.
type FoundObject struct {
	// Kind is account, subscription, profile, security, certificate, key, user,
	// replay, dead-letter or node.
	Kind      string `json:"kind"`
	AccountID string `json:"accountId,omitempty"`
	ID        string `json:"id"`
	Channel   string `json:"channel,omitempty"`
	Name      string `json:"name,omitempty"`
	URL       string `json:"url,omitempty"`
}

// FoundEvent is an event with its account.
type FoundEvent struct {
	AccountID string       `json:"accountId"`
	Event     EventSummary `json:"event"`
}

// Search finds objects and events that the credentials may read: with the scope
// admin:accounts those of all accounts.
func (c *Client) Search(ctx context.Context, s Search) (SearchResults, error) {
	q := set(url.Values{"q": {s.Text}}, "only", s.Only)
	return get[SearchResults](ctx, c, "/search/1/results", Part{Limit: s.Limit}.add(q))
}
