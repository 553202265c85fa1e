package rest

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// PortalLinks keeps the links by which customers enter the console of their account.
type PortalLinks interface {
	// PortalLink reads the local state. CodeNotFound: there is no such link; CodeUnauthorized:
	// it has expired, or ended with its account or its creator.
	PortalLink(id string, now time.Time) (model.PortalLink, error)
	CreatePortalLink(ctx context.Context, by model.Actor, l model.PortalLink) error
	// UsePortalLink succeeds once for a link in the whole cluster; then CodeNotFound.
	UsePortalLink(ctx context.Context, by model.Actor, account, id string) error
	RevokePortalLink(ctx context.Context, by model.Actor, account, id string) error
}

// SignOutStore keeps unconfirmed sign-outs for the next start of the node.
type SignOutStore interface {
	Load() ([]SignOut, error)
	// Save replaces what is kept; it returns when that would survive a crash.
	Save(all []SignOut) error
}

// SingleSignOn lets the operator's staff sign in through an OpenID Connect provider. The zero value
// turns that off.
type SingleSignOn struct {
	Provider IdentityProvider
	// Issuer identifies the provider. Users of another issuer have no valid sessions.
	Issuer string
	// SessionLimit is how long a session lasts, however often it is renewed. It is required.
	SessionLimit time.Duration
	// Only refuses the passwords of users who belong to the account default or have an admin: scope.
	Only bool
}

// IdentityProvider runs the authorization code flow with PKCE. Its errors are *model.Error values
// whose message is for the person, and whose cause, if any, is for the log.
type IdentityProvider interface {
	// SignInURL returns the address to which the browser must go.
	SignInURL(ctx context.Context, state, nonce, verifier string) (string, error)
	// Identify redeems a code and verifies the ID token. If no rule matches, it returns both the
	// person, without scopes, and an error with CodeForbidden.
	Identify(ctx context.Context, code model.Secret, nonce, verifier string) (model.Person, error)
}
