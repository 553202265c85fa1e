package upkeep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// platformInterval is the time between two checks for notices, and between two tries to publish them.
	platformInterval = time.Second
	// platformBatch is how many notices are published together.
	platformBatch = 100
	// forgetInterval is the time between two searches for the failures of deleted profiles.
	forgetInterval = 10 * time.Minute
	// hostExpiry is how long after its last failure the host of a URL given with events counts as failing. Unlike a
	// profile, such a host cannot be deleted.
	hostExpiry = 72 * time.Hour
)

// Accounts reads the configuration by the EventName of an account. Its methods return CodeNotFound if the account
// or the profile is deleted. destination.Resolver implements it.
type Accounts interface {
	ReadAccount(account string) (model.Account, error)
	Profile(account, profileID string) (model.Profile, error)
}

// Publisher accepts events, however many deliveries they have. One that was published before with other
// content does not fail the others.
type Publisher interface {
	PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
}

// History returns an event of an account, also one without deliveries. It is query.Service.Event.
type History func(ctx context.Context, account, eventID string) (event.Record, error)

// PlatformOptions configures a Platform. All fields but Registerer are required.
type PlatformOptions struct {
	Outboxes *outbox.Set
	Index    *index.Index
	Accounts Accounts
	// Account reads an account by its id.
	Account func(id string) (model.Account, error)
	// Subscriptions lists those of an account, by its id. It is fsm.Store.ListSubscriptions.
	Subscriptions func(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error)
	Expiry        *Expiry
	// DeadLimit is the limit on the dead letters of all accounts.
	DeadLimit outbox.Load
	// Now is the cluster's time.
	Now        func() time.Time
	Registerer prometheus.Registerer
	Logger     hclog.Logger
}

// Platform is the duty of the config leader to publish notices: to each account its own, and those of all accounts
// to the subscriptions with AllAccounts, as events of those subscriptions' own accounts.
//
// INV node-platform-loses-nothing: each notice derives from replicated state, which gives it up only after
// it is published. So a new leader may repeat one, under the same event id, and misses none.
type Platform struct {
	opts      PlatformOptions
	log       hclog.Logger
	seldom    model.Seldom[string] // limits the rate of log lines about errors
	publisher Publisher
	history   History
	connected chan struct{}

	// The following fields are reset for each leadership term.
	listeners map[string]*listener // by EventName
	forgot    time.Time
	dropped   uint64 // the number of dropped notices when it was last logged
}

// listener is an account that has a subscription with AllAccounts. It tracks the notices that were published to
// the account in this leadership term.
type listener struct {
	account  string
	outages  [model.MaxEventGroups]uint64 // by event group, the number of the last published notice
	standing standing
	told     map[fact]bool // the standing notices that were published
}

// NewPlatform returns the duty. It does nothing before Connect.
func NewPlatform(o PlatformOptions) *Platform {
	p := &Platform{opts: o, log: o.Logger.Named("notices"), seldom: model.Seldom[string]{Pause: time.Minute}, connected: make(chan struct{})}
	metrics := promauto.With(o.Registerer)
	metrics.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "belfry_platform_notices_pending", Help: "Notices about failing and recovered webhooks, and about dead letters, that wait to be published to their accounts or to subscriptions with allAccounts.",
	}, func() float64 { pending, _ := p.backlog(); return float64(pending) })
	metrics.NewCounterFunc(prometheus.CounterOpts{
		Name: "belfry_platform_notices_dropped_total", Help: "Notices about failing and recovered webhooks that the cluster dropped because too many were waiting.",
	}, func() float64 { _, dropped := p.backlog(); return float64(dropped) })
	return p
}

func (p *Platform) backlog() (pending, dropped uint64) {
	for g := range p.opts.Outboxes.Stores() {
		p.opts.Outboxes.Outages(g, func(l *outbox.OutageLedger) {
			for _, q := range []*outbox.OutageQueue{&l.Queue, &l.Accounts} {
				b := q.Backlog()
				pending, dropped = pending+b.Last-b.Told, dropped+b.Dropped
			}
			pending += uint64(l.Deaths.Waiting()) //nolint:gosec // never negative
		})
	}
	return pending, dropped
}

// Connect gives the duty its publisher and the history, which a node opens after the cluster. Call it once.
func (p *Platform) Connect(to Publisher, history History) {
	p.publisher, p.history = to, history
	close(p.connected)
}

// Name names the duty.
func (p *Platform) Name() string { return "notices" }

// Run looks for notices every second, until ctx ends.
func (p *Platform) Run(ctx context.Context, _ uint64) error {
	select {
	case <-p.connected:
	case <-ctx.Done():
		return nil
	}
	p.listeners, p.forgot = nil, time.Now()
	_, p.dropped = p.backlog()
	var accounts sync.WaitGroup
	defer accounts.Wait()
	accounts.Go(func() {
		o := newOwners()
		defer o.wait()
		p.repeat(ctx, func() error { return p.tellOwners(ctx, o) })
	})
	p.repeat(ctx, func() error { return p.publishDue(ctx) })
	return nil
}

func (p *Platform) repeat(ctx context.Context, publish func() error) {
	_ = job.Every(ctx, platformInterval, func() error { // it only returns the errors that it is given
		p.warn(ctx, publish())
		return nil
	})
}

func (p *Platform) warn(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		if _, ok := p.seldom.Turn("", 1, time.Now()); ok {
			p.log.Warn("cannot publish notices, will retry", "error", err)
		}
	}
}

// publishDue publishes to each listener the notices that it lacks. A listener whose notices are refused holds up
// no other.
func (p *Platform) publishDue(ctx context.Context) error {
	now := p.opts.Now()
	if err := p.findListeners(p.opts.Index.Snapshot()); err != nil {
		return err
	}
	var errs []error
	forget := time.Since(p.forgot) >= forgetInterval
	for g := range p.opts.Outboxes.Stores() {
		errs = append(errs, p.publishOutages(ctx, g, now))
		if forget {
			p.forgot = time.Now()
			errs = append(errs, p.forgetDeleted(ctx, g))
		}
	}
	for _, l := range p.listeners {
		errs = append(errs, p.publishStanding(ctx, l, now))
	}
	if _, dropped := p.backlog(); dropped > p.dropped {
		if _, ok := p.seldom.Turn("dropped", 1, time.Now()); ok {
			p.log.Warn("dropped the oldest notices about webhooks: too many were waiting", "notices", dropped-p.dropped)
			p.dropped = dropped
		}
	}
	return errors.Join(errs...)
}

func (p *Platform) findListeners(table *index.Table) error {
	found := map[string]*listener{}
	for _, id := range table.Platforms() {
		a, err := p.opts.Account(id)
		if err != nil {
			return err // deleted this moment, which the next table has
		}
		if name := a.EventName(); p.listeners[name] != nil {
			found[name] = p.listeners[name]
		} else {
			found[name] = &listener{account: name}
		}
	}
	p.listeners = found
	return nil
}

// publishOutages publishes an event group's queued notices about failing and recovered webhooks to the listeners,
// and removes the notices that all listeners have. Without a listener no failures are reported, so the first
// listener hears of the webhooks that are failing by then.
func (p *Platform) publishOutages(ctx context.Context, group int, now time.Time) error {
	var due bool
	p.opts.Outboxes.Outages(group, func(l *outbox.OutageLedger) { due = len(p.listeners) > 0 && l.Due(now) })
	var errs []error
	if due {
		errs = append(errs, p.propose(ctx, group, outbox.OutageChange{Report: true}))
	}
	var before, told uint64
	p.opts.Outboxes.Outages(group, func(l *outbox.OutageLedger) { before, told = l.Backlog().Told, l.Backlog().Last })
	last := told
	for _, l := range p.listeners {
		errs = append(errs, p.catchUp(ctx, l, group, last))
		told = min(told, l.outages[group])
	}
	if told > before {
		errs = append(errs, p.propose(ctx, group, outbox.OutageChange{Told: told}))
	}
	return errors.Join(errs...)
}

// catchUp publishes an event group's notices to a listener, at least up to the number last.
func (p *Platform) catchUp(ctx context.Context, l *listener, group int, last uint64) error {
	for at := &l.outages[group]; *at < last; {
		var owed []outbox.OutageNotice
		p.opts.Outboxes.Outages(group, func(outages *outbox.OutageLedger) { owed = outages.Notices(*at, platformBatch) })
		if len(owed) == 0 {
			*at = last
			break
		}
		notices := make([]notice, len(owed))
		for i := range owed {
			notices[i] = p.waitingNotice(group, platformQueue, &owed[i])
		}
		if err := p.publish(ctx, l, notices); err != nil {
			return err
		}
		*at = owed[len(owed)-1].Number
	}
	return nil
}

// forgetDeleted removes from the outbox the failures of deleted profiles and accounts, and of hosts that are no
// longer used.
func (p *Platform) forgetDeleted(ctx context.Context, group int) error {
	var all, gone []outbox.OutageSubject
	p.opts.Outboxes.Outages(group, func(l *outbox.OutageLedger) { all = l.Subjects() })
	for _, s := range all {
		if _, _, err := p.subject(s.Account, s.ProfileID, s.Created); model.CodeOf(err) == model.CodeNotFound || p.unused(s) {
			gone = append(gone, s)
		}
	}
	for some := range slices.Chunk(gone, outbox.MaxOutageStep) {
		if err := p.propose(ctx, group, outbox.OutageChange{Forget: some}); err != nil {
			return err
		}
	}
	return nil
}

func (p *Platform) unused(s outbox.OutageSubject) bool {
	if s.ProfileID != "" {
		return false
	}
	run, _, ok := p.opts.Outboxes.Outage(s.Key)
	return ok && p.opts.Now().Sub(cmp.Or(run.Last, run.At)) > hostExpiry
}

func (p *Platform) propose(ctx context.Context, group int, c outbox.OutageChange) error {
	ctx, cancel := context.WithTimeout(ctx, job.Timeout)
	defer cancel()
	_, _, err := p.opts.Outboxes.Proposer(group).Propose(ctx, outbox.Encode(&outbox.Settle{At: p.opts.Now(), Outages: c}))
	return err
}

// publishStanding publishes to a listener the standing notices that it lacks.
func (p *Platform) publishStanding(ctx context.Context, l *listener, now time.Time) error {
	all, incomplete := p.refresh(&l.standing, now)
	told := make(map[fact]bool, len(all))
	for i := range all {
		told[all[i].fact] = true
	}
	lacks := slices.DeleteFunc(all, func(n notice) bool { return l.told[n.fact] })
	if err := p.publish(ctx, l, p.unpublished(ctx, l, lacks)); err != nil {
		return err
	}
	l.told = told
	return incomplete
}

// unpublished returns the notices that the history does not have. The outbox does not remember the id of a notice
// that got no delivery, so a repeat would arrive in addition to the recovered original, under another webhook-id.
func (p *Platform) unpublished(ctx context.Context, l *listener, notices []notice) []notice {
	ctx, cancel := context.WithTimeout(ctx, job.Timeout)
	defer cancel()
	return slices.DeleteFunc(notices, func(n notice) bool {
		if ctx.Err() != nil { // a repeat is better than a loss
			return false
		}
		_, err := p.history(ctx, l.account, n.id(index.PlatformPrefix))
		return err == nil
	})
}

// publish publishes notices to a listener, in order. It leaves out the notices that a deletion has made obsolete.
func (p *Platform) publish(ctx context.Context, l *listener, notices []notice) error {
	var es []*event.Event
	now := p.opts.Now()
	for i := range notices {
		n := &notices[i]
		a, profile, err := p.about(n)
		if model.CodeOf(err) == model.CodeNotFound {
			continue
		}
		var e *event.Event
		if err == nil {
			e, err = n.platformEvent(l.account, &a, &profile, now)
		}
		if err != nil {
			return err
		}
		es = append(es, e)
	}
	for batch := range slices.Chunk(es, platformBatch) {
		if err := p.accept(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// accept publishes events of one account.
func (p *Platform) accept(ctx context.Context, es []*event.Event) error {
	ctx, cancel := context.WithTimeout(ctx, job.Timeout)
	defer cancel()
	if _, err := p.publisher.PublishInParts(ctx, es); err != nil {
		return fmt.Errorf("account %s: %w", model.AccountOf(es[0].Account), err)
	}
	return nil
}
