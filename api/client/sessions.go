package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"example.com/belfry/fsm/model"
)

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

// RenewedToken is a token that came of another one, of the same scheme.
type RenewedToken struct {
	Token          model.Secret
	TokenExpiresAt time.Time
	SessionEndsAt  time.Time // no renewal lasts longer
}

// Token is a Bearer token.
type Token struct {
	AccessToken model.Secret
	ExpiresIn   time.Duration
	Scope       string
}

// OpenSession exchanges name and password for a token of the scheme IBSSO.
func (c *Client) OpenSession(ctx context.Context, username, password string) (model.Secret, error) {
	var out struct {
		Token string `json:"token"`
	}
	in := map[string]string{"username": username, "password": password}
	err := c.do(ctx, call{method: http.MethodPost, path: "/auth/1/session", in: in, out: &out, repeatable: true})
	return model.NewSecret(out.Token), err
}

// ChangePassword gives a user another password and the token of a new session, of
// the scheme IBSSO. All other sessions of the user end.
func (c *Client) ChangePassword(ctx context.Context, username, password, newPassword string) (model.Secret, error) {
	var out struct {
		Token string `json:"token"`
	}
	in := map[string]string{"username": username, "password": password, "newPassword": newPassword}
	err := c.do(ctx, call{method: http.MethodPut, path: "/auth/1/password", in: in, out: &out})
	return model.NewSecret(out.Token), err
}

// Session says who the credentials of the client are.
func (c *Client) Session(ctx context.Context) (Caller, error) {
	return get[Caller](ctx, c, "/auth/1/session", nil)
}

// RenewSession gives a token that lasts from now on for that of the client,
// which goes on until it expires.
func (c *Client) RenewSession(ctx context.Context) (RenewedToken, error) {
	var out struct {
		Token          string    `json:"token"`
		TokenExpiresAt time.Time `json:"tokenExpiresAt"`
		SessionEndsAt  time.Time `json:"sessionEndsAt"`
	}
	err := c.do(ctx, call{method: http.MethodPost, path: "/auth/1/session/renewal", out: &out, repeatable: true})
	return RenewedToken{model.NewSecret(out.Token), out.TokenExpiresAt, out.SessionEndsAt}, err
}

// EndSession ends a token and those that it was renewed by: scheme is IBSSO or Bearer.
func (c *Client) EndSession(ctx context.Context, scheme string, token model.Secret) error {
	return c.do(ctx, call{method: http.MethodDelete, path: "/auth/1/session", auth: scheme + " " + token.Reveal()})
}

// IssueToken gets a Bearer token for an API key.
func (c *Client) IssueToken(ctx context.Context, keyID string, key model.Secret) (Token, error) {
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {keyID}, "client_secret": {key.Reveal()}}
	var out struct {
		AccessToken string `json:"access_token"`
		ExpiresIn   int    `json:"expires_in"`
		Scope       string `json:"scope"`
	}
	// The token endpoint takes the credentials from one place only.
	bare := &Client{bases: c.bases, http: c.http, retry: c.retry}
	err := bare.do(ctx, call{
		method: http.MethodPost, path: "/auth/1/oauth2/token", raw: []byte(form.Encode()), contentType: "application/x-www-form-urlencoded", out: &out, repeatable: true,
	})
	return Token{AccessToken: model.NewSecret(out.AccessToken), ExpiresIn: time.Duration(out.ExpiresIn) * time.Second, Scope: out.Scope}, err
}
