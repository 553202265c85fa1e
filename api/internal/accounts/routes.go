// Package accounts serves /accounts/1 and /auth/1: accounts with their API keys, users, quotas, audit
// logs and portal links, and signing in. Package rest checks the credentials. See DESIGN.md.
package accounts

import (
	"slices"

	"example.com/belfry/api/internal/rest"
)

// Routes gives each handler its dependencies and joins their tables.
func Routes(o rest.Options, s *rest.Router) []rest.Route {
	sessions := &sessionHandler{
		reader: o.Reader, writer: o.Writer, auth: s.Auth, tokens: s.Tokens, signOuts: s.SignOuts,
		providerLimit: o.SingleSignOn.SessionLimit,
	}
	provider := &oidcHandler{
		provider: o.SingleSignOn.Provider, reader: o.Reader, writer: o.Writer, auth: s.Auth, tokens: s.Tokens,
		lifetime: min(tokenLifetime, o.SingleSignOn.SessionLimit),
	}
	userKeys := &userKeysHandler{reader: o.Reader}
	audit := &auditHandler{
		reader: o.Reader, retention: o.DeletedAuditAge,
		lists: s.Lists, exports: s.Exports, named: o.SingleSignOn.Provider != nil,
	}
	return slices.Concat(
		rest.WithAccount(rest.ByCredentials, sessions.passwordRoutes(), sessions.oauthRoutes(), provider.routes()),
		rest.WithAccount(rest.ByHeader, sessions.routes()),
		rest.WithAccount(rest.ByPath,
			(&keyHandler{reader: o.Reader, writer: o.Writer, now: o.Now, defaultRate: o.Limits.KeyRequests, lists: s.Lists}).routes(),
			(&userHandler{reader: o.Reader, writer: o.Writer, lists: s.Lists, auth: s.Auth, keys: userKeys}).routes(),
			userKeys.routes(),
			(&portalHandler{
				reader: o.Reader, writer: o.Writer, links: o.PortalLinks, origin: o.PortalOrigin, proxies: o.TrustedProxies,
				now: o.Now, auth: s.Auth, tokens: s.Tokens,
			}).routes(),
			audit.routes(),
		),
		rest.WithAccount(rest.NoAccount,
			(&accountHandler{reader: o.Reader, writer: o.Writer, lists: s.Lists, warnings: s.Reviewer}).routes(),
			audit.deletedAccountRoutes(),
			(&quotaHandler{reader: o.Reader, writer: o.Writer}).routes(),
		),
	)
}
