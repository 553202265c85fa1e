package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"example.com/belfry/fsm/model"
)

// Caller describes who made a request. Exactly one of KeyID, Username and Portal is set.
type Caller struct {
	// AccountID is the account in which the request was made.
	AccountID string `json:"accountId"`
	// AccountName is the display name of that account. It is set only if the caller acts in another
	// account; see Client.AsAccount.
	AccountName string `json:"accountName,omitempty"`
	// OwnAccountID is the account of the credentials. It is set only if the caller acts in another
	// account.
	OwnAccountID string `json:"ownAccountId,omitempty"`
	// KeyID is the ID of the caller's API key.
	KeyID string `json:"keyId,omitempty"`
	// Username is the name of the calling user.
	Username string `json:"username,omitempty"`
	// DisplayName is set if the user signed in through the identity provider.
	DisplayName string `json:"displayName,omitempty"`
	// Scopes lists the permissions in effect.
	Scopes []model.Scope `json:"scopes"`
	// TokenExpiresAt is the time at which the caller's token expires. It is zero for a key or a
	// password.
	TokenExpiresAt time.Time `json:"tokenExpiresAt,omitzero"`
	// SessionEndsAt is the time up to which RenewSession can extend the session. It is zero for a
	// key or a password.
	SessionEndsAt time.Time `json:"sessionEndsAt,omitzero"`
	// Portal describes the portal link that opened the session.
	Portal PortalSession `json:"portal,omitzero"`
	// Routing is the account's Routing. It is empty until all nodes support subscription groups and
	// keywords.
	Routing model.Routing `json:"routing,omitempty"`
}

// RenewedToken is the result of [Client.RenewSession].
type RenewedToken struct {
	// Token is the new token. It has the same scheme as the old one.
	Token model.Secret
	// TokenExpiresAt is the time at which Token expires.
	TokenExpiresAt time.Time
	// SessionEndsAt is the time beyond which the session cannot be renewed, twelve hours after
	// sign-in.
	SessionEndsAt time.Time
}

// Token is an OAuth 2.0 access token from [Client.IssueToken].
type Token struct {
	// AccessToken is the value for Options.Token, with the TokenScheme "Bearer".
	AccessToken model.Secret
	// ExpiresIn is the token's lifetime.
	ExpiresIn time.Duration
	// Scope lists the token's scopes, separated by spaces.
	Scope string
}

// OpenSession signs a user in and returns a session token for Options.Token. The token is valid for
// an hour; see [Client.RenewSession]. The client needs no credentials of its own.
//
// It calls POST /auth/1/session.
func (c *Client) OpenSession(ctx context.Context, username, password string) (model.Secret, error) {
	var out struct {
		Token string `json:"token"`
	}
	in := map[string]string{"username": username, "password": password}
	err := c.do(ctx, call{method: http.MethodPost, path: "/auth/1/session", in: in, out: &out, repeatable: true})
	return model.NewSecret(out.Token), err
}

// ChangePassword replaces a user's password, given the current one. It ends all of the user's
// sessions and returns the token of a new one, as [Client.OpenSession] does.
//
// It calls PUT /auth/1/password.
func (c *Client) ChangePassword(ctx context.Context, username, password, newPassword string) (model.Secret, error) {
	var out struct {
		Token string `json:"token"`
	}
	in := map[string]string{"username": username, "password": password, "newPassword": newPassword}
	err := c.do(ctx, call{method: http.MethodPut, path: "/auth/1/password", in: in, out: &out})
	return model.NewSecret(out.Token), err
}

// Session returns the account, identity and scopes of the client's credentials. It works without a
// quorum.
//
// It calls GET /auth/1/session.
func (c *Client) Session(ctx context.Context) (Caller, error) {
	return get[Caller](ctx, c, "/auth/1/session", nil)
}

// RenewSession returns a new token for the session of the client's token. The client goes on using
// the old token, which stays valid until it expires: create a new Client with the result.
//
// It calls POST /auth/1/session/renewal.
func (c *Client) RenewSession(ctx context.Context) (RenewedToken, error) {
	var out struct {
		Token          string    `json:"token"`
		TokenExpiresAt time.Time `json:"tokenExpiresAt"`
		SessionEndsAt  time.Time `json:"sessionEndsAt"`
	}
	err := c.do(ctx, call{method: http.MethodPost, path: "/auth/1/session/renewal", out: &out, repeatable: true})
	return RenewedToken{model.NewSecret(out.Token), out.TokenExpiresAt, out.SessionEndsAt}, err
}

// EndSession revokes token and every other token of the same session. The scheme is "IBSSO" for a
// session token or "Bearer" for a token from [Client.IssueToken].
//
// It calls DELETE /auth/1/session.
func (c *Client) EndSession(ctx context.Context, scheme string, token model.Secret) error {
	return c.do(ctx, call{method: http.MethodDelete, path: "/auth/1/session", auth: scheme + " " + token.Reveal()})
}

// IssueToken exchanges an API key and its ID for an OAuth 2.0 Bearer token with the key's scopes.
// It does not use the client's own credentials.
//
// It calls POST /auth/1/oauth2/token.
func (c *Client) IssueToken(ctx context.Context, keyID string, key model.Secret) (Token, error) {
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {keyID}, "client_secret": {key.Reveal()}}
	var out struct {
		AccessToken string `json:"access_token"`
		ExpiresIn   int    `json:"expires_in"`
		Scope       string `json:"scope"`
	}
	// The token endpoint takes the credentials from one place only.
	bare := &Client{bases: c.bases, http: c.http, identity: c.identity, retry: c.retry}
	err := bare.do(ctx, call{
		method: http.MethodPost, path: "/auth/1/oauth2/token", raw: []byte(form.Encode()), contentType: "application/x-www-form-urlencoded", out: &out, repeatable: true,
	})
	return Token{AccessToken: model.NewSecret(out.AccessToken), ExpiresIn: time.Duration(out.ExpiresIn) * time.Second, Scope: out.Scope}, err
}
