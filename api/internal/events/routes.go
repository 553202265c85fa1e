// Package events serves /events/1 and /search/1: posting events, their history, dead letters and
// replays, polling, the live tail, statistics and erasure. See DESIGN.md.
package events

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/expr"
)

// Options says what the routes work with. api.Options and api.Limits explain the fields, and which may be nil.
type Options struct {
	Reader  ConfigReader
	Cluster Cluster

	// Posting.
	Events  Events
	Dated   DatedEvents
	Repeats RepeatFinder
	Batches Batches
	Tracer  Tracer
	Intake  Intake
	URLs    URLPolicy

	// History.
	Archive    Archive
	Counter    ReplayCounter
	Resender   Resender
	SentBodies SentBodies
	Finder     Finder
	Erasures   Erasures

	// Deliveries.
	Watcher      Watcher
	Meter        Meter
	Puller       Puller
	Health       EventHealth
	Destinations Destinations
	Activities   Activities

	Lists                    *rest.Lister
	Exports                  *rest.Exporter
	Audit                    *rest.AccessAudit
	Rates                    *rest.RateLimits
	Tails, Polls             *fairshare.Slots
	Processors               *expr.Processors
	Registerer               prometheus.Registerer
	Drill                    func() bool
	Now                      func() time.Time
	Memory, MaxBody          int64
	MaxEventBytes, MaxEvents int
}

// Routes gives each handler its dependencies and joins their tables.
func Routes(o Options) []rest.Route {
	erasures := &erasureHandler{erasures: o.Erasures, events: o.Events, cluster: o.Cluster, lists: o.Lists}
	payloads := newPayloadChecker(o.Memory, o.Registerer)
	overrides := overrideChecker{urls: o.URLs}
	routes := slices.Concat(
		rest.WithAccount(rest.ByHeader,
			erasures.guard((&searchHandler{reader: o.Reader, cluster: o.Cluster, archive: o.Archive, finder: o.Finder, audit: o.Audit}).routes()),
		),
		rest.WithAccount(rest.ByQuery,
			erasures.guard((&eventHandler{
				reader: o.Reader, events: o.Events, dated: o.Dated, repeats: o.Repeats, batches: o.Batches, tracer: o.Tracer, intake: o.Intake,
				overrides: overrides, payloads: payloads, processors: o.Processors, now: o.Now,
				maxBody: o.MaxBody, maxEventBytes: o.MaxEventBytes, maxEvents: o.MaxEvents,
			}).routes()),
			erasures.guard((&eventSearchHandler{archive: o.Archive, exports: o.Exports}).routes()),
			erasures.guard((&sentBodyHandler{bodies: o.SentBodies}).routes()),
			erasures.guard((&deadLetterHandler{archive: o.Archive, exports: o.Exports, audit: o.Audit}).routes()),
			erasures.guard((&replayHandler{reader: o.Reader, archive: o.Archive, counter: o.Counter, audit: o.Audit}).routes()),
			erasures.guard((&resendHandler{resender: o.Resender, audit: o.Audit}).routes()),
			erasures.routes(),
			(&tailHandler{watcher: o.Watcher, tails: o.Tails}).routes(),
			(&pullHandler{reader: o.Reader, puller: o.Puller, audit: o.Audit, polls: o.Polls}).routes(),
			(&watchHandler{watcher: o.Watcher, overrides: overrides, now: o.Now, maxEventBytes: o.MaxEventBytes, rates: o.Rates, payloads: payloads}).routes(),
			erasures.guard((&evaluateHandler{events: o.Events, dated: o.Dated, archive: o.Archive, processors: o.Processors, now: o.Now}).routes()),
			(&usageHandler{meter: o.Meter, exports: o.Exports, now: o.Now}).routes(),
			(&eventHealthHandler{reader: o.Reader, health: o.Health, now: o.Now, drill: o.Drill}).routes(),
			erasures.guard((&destinationHandler{destinations: o.Destinations, activities: o.Activities}).routes()),
		),
	)
	for i := range routes {
		routes[i].NoPayloads = slices.Contains(figurePaths, routes[i].Path)
	}
	return routes
}

// figurePaths return health, counts and progress, and so stay open on a node without a leader.
var figurePaths = []string{eventHealthPath, destinationsPath, statsPath, seriesPath, usagePath, replaysPath, replaysPath + "/{replayId}"}
