package model

import "time"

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
	// ExpiresAt ends the link and the session that it has opened.
	ExpiresAt time.Time `json:"expiresAt"`

	// The state machine sets the rest.
	CreatedBy    string `json:"createdBy,omitempty"`
	CreatedIndex uint64 `json:"createdIndex,omitempty"`
	Used         bool   `json:"used,omitempty"`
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
