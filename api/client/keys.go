package client

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// Key is an API key of an account.
type Key struct {
	// KeyID identifies the key. It is not secret.
	KeyID string `json:"keyId"`
	// AccountID is the account that owns the key.
	AccountID string `json:"accountId"`
	// Name is an optional display name.
	Name string `json:"name,omitempty"`
	// Scopes lists the key's permissions.
	Scopes []model.Scope `json:"scopes"`
	// ExpiresAt is the time at which the key stops working, or zero if it does not expire.
	ExpiresAt time.Time `json:"expiresAt,omitzero"`
	// CIDRs lists the IP addresses and ranges from which the key may be used. An empty list allows
	// any.
	CIDRs []string `json:"cidrs"`
	// Disabled reports whether the key is disabled.
	Disabled bool `json:"disabled"`
	// RequestRate is the maximum number of requests per second that each node accepts with the key.
	// Zero means the node's --key-request-rate.
	RequestRate int `json:"requestRate,omitempty"`
	// CreatedAt is the time at which the key was created.
	CreatedAt time.Time `json:"createdAt"`
	// UpdatedAt is the time of the last change.
	UpdatedAt time.Time `json:"updatedAt"`
	// CreatedBy identifies who created the key, in the form of AuditRecord.Actor. It is empty for a
	// key from release 0.4 or earlier.
	CreatedBy string `json:"createdBy,omitempty"`
	// CreatedByName is the creator's display name, if they are a user of the identity provider.
	CreatedByName string `json:"createdByName,omitempty"`
	// Secret is the value for Options.Key. Only CreateKey sets it.
	Secret model.Secret `json:"-"`
}

// NewKey describes an API key to create.
type NewKey struct {
	// Name is an optional display name.
	Name string `json:"name,omitempty"`
	// Scopes lists the key's permissions. A caller without admin:accounts can grant only scopes
	// that it holds.
	Scopes []model.Scope `json:"scopes"`
	// ExpiresAt is the time at which the key stops working, or zero for a key that does not expire.
	ExpiresAt time.Time `json:"expiresAt,omitzero"`
	// CIDRs lists up to 64 IP addresses and ranges from which the key may be used. An empty list
	// allows any.
	CIDRs []string `json:"cidrs,omitempty"`
	// Disabled creates the key in the disabled state.
	Disabled bool `json:"disabled,omitempty"`
	// RequestRate is the maximum number of requests per second that each node accepts with the key.
	// Zero means the node's --key-request-rate.
	RequestRate int `json:"requestRate,omitempty"`
}

// KeyUpdate is a partial update of a [Key]. A field left at zero is unchanged, [model.Some] sets
// it, and [model.Null] clears it.
type KeyUpdate struct {
	// Name sets the display name.
	Name model.Opt[string] `json:"name,omitzero"`
	// Scopes replaces the permissions.
	Scopes model.Opt[[]model.Scope] `json:"scopes,omitzero"`
	// ExpiresAt sets the expiry time. Null removes it.
	ExpiresAt model.Opt[time.Time] `json:"expiresAt,omitzero"`
	// CIDRs replaces the allowed addresses and ranges. Null allows any.
	CIDRs model.Opt[[]string] `json:"cidrs,omitzero"`
	// Disabled disables or enables the key.
	Disabled model.Opt[bool] `json:"disabled,omitzero"`
	// RequestRate sets the limit on requests per second and node. Null restores the node's default.
	RequestRate model.Opt[int] `json:"requestRate,omitzero"`
}

// Keys returns a page of an account's API keys, without their secrets.
//
// It calls GET /accounts/1/accounts/{accountId}/keys and requires the scope accounts:manage.
func (c *Client) Keys(ctx context.Context, account string, r Read) (Page[Key], error) {
	return get[Page[Key]](ctx, c, path(accountsPath, account, "keys"), r.query())
}

// Key returns one API key without its secret.
//
// It calls GET /accounts/1/accounts/{accountId}/keys/{keyId} and requires the scope
// accounts:manage.
func (c *Client) Key(ctx context.Context, account, id string, r Read) (Key, error) {
	return get[Key](ctx, c, path(accountsPath, account, "keys", id), r.query())
}

// CreateKey creates an API key. Save the result's Secret: it cannot be read again.
//
// It calls POST /accounts/1/accounts/{accountId}/keys and requires the scope accounts:manage.
func (c *Client) CreateKey(ctx context.Context, account string, n NewKey) (Key, error) {
	out, err := post[struct {
		Key
		Clear string `json:"key"`
	}](ctx, c, path(accountsPath, account, "keys"), n)
	out.Secret = model.NewSecret(out.Clear)
	return out.Key, err
}

// UpdateKey changes the fields of an API key that are set in u.
//
// It calls PUT /accounts/1/accounts/{accountId}/keys/{keyId} and requires the scope
// accounts:manage.
func (c *Client) UpdateKey(ctx context.Context, account, id string, u KeyUpdate) (Key, error) {
	return put[Key](ctx, c, path(accountsPath, account, "keys", id), u)
}

// DeleteKey deletes an API key and revokes the tokens that were issued for it.
//
// It calls DELETE /accounts/1/accounts/{accountId}/keys/{keyId} and requires the scope
// accounts:manage.
func (c *Client) DeleteKey(ctx context.Context, account, id string) error {
	return c.del(ctx, path(accountsPath, account, "keys", id))
}
