package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
)

// Configuration are objects of an account as they should be. Members that an object
// omits get their defaults; secrets that are omitted stay.
type Configuration struct {
	SecuritySettings []Security            `json:"securitySettings,omitempty"`
	Certificates     []NewCertificate      `json:"certificates,omitempty"`
	Profiles         []Profile             `json:"profiles,omitempty"`
	Subscriptions    []ChannelSubscription `json:"subscriptions,omitempty"`
	// Channels, HideBuiltInChannels and Defaults are the platform's. Changing them needs the
	// admin:accounts scope. HideBuiltInChannels is for the built-in channels that Channels omits.
	Channels            []Channel        `json:"channels,omitempty"`
	HideBuiltInChannels *bool            `json:"hideBuiltInChannels,omitempty"`
	Defaults            *ProfileDefaults `json:"defaults,omitempty"`
	// Prune names kinds of the account's objects, by the names above, of which all other objects are deleted.
	Prune []string `json:"prune,omitempty"`
}

// ConfigurationChange is an object that a configuration creates, updates or deletes.
type ConfigurationChange struct {
	Action  string         `json:"action"` // create, update, delete
	Kind    string         `json:"kind"`
	Channel string         `json:"channel,omitempty"` // of a subscription
	ID      string         `json:"id"`
	Members []MemberChange `json:"members,omitempty"` // of an update
	// DroppedDeliveries is how many pending deliveries a deletion drops. With DroppedMore
	// not all could be looked at, and there may be more.
	DroppedDeliveries int  `json:"droppedDeliveries,omitempty"`
	DroppedMore       bool `json:"droppedMore,omitempty"`
}

// MemberChange is one changed field of an object.
type MemberChange struct {
	Member string          `json:"member"`
	Before json.RawMessage `json:"before,omitempty"` // nil: there was none
	After  json.RawMessage `json:"after,omitempty"`
	Secret bool            `json:"secret,omitempty"` // the values are not shown
}

// CompareConfiguration says what ApplyConfiguration would change. With the ETag of
// KeepETag, ApplyConfiguration makes those changes and no others.
func (c *Client) CompareConfiguration(ctx context.Context, configuration any) ([]ConfigurationChange, error) {
	return c.configure(ctx, configuration, url.Values{"dryRun": {"true"}})
}

// ApplyConfiguration makes objects of the account what a configuration says: all of them
// or none. It is a Configuration, or whatever has the JSON of one.
func (c *Client) ApplyConfiguration(ctx context.Context, configuration any) ([]ConfigurationChange, error) {
	return c.configure(ctx, configuration, nil)
}

func (c *Client) configure(ctx context.Context, configuration any, q url.Values) ([]ConfigurationChange, error) {
	var out struct {
		Changes []ConfigurationChange `json:"changes"`
	}
	err := c.do(ctx, call{method: http.MethodPut, path: configurationPath, query: q, in: configuration, out: &out})
	return out.Changes, err
}
