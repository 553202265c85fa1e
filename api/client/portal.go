package client

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/fsm/model"
)

// PortalLinkRequest holds the options of [Client.CreatePortalLink]. Every field is optional.
type PortalLinkRequest struct {
	// ExpiresInSeconds is the lifetime of the link and its session, at most 7 days. The default is
	// one hour.
	ExpiresInSeconds int `json:"expiresInSeconds,omitempty"`
	// Scopes lists the customer's permissions, a subset of model.PortalScopes. Nil grants
	// subscriptions:manage, events:read and events:test, and also signing:reveal and events:resend
	// if the caller can grant them. With admin:customers, these five are also the most.
	Scopes []model.Scope `json:"scopes,omitzero"`
	// ProfileID is the profile whose page opens first. It does not restrict the session.
	ProfileID string `json:"profileId,omitempty"`
	// ReturnURL is the target of the portal's link back to your application.
	ReturnURL string `json:"returnUrl,omitempty"`
	// CreateAccount creates the account if it does not exist. It requires the scope
	// admin:customers, and leaves an existing account as it is.
	CreateAccount bool `json:"createAccount,omitempty"`
	// Embedded shows the portal without header and sidebar, for a frame in your application.
	Embedded bool `json:"embedded,omitempty"`
	// Theme sets the portal's colours. By default, the customer chooses them.
	Theme model.Theme `json:"theme,omitempty"`
}

// PortalLink is a single-use link that signs a customer in to the portal of one account.
type PortalLink struct {
	// URL is the address to open in the customer's browser or an iframe. Treat it as a password.
	URL model.Secret `json:"-"`
	// LinkID identifies the link for RevokePortalLink.
	LinkID string `json:"linkId"`
	// Scopes lists the permissions of the link's session.
	Scopes []model.Scope `json:"scopes"`
	// ExpiresAt is the time at which the link and its session expire.
	ExpiresAt time.Time `json:"expiresAt"`
}

// PortalSession describes the portal link that opened a session.
type PortalSession struct {
	// LinkID identifies the link.
	LinkID string `json:"linkId"`
	// AccountName is the display name of the link's account.
	AccountName string `json:"accountName,omitempty"`
	// ProfileID is the profile whose page opens first, if any.
	ProfileID string `json:"profileId,omitempty"`
	// ReturnURL is the target of the portal's link back to the platform, if any.
	ReturnURL string `json:"returnUrl,omitempty"`
	// Embedded reports whether the portal is shown without header and sidebar.
	Embedded bool `json:"embedded,omitempty"`
	// Theme is the colour scheme that the link sets, if any.
	Theme model.Theme `json:"theme,omitempty"`
}

// CreatePortalLink creates a single-use link to the portal of an account, for you to hand to the
// customer.
//
// It calls POST /accounts/1/accounts/{accountId}/portal-links and requires the scope
// admin:customers, or accounts:manage for the caller's own account.
func (c *Client) CreatePortalLink(ctx context.Context, accountID string, r PortalLinkRequest) (PortalLink, error) {
	var out struct {
		PortalLink
		Clear string `json:"url"`
	}
	err := c.do(ctx, call{method: http.MethodPost, path: path("/accounts/1/accounts", accountID, "portal-links"), in: r, out: &out})
	out.URL = model.NewSecret(out.Clear)
	return out.PortalLink, err
}

// RevokePortalLink revokes a portal link and ends the session that it opened.
//
// It calls DELETE /accounts/1/accounts/{accountId}/portal-links/{linkId} and requires the scope
// admin:customers, or accounts:manage for the caller's own account.
func (c *Client) RevokePortalLink(ctx context.Context, accountID, linkID string) error {
	return c.del(ctx, path("/accounts/1/accounts", accountID, "portal-links", linkID))
}

// OpenPortalSession redeems a portal link and returns a session token for Options.Token. The
// linkToken is the "token" parameter of the link's URL, and works only once.
//
// It calls POST /auth/1/portal-session.
func (c *Client) OpenPortalSession(ctx context.Context, linkToken model.Secret) (model.Secret, error) {
	var out struct {
		Token string `json:"token"`
	}
	err := c.do(ctx, call{method: http.MethodPost, path: "/auth/1/portal-session", in: map[string]string{"token": linkToken.Reveal()}, out: &out})
	return model.NewSecret(out.Token), err
}
