package client

import (
	"context"
	"net/url"

	"example.com/belfry/dispatch/event"
)

// The values of Search.Only.
const (
	OnlyObjects = "objects"
	OnlyEvents  = "events"
)

// Search is the query of [Client.Search].
type Search struct {
	// Text is the ID, name, phone number or URL to look for.
	Text string
	// Only restricts the search to OnlyObjects or OnlyEvents. By default both are searched.
	Only string
	// Limit is the maximum number of results of each kind. Zero means 10.
	Limit int
}

// SearchResults is the result of [Client.Search]. The embedded [event.Coverage] reports gaps in the
// history, for which events may be missing.
type SearchResults struct {
	// Objects lists the matches other than events, best first within each kind.
	Objects []FoundObject `json:"objects"`
	// Events lists the matching events, newest first.
	Events []FoundEvent `json:"events"`
	// More lists the kinds whose results may be truncated: values of FoundObject.Kind, or "event".
	More []string `json:"more,omitempty"`
	// Unreachable lists the nodes that did not respond.
	Unreachable []string `json:"unreachableNodes,omitempty"`
	event.Coverage
}

// FoundObject is a search result other than an event.
type FoundObject struct {
	// Kind is "account", "subscription", "profile", "security", "certificate", "key", "user",
	// "replay", "dead-letter" or "node".
	Kind string `json:"kind"`
	// AccountID is the account that owns the object. It is empty for a node.
	AccountID string `json:"accountId,omitempty"`
	// ID is the ID of the object.
	ID string `json:"id"`
	// Channel is the channel of a subscription.
	Channel string `json:"channel,omitempty"`
	// Name is the object's display name, if it has one.
	Name string `json:"name,omitempty"`
	// URL is the webhook URL of a profile.
	URL string `json:"url,omitempty"`
}

// FoundEvent is an event in a search result.
type FoundEvent struct {
	// AccountID is the account to which the event belongs.
	AccountID string `json:"accountId"`
	// Event is the event, without its payload.
	Event EventSummary `json:"event"`
}

// Search finds objects and events by ID, name, phone number or URL. It covers the kinds that the
// credentials may read, in their own account or, with the scope admin:accounts, in all accounts.
//
// It calls GET /search/1/results.
func (c *Client) Search(ctx context.Context, s Search) (SearchResults, error) {
	q := set(url.Values{"q": {s.Text}}, "only", s.Only)
	return get[SearchResults](ctx, c, "/search/1/results", Part{Limit: s.Limit}.add(q))
}
