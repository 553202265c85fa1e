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

// Account owns a customer's subscriptions, profiles, credentials and events, and isolates them from
// those of other accounts.
type Account struct {
	// AccountID identifies the account. It cannot be changed.
	AccountID string `json:"accountId"`
	// Name is an optional display name.
	Name string `json:"name,omitempty"`
	// Disabled reports whether the account is disabled. A disabled account cannot make requests and
	// gets no deliveries.
	Disabled bool `json:"disabled,omitempty"`
	// CreatedAt is the time at which the account was created.
	CreatedAt time.Time `json:"createdAt,omitzero"`
	// UpdatedAt is the time of the last change.
	UpdatedAt time.Time `json:"updatedAt,omitzero"`
	// PayloadRetentionSeconds is the number of seconds for which the history keeps payloads. Zero
	// keeps them only until they are delivered, and nil as long as their events.
	PayloadRetentionSeconds *int64 `json:"payloadRetentionSeconds,omitempty"`
	// Routing says how subscriptions without a group share an event. With "ALL", each one that
	// matches gets it. With "BEST", only the best match does, on Infobip's channels.
	Routing model.Routing `json:"routing,omitempty"`
}

// AccountUpdate is a partial update of an [Account]. A field left at zero is unchanged,
// [model.Some] sets it, and [model.Null] clears it.
type AccountUpdate struct {
	// Name sets the display name.
	Name model.Opt[string] `json:"name,omitzero"`
	// Disabled disables or enables the account.
	Disabled model.Opt[bool] `json:"disabled,omitzero"`
	// PayloadRetentionSeconds sets the number of seconds for which the history keeps payloads. Zero
	// keeps them only until they are delivered, and null as long as their events.
	PayloadRetentionSeconds model.Opt[int64] `json:"payloadRetentionSeconds,omitzero"`
	// Routing sets Account.Routing. Null means "ALL".
	Routing model.Opt[model.Routing] `json:"routing,omitzero"`
}

// Accounts returns a page of all accounts.
//
// It calls GET /accounts/1/accounts and requires the scope admin:accounts.
func (c *Client) Accounts(ctx context.Context, r Read) (Page[Account], error) {
	return get[Page[Account]](ctx, c, accountsPath, r.query())
}

// Account returns one account. Any caller may read its own account; others require the scope
// admin:accounts.
//
// It calls GET /accounts/1/accounts/{accountId}.
func (c *Client) Account(ctx context.Context, id string, r Read) (Account, error) {
	return get[Account](ctx, c, path(accountsPath, id), r.query())
}

// CreateAccount creates an account with the given ID and display name, which may be empty.
//
// It calls POST /accounts/1/accounts and requires the scope admin:customers.
func (c *Client) CreateAccount(ctx context.Context, id, name string) (Account, error) {
	return post[Account](ctx, c, accountsPath, Account{AccountID: id, Name: name})
}

// UpdateAccount changes the fields of an account that are set in u.
//
// It calls PUT /accounts/1/accounts/{accountId} and requires the scope admin:accounts.
func (c *Client) UpdateAccount(ctx context.Context, id string, u AccountUpdate) (Account, error) {
	return put[Account](ctx, c, path(accountsPath, id), u)
}

// DeleteAccount deletes an account with its keys and users, and erases its events. Its
// subscriptions, profiles, authentication settings and certificates must be deleted first. Its
// audit log stays readable through [Client.DeletedAudit].
//
// It calls DELETE /accounts/1/accounts/{accountId} and requires the scope admin:accounts.
func (c *Client) DeleteAccount(ctx context.Context, id string) error {
	return c.del(ctx, path(accountsPath, id))
}

// DeletedAccount is a deleted account whose audit log is still kept.
type DeletedAccount struct {
	// AccountID is the ID that the account had.
	AccountID string `json:"accountId"`
	// Name is the display name that the account had.
	Name string `json:"name,omitempty"`
	// DeletedAt is the time of the deletion.
	DeletedAt time.Time `json:"deletedAt"`
	// DeletedBy identifies who deleted the account, as "key:<id>" or "user:<name>".
	DeletedBy string `json:"deletedBy,omitempty"`
	// Records is the number of records in its audit log.
	Records int `json:"records"`
	// KeptUntil is the time at which the audit log will be removed.
	KeptUntil time.Time `json:"keptUntil"`
}

// DeletedAccounts returns a page of the deleted accounts whose audit logs are still kept, most
// recently deleted first.
//
// It calls GET /accounts/1/deleted-accounts and requires the scope admin:accounts.
func (c *Client) DeletedAccounts(ctx context.Context, r Read) (Page[DeletedAccount], error) {
	return get[Page[DeletedAccount]](ctx, c, deletedAccountsPath, r.query())
}

// Quotas holds the quotas of an account or of the cluster, by the kind of object that they limit.
type Quotas map[model.Quota]Quota

// Quota is the limit on the number of objects of one kind, with the current usage.
type Quota struct {
	// Limit is the maximum number of objects.
	Limit int `json:"limit"`
	// Used is the number of objects that exist. In the cluster's quotas it is set only for
	// model.QuotaAccounts.
	Used int `json:"used"`
	// Default reports whether Limit is inherited, from the cluster or the built-in default, rather
	// than set explicitly.
	Default bool `json:"default"`
	// Note explains the consequences if Used exceeds Limit.
	Note string `json:"note,omitempty"`
}

// Quotas returns the quotas and usage of an account. If account is empty, it returns the cluster's
// quotas: the maximum number of accounts and the defaults for each account. Any caller may read the
// quotas of its own account; all others require the scope admin:accounts.
func (c *Client) Quotas(ctx context.Context, account string, r Read) (Quotas, error) {
	return get[Quotas](ctx, c, quotasPath(account), r.query())
}

// SetQuotas changes the quotas in p for an account, or for the cluster if account is empty, and
// returns all resulting quotas. [model.Null] resets a quota to its default. Objects above a lowered
// quota are kept. It requires the scope admin:accounts.
func (c *Client) SetQuotas(ctx context.Context, account string, p model.QuotaPatch) (Quotas, error) {
	return put[Quotas](ctx, c, quotasPath(account), p)
}

func quotasPath(account string) string {
	if account == "" {
		return "/accounts/1/quotas"
	}
	return path(accountsPath, account, "quotas")
}
