package dispatch

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Defaults of DispatcherOptions.
const (
	DefaultMaxInFlight  = 1024
	DefaultMaxUnsettled = 16_384
	DefaultDrainTimeout = 20 * time.Second

	DefaultMaxInFlightBytes = 128 << 20
	DefaultMaxIdleBytes     = 16 << 20
)

const (
	// holdRecheck is how often a lane with a disabled profile checks the config
	// by itself; a config change makes it check at once.
	holdRecheck = 5 * time.Second
	// leaseRecheck is how often work that is ready checks for a lease.
	leaseRecheck = 50 * time.Millisecond
	// behindRecheck is how often work checks whether the local config has
	// caught up with the one it was matched at.
	behindRecheck = 20 * time.Millisecond
	// groupRecheck is how often a lane that waits for another event group checks by
	// itself; a settlement of its own makes it check at once.
	groupRecheck = 250 * time.Millisecond
	claimBackoff = 200 * time.Millisecond
	// proposeTimeout bounds a proposal of background work, which is tried again later.
	proposeTimeout = 10 * time.Second
)

// Sender makes one attempt. It is webhook.Sender. Neither it nor the Tracer may keep a request whose result is
// Released, because its memory is used again.
type Sender interface {
	Send(ctx context.Context, r *webhook.Request) webhook.Result
}

// Resolver reads the current config. Accounts are identified by their EventName throughout this package.
type Resolver interface {
	// Resolve returns the profile with its credentials. CodeNotFound: the
	// profile is gone; any other error: it cannot be used as configured.
	Resolve(account, profileID string) (*webhook.Destination, error)
	// Profile returns the settings of the profile. CodeNotFound: it is gone.
	Profile(account, profileID string) (model.Profile, error)
	// ReadAccount returns an account. CodeNotFound: it is gone.
	ReadAccount(account string) (model.Account, error)
	// Signing returns what signs deliveries to the webhook.url of events, which have no profile. It returns nil
	// for an account that has no secret.
	Signing(account string) *webhook.Signing
	// Defaults returns the platform's current defaults, which those deliveries have in place of a profile's
	// settings.
	Defaults() (model.ProfileDefaults, error)
}

// Subscriptions tells which subscriptions still exist, and what they match. It is an index.Index.
type Subscriptions interface {
	// AliveAt reports whether any of the subscriptions exists that an event was
	// matched with at that config index. Later ones with the same id do not
	// count.
	AliveAt(account, channel string, subscriptionIDs []string, matchedAt uint64) bool
	// Wants reports whether a subscription of a profile matches an event. With a nil f it does not read the payload,
	// and reports whether one may.
	Wants(profileID string, e *event.Event, f *index.Filters) bool
	// ConfigIndex is the config state that both answer from. The Resolver's
	// is at least as new.
	ConfigIndex() uint64
}

// Lease tells whether this node may start attempts: it has heard from the
// leader so recently that nobody else owns its partitions.
type Lease interface {
	Lease() (valid bool, until time.Time)
}

// Ownership is the partition table.
type Ownership interface {
	Table() model.PartitionTable
	// Slot reads one slot of the table without copying all of them.
	Slot(partition int) model.Assignment
	// Changed gets a value when Table may have changed.
	Changed() <-chan struct{}
}

// Attempts stores the history. It is a history.Log.
type Attempts interface {
	Record(ev *event.Event, e history.Entry)
	Lookup(account, eventID string) (event.Record, bool, error)
	// Crowded reports whether the buffer is so full that the dispatcher should wait before it drops more obsolete
	// deliveries.
	Crowded() bool
}

// Figures counts attempts and deliveries for the statistics. It is a stats.Recorder.
type Figures interface {
	Attempt(account, profileID, class string, took time.Duration)
	Deliveries(account, profileID string, status event.Status, n int)
	Confirmed(account, profileID string)
}

// Tracer records attempts in the traces of their events. It is a tracing.Tracer.
type Tracer interface {
	Attempt(r *webhook.Request, ds []outbox.Delivery) (sent event.Trace, end func(webhook.Result))
}

// DispatcherOptions of NewDispatcher. The fields up to PlainHTTP are required.
type DispatcherOptions struct {
	NodeID        string
	Groups        *outbox.Set
	Attempts      Attempts
	Sender        Sender
	Resolver      Resolver
	Subscriptions Subscriptions
	Lease         Lease
	Ownership     Ownership
	Figures       Figures
	Tail          report.Tail

	// Catalogue returns the current event types, for test events.
	Catalogue func() *model.Catalogue
	// NoticeSample returns the payload of a test notice for a profile whose notices differ from the catalogue's
	// samples, and nil for other profiles.
	NoticeSample func(account, profileID, name string) []byte

	// OnWebhookGone is called when a receiver answered 410, to disable the profile. createdIndex distinguishes the
	// profile from a later one with the same id, and url is the one that answered, which the profile may have left
	// since. It runs on its own goroutine and may block for a while; Run waits for it.
	OnWebhookGone func(account, profileID string, createdIndex uint64, url string)
	// OnAbandoned is called to disable a profile that has been failing for the DisableAfterDays of the platform's
	// defaults. It is called in the same way as OnWebhookGone.
	OnAbandoned func(account string, p model.Abandoned)
	// CheckProxy returns an error while the egress proxy is unavailable. It must not block.
	CheckProxy func(context.Context) error
	// PlainHTTP reports whether a profile has an http URL that the Sender would refuse. Its deliveries then wait, and
	// use no attempts. It must not block, and be at least as new as Subscriptions.
	PlainHTTP func(account, profileID string) bool

	// Processors are shared by the transforms of all accounts; nil: they take no turns.
	Processors *expr.Processors
	Tracer     Tracer // nil: none

	MaxInFlight  int           // concurrent requests; 0: DefaultMaxInFlight
	MaxUnsettled int           // deliveries in flight or not settled; 0: DefaultMaxUnsettled
	DrainTimeout time.Duration // at shutdown: for requests in flight, then again for settling; 0: DefaultDrainTimeout
	// MaxInFlightBytes limits the payloads of requests above SmallRequest; 0: DefaultMaxInFlightBytes.
	MaxInFlightBytes int
	// MaxIdleBytes is the memory for what was learned of destinations with nothing pending; 0: DefaultMaxIdleBytes.
	MaxIdleBytes int

	// Now is the cluster's time, for everything that is stored or compared with
	// stored times. nil: time.Now.
	Now func() time.Time

	Registerer prometheus.Registerer // nil: none
	Logger     hclog.Logger          // nil: none
	// Jitter returns a value from -1 to 1; nil: random.
	Jitter func() float64
}

func (o *DispatcherOptions) validate() error {
	switch {
	case o.NodeID == "":
		return errors.New("dispatch: DispatcherOptions.NodeID is required")
	case o.Groups == nil, o.Attempts == nil, o.Sender == nil, o.Resolver == nil, o.Subscriptions == nil,
		o.Lease == nil, o.Ownership == nil, o.Figures == nil, o.Tail == nil, o.Catalogue == nil, o.NoticeSample == nil,
		o.OnWebhookGone == nil, o.OnAbandoned == nil, o.CheckProxy == nil, o.PlainHTTP == nil:
		return errors.New("dispatch: DispatcherOptions lacks a collaborator")
	case o.MaxInFlight < 0, o.MaxUnsettled < 0, o.DrainTimeout < 0, o.MaxInFlightBytes < 0, o.MaxIdleBytes < 0:
		return errors.New("dispatch: DispatcherOptions must not be negative")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.MaxInFlight = cmp.Or(o.MaxInFlight, DefaultMaxInFlight)
	o.MaxUnsettled = cmp.Or(o.MaxUnsettled, DefaultMaxUnsettled)
	o.MaxInFlightBytes = cmp.Or(o.MaxInFlightBytes, DefaultMaxInFlightBytes)
	o.MaxIdleBytes = cmp.Or(o.MaxIdleBytes, DefaultMaxIdleBytes)
	o.DrainTimeout = cmp.Or(o.DrainTimeout, DefaultDrainTimeout)
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Jitter == nil {
		o.Jitter = randomJitter
	}
	return nil
}

// Dispatcher delivers what is pending in this node's partitions.
//
// One goroutine, in Run, owns the lanes and decides what starts next. Each
// request has its own goroutine, and one for each event group settles the outcomes.
type Dispatcher struct {
	opts     DispatcherOptions
	log      hclog.Logger
	metrics  *Metrics
	report   *report.Log
	recorder report.Recorder
	running  context.Context // of Run: transforms that wait do not hold up a shutdown

	deletions deletions
	outcomes  atomic.Uint64
	activity  flow.Activity

	wake    chan struct{} // the config changed
	asks    chan func(*scheduler)
	claimed chan claim
	results chan *attempt
	settled chan settledGroup
	hooks   sync.WaitGroup
}

// Outcomes returns how many outcomes of deliveries this node has had, whether final or to be retried.
func (d *Dispatcher) Outcomes() uint64 { return d.outcomes.Load() }

// claim is a partition this node has claimed in an event group.
type claim struct {
	group     int
	partition int
	epoch     uint64
	inherited bool // it was claimed before, perhaps by this node
}

// settledGroup is the answer to one of the settler's commands.
type settledGroup struct {
	eventGroup  int
	settlements []outbox.Settlement
	bundled     []*attempt
	verdicts    []outbox.Verdict // on the settlements, then on the bundles
}

// NewDispatcher checks the options. Nothing runs before Run.
func NewDispatcher(o DispatcherOptions) (*Dispatcher, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	log := o.Logger.Named("dispatch")
	d := &Dispatcher{
		opts: o, log: log, report: report.NewLog(log), metrics: NewMetrics(o.Registerer),
		wake:    make(chan struct{}, 1),
		asks:    make(chan func(*scheduler)),
		claimed: make(chan claim),
		results: make(chan *attempt, o.MaxInFlight),
		settled: make(chan settledGroup),
	}
	d.recorder = report.Recorder{NodeID: o.NodeID, Groups: o.Groups, History: o.Attempts, Figures: o.Figures, Tail: o.Tail, Now: o.Now, Ended: d.tellEnd}
	return d, nil
}

// ConfigChanged makes lanes check the config again, in which anything may have been
// deleted. It never blocks, so an observer may call it on the apply goroutine.
func (d *Dispatcher) ConfigChanged() {
	d.deletions.add("")
	d.wakeUp()
}

// Committed is ConfigChanged for known changes. Pending deliveries are read only if a
// subscription or profile of their account, or the account, is deleted, or a subscription changes that some depend on.
func (d *Dispatcher) Committed(ch model.ChangeSet) {
	for _, c := range ch.Changes {
		if c.Entity == model.EntitySubscription {
			if _, lapsed := d.deletions.lapsed.LoadAndDelete(c.Account); lapsed || c.Deleted {
				time.AfterFunc(unsubscribeGrace, func() {
					d.deletions.add(c.Account)
					d.wakeUp()
				})
			}
		} else if c.Deleted && (c.Entity == model.EntityProfile || c.Entity == model.EntityAccount) {
			d.deletions.add(c.Account)
		}
	}
	d.wakeUp()
}

func (d *Dispatcher) wakeUp() { job.Offer(d.wake, struct{}{}) }

// Lookup returns what this node knows of an event: pending and dead deliveries
// from the replicated state, and attempts from the history.
func (d *Dispatcher) Lookup(account, eventID string) (event.Record, bool) {
	// The outbox is read before the history, so a delivery that finishes meanwhile is found in one of them.
	pending, err := d.opts.Groups.Event(account, eventID)
	if err != nil {
		d.log.Error("outbox lookup failed", "error", err)
	}
	d.recorder.Await(account, eventID)
	rec, found, err := d.opts.Attempts.Lookup(account, eventID)
	if err != nil {
		d.log.Error("history lookup failed", "error", err)
		rec, found = event.Record{}, false
	}
	for i := range pending {
		if rec.Channel == "" || rec.Erased { // a payload retention spares the outbox
			rec.Event = pending[i].Event
		}
		rec.AcceptedAt = pending[i].AcceptedAt
		d.addPending(&rec, &pending[i])
	}
	return rec, found || len(pending) > 0
}

func (d *Dispatcher) addPending(rec *event.Record, o *outbox.Delivery) {
	var view *event.Delivery
	for i := range rec.Deliveries {
		if rec.Deliveries[i].DeliveryID == o.ID {
			view = &rec.Deliveries[i]
		}
	}
	if view == nil {
		rec.Deliveries = append(rec.Deliveries, event.Delivery{
			DeliveryID: o.ID, ProfileID: o.Target.ProfileID, SubscriptionIDs: o.Target.SubscriptionIDs,
			Groups: o.Target.Groups, URL: d.currentURL(o), Attempts: []event.Attempt{},
		})
		view = &rec.Deliveries[len(rec.Deliveries)-1]
	}
	view.ConfigIndex = cmp.Or(view.ConfigIndex, o.ConfigIndex)
	if view.Status.Final() {
		view.EndedAs, view.EndedWhy = view.Status, view.Reason
	}
	view.Status, view.NextAttemptAt, view.Held, view.HeldAttempts = o.Status, nil, true, o.Attempt
	if o.Status == event.StatusDead {
		view.Reason = cmp.Or(o.Reason(), view.Reason)
	} else if view.Reason = d.Orphaned(o); view.Reason == "" {
		view.WaitReason = d.waitReason(o)
	}
	if !o.Status.Final() && d.polled(o) {
		view.URL = ""
	} else if o.Status == event.StatusRetrying {
		at := o.NextAt
		view.NextAttemptAt = &at
	}
}

func (d *Dispatcher) currentURL(o *outbox.Delivery) string {
	if o.Target.URL != "" {
		return o.Target.URL
	}
	p, err := d.opts.Resolver.Profile(o.Event.Account, o.Target.ProfileID)
	if err != nil || !meant(p.CreatedIndex, o) || p.Pulls() {
		return ""
	}
	return p.URL
}
