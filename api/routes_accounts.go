package api

import (
	"slices"
	"time"

	"example.com/belfry/api/forwarded"
	"example.com/belfry/api/internal/authtoken"
)

// accountsOptions says what the routes work with. api.Options and api.Limits explain the fields, and which may be nil.
type accountsOptions struct {
	Reader          ConfigReader
	Writer          ConfigWriter
	Quotas          Quotas
	AuditPeriods    AuditPeriods
	DeletedAccounts DeletedAccounts
	PortalLinks     PortalLinks

	Auth     *authenticator
	Tokens   *authtoken.Signer
	SignOuts *signOuts
	Lists    *lister
	Exports  *exporter
	Reviewer *reviewer
	Level    featureLevel
	Now      func() time.Time

	PortalOrigin    string
	TrustedProxies  forwarded.Proxies
	KeyRequests     int
	DeletedAuditAge time.Duration
	SessionLifetime time.Duration
	BearerLifetime  time.Duration
	SessionLimit    time.Duration
}

// accountsRoutes gives each handler its dependencies and joins their tables.
func accountsRoutes(o accountsOptions) []route {
	sessions := &sessionHandler{
		reader: o.Reader, writer: o.Writer, auth: o.Auth, tokens: o.Tokens, signOuts: o.SignOuts, level: o.Level,
		sessionLifetime: o.SessionLifetime, bearerLifetime: o.BearerLifetime, sessionLimit: o.SessionLimit,
	}
	audit := &auditHandler{
		reader: o.Reader, periods: o.AuditPeriods, deleted: o.DeletedAccounts, retention: o.DeletedAuditAge,
		lists: o.Lists, exports: o.Exports, level: o.Level,
	}
	return slices.Concat(
		taking(byCredentials, sessions.passwordRoutes(), sessions.oauthRoutes()),
		taking(byHeader, sessions.routes()),
		taking(byPath,
			(&keyHandler{reader: o.Reader, writer: o.Writer, now: o.Now, defaultRate: o.KeyRequests, lists: o.Lists}).routes(),
			(&userHandler{reader: o.Reader, writer: o.Writer, lists: o.Lists, passwords: o.Auth.passwords}).routes(),
			(&portalHandler{
				reader: o.Reader, writer: o.Writer, links: o.PortalLinks, origin: o.PortalOrigin, proxies: o.TrustedProxies,
				now: o.Now, auth: o.Auth, tokens: o.Tokens, sessionLimit: o.SessionLimit,
			}).routes(),
			audit.routes(),
		),
		taking(noAccount,
			(&accountHandler{reader: o.Reader, writer: o.Writer, lists: o.Lists, warnings: o.Reviewer}).routes(),
			audit.deletedAccountRoutes(),
			(&quotaHandler{quotas: o.Quotas}).routes(),
		),
	)
}
