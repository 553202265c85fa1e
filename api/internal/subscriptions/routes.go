// Package subscriptions serves an account's configuration: Infobip's Subscriptions Management API under
// /subscriptions/1, and what belfry adds to it (whole configurations, certificate renewal, signing
// secrets, the catalogue). See DESIGN.md.
package subscriptions

import (
	"slices"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/rest"
)

// Routes gives each handler its dependencies and joins their tables.
func Routes(o rest.Options, s *rest.Router) []rest.Route {
	drafts := &drafter{urls: o.StoredURLs, processors: o.Processors, now: o.Now}
	warnings := &warner{Reviewer: s.Reviewer, drops: o.Drops}
	profiles := &profileHandler{
		reader: o.Reader, writer: o.Writer, opener: o.Opener, lists: s.Lists,
		drafts: drafts, warnings: warnings, missedEvents: o.Resender,
	}
	configuration := &configurationHandler{reader: o.Reader, writer: o.Writer, drops: o.Drops, defaults: o.Defaults, drafts: drafts, warnings: warnings}
	return slices.Concat(
		rest.WithAccount(rest.ByHeader,
			(&subscriptionHandler{reader: o.Reader, writer: o.Writer, lists: s.Lists, drafts: drafts, warnings: warnings}).routes(),
			profiles.routes(),
			(&endpointHandler{config: configuration, profiles: profiles}).routes(),
			(&securityHandler{reader: o.Reader, writer: o.Writer, opener: o.Opener, lists: s.Lists, drafts: drafts}).routes(),
			(&certificateHandler{
				reader: o.Reader, writer: o.Writer, cluster: o.Cluster, tester: o.Tester,
				now: o.Now, lists: s.Lists, drafts: drafts,
			}).routes(),
			(&renewalHandler{
				reader: o.Reader, tester: o.Tester, warnings: warnings,
				logger: o.Logger, writer: o.Writer, testing: fairshare.NewSlots("renewal test", "wait until one is finished", renewalsOfAccount, renewalsOfNode),
			}).routes(),
			configuration.routes(),
		),
		rest.WithAccount(rest.ByQuery,
			profiles.missedRoutes(),
			(&signingHandler{secrets: o.SigningSecrets, now: o.Now}).routes(),
		),
		rest.WithAccount(rest.NoAccount,
			(&catalogueHandler{channels: o.Channels, sending: fairshare.NewBytes(o.Limits.CatalogueBytes)}).routes(),
			(&defaultsHandler{defaults: o.Defaults}).routes(),
		),
	)
}
