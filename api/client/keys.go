package client

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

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

// NewKey is an API key to be made.
type NewKey struct {
	Name      string        `json:"name,omitempty"`
	Scopes    []model.Scope `json:"scopes"`
	ExpiresAt time.Time     `json:"expiresAt,omitzero"`
	CIDRs     []string      `json:"cidrs,omitempty"`
	Disabled  bool          `json:"disabled,omitempty"`
	// RequestRate is how many requests per second a node accepts; 0: its default.
	RequestRate int `json:"requestRate,omitempty"`
}

// KeyUpdate changes a key: zero members stay, model.Null clears.
type KeyUpdate struct {
	Name        model.Opt[string]        `json:"name,omitzero"`
	Scopes      model.Opt[[]model.Scope] `json:"scopes,omitzero"`
	ExpiresAt   model.Opt[time.Time]     `json:"expiresAt,omitzero"`
	CIDRs       model.Opt[[]string]      `json:"cidrs,omitzero"`
	Disabled    model.Opt[bool]          `json:"disabled,omitzero"`
	RequestRate model.Opt[int]           `json:"requestRate,omitzero"`
}

// Keys lists the API keys of an account.
func (c *Client) Keys(ctx context.Context, account string, r Read) (Page[Key], error) {
	return get[Page[Key]](ctx, c, path(accountsPath, account, "keys"), r.query())
}

// Key shows one API key without its secret.
func (c *Client) Key(ctx context.Context, account, id string, r Read) (Key, error) {
	return get[Key](ctx, c, path(accountsPath, account, "keys", id), r.query())
}

// CreateKey makes an API key. Its Secret is shown here and never again.
func (c *Client) CreateKey(ctx context.Context, account string, n NewKey) (Key, error) {
	out, err := post[struct {
		Key
		Clear string `json:"key"`
	}](ctx, c, path(accountsPath, account, "keys"), n)
	out.Secret = model.NewSecret(out.Clear)
	return out.Key, err
}

// UpdateKey changes what u names.
func (c *Client) UpdateKey(ctx context.Context, account, id string, u KeyUpdate) (Key, error) {
	return put[Key](ctx, c, path(accountsPath, account, "keys", id), u)
}

// DeleteKey ends an API key and its tokens.
func (c *Client) DeleteKey(ctx context.Context, account, id string) error {
	return c.del(ctx, path(accountsPath, account, "keys", id))
}
