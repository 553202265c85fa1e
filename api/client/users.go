package client

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// User is a person who signs in to an account with a name and a password, or through the operator's
// identity provider.
type User struct {
	// Username identifies the user. It is unique across all accounts.
	Username string `json:"username"`
	// AccountID is the account to which the user belongs.
	AccountID string `json:"accountId"`
	// Scopes lists the user's permissions.
	Scopes []model.Scope `json:"scopes"`
	// Disabled reports whether the user is disabled.
	Disabled bool `json:"disabled"`
	// CreatedAt is the time at which the user was created.
	CreatedAt time.Time `json:"createdAt"`
	// UpdatedAt is the time of the last change.
	UpdatedAt time.Time `json:"updatedAt"`
	// Issuer is the identity provider through which the user signs in. It is empty for a user with
	// a password.
	Issuer string `json:"issuer,omitempty"`
	// DisplayName is the email address or the name that the provider gave at the last sign-in.
	DisplayName string `json:"displayName,omitempty"`
}

// NewUser describes a user to create.
type NewUser struct {
	// Username is the name to sign in with. It must be unique across all accounts.
	Username string `json:"username"`
	// Password has 15 to 128 characters, and is neither the username nor a repetition.
	Password string `json:"password"`
	// Scopes lists the user's permissions. A caller without admin:accounts can grant only scopes
	// that it holds.
	Scopes []model.Scope `json:"scopes"`
	// Disabled creates the user in the disabled state.
	Disabled bool `json:"disabled,omitempty"`
}

// UserUpdate is a partial update of a [User]. A field left at zero is unchanged, and [model.Some]
// sets it.
type UserUpdate struct {
	// Password sets a new password, by the rules of NewUser.Password.
	Password model.Opt[string] `json:"password,omitzero"`
	// Scopes replaces the permissions.
	Scopes model.Opt[[]model.Scope] `json:"scopes,omitzero"`
	// Disabled disables or enables the user.
	Disabled model.Opt[bool] `json:"disabled,omitzero"`
}

// Users returns a page of an account's users.
//
// It calls GET /accounts/1/accounts/{accountId}/users and requires the scope accounts:manage.
func (c *Client) Users(ctx context.Context, account string, r Read) (Page[User], error) {
	return get[Page[User]](ctx, c, path(accountsPath, account, "users"), r.query())
}

// User returns one user.
//
// It calls GET /accounts/1/accounts/{accountId}/users/{username} and requires the scope
// accounts:manage.
func (c *Client) User(ctx context.Context, account, username string, r Read) (User, error) {
	return get[User](ctx, c, path(accountsPath, account, "users", username), r.query())
}

// UserKeys returns a page of the API keys that a user has created, who may have been deleted. With
// admin:accounts it covers all accounts. It takes no cursor and no order.
//
// It calls GET /accounts/1/accounts/{accountId}/users/{username}/keys and requires the scope
// accounts:manage.
func (c *Client) UserKeys(ctx context.Context, account, username string, r Read) (Page[Key], error) {
	return get[Page[Key]](ctx, c, path(accountsPath, account, "users", username, "keys"), r.query())
}

// CreateUser creates a user in an account.
//
// It calls POST /accounts/1/accounts/{accountId}/users and requires the scope accounts:manage.
func (c *Client) CreateUser(ctx context.Context, account string, n NewUser) (User, error) {
	return post[User](ctx, c, path(accountsPath, account, "users"), n)
}

// UpdateUser changes the fields of a user that are set in u. Every change ends the user's sessions.
//
// It calls PUT /accounts/1/accounts/{accountId}/users/{username} and requires the scope
// accounts:manage.
func (c *Client) UpdateUser(ctx context.Context, account, username string, u UserUpdate) (User, error) {
	return put[User](ctx, c, path(accountsPath, account, "users", username), u)
}

// DeleteUser deletes a user and ends their sessions.
//
// It calls DELETE /accounts/1/accounts/{accountId}/users/{username} and requires the scope
// accounts:manage.
func (c *Client) DeleteUser(ctx context.Context, account, username string) error {
	return c.del(ctx, path(accountsPath, account, "users", username))
}
