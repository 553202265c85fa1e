package wire

import (
	"encoding/json"
	"time"
)

// Criterion narrows a subscription.
type Criterion struct {
	ApplicationID        string `json:"applicationId,omitempty"`
	EntityID             string `json:"entityId,omitempty"`
	CallsConfigurationID string `json:"callsConfigurationId,omitempty"`
}

// Security is a set of authentication settings.
type Security struct {
	AuthID      string       `json:"authId,omitempty"`
	Type        string       `json:"type,omitempty"`  // BASIC, HMAC, OAUTH or CUSTOM
	Hosts       []string     `json:"hosts,omitempty"` // that the credentials may go to; none: all
	Credentials *Credentials `json:"credentials,omitempty"`
}

// Credentials belong to authentication settings, whose type says which fields apply.
// Secrets are masked in responses unless they were revealed.
type Credentials struct {
	Username                    string            `json:"username,omitempty"`
	Password                    string            `json:"password,omitempty"`
	SecretKey                   string            `json:"secretKey,omitempty"`
	Algorithm                   string            `json:"algorithm,omitempty"`
	HeaderName                  string            `json:"headerName,omitempty"`
	Encoding                    string            `json:"encoding,omitempty"`
	PreviousSecretKey           string            `json:"previousSecretKey,omitempty"`
	PreviousSecretKeyValidUntil *time.Time        `json:"previousSecretKeyValidUntil,omitempty"`
	TokenURL                    string            `json:"tokenUrl,omitempty"`
	GrantType                   string            `json:"grantType,omitempty"`
	ClientID                    string            `json:"clientId,omitempty"`
	ClientSecret                string            `json:"clientSecret,omitempty"`
	Scope                       string            `json:"scope,omitempty"`
	Resource                    string            `json:"resource,omitempty"`
	Audience                    string            `json:"audience,omitempty"`
	Parameters                  map[string]string `json:"parameters,omitempty"`       // further ones of the token request
	ClientAuthMethod            string            `json:"clientAuthMethod,omitempty"` // one of model.ClientAuthMethods; none: what the token endpoint takes
	RefreshToken                string            `json:"refreshToken,omitempty"`
	Headers                     map[string]string `json:"headers,omitempty"`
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
