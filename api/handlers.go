package api

import (
	"slices"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// routes gives each handler its dependencies and joins their tables. /docs lists the operations
// of a group in this order.
func (s *Server) routes() []route {
	o := &s.o
	renewals, _ := o.Changes.(Renewals)
	meter, _ := o.Watcher.(Meter)
	missed, _ := o.Resender.(MissedEvents)
	lists := &lister{older: o.Older, health: o.EventHealth, activities: o.Activities, sorted: o.Sorted, tokens: s.tokens, turns: model.NewTurns(maxSorting)}
	drafts := &drafter{urls: o.URLs, processors: o.Processors, now: o.Now, level: o.FeatureLevel}
	warnings := &warner{reader: o.Reader, drops: o.Drops, level: o.FeatureLevel, now: o.Now}
	profiles := &profileHandler{
		reader: o.Reader, writer: o.Writer, opener: o.Opener, lists: lists,
		drafts: drafts, warnings: warnings, level: o.FeatureLevel, missedEvents: missed,
	}
	configuration := &configurationHandler{reader: o.Reader, older: o.Older, changes: o.Changes, drops: o.Drops, defaults: o.Defaults, drafts: drafts, warnings: warnings}
	sessions := &sessionHandler{
		level:  o.FeatureLevel,
		reader: o.Reader, writer: o.Writer, auth: s.auth, tokens: s.tokens,
		signOuts: s.signOuts, sessionLifetime: o.Limits.SessionLifetime, bearerLifetime: o.Limits.BearerLifetime, sessionLimit: o.Limits.SessionLimit,
	}
	audit := &auditHandler{
		reader: o.Reader, periods: o.AuditPeriods, deleted: o.DeletedAccounts, retention: o.DeletedAuditAge,
		lists: lists, exports: s.exports, level: o.FeatureLevel,
	}
	erasures := &erasureHandler{erasures: o.Erasures, events: o.Events, cluster: o.Cluster, lists: lists}
	payloads := newPayloadChecker(o.Memory, o.Registerer)
	return slices.Concat(
		taking(noAccount, documentRoutes()),
		taking(byHeader,
			(&subscriptionHandler{reader: o.Reader, writer: o.Writer, lists: lists, drafts: drafts, warnings: warnings}).routes(),
			profiles.routes(),
			(&endpointHandler{config: configuration, profiles: profiles}).routes(),
			(&securityHandler{reader: o.Reader, writer: o.Writer, opener: o.Opener, lists: lists, drafts: drafts}).routes(),
			(&certificateHandler{reader: o.Reader, writer: o.Writer, cluster: o.Cluster, tester: o.Tester, now: o.Now, lists: lists, drafts: drafts}).routes(),
			(&renewalHandler{
				reader: o.Reader, tester: o.Tester, warnings: warnings,
				logger: o.Logger, renewals: renewals, testing: fairshare.NewSlots("renewal test", "wait until one is finished", renewalsOfAccount, renewalsOfNode),
			}).routes(),
		),
		taking(byCredentials, sessions.passwordRoutes(), sessions.oauthRoutes()),
		taking(byHeader,
			sessions.routes(),
			configuration.routes(),
			erasures.guard((&searchHandler{reader: o.Reader, cluster: o.Cluster, archive: o.Archive, finder: o.Finder, audit: s.views}).routes()),
		),
		taking(byPath,
			(&keyHandler{reader: o.Reader, writer: o.Writer, now: o.Now, defaultRate: o.Limits.KeyRequests, lists: lists}).routes(),
			(&userHandler{reader: o.Reader, writer: o.Writer, lists: lists, passwords: s.auth.passwords}).routes(),
			(&portalHandler{
				reader: o.Reader, writer: o.Writer, links: o.PortalLinks, origin: o.PortalOrigin, proxies: o.TrustedProxies,
				now: o.Now, auth: s.auth, tokens: s.tokens, sessionLimit: o.Limits.SessionLimit,
			}).routes(),
			audit.routes(),
		),
		taking(byQuery,
			erasures.guard((&eventHandler{
				reader: o.Reader, events: o.Events, batches: o.Batches, tracer: o.Tracer, intake: o.Intake, urls: o.URLs, processors: o.Processors,
				now: o.Now, maxBody: o.Limits.EventBody, maxEventBytes: o.Limits.EventBytes, maxEvents: o.Limits.BatchEvents, payloads: payloads,
			}).routes()),
			erasures.guard((&eventSearchHandler{archive: o.Archive, exports: s.exports}).routes()),
			erasures.guard((&sentBodyHandler{bodies: o.SentBodies}).routes()),
			erasures.guard((&deadLetterHandler{archive: o.Archive, exports: s.exports, audit: s.views}).routes()),
			erasures.guard((&replayHandler{reader: o.Reader, archive: o.Archive, audit: s.views}).routes()),
			erasures.guard((&resendHandler{resender: o.Resender, audit: s.views}).routes()),
			profiles.missedRoutes(),
			erasures.routes(),
			(&tailHandler{watcher: o.Watcher, tails: s.tails}).routes(),
			(&pullHandler{puller: o.Puller, audit: s.views, polls: s.polls, fresh: s.auth.newcomers.fresh}).routes(),
			(&watchHandler{watcher: o.Watcher, urls: o.URLs, now: o.Now, maxEventBytes: o.Limits.EventBytes, rates: s.limits, payloads: payloads}).routes(),
			erasures.guard((&evaluateHandler{events: o.Events, archive: o.Archive, processors: o.Processors, now: o.Now}).routes()),
			(&usageHandler{meter: meter, exports: s.exports, now: o.Now}).routes(),
			(&eventHealthHandler{reader: o.Reader, health: o.EventHealth, now: o.Now, drill: o.Drill}).routes(),
			erasures.guard((&destinationHandler{destinations: o.Destinations, activities: o.Activities}).routes()),
			(&signingHandler{reader: o.Reader, secrets: o.SigningSecrets, now: o.Now}).routes(),
		),
		taking(noAccount,
			(&accountHandler{reader: o.Reader, writer: o.Writer, lists: lists, warnings: warnings}).routes(),
			audit.deletedAccountRoutes(),
			(&catalogueHandler{channels: o.Channels, sending: fairshare.NewBytes(o.Limits.CatalogueBytes)}).routes(),
			(&defaultsHandler{defaults: o.Defaults}).routes(),
			(&quotaHandler{quotas: o.Quotas}).routes(),
			(&clusterHandler{cluster: o.Cluster}).routes(),
			(&eventGroupHandler{fleet: o.Fleet, groups: o.EventGroups}).routes(),
			(&fleetHandler{cluster: o.Cluster, fleet: o.Fleet}).routes(),
			(&masterKeyHandler{keys: o.MasterKeys}).routes(),
			(&joinTokenHandler{tokens: o.JoinTokens}).routes(),
			(&backupHandler{config: o.Backup, events: o.EventsBackup, now: o.Now, maxBytes: o.Limits.BackupBytes, log: s.log}).routes(),
			(&healthHandler{checks: o.Ready, balancer: o.Balancer, warnings: o.Warnings, alive: o.Alive, draining: &s.draining}).routes(),
			metricsRoutes(o.Metrics, o.Gatherer, s.log),
			docsRoutes(&s.table, o.Version),
		),
	)
}
