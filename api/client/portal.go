package client

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/fsm/model"
)

// PortalLinkRequest asks for a portal link. Every member is optional.
type PortalLinkRequest struct {
	// ExpiresInSeconds is when the link and its session end. Default: an hour.
	ExpiresInSeconds int `json:"expiresInSeconds,omitempty"`
	// Scopes are some of model.PortalScopes; nil: model.DefaultPortalScopesOf the caller.
	Scopes []model.Scope `json:"scopes,omitzero"`
	// ProfileID is the profile whose page comes first. It restricts nothing.
	ProfileID string `json:"profileId,omitempty"`
	// ReturnURL is where the portal's link back to the platform leads.
	ReturnURL string `json:"returnUrl,omitempty"`
}

// PortalLink opens the console of one account, once.
type PortalLink struct {
	URL       model.Secret  `json:"-"`
	LinkID    string        `json:"linkId"`
	Scopes    []model.Scope `json:"scopes"`
	ExpiresAt time.Time     `json:"expiresAt"`
}

// PortalSession describes the portal link that opened a session.
type PortalSession struct {
	LinkID      string `json:"linkId"`
	AccountName string `json:"accountName,omitempty"`
	ProfileID   string `json:"profileId,omitempty"`
	ReturnURL   string `json:"returnUrl,omitempty"`
}

// CreatePortalLink creates a link with which a customer enters the console of their account.
func (c *Client) CreatePortalLink(ctx context.Context, accountID string, r PortalLinkRequest) (PortalLink, error) {
	var out struct {
		PortalLink
		Clear string `json:"url"`
	}
	err := c.do(ctx, call{method: http.MethodPost, path: path("/accounts/1/accounts", accountID, "portal-links"), in: r, out: &out})
	out.URL = model.NewSecret(out.Clear)
	return out.PortalLink, err
}

// RevokePortalLink ends a link and the session that it has opened.
func (c *Client) RevokePortalLink(ctx context.Context, accountID, linkID string) error {
	return c.del(ctx, path("/accounts/1/accounts", accountID, "portal-links", linkID))
}

// OpenPortalSession uses up the link whose URL has linkToken as its parameter "token", and
// returns a token of the scheme IBSSO.
func (c *Client) OpenPortalSession(ctx context.Context, linkToken model.Secret) (model.Secret, error) {
	var out struct {
		Token string `json:"token"`
	}
	err := c.do(ctx, call{method: http.MethodPost, path: "/auth/1/portal-session", in: map[string]string{"token": linkToken.Reveal()}, out: &out})
	return model.NewSecret(out.Token), err
}
