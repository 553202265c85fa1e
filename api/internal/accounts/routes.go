// Package accounts serves /accounts/1 and /auth/1: accounts with their API keys, users, quotas, audit
// logs and portal links, and signing in. Package rest checks the credentials. See DESIGN.md.
package accounts

import (
	"slices"
	"time"

	"example.com/belfry/api/forwarded"
	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/api/internal/rest"
)

// Options says what the routes work with. api.Options and api.Limits explain the fields, and which may be nil.
type Options struct {
	Reader          ConfigReader
	Writer          ConfigWriter
	Quotas          Quotas
	AuditPeriods    AuditPeriods
	DeletedAccounts DeletedAccounts
	PortalLinks     PortalLinks
	KeyCreators     KeyCreators

	Provider             IdentityProvider
	ProviderUsers        ProviderUsers
	ProviderSessionLimit time.Duration

	Auth     *rest.Authenticator
	Tokens   *authtoken.Signer
	SignOuts *rest.SignOuts
	Lists    *rest.Lister
	Exports  *rest.Exporter
	Reviewer *rest.Reviewer
	Now      func() time.Time

	PortalOrigin    string
	TrustedProxies  forwarded.Proxies
	KeyRequests     int
	DeletedAuditAge time.Duration
	SessionLifetime time.Duration
	BearerLifetime  time.Duration
	SessionLimit    time.Duration
}

// Routes gives each handler its dependencies and joins their tables.
func Routes(o Options) []rest.Route {
	sessions := &sessionHandler{
		reader: o.Reader, writer: o.Writer, auth: o.Auth, tokens: o.Tokens, signOuts: o.SignOuts,
		sessionLifetime: o.SessionLifetime, bearerLifetime: o.BearerLifetime, sessionLimit: o.SessionLimit, providerLimit: o.ProviderSessionLimit,
	}
	userKeys := &userKeysHandler{creators: o.KeyCreators}
	audit := &auditHandler{
		reader: o.Reader, periods: o.AuditPeriods, deleted: o.DeletedAccounts, retention: o.DeletedAuditAge,
		lists: o.Lists, exports: o.Exports, named: o.Provider != nil,
	}
	return slices.Concat(
		rest.WithAccount(rest.ByCredentials, sessions.passwordRoutes(), sessions.oauthRoutes(), newOIDCHandler(o).routes()),
		rest.WithAccount(rest.ByHeader, sessions.routes()),
		rest.WithAccount(rest.ByPath,
			(&keyHandler{reader: o.Reader, writer: o.Writer, now: o.Now, defaultRate: o.KeyRequests, lists: o.Lists}).routes(),
			(&userHandler{reader: o.Reader, writer: o.Writer, lists: o.Lists, auth: o.Auth, keys: userKeys}).routes(),
			userKeys.routes(),
			(&portalHandler{
				reader: o.Reader, writer: o.Writer, links: o.PortalLinks, origin: o.PortalOrigin, proxies: o.TrustedProxies,
				now: o.Now, auth: o.Auth, tokens: o.Tokens, sessionLimit: o.SessionLimit,
			}).routes(),
			audit.routes(),
		),
		rest.WithAccount(rest.NoAccount,
			(&accountHandler{reader: o.Reader, writer: o.Writer, lists: o.Lists, warnings: o.Reviewer}).routes(),
			audit.deletedAccountRoutes(),
			(&quotaHandler{quotas: o.Quotas}).routes(),
		),
	)
}
