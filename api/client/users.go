package client

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// User signs in by name and password.
type User struct {
	Username  string        `json:"username"`
	AccountID string        `json:"accountId"`
	Scopes    []model.Scope `json:"scopes"`
	Disabled  bool          `json:"disabled"`
	CreatedAt time.Time     `json:"createdAt"`
	UpdatedAt time.Time     `json:"updatedAt"`
}

// NewUser is a user to be made.
type NewUser struct {
	Username string        `json:"username"`
	Password string        `json:"password"`
	Scopes   []model.Scope `json:"scopes"`
	Disabled bool          `json:"disabled,omitempty"`
}

// UserUpdate changes a user: zero members stay.
type UserUpdate struct {
	Password model.Opt[string]        `json:"password,omitzero"`
	Scopes   model.Opt[[]model.Scope] `json:"scopes,omitzero"`
	Disabled model.Opt[bool]          `json:"disabled,omitzero"`
}

// Users lists the users of an account.
func (c *Client) Users(ctx context.Context, account string, r Read) (Page[User], error) {
	return get[Page[User]](ctx, c, path(accountsPath, account, "users"), r.query())
}

// User shows one user.
func (c *Client) User(ctx context.Context, account, username string, r Read) (User, error) {
	return get[User](ctx, c, path(accountsPath, account, "users", username), r.query())
}

// CreateUser makes a user.
func (c *Client) CreateUser(ctx context.Context, account string, n NewUser) (User, error) {
	return post[User](ctx, c, path(accountsPath, account, "users"), n)
}

// UpdateUser changes what u names.
func (c *Client) UpdateUser(ctx context.Context, account, username string, u UserUpdate) (User, error) {
	return put[User](ctx, c, path(accountsPath, account, "users", username), u)
}

// DeleteUser ends a user and its tokens.
func (c *Client) DeleteUser(ctx context.Context, account, username string) error {
	return c.del(ctx, path(accountsPath, account, "users", username))
}
