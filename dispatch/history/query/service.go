// Package query searches the history of all nodes: it answers cluster-wide queries about events,
// deliveries, the live tail, statistics and webhooks, and runs the replay jobs that need the history.
// A [Service] asks this node and its peers, merges their responses, and lists the nodes that did
// not respond.
//
// It opens no connections itself: peers are called through a [peercall.Caller]. See DESIGN.md.
package query

import (
	"context"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/dispatch/tail"
	"example.com/belfry/fsm/model"
)

// The peer calls by which nodes ask each other. Nodes of other versions know them
// by these names.
const (
	methodLookup       = "events.lookup"
	methodLookups      = "events.lookups"
	methodPassed       = "events.passed"
	methodSync         = "events.sync"
	methodLocate       = "events.locate"
	methodScan         = "events.scan"
	methodFind         = "events.find"
	methodGaps         = "events.gaps"
	methodRecall       = "events.recall"
	methodOccurrence   = "events.occurrence"
	methodTail         = "events.tail"
	methodStats        = "events.stats"
	methodActivity     = "events.activity"
	methodSeries       = "events.series"
	methodDestinations = "events.destinations"
)

// Deliveries is what this node's dispatcher knows. It is dispatch.Dispatcher.
type Deliveries interface {
	// Lookup is what this node alone knows of an event.
	Lookup(account, eventID string) (event.Record, bool)
	// Orphaned says why a delivery would be dropped; empty: it would be sent.
	Orphaned(d *outbox.Delivery) string
	// Destinations are the states of the webhooks that this node delivers to.
	Destinations(ctx context.Context, account string, profileIDs []string) ([]event.DestinationState, error)
	// Test makes one attempt from this node.
	Test(ctx context.Context, account, profileID, channel, name string) (event.TestReport, error)
}

// Log is what both history logs of this node can be asked; see history.Log.
type Log interface {
	// Scan lists the events that fit a filter, and Find those with a value.
	Scan(account string, f *event.Filter, after event.Ref, limit int) (event.Scan, error)
	Find(ctx context.Context, account string, f *event.Filter, after event.Ref, limit int) (event.Hits, error)
	// LookupAt tells events with the same id apart by when they were accepted.
	LookupAt(account, eventID string, acceptedAt time.Time) (event.Record, bool, error)
	// Gaps returns the parts of an account's history that the log lacks.
	Gaps(account string) []event.Gap
}

// Attempts is the log of attempts, which also has the bodies of requests.
type Attempts interface {
	Log
	Body(event.RequestRef) (body []byte, kept bool, err error)
}

// Unmatched is the log of events without deliveries.
type Unmatched interface {
	Log
	Lookup(account, eventID string) (event.Record, bool, error)
}

// Config is the configuration that a match is explained from.
type Config interface {
	Profile(account, id string) (model.Profile, error)
	ListSubscriptions(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error)
}

// Options says whom a Service asks. All are required, unless they name a default.
type Options struct {
	// Processors are shared by the expressions of all accounts; nil: they take no turns.
	Processors *expr.Processors
	// PlainHTTP adds its profiles to the health.
	PlainHTTP PlainHTTP

	// NodeID is this node's.
	NodeID string
	// Caller asks the other nodes, and Peers gives their ids.
	Caller peercall.Caller
	Peers  func() []string
	// Whole reports whether the other nodes have all the history of those that are away.
	// Down names the peers that are known to be down.
	Whole func(away []string) bool
	Down  func() []string
	// Recall recreates the last history records of the nodes in away, which they may not have copied to others. It
	// returns the time, by time.Now, of its last check, which may have added records.
	Recall func(ctx context.Context, away []string) time.Time
	// Recovered returns an error, after a short wait, while this node's history may lack the last records of its
	// previous process.
	Recovered func(ctx context.Context) error
	// Serves returns nil once this node hides the events that running erasures select. A live tail outlasts the check
	// of its request, so it calls Serves before each read.
	Serves func(ctx context.Context) error
	// CatchUp returns when this node has applied what an event group has committed.
	CatchUp func(ctx context.Context, group int) error

	// The parts of this node.
	Deliveries Deliveries
	Attempts   Attempts
	Unmatched  Unmatched
	Outbox     *outbox.Set
	Stats      *stats.Recorder
	Tail       *tail.Ring
	Index      *index.Index
	Config     Config

	// LookupHistory reads an event from Attempts alone, for Recorded.
	LookupHistory func(account, eventID string) (event.Record, bool, error)
	// Subscription and ListProfiles read the config: for events without deliveries, and
	// for searches by URL.
	Subscription func(account, channel, id string) (model.Subscription, error)
	ListProfiles func(account string, f model.ProfileFilter, page, size int) (model.Page[model.Profile], error)
	// Profile reads a profile by the EventName of its account, and Room says why an
	// account's backlog must not grow now. Resends need both.
	Profile func(account, id string) (model.Profile, error)
	Room    func(account string) error
	// MaxBacklog is the limit on pending deliveries, at which the replay jobs of accounts that have their share wait; 0: none.
	MaxBacklog int
	// IdempotencyWindow is how long the outbox remembers the deliveries of a catch-up.
	IdempotencyWindow time.Duration
	// Account reads an account by its id, for the EventName of disabled and paused profiles.
	Account func(id string) (model.Account, error)
	// HadNamesake reports whether an account with this id was deleted.
	HadNamesake func(id string) bool
	// HasErasures reports whether the account with this id has started an erasure.
	HasErasures func(id string) bool
	// EndIncident tells this node's dispatcher that a webhook has passed a test.
	EndIncident func(ctx context.Context, account, profileID string) error

	// Now is the clock. Default time.Now.
	Now func() time.Time
}

// Service answers for the whole cluster. It is safe for concurrent use.
type Service struct {
	o        Options
	heard    atomic.Pointer[heard] // nil: Follow has not asked yet
	overall  overall
	follower follower
	absent   []string // peers that are not asked, see without

	searchers *model.Turns // of pending events: one at a time, by account
	walkers   *model.Turns // see maxWalks
}

// New makes a Service.
func New(o Options) *Service {
	if o.Now == nil {
		o.Now = time.Now
	}
	s := &Service{o: o, searchers: model.NewTurns(1), walkers: model.NewTurns(maxWalks)}
	s.follower.o, s.follower.peers = &s.o, map[string]*followed{}
	return s
}

// Parts returns the Options of s, with their defaults.
func (s *Service) Parts() *Options { return &s.o }

// Handlers are the answers that this node owes its peers, by the name of the
// peer call.
func (s *Service) Handlers() map[string]peercall.Handler {
	return map[string]peercall.Handler{
		methodLookup:       peercall.Answer(whenRecovered(&s.o, s.serveLookup)),
		methodLookups:      peercall.Answer(whenRecovered(&s.o, s.serveLookups)),
		methodPassed:       peercall.Answer(s.servePassed),
		methodSync:         peercall.Answer(s.serveSync),
		methodBody:         peercall.Answer(s.serveBody),
		methodLocate:       peercall.Answer(s.serveLocate),
		methodScan:         peercall.Answer(whenRecovered(&s.o, s.serveScan)),
		methodFind:         peercall.Answer(whenRecovered(&s.o, s.serveFind)),
		methodGaps:         peercall.Answer(s.serveGaps),
		methodRecall:       peercall.Answer(s.serveRecall),
		methodOccurrence:   peercall.Answer(s.serveOccurrence),
		methodTail:         peercall.Answer(s.serveTail),
		methodStats:        peercall.Answer(s.serveStats),
		methodActivity:     peercall.Answer(s.serveActivity),
		methodFigures:      peercall.Answer(s.follower.serveFigures),
		methodLeaving:      s.follower.serveLeaving,
		methodSeries:       peercall.Answer(s.serveSeries),
		methodDestinations: peercall.Answer(s.serveDestinations),
	}
}
