// Package subscriptions serves an account's configuration: Infobip's Subscriptions Management API under
// /subscriptions/1, and what belfry adds to it (whole configurations, certificate renewal, signing
// secrets, the catalogue). See DESIGN.md.
package subscriptions

import (
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/expr"
)

// Options says what the routes work with. api.Options and api.Limits explain the fields, and which may be nil.
type Options struct {
	Reader          ConfigReader
	Writer          ConfigWriter
	Older           rest.OlderLists
	Opener          Opener
	Cluster         Cluster
	Changes         Changes
	Renewals        Renewals
	Drops           Drops
	Missed          MissedEvents
	Channels        Channels
	Defaults        Defaults
	SigningSecrets  SigningSecrets
	SuppliedSecrets SuppliedSigningSecrets
	Tester          ConnectionTester
	ProfileTester   ProfileTester
	TokenTester     TokenTester
	URLs            URLPolicy

	Lists          *rest.Lister
	Reviewer       *rest.Reviewer
	Processors     *expr.Processors
	Logger         hclog.Logger
	Now            func() time.Time
	CatalogueBytes int64
}

// Routes gives each handler its dependencies and joins their tables.
func Routes(o Options) []rest.Route {
	drafts := &drafter{urls: o.URLs, processors: o.Processors, now: o.Now}
	warnings := &warner{Reviewer: o.Reviewer, reader: o.Reader, drops: o.Drops, now: o.Now}
	profiles := &profileHandler{
		reader: o.Reader, writer: o.Writer, opener: o.Opener, lists: o.Lists,
		drafts: drafts, warnings: warnings, missedEvents: o.Missed,
	}
	configuration := &configurationHandler{reader: o.Reader, older: o.Older, changes: o.Changes, drops: o.Drops, defaults: o.Defaults, drafts: drafts, warnings: warnings}
	return slices.Concat(
		rest.WithAccount(rest.ByHeader,
			(&subscriptionHandler{reader: o.Reader, writer: o.Writer, lists: o.Lists, drafts: drafts, warnings: warnings}).routes(),
			profiles.routes(),
			(&endpointHandler{config: configuration, profiles: profiles}).routes(),
			(&securityHandler{reader: o.Reader, writer: o.Writer, opener: o.Opener, lists: o.Lists, drafts: drafts}).routes(),
			(&certificateHandler{
				reader: o.Reader, writer: o.Writer, cluster: o.Cluster, tester: o.Tester, profileTester: o.ProfileTester,
				now: o.Now, lists: o.Lists, drafts: drafts,
			}).routes(),
			(&renewalHandler{
				reader: o.Reader, tester: o.Tester, profileTester: o.ProfileTester, tokenTester: o.TokenTester, warnings: warnings,
				logger: o.Logger, renewals: o.Renewals, testing: fairshare.NewSlots("renewal test", "wait until one is finished", renewalsOfAccount, renewalsOfNode),
			}).routes(),
			configuration.routes(),
		),
		rest.WithAccount(rest.ByQuery,
			profiles.missedRoutes(),
			(&signingHandler{secrets: o.SigningSecrets, supplied: o.SuppliedSecrets, now: o.Now}).routes(),
		),
		rest.WithAccount(rest.NoAccount,
			(&catalogueHandler{channels: o.Channels, sending: fairshare.NewBytes(o.CatalogueBytes)}).routes(),
			(&defaultsHandler{defaults: o.Defaults}).routes(),
		),
	)
}
