package client

import (
	"context"
	"net/url"
	"time"
)

const securityPath = "/subscriptions/1/security"

// Security is a set of authentication settings.
type Security struct {
	AuthID      string       `json:"authId,omitempty"`
	Type        string       `json:"type,omitempty"`  // BASIC, HMAC, OAUTH or CUSTOM
	Hosts       []string     `json:"hosts,omitempty"` // that the credentials may go to; none: all
	Credentials *Credentials `json:"credentials,omitempty"`
}

// Credentials belong to authentication settings, whose type says which fields apply.
// Secrets are masked in responses unless they were revealed.
type Credentials struct {
	Username                    string            `json:"username,omitempty"`
	Password                    string            `json:"password,omitempty"`
	SecretKey                   string            `json:"secretKey,omitempty"`
	Algorithm                   string            `json:"algorithm,omitempty"`
	HeaderName                  string            `json:"headerName,omitempty"`
	Encoding                    string            `json:"encoding,omitempty"`
	PreviousSecretKey           string            `json:"previousSecretKey,omitempty"`
	PreviousSecretKeyValidUntil *time.Time        `json:"previousSecretKeyValidUntil,omitempty"`
	TokenURL                    string            `json:"tokenUrl,omitempty"`
	GrantType                   string            `json:"grantType,omitempty"`
	ClientID                    string            `json:"clientId,omitempty"`
	ClientSecret                string            `json:"clientSecret,omitempty"`
	Scope                       string            `json:"scope,omitempty"`
	Resource                    string            `json:"resource,omitempty"`
	Audience                    string            `json:"audience,omitempty"`
	Parameters                  map[string]string `json:"parameters,omitempty"`       // further ones of the token request
	ClientAuthMethod            string            `json:"clientAuthMethod,omitempty"` // one of model.ClientAuthMethods; none: what the token endpoint takes
	RefreshToken                string            `json:"refreshToken,omitempty"`
	Headers                     map[string]string `json:"headers,omitempty"`
}

// SecurityFilter narrows a list of settings; all that is set must match.
type SecurityFilter struct {
	Search string // part of the id or the type; case does not count
	Unused bool   // no profile uses it
}

// SecuritySettings lists the authentication settings, masked.
func (c *Client) SecuritySettings(ctx context.Context, f SecurityFilter, r Read) (Page[Security], error) {
	q := set(r.query(), "search", f.Search)
	if f.Unused {
		q.Set("unused", "true")
	}
	return get[Page[Security]](ctx, c, securityPath, q)
}

// Security shows one setting, masked.
func (c *Client) Security(ctx context.Context, id string, r Read) (Security, error) {
	return get[Security](ctx, c, path(securityPath, id), r.query())
}

// RevealSecurity shows one setting with its secrets. It needs the scope
// security:reveal and leaves a record in the audit log.
func (c *Client) RevealSecurity(ctx context.Context, id string) (Security, error) {
	return get[Security](ctx, c, path(securityPath, id), url.Values{"reveal": {"true"}})
}

// CreateSecurity makes a security setting.
func (c *Client) CreateSecurity(ctx context.Context, s Security) (Security, error) {
	return post[Security](ctx, c, securityPath, s)
}

// UpdateSecurity changes the members that s has.
func (c *Client) UpdateSecurity(ctx context.Context, id string, s Security) (Security, error) {
	return put[Security](ctx, c, path(securityPath, id), s)
}

// DeleteSecurity deletes a setting that nothing refers to.
func (c *Client) DeleteSecurity(ctx context.Context, id string) error {
	return c.del(ctx, path(securityPath, id))
}
