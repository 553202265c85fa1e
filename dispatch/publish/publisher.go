package publish

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/internal/bufpool"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/model"
)

// Defaults of Options.
const (
	DefaultIdempotencyWindow = 24 * time.Hour
	DefaultMaxGroupEvents    = 256
	DefaultMaxGroups         = 8
	DefaultMaxQueuedEvents   = 32_768
	DefaultMaxQueuedBytes    = 64 << 20
)

const (
	// MaxStaleness is how old the local config may be for events to be matched against it.
	MaxStaleness = 5 * time.Second
	// MaxGroupBytes limits a group of requests. A larger request travels alone.
	MaxGroupBytes = 128 << 10
	// groupDelay is how long a request waits for others to join.
	groupDelay = 2 * time.Millisecond
	// proposeTimeout bounds the wait for an event group.
	proposeTimeout = 10 * time.Second
)

// Limits of one request. It is one entry of the log or none, so its deliveries
// are bounded by what an entry can hold.
const (
	// MaxTargets is how many deliveries the events of one request may have. It
	// exceeds the quota of profiles, so a single event always fits.
	MaxTargets = 16_384
	// MaxRequestBytes is how large the log entry of one request may be: events
	// with their targets. It is below the limit of a command.
	MaxRequestBytes = 7 << 20
)

// Tables provides the current matching table. It is an index.Index.
type Tables interface {
	Snapshot() *index.Table
}

// Options of New. The fields up to Figures are required.
type Options struct {
	NodeID string
	Index  Tables
	// Groups are the local replicas, which know the event ids that were used before.
	Groups *outbox.Set
	// First returns an earlier event, with its payload; CodeNotFound: it is not
	// known any more. It is asked when an id was remembered by release 0.1, and the event comes in another
	// spelling.
	First func(ctx context.Context, account, eventID string) (event.Record, error)
	// Profile returns a profile of an account, and StopKeeping ends the collecting of one that belfry has disabled.
	Profile     func(account, profileID string) (model.Profile, error)
	StopKeeping func(ctx context.Context, account, profileID string) error

	// Staleness is how old the local config may be.
	// A node that is cut off would match against outdated subscriptions, so it has to refuse.
	Staleness func() time.Duration
	// Refresh returns when the local config has every change that was answered, on any
	// node; CodeUnavailable: it cannot have.
	Refresh func(ctx context.Context) error

	Tail report.Tail
	// Unmatched is called with each of outbox.Transitions.Unmatched, before its request is answered.
	Unmatched func(e *event.Event)
	// Censors reports whether the history would erase a new event with that date.
	Censors func(e *event.Event, acceptedAt time.Time) bool
	// History records deliveries that are dead letters from the start, as the Dispatcher records others.
	History report.History
	// Figures is told of new events and of those dead letters; repeated events do not count.
	Figures Figures

	// Processors are shared by the filters of all accounts; nil: they take no turns.
	Processors *expr.Processors
	Admission  Admission

	// Now is the cluster's time; nil: time.Now.
	Now func() time.Time

	IdempotencyWindow time.Duration // 0: DefaultIdempotencyWindow
	MaxGroupEvents    int           // 0: DefaultMaxGroupEvents; a larger request travels alone
	MaxGroups         int           // in flight at a time from one line; 0: DefaultMaxGroups
	MaxQueuedEvents   int           // accepted but not answered yet; 0: DefaultMaxQueuedEvents
	MaxQueuedBytes    int           // accepted but not answered yet; 0: DefaultMaxQueuedBytes

	Registerer prometheus.Registerer // nil: none
	Logger     hclog.Logger          // nil: none
}

func (o *Options) validate() error {
	switch {
	case o.NodeID == "":
		return errors.New("publish: Options.NodeID is required")
	case o.Index == nil, o.Groups == nil, o.First == nil, o.Profile == nil, o.StopKeeping == nil, o.Staleness == nil, o.Refresh == nil,
		o.Tail == nil, o.Unmatched == nil, o.Censors == nil, o.History == nil, o.Figures == nil:
		return errors.New("publish: Options lacks a collaborator")
	}
	a := &o.Admission
	if o.IdempotencyWindow < 0 || min(o.MaxGroupEvents, o.MaxGroups, o.MaxQueuedEvents, o.MaxQueuedBytes) < 0 ||
		min(a.AccountRate, a.MaxAccountBacklog, a.MaxBacklog) < 0 || min(a.DeadLetters.Count, a.DeadLetters.Bytes) < 0 {
		return errors.New("publish: Options must not be negative")
	}
	o.IdempotencyWindow = cmp.Or(o.IdempotencyWindow, DefaultIdempotencyWindow)
	o.MaxGroupEvents = cmp.Or(o.MaxGroupEvents, DefaultMaxGroupEvents)
	o.MaxGroups = cmp.Or(o.MaxGroups, DefaultMaxGroups)
	o.MaxQueuedEvents = cmp.Or(o.MaxQueuedEvents, DefaultMaxQueuedEvents)
	o.MaxQueuedBytes = cmp.Or(o.MaxQueuedBytes, DefaultMaxQueuedBytes)
	a.AccountRate = cmp.Or(a.AccountRate, DefaultAccountRate)
	a.MaxAccountBacklog = cmp.Or(a.MaxAccountBacklog, DefaultMaxAccountBacklog)
	a.MaxBacklog = cmp.Or(a.MaxBacklog, DefaultMaxBacklog)
	a.DeadLetters = outbox.Load{Count: cmp.Or(a.DeadLetters.Count, DefaultDeadLetters), Bytes: cmp.Or(a.DeadLetters.Bytes, DefaultDeadBytes)}
	if o.MaxQueuedEvents < event.MaxBatchEvents || o.MaxQueuedBytes < MaxRequestBytes {
		return errors.New("publish: Options.MaxQueuedEvents and MaxQueuedBytes must have room for one request")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	return nil
}

// Publisher accepts events: it matches them, groups them with those of other
// callers, and has the event group store their deliveries.
type Publisher struct {
	opts      Options
	log       hclog.Logger
	metrics   *metrics
	admission *admission
	report    *report.Log
	recorder  report.Recorder

	requestEvents, groupEvents bufpool.Lists[outbox.AcceptedEvent]

	mu      sync.Mutex
	stopped bool
	lines   [model.MaxEventGroups]struct{ main, express line }
	held    load            // of the lines and of the groups in flight
	of      map[string]load // held, by account
}

// line is what waits to be proposed to one event group.
type line struct {
	more    chan struct{} // the queue may have something to start
	queue   []*proposal
	waiting load // of queue
	// Callers that were just answered tend to post again at once. The next group waits
	// for expected requests until then, or they would take turns in two small groups.
	expected int
	until    time.Time
}

// load is an amount of events.
type load struct{ events, bytes int }

func (l *load) add(s *proposal) {
	l.events += len(s.events)
	l.bytes += s.bytes
}

func (l *load) sub(s *proposal) {
	l.events -= len(s.events)
	l.bytes -= s.bytes
}

// proposal is the part of a request that needs the decision of an event group.
type proposal struct {
	eventGroup  int
	line        *line // once it is enqueued
	events      []outbox.AcceptedEvent
	at          []int // their indexes in the request
	bytes       int
	overflow    int // number of deliveries that overflow
	configIndex uint64
	since       time.Time
	atomic      bool        // of a request's first proposal: a conflict fails the request
	done        chan answer // buffered for the one answer
}

// take adds event j of another proposal.
func (s *proposal) take(from *proposal, j int) {
	a := &from.events[j]
	s.events, s.at = append(s.events, *a), append(s.at, from.at[j])
	s.bytes += commandSize(a)
	s.overflow += len(a.Overflow)
}

// empty returns a proposal of the same request without events.
func (s *proposal) empty() *proposal { return &proposal{configIndex: s.configIndex, since: s.since} }

type answer struct {
	repeated bool            // an earlier proposal of the same events had an unknown outcome
	results  []outbox.Result // one per event of the proposal
	err      error
}

// New checks the options. Nothing is proposed before Run.
func New(o Options) (*Publisher, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	log := o.Logger.Named("publish")
	p := &Publisher{
		opts: o, log: log, report: report.NewLog(log), metrics: newMetrics(o.Registerer),
		admission: newAdmission(o.Admission, o.Groups), of: map[string]load{},
	}
	p.recorder = report.Recorder{History: o.History, Figures: o.Figures, Ended: p.reportDead}
	for i := range p.lines {
		p.lines[i].express.more = make(chan struct{}, 1)
		p.lines[i].main.more = make(chan struct{}, 1)
	}
	return p, nil
}

// Publish accepts all events or none. They may belong to several accounts. The local outbox keeps their
// payloads instead of copies, so the caller must not change those afterwards. It returns receipts in
// the order of es, once the events are on the disks of a quorum. Errors are
// *model.Error. CodeConflict: an id given by the client belongs to another event of its account, known
// or earlier in es; the violations name each "/<i>/eventId", and only those events are counted.
// CodeTooLarge: over MaxTargets or MaxRequestBytes. CodeLimit: too many events
// are in flight, pending, dead or per second; with several accounts Field is
// "/<i>/accountId", the first event of the account at its limit.
// CodeUnavailable: nothing was accepted. CodeUnknownOutcome: the events may
// have been accepted, or those of some accounts only; those with an id given by
// the client can be sent again. If an account is refused because of its filters,
// the events of the others are accepted, and the error, CodeUnknownOutcome, says so.
func (p *Publisher) Publish(ctx context.Context, es []*event.Event) ([]event.Receipt, error) {
	return p.publishPart(ctx, es, nil)
}

// PublishInParts is Publish for a caller that cannot split its events. In place of CodeTooLarge they
// are accepted in several parts, in their order. If a part fails after an earlier one was accepted,
// the error is CodeUnknownOutcome. An account that is refused because of its filters fails the events
// of the others too, unless all of those have an id given by the client. In place of
// CodeConflict, the receipts of such events say Conflict, and the others are accepted.
func (p *Publisher) PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error) {
	return p.publishPart(ctx, es, &parts{})
}

// CountUnpublished counts events that were not given to Publish: those that were rejected, and the
// valid ones that were refused with them.
func (p *Publisher) CountUnpublished(rejected, refused int) {
	p.metrics.events.WithLabelValues(outcomeRejected).Add(float64(rejected))
	p.metrics.events.WithLabelValues(outcomeRefused).Add(float64(refused))
}

// parts is the state that the parts of one divided request share. It is nil for a request that must not be
// divided.
type parts struct {
	// belowLimit marks the accounts that were below their backlog limit when the request was divided. It
	// is nil while the request is still whole.
	belowLimit map[string]bool
	// stored reports whether an earlier part has deliveries, which a repeat of the request could double.
	stored bool
}

func (of *parts) divided() bool { return of != nil && of.belowLimit != nil }

// publishHalves publishes events that are too many for one log entry, or for the filters of an account.
//
// INV publish-parts-admitted-once: the parts of a request use its rate once.
func (p *Publisher) publishHalves(ctx context.Context, es []*event.Event, of *parts) ([]event.Receipt, error) {
	if !of.divided() {
		of.belowLimit = p.admission.belowLimit(es)
	}
	half := len(es) / 2
	first, err := p.publishPart(ctx, es[:half], of)
	if err != nil {
		p.CountUnpublished(0, len(es)-half)
		return nil, err
	}
	of.stored = of.stored || slices.ContainsFunc(first, func(r event.Receipt) bool { return r.Deliveries > 0 })
	second, err := p.publishPart(ctx, es[half:], of)
	if err != nil {
		return nil, partlyAccepted(err)
	}
	return append(first, second...), nil
}

func (p *Publisher) publishPart(ctx context.Context, es []*event.Event, of *parts) ([]event.Receipt, error) {
	begin := time.Now()
	s := sifted{events: es}
	receipts, deliveries, err := p.publish(ctx, &s, of)
	if of != nil && len(es) > 1 && model.CodeOf(err) == model.CodeTooLarge {
		s.took *= 2 // the filters of the halves need as long again
		ctx, cancel := s.extend(ctx)
		defer cancel()
		return p.publishHalves(ctx, es, of)
	}
	refused := len(es) - len(s.events)
	es = s.events
	p.metrics.seconds.Observe(time.Since(begin).Seconds())
	counted := len(es)
	if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeConflict {
		counted = len(e.Violations())
	}
	p.metrics.count(counted, receipts, deliveries, err)
	if err == nil {
		p.showTail(es, receipts)
	}
	if refused > 0 {
		p.metrics.events.WithLabelValues(outcomeRefused).Add(float64(refused))
		return nil, s.refusal(err)
	}
	return receipts, err
}

// showTail adds accepted events to the live tails of their accounts.
func (p *Publisher) showTail(es []*event.Event, receipts []event.Receipt) {
	wanted := false
	for i, e := range es {
		if i == 0 || e.Account != es[i-1].Account {
			wanted = p.opts.Tail.Wanted(e.Account)
		}
		if !wanted || receipts[i].Status != event.Accepted {
			continue
		}
		entry := report.TailEntry(event.TailAccepted, p.opts.NodeID, e)
		entry.At, entry.Deliveries = p.opts.Now().UTC(), &receipts[i].Deliveries
		p.opts.Tail.Append(e.Account, entry)
	}
}

// Current returns nil if the config is recent enough to match events against,
// else CodeUnavailable.
func (p *Publisher) Current() error {
	if p.opts.Staleness() > MaxStaleness {
		return unavailable("this node has lost contact with the cluster, so its subscriptions may be out of date")
	}
	return nil
}

// publish also returns the number of new deliveries.
func (p *Publisher) publish(ctx context.Context, s *sifted, of *parts) ([]event.Receipt, int, error) {
	if ctx.Err() != nil {
		return nil, 0, unavailable("the request ended before its events were processed").WithCause(ctx.Err())
	}
	if err := p.Current(); err != nil {
		return nil, 0, err
	}
	if err := p.opts.Refresh(ctx); err != nil {
		return nil, 0, err
	}
	if _, err := p.opts.Groups.Levels.Raise(ctx, 0); err != nil {
		return nil, 0, err
	}
	if !of.divided() {
		if err := p.admission.admit(s.events); err != nil {
			return nil, 0, err
		}
	}
	*s = p.sift(ctx, s.events)
	if why := s.failure(); why != nil && of != nil {
		return nil, 0, why
	}
	s.logged = p.opts.Groups.LogTime()
	s.setBack = timeline.Leads(s.logged, p.opts.Now())
	ctx, cancel := s.extend(ctx)
	defer cancel()
	q, err := p.match(s)
	if err != nil {
		return nil, 0, err
	}
	q.propose.atomic = of == nil
	if err := q.conflict(); err != nil { // among its own events
		return nil, 0, err
	}
	if err := p.makeRoom(q.propose, of); err != nil {
		return nil, 0, err
	}
	// INV publish-receipt-after-commit: receipts are returned only after the
	// event group has answered, which is after a quorum has the events on disk.
	if err := p.judge(ctx, q); err != nil {
		return nil, 0, err
	}
	p.stopKeeping(ctx, q.propose)
	p.requestEvents.Put(q.propose.events) // not after an error, when they may still be proposed
	if err := p.settleRepeats(ctx, q, s.events); err != nil {
		return nil, 0, partlyAccepted(err)
	}
	return q.receipts, q.deliveries, nil
}

func unavailable(text string) *model.Error {
	return &model.Error{Code: model.CodeUnavailable, Message: text, RetryAfter: 1}
}
