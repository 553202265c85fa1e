package api

import (
	"cmp"
	"slices"

	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/cluster"
	"example.com/belfry/api/internal/events"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/subscriptions"
)

// This file hands each package under internal its part of Options. The type assertions find the
// optional interfaces, and leave nil where a dependency does not implement one.

func (s *Server) routerOptions() rest.Options {
	o, l := &s.o, &s.o.Limits
	freshness, _ := o.Cluster.(Freshness)
	tokenKeys := o.TokenKeys
	if tokenKeys == nil {
		keys := [][]byte{slices.Clone(o.TokenKey)}
		tokenKeys = func() [][]byte { return keys }
	}
	return rest.Options{
		Reader: o.Reader, Writer: o.Writer, Cluster: o.Cluster, Freshness: freshness, Catalogue: o.Catalogue,
		PortalLinks: o.PortalLinks, SignOuts: o.SignOuts, ReplayAudit: o.ReplayAudit, Batches: o.Batches, EventHealth: o.EventHealth,
		Older: o.Older, Sorted: o.Sorted, Activities: o.Activities, Issuer: o.SingleSignOn.Issuer, ProviderOnly: o.SingleSignOn.Only,
		TrustedProxies: o.TrustedProxies, Origins: o.Origins, TokenKeys: tokenKeys, Registerer: o.Registerer, Logger: s.log, Now: o.Now,
		Limits: rest.Limits{
			ConfigBody: l.ConfigBody, BodyBytes: l.BodyBytes, Exports: l.Exports, ExportRows: l.ExportRows,
			KeyRequests: l.KeyRequests, CertificateRequests: l.CertificateRequests, TestEvents: l.TestEvents, RateBuckets: l.RateBuckets,
			PasswordHashes: l.PasswordHashes, FailedLogins: l.FailedLogins, FailedLoginWindow: l.FailedLoginWindow,
			LinearizeTimeout: l.LinearizeTimeout, WriteTimeout: l.WriteTimeout,
		},
	}
}

// routes joins the tables of all areas. /docs lists the operations of a group in this order.
func (s *Server) routes() []rest.Route {
	o := &s.o
	reviewer := &rest.Reviewer{Config: o.Reader, Now: o.Now}
	probes := &healthHandler{checks: o.Ready, balancer: o.Balancer, warnings: o.Warnings, alive: o.Alive, draining: &s.draining}
	return slices.Concat(
		s.eventRoutes(),
		s.subscriptionRoutes(reviewer),
		s.accountRoutes(reviewer),
		s.clusterRoutes(),
		rest.WithAccount(rest.NoAccount, documentRoutes(), probes.routes(), metricsRoutes(o.Metrics, o.Gatherer, s.log), docsRoutes(s.router.Routes, o.Version)),
	)
}

func (s *Server) subscriptionRoutes(reviewer *rest.Reviewer) []rest.Route {
	o := &s.o
	renewals, _ := o.Changes.(Renewals)
	missed, _ := o.Resender.(MissedEvents)
	supplied, _ := o.SigningSecrets.(SuppliedSigningSecrets)
	profileTester, _ := o.Tester.(ProfileTester)
	tokenTester, _ := o.Tester.(TokenTester)
	return subscriptions.Routes(subscriptions.Options{
		Reader: o.Reader, Writer: o.Writer, Older: o.Older, Opener: o.Opener, Cluster: o.Cluster,
		Changes: o.Changes, Renewals: renewals, Drops: o.Drops, Missed: missed, Channels: o.Channels, Defaults: o.Defaults,
		SigningSecrets: o.SigningSecrets, SuppliedSecrets: supplied,
		Tester: o.Tester, ProfileTester: profileTester, TokenTester: tokenTester, URLs: cmp.Or(o.StoredURLs, o.URLs),
		Lists: s.router.Lists, Reviewer: reviewer, Processors: o.Processors, Logger: o.Logger, Now: o.Now,
		CatalogueBytes: o.Limits.CatalogueBytes,
	})
}

func (s *Server) eventRoutes() []rest.Route {
	o := &s.o
	dated, _ := o.Events.(DatedEvents)
	repeats, _ := o.Events.(RepeatFinder)
	counter, _ := o.Archive.(ReplayCounter)
	meter, _ := o.Watcher.(Meter)
	return events.Routes(events.Options{
		Reader: o.Reader, Cluster: o.Cluster,
		Events: o.Events, Dated: dated, Repeats: repeats, Batches: o.Batches, Tracer: o.Tracer, Intake: o.Intake, URLs: o.URLs,
		Archive: o.Archive, Counter: counter, Resender: o.Resender, SentBodies: o.SentBodies, Finder: o.Finder, Erasures: o.Erasures,
		Watcher: o.Watcher, Meter: meter, Puller: o.Puller, Health: o.EventHealth, Destinations: o.Destinations, Activities: o.Activities,
		Lists: s.router.Lists, Exports: s.router.Exports, Audit: s.router.Audit, Rates: s.router.Rates, Tails: s.tails, Polls: s.polls,
		Processors: o.Processors, Registerer: o.Registerer, Drill: o.Drill, Now: o.Now,
		Memory: o.Memory, MaxBody: o.Limits.EventBody, MaxEventBytes: o.Limits.EventBytes, MaxEvents: o.Limits.BatchEvents,
	})
}

func (s *Server) accountRoutes(reviewer *rest.Reviewer) []rest.Route {
	o, l := &s.o, &s.o.Limits
	return accounts.Routes(accounts.Options{
		Reader: o.Reader, Writer: o.Writer, Quotas: o.Quotas, KeyCreators: o.KeyCreators,
		Provider: o.SingleSignOn.Provider, ProviderUsers: o.SingleSignOn.Users, ProviderSessionLimit: o.SingleSignOn.SessionLimit,
		AuditPeriods: o.AuditPeriods, DeletedAccounts: o.DeletedAccounts, DeletedAuditAge: o.DeletedAuditAge,
		PortalLinks: o.PortalLinks, PortalOrigin: o.PortalOrigin, TrustedProxies: o.TrustedProxies,
		Auth: s.router.Auth, Tokens: s.router.Tokens, SignOuts: s.router.SignOuts, Lists: s.router.Lists, Exports: s.router.Exports, Reviewer: reviewer,
		Now:         o.Now,
		KeyRequests: l.KeyRequests, SessionLifetime: l.SessionLifetime, BearerLifetime: l.BearerLifetime, SessionLimit: l.SessionLimit,
	})
}

func (s *Server) clusterRoutes() []rest.Route {
	o := &s.o
	return cluster.Routes(cluster.Options{
		Cluster: o.Cluster, Fleet: o.Fleet, EventGroups: o.EventGroups, MasterKeys: o.MasterKeys, JoinTokens: o.JoinTokens,
		Backup: o.Backup, EventsBackup: o.EventsBackup, BackupBytes: o.Limits.BackupBytes, Logger: s.log, Now: o.Now,
	})
}
