// Package events serves /events/1 and /search/1: posting events, their history, dead letters and
// replays, polling, the live tail, statistics and erasure. See DESIGN.md.
package events

import (
	"slices"

	"example.com/belfry/api/internal/rest"
)

// Routes gives each handler its dependencies and joins their tables.
func Routes(o rest.Options, s *rest.Router) []rest.Route {
	erasures := &erasureHandler{erasures: o.Erasures, events: o.Events, cluster: o.Cluster, lists: s.Lists}
	payloads := newPayloadChecker(o.Memory, o.Registerer)
	overrides := overrideChecker{urls: o.URLs}
	routes := slices.Concat(
		rest.WithAccount(rest.ByHeader,
			erasures.guard((&searchHandler{reader: o.Reader, cluster: o.Cluster, archive: o.Archive, finder: o.Finder, audit: s.Audit}).routes()),
		),
		rest.WithAccount(rest.ByQuery,
			erasures.guard((&eventHandler{
				reader: o.Reader, events: o.Events, tracer: o.Tracer, intake: o.Intake,
				overrides: overrides, payloads: payloads, processors: o.Processors, now: o.Now,
				maxBody: o.Limits.EventBody, maxEventBytes: o.Limits.EventBytes, maxEvents: o.Limits.BatchEvents,
			}).routes()),
			erasures.guard((&eventSearchHandler{archive: o.Archive, exports: s.Exports}).routes()),
			erasures.guard((&sentBodyHandler{bodies: o.Archive}).routes()),
			erasures.guard((&deadLetterHandler{archive: o.Archive, exports: s.Exports, audit: s.Audit}).routes()),
			erasures.guard((&replayHandler{reader: o.Reader, archive: o.Archive, audit: s.Audit}).routes()),
			erasures.guard((&resendHandler{resender: o.Resender, audit: s.Audit}).routes()),
			erasures.routes(),
			(&discardHandler{room: o.Room, audit: s.Audit}).routes(),
			(&tailHandler{watcher: o.Watcher, tails: s.Tails}).routes(),
			(&pullHandler{reader: o.Reader, puller: o.Puller, audit: s.Audit, polls: s.Polls}).routes(),
			(&watchHandler{watcher: o.Watcher, overrides: overrides, now: o.Now, maxEventBytes: o.Limits.EventBytes, rates: s.Rates, payloads: payloads}).routes(),
			erasures.guard((&evaluateHandler{events: o.Events, archive: o.Archive, processors: o.Processors, now: o.Now}).routes()),
			(&usageHandler{meter: o.Watcher, exports: s.Exports, now: o.Now}).routes(),
			(&eventHealthHandler{reader: o.Reader, health: o.EventHealth, room: o.Room, now: o.Now, drill: o.Drill}).routes(),
			erasures.guard((&destinationHandler{destinations: o.Destinations}).routes()),
		),
	)
	for i := range routes {
		routes[i].NoPayloads = slices.Contains(figurePaths, routes[i].Path)
	}
	return routes
}

// figurePaths return health, counts and progress, and so stay open on a node without a leader.
var figurePaths = []string{eventHealthPath, destinationsPath, statsPath, seriesPath, usagePath, replaysPath, replaysPath + "/{replayId}"}
