package client

import (
	"context"
	"net/url"
	"time"
)

const securityPath = "/subscriptions/1/security"

// Security is an authentication setting: credentials that belfry sends to webhooks. Several
// profiles can share one.
type Security struct {
	// AuthID identifies the setting within its account. The caller chooses it, and it cannot be
	// changed.
	AuthID string `json:"authId,omitempty"`
	// Type is "BASIC", "HMAC", "OAUTH" or "CUSTOM".
	Type string `json:"type,omitempty"`
	// Hosts lists the hosts to which the credentials may be sent, such as "hooks.example.com" or
	// "*.example.com". An empty list allows any host.
	Hosts []string `json:"hosts,omitempty"`
	// Credentials holds the values that Type requires.
	Credentials *Credentials `json:"credentials,omitempty"`
}

// Credentials holds the values of an authentication setting. Its type decides which fields apply,
// and the others are ignored:
//
//   - BASIC requires Username and Password.
//   - HMAC requires SecretKey and Algorithm.
//   - OAUTH requires TokenURL and GrantType.
//   - CUSTOM requires Headers.
//
// Responses show secrets as "********", except those of [Client.RevealSecurity].
type Credentials struct {
	// Username is the user name for BASIC, and for OAUTH with the grant type "password".
	Username string `json:"username,omitempty"`
	// Password is the password that belongs to Username.
	Password string `json:"password,omitempty"`
	// SecretKey is the HMAC key that signs the request body.
	SecretKey string `json:"secretKey,omitempty"`
	// Algorithm is "HMAC_SHA_256", "HMAC_SHA_224", "HMAC_SHA_384", "HMAC_SHA_512", "HMAC_SHA_1" or
	// "HMAC_MD5".
	Algorithm string `json:"algorithm,omitempty"`
	// HeaderName is the header that carries the HMAC signature. The node configures the default,
	// initially both X-Ib-Hmac-Signature and X-Hub-Signature.
	HeaderName string `json:"headerName,omitempty"`
	// Encoding is the encoding of the HMAC signature, "hex" or "base64". The node configures the
	// default, initially "hex".
	Encoding string `json:"encoding,omitempty"`
	// PreviousSecretKey is the old HMAC key, which also signs while receivers switch to SecretKey.
	PreviousSecretKey string `json:"previousSecretKey,omitempty"`
	// PreviousSecretKeyValidUntil is the time at which PreviousSecretKey stops signing. It is
	// required with that key.
	PreviousSecretKeyValidUntil *time.Time `json:"previousSecretKeyValidUntil,omitempty"`
	// TokenURL is the OAuth token endpoint. Its access token is sent to the webhook as
	// "Authorization: Bearer".
	TokenURL string `json:"tokenUrl,omitempty"`
	// GrantType is the OAuth grant: "client_credentials", "password" or "refresh_token".
	GrantType string `json:"grantType,omitempty"`
	// ClientID is the OAuth client ID.
	ClientID string `json:"clientId,omitempty"`
	// ClientSecret is the OAuth client secret.
	ClientSecret string `json:"clientSecret,omitempty"`
	// Scope is the scope parameter of the token request.
	Scope string `json:"scope,omitempty"`
	// Resource is the resource parameter of the token request.
	Resource string `json:"resource,omitempty"`
	// Audience is the audience parameter of the token request, which Auth0 and others require.
	Audience string `json:"audience,omitempty"`
	// Parameters holds additional parameters of the token request. They are stored and shown in
	// clear text.
	Parameters map[string]string `json:"parameters,omitempty"`
	// ClientAuthMethod says how the client authenticates at the token endpoint:
	// "client_secret_post", "client_secret_basic", "client_secret_basic_unencoded" or
	// "tls_client_auth". By default the ID and secret are sent in the body and, if that is
	// rejected, in the Authorization header.
	ClientAuthMethod string `json:"clientAuthMethod,omitempty"`
	// RefreshToken is the token for the grant type "refresh_token". When the token endpoint
	// replaces it, belfry stores the new one.
	RefreshToken string `json:"refreshToken,omitempty"`
	// Headers holds secret headers: for CUSTOM those of every delivery, such as an API key, and for
	// OAUTH those of the token request.
	Headers map[string]string `json:"headers,omitempty"`
}

// SecurityFilter narrows a list of authentication settings. A setting must match every field that
// is set.
type SecurityFilter struct {
	// Search matches part of the setting's ID or type, ignoring case.
	Search string
	// Unused selects the settings that no profile uses.
	Unused bool
}

// SecuritySettings returns a page of the account's authentication settings, newest first and with
// secrets masked.
//
// It calls GET /subscriptions/1/security and requires the scope subscriptions:read.
func (c *Client) SecuritySettings(ctx context.Context, f SecurityFilter, r Read) (Page[Security], error) {
	q := set(r.query(), "search", f.Search)
	if f.Unused {
		q.Set("unused", "true")
	}
	return get[Page[Security]](ctx, c, securityPath, q)
}

// Security returns one authentication setting with its secrets masked.
//
// It calls GET /subscriptions/1/security/{authId} and requires the scope subscriptions:read.
func (c *Client) Security(ctx context.Context, id string, r Read) (Security, error) {
	return get[Security](ctx, c, path(securityPath, id), r.query())
}

// RevealSecurity returns one authentication setting with its secrets in clear text. The call is
// recorded in the audit log.
//
// It calls GET /subscriptions/1/security/{authId}?reveal=true and requires the scopes
// subscriptions:read and security:reveal.
func (c *Client) RevealSecurity(ctx context.Context, id string) (Security, error) {
	return get[Security](ctx, c, path(securityPath, id), url.Values{"reveal": {"true"}})
}

// CreateSecurity creates an authentication setting. The result holds only its AuthID.
//
// It calls POST /subscriptions/1/security and requires the scope subscriptions:manage.
func (c *Client) CreateSecurity(ctx context.Context, s Security) (Security, error) {
	return post[Security](ctx, c, securityPath, s)
}

// UpdateSecurity changes the fields of an authentication setting that are set in s. Masked secrets
// are left unchanged, so a response can be edited and sent back. Changing the type requires
// complete new credentials. The result holds only the AuthID.
//
// It calls PUT /subscriptions/1/security/{authId} and requires the scope subscriptions:manage.
func (c *Client) UpdateSecurity(ctx context.Context, id string, s Security) (Security, error) {
	return put[Security](ctx, c, path(securityPath, id), s)
}

// DeleteSecurity deletes an authentication setting. It fails with [model.CodeInUse] while a profile
// uses the setting.
//
// It calls DELETE /subscriptions/1/security/{authId} and requires the scope subscriptions:manage.
func (c *Client) DeleteSecurity(ctx context.Context, id string) error {
	return c.del(ctx, path(securityPath, id))
}
