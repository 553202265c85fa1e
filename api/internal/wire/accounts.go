package wire

import (
	"time"

	"example.com/belfry/fsm/model"
)

// AccountUpdate changes an account: zero fields stay, model.Null clears.
type AccountUpdate struct {
	Name     model.Opt[string] `json:"name,omitzero"`
	Disabled model.Opt[bool]   `json:"disabled,omitzero"`
	// PayloadRetentionSeconds is how long the history keeps payloads; 0: until they are delivered.
	PayloadRetentionSeconds model.Opt[int64] `json:"payloadRetentionSeconds,omitzero"`
	// Routing says how subscriptions without a group share events; null is ALL.
	Routing model.Opt[model.Routing] `json:"routing,omitzero"`
}

// DeletedAccount is an account that was deleted and whose audit log is still kept.
type DeletedAccount struct {
	AccountID string    `json:"accountId"`
	Name      string    `json:"name,omitempty"`
	DeletedAt time.Time `json:"deletedAt"`
	DeletedBy string    `json:"deletedBy,omitempty"`
	// Records is how many its audit log has, and KeptUntil when they are removed.
	Records   int       `json:"records"`
	KeptUntil time.Time `json:"keptUntil"`
}

// Key is an API key. The client sets Secret when it has created the key.
type Key struct {
	KeyID     string        `json:"keyId"`
	AccountID string        `json:"accountId"`
	Name      string        `json:"name,omitempty"`
	Scopes    []model.Scope `json:"scopes"`
	ExpiresAt time.Time     `json:"expiresAt,omitzero"`
	CIDRs     []string      `json:"cidrs"`
	Disabled  bool          `json:"disabled"`
	// RequestRate is how many requests per second a node accepts; 0: its default.
	RequestRate int          `json:"requestRate,omitempty"`
	CreatedAt   time.Time    `json:"createdAt"`
	UpdatedAt   time.Time    `json:"updatedAt"`
	Secret      model.Secret `json:"-"`
}

// User signs in by name and password.
type User struct {
	Username  string        `json:"username"`
	AccountID string        `json:"accountId"`
	Scopes    []model.Scope `json:"scopes"`
	Disabled  bool          `json:"disabled"`
	CreatedAt time.Time     `json:"createdAt"`
	UpdatedAt time.Time     `json:"updatedAt"`
}

// Caller is the API key, user or portal session that made a request.
type Caller struct {
	AccountID string `json:"accountId"`
	// AccountName is the name of AccountID, and OwnAccountID the account of the
	// credentials. Both are empty unless the request acts as another account.
	AccountName  string        `json:"accountName,omitempty"`
	OwnAccountID string        `json:"ownAccountId,omitempty"`
	KeyID        string        `json:"keyId,omitempty"`
	Username     string        `json:"username,omitempty"`
	Scopes       []model.Scope `json:"scopes"`
	// TokenExpiresAt is zero unless the credentials are a token, which can be renewed
	// until SessionEndsAt.
	TokenExpiresAt time.Time     `json:"tokenExpiresAt,omitzero"`
	SessionEndsAt  time.Time     `json:"sessionEndsAt,omitzero"`
	Portal         PortalSession `json:"portal,omitzero"` // only in a portal session
	// Routing is that of AccountID. It is empty until all nodes support groups and keywords.
	Routing model.Routing `json:"routing,omitempty"`
}

// PortalSession describes the portal link that opened a session.
type PortalSession struct {
	LinkID      string `json:"linkId"`
	AccountName string `json:"accountName,omitempty"`
	ProfileID   string `json:"profileId,omitempty"`
	ReturnURL   string `json:"returnUrl,omitempty"`
}

// AuditRecord says who changed what.
type AuditRecord struct {
	Index     uint64        `json:"index"`
	At        time.Time     `json:"at"`
	Actor     string        `json:"actor"`
	ActorFrom string        `json:"actorFrom,omitempty"`
	RequestID string        `json:"requestId,omitempty"`
	Action    string        `json:"action"`
	Object    string        `json:"object"`
	Changes   []AuditChange `json:"changes,omitempty"`
	// MoreChanges: more was changed than Changes lists.
	MoreChanges bool `json:"moreChanges,omitempty"`
	// AccountDeletedAt is set on the records of an account that was deleted.
	AccountDeletedAt time.Time `json:"accountDeletedAt,omitzero"`
}

// AuditChange is the old and new value of a field; empty means that it had none.
// Secrets are shown as dots.
type AuditChange struct {
	Object string `json:"object"` // kind and id
	Member string `json:"member"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}
