package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
)

// Configuration is the desired state of an account's objects, for [Client.ApplyConfiguration].
// Fields that an object omits are reset to their defaults, but omitted or masked secrets are kept.
type Configuration struct {
	// SecuritySettings lists the authentication settings.
	SecuritySettings []Security `json:"securitySettings,omitempty"`
	// Certificates lists the client certificates. An existing one needs only its ID, and cannot be
	// changed.
	Certificates []NewCertificate `json:"certificates,omitempty"`
	// Profiles lists the profiles, which refer to authentication settings by AuthID.
	Profiles []Profile `json:"profiles,omitempty"`
	// Subscriptions lists the subscriptions, which refer to profiles by ProfileID.
	Subscriptions []ChannelSubscription `json:"subscriptions,omitempty"`
	// Channels declares channels of the platform's catalogue, for all accounts. Channels that are
	// not listed are kept. Changing them requires the scope admin:accounts.
	Channels []Channel `json:"channels,omitempty"`
	// HideBuiltInChannels, if not nil, hides or shows every built-in channel that is not in
	// Channels, as Catalogue.HideBuiltIn does. Changing this requires the scope admin:accounts.
	HideBuiltInChannels *bool `json:"hideBuiltInChannels,omitempty"`
	// Defaults, if not nil, sets the platform's defaults for new profiles. Changing them requires
	// the scope admin:accounts.
	Defaults *ProfileDefaults `json:"defaults,omitempty"`
	// Prune lists the kinds whose objects are deleted unless the configuration has them:
	// "securitySettings", "certificates", "profiles" or "subscriptions".
	Prune []string `json:"prune,omitempty"`
}

// ConfigurationChange describes one object that applying a [Configuration] creates, updates or
// deletes.
type ConfigurationChange struct {
	// Action is "create", "update" or "delete".
	Action string `json:"action"`
	// Kind is "securitySettings", "certificates", "profiles", "subscriptions", "channels",
	// "hideBuiltInChannels", "defaults" or "routing".
	Kind string `json:"kind"`
	// Channel is the channel of a subscription, and empty for other kinds.
	Channel string `json:"channel,omitempty"`
	// ID is the ID of the object.
	ID string `json:"id"`
	// Members lists the fields that an update changes, or the defaults that a new profile takes.
	Members []MemberChange `json:"members,omitempty"`
	// DroppedDeliveries is the number of pending deliveries that a deletion stops. Those of a
	// profile are dropped. Those of a subscription become dead letters, and are counted only if no
	// other subscription of the profile matches them.
	DroppedDeliveries int `json:"droppedDeliveries,omitempty"`
	// DroppedMore reports whether too many deliveries were pending to count them all, so that the
	// deletion may stop more than DroppedDeliveries.
	DroppedMore bool `json:"droppedMore,omitempty"`
}

// MemberChange describes one changed field in a [ConfigurationChange].
type MemberChange struct {
	// Member is the JSON path of the field, such as "webhook.notifyUrl".
	Member string `json:"member"`
	// Before is the old value, or nil if there was none.
	Before json.RawMessage `json:"before,omitempty"`
	// After is the new value, or nil if there is none.
	After json.RawMessage `json:"after,omitempty"`
	// Secret reports whether the field is a secret, whose values are withheld.
	Secret bool `json:"secret,omitempty"`
}

// CompareConfiguration returns the changes that [Client.ApplyConfiguration] would make, without
// making them. To apply exactly these changes, or else fail, capture the ETag of this call with
// [KeepETag] and pass it to ApplyConfiguration with [IfMatch]. It requires the scope
// subscriptions:manage.
func (c *Client) CompareConfiguration(ctx context.Context, configuration any) ([]ConfigurationChange, error) {
	return c.configure(ctx, configuration, url.Values{"dryRun": {"true"}})
}

// ApplyConfiguration makes the account's objects match configuration, and returns the changes.
// Either all changes are made or none. The argument is a [Configuration], or any value with the
// same JSON encoding.
//
// It calls PUT /accounts/1/configuration and requires the scope subscriptions:manage.
func (c *Client) ApplyConfiguration(ctx context.Context, configuration any) ([]ConfigurationChange, error) {
	return c.configure(ctx, configuration, nil)
}

func (c *Client) configure(ctx context.Context, configuration any, q url.Values) ([]ConfigurationChange, error) {
	if p, ok := configuration.(*Configuration); ok && p != nil {
		configuration = *p
	}
	if typed, ok := configuration.(Configuration); ok {
		typed.Subscriptions = allListed(typed.Subscriptions)
		configuration = typed
	}
	return c.changes(ctx, call{method: http.MethodPut, path: configurationPath, query: q, in: configuration})
}

// changes makes a call whose response lists changes.
func (c *Client) changes(ctx context.Context, k call) ([]ConfigurationChange, error) {
	var out struct {
		Changes []ConfigurationChange `json:"changes"`
	}
	k.out = &out
	err := c.do(ctx, k)
	return out.Changes, err
}
