package api

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/fsm/model"
)

// SingleSignOn lets the operator's staff sign in through an OpenID Connect provider. The zero value
// turns that off.
type SingleSignOn struct {
	// Provider and Users are both required.
	Provider IdentityProvider
	Users    ProviderUsers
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

// ProviderUsers stores the users of the identity provider.
type ProviderUsers interface {
	// SyncUser creates or updates the user of p. A disabled user stays disabled.
	SyncUser(ctx context.Context, by model.Actor, p model.Person) (model.User, error)
}

// KeyCreators finds API keys by the user who created them.
type KeyCreators interface {
	// KeysCreatedBy lists them in an account, or with "" in all accounts, newest first.
	KeysCreatedBy(username, account string, page, size int) (model.Page[model.Key], error)
}

// LogAuditRecord writes r to log at level info, with the field names that the API uses.
func LogAuditRecord(log hclog.Logger, r model.AuditRecord) { accounts.LogRecord(log, r) }
