package model

import (
	"net/url"
	"slices"
	"strings"
	"time"
)

// PortalLink lets one browser into the console of one account for a while. Only the hash
// of its secret is stored.
type PortalLink struct {
	ID      string  `json:"id"`
	Hash    []byte  `json:"hash"`
	Account string  `json:"account"`
	Scopes  []Scope `json:"scopes"`
	// ProfileID is the profile whose page comes first. It restricts nothing.
	ProfileID string `json:"profileId,omitempty"`
	ReturnURL string `json:"returnUrl,omitempty"`
	// Embedded drops the portal's header and sidebar, and Theme sets its colours. Both are stored
	// from feature level four on.
	Embedded bool  `json:"embedded,omitempty"`
	Theme    Theme `json:"theme,omitempty"`
	// ExpiresAt ends the link and the session that it has opened.
	ExpiresAt time.Time `json:"expiresAt"`

	// The state machine sets the rest.
	CreatedBy    string `json:"createdBy,omitempty"`
	CreatedIndex uint64 `json:"createdIndex,omitempty"`
	Used         bool   `json:"used,omitempty"`
}

// Theme is the colour scheme that a portal link sets. Empty leaves the choice to the customer.
type Theme string

// The themes. ThemeSystem follows the customer's device.
const (
	ThemeLight  Theme = "LIGHT"
	ThemeDark   Theme = "DARK"
	ThemeSystem Theme = "SYSTEM"
)

// Validate records a violation at field unless t is empty or known.
func (t Theme) Validate(field string, v *Violations) {
	if t != "" && t != ThemeLight && t != ThemeDark && t != ThemeSystem {
		v.Add(field, "must be LIGHT, DARK or SYSTEM")
	}
}

// LookQuery returns the query parameters that carry Embedded and Theme in a portal link's URL.
func LookQuery(embedded bool, theme Theme) url.Values {
	q := url.Values{}
	if embedded {
		q.Set("embedded", "true")
	}
	if theme != "" {
		q.Set("theme", strings.ToLower(string(theme)))
	}
	return q
}

// Reach returns what the link opens. It works from any address.
func (l PortalLink) Reach() Reach { return Reach{Scopes: l.Scopes, ExpiresAt: l.ExpiresAt} }

// PortalScopes returns the scopes that a portal link can have: none of them reaches another
// account or creates credentials.
func PortalScopes() []Scope {
	return []Scope{
		ScopeSubscriptionsManage, ScopeSubscriptionsRead, ScopeSecurityReveal, ScopeSigningReveal,
		ScopeEventsWrite, ScopeEventsRead, ScopeEventsTest, ScopeEventsConfirm, ScopeEventsResend, ScopeAuditRead,
	}
}

// DefaultPortalScopes returns the scopes that every portal link has that names none.
func DefaultPortalScopes() []Scope {
	return []Scope{ScopeSubscriptionsManage, ScopeEventsRead, ScopeEventsTest}
}

// DefaultPortalScopesOf returns the scopes of a portal link that names none, from feature
// level three on: DefaultPortalScopes, and each of signing:reveal and events:resend that a
// creator with these scopes can give.
func DefaultPortalScopesOf(creator []Scope) []Scope {
	scopes := DefaultPortalScopes()
	for _, s := range []Scope{ScopeSigningReveal, ScopeEventsResend} {
		if s.MayGrant(creator) {
			scopes = append(scopes, s)
		}
	}
	return scopes
}

// ForLinks returns the most that a portal link into account may grant, if it is created with
// credentials that have the reach r and belong to the account own.
//
// In other accounts, admin:customers gives a link's default scopes and no others, whatever else the
// credentials hold. As with admin:accounts, the address ranges and the expiry of the credentials do
// not limit the customer's link.
func (r Reach) ForLinks(own, account string) Reach {
	switch {
	case own == account || !slices.Contains(r.Scopes, ScopeAdminCustomers) || ScopeAdminAccounts.Allows(r.Scopes):
		return r
	case account == DefaultAccount:
		return Reach{}
	}
	return Reach{Scopes: DefaultPortalScopesOf(AllScopes())}
}
