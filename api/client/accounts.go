package client

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	accountsPath        = "/accounts/1/accounts"
	deletedAccountsPath = "/accounts/1/deleted-accounts"
)

// Account owns everything else.
type Account struct {
	AccountID string    `json:"accountId"`
	Name      string    `json:"name,omitempty"`
	Disabled  bool      `json:"disabled,omitempty"`
	CreatedAt time.Time `json:"createdAt,omitzero"`
	UpdatedAt time.Time `json:"updatedAt,omitzero"`
	// PayloadRetentionSeconds is how long the history keeps payloads; 0: until they are
	// delivered; nil: as long as their events.
	PayloadRetentionSeconds *int64 `json:"payloadRetentionSeconds,omitempty"`
	// Routing says how subscriptions without a group share events.
	Routing model.Routing `json:"routing,omitempty"`
}

// AccountUpdate changes an account: zero fields stay, model.Null clears.
type AccountUpdate struct {
	Name     model.Opt[string] `json:"name,omitzero"`
	Disabled model.Opt[bool]   `json:"disabled,omitzero"`
	// PayloadRetentionSeconds is how long the history keeps payloads; 0: until they are delivered.
	PayloadRetentionSeconds model.Opt[int64] `json:"payloadRetentionSeconds,omitzero"`
	// Routing says how subscriptions without a group share events; null is ALL.
	Routing model.Opt[model.Routing] `json:"routing,omitzero"`
}

// Accounts lists all accounts.
func (c *Client) Accounts(ctx context.Context, r Read) (Page[Account], error) {
	return get[Page[Account]](ctx, c, accountsPath, r.query())
}

// Account shows one account.
func (c *Client) Account(ctx context.Context, id string, r Read) (Account, error) {
	return get[Account](ctx, c, path(accountsPath, id), r.query())
}

// CreateAccount makes an account.
func (c *Client) CreateAccount(ctx context.Context, id, name string) (Account, error) {
	return post[Account](ctx, c, accountsPath, Account{AccountID: id, Name: name})
}

// UpdateAccount changes what u names.
func (c *Client) UpdateAccount(ctx context.Context, id string, u AccountUpdate) (Account, error) {
	return put[Account](ctx, c, path(accountsPath, id), u)
}

// DeleteAccount deletes an account that owns nothing.
func (c *Client) DeleteAccount(ctx context.Context, id string) error {
	return c.del(ctx, path(accountsPath, id))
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

// DeletedAccounts lists the deleted accounts whose audit logs are kept. It needs the scope
// admin:accounts.
func (c *Client) DeletedAccounts(ctx context.Context, r Read) (Page[DeletedAccount], error) {
	return get[Page[DeletedAccount]](ctx, c, deletedAccountsPath, r.query())
}

// Quotas are what an account or the cluster may have.
type Quotas map[model.Quota]Quota

// Quota is one of them.
type Quota struct {
	Limit int `json:"limit"`
	// Used is how many there are; the defaults of accounts count nothing.
	Used int `json:"used"`
	// Default: it was not set here, but comes from the cluster or is built in.
	Default bool `json:"default"`
	// Note says what it means that there are more than Limit.
	Note string `json:"note,omitempty"`
}

// Quotas shows the quotas of an account, or with an empty one those of the
// cluster, which are the defaults of accounts.
func (c *Client) Quotas(ctx context.Context, account string, r Read) (Quotas, error) {
	return get[Quotas](ctx, c, quotasPath(account), r.query())
}

// SetQuotas changes what p names, of an account or with an empty one of the
// cluster, and gives all quotas as they are then.
func (c *Client) SetQuotas(ctx context.Context, account string, p model.QuotaPatch) (Quotas, error) {
	return put[Quotas](ctx, c, quotasPath(account), p)
}

func quotasPath(account string) string {
	if account == "" {
		return "/accounts/1/quotas"
	}
	return path(accountsPath, account, "quotas")
}
