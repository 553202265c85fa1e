package upkeep

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// maxOwners is how many accounts are told their own notices at the same time.
const maxOwners = 64

// owners tracks which of the waiting notices their accounts have been told in this leadership term.
//
// INV node-notices-by-account: an account's notices go in order, and wait for no other account's.
type owners struct {
	standing standing
	told     map[mark]bool
	busy     map[string]bool // the accounts that are being told
	done     chan progress   // it has room for all that are busy
}

// mark identifies a waiting notice: a standing one by its fact, and one of an event group by its number.
type mark struct {
	fact          fact
	group         int
	outage, death uint64
}

// owed is a notice that waits for its account. It is built only if the account listens.
type owed struct {
	mark  mark
	build func(context.Context) (notice, error) // CodeNotFound: it is obsolete
}

// progress lists the notices that an account has been told.
type progress struct {
	account string
	told    []owed
}

func newOwners() *owners {
	return &owners{told: map[mark]bool{}, busy: map[string]bool{}, done: make(chan progress, maxOwners)}
}

// awaitOne waits until an account is no longer busy.
func (o *owners) awaitOne() {
	p := <-o.done
	delete(o.busy, p.account)
	for i := range p.told {
		o.told[p.told[i].mark] = true
	}
}

// wait waits until no account is busy.
func (o *owners) wait() {
	for len(o.busy) > 0 {
		o.awaitOne()
	}
}

// tellOwners removes from the event groups what the accounts have been told, and begins to tell them the rest.
func (p *Platform) tellOwners(ctx context.Context, o *owners) error {
	for len(o.done) > 0 {
		o.awaitOne()
	}
	waiting, marks := map[string][]owed{}, map[mark]bool{}
	add := func(account string, n owed) { waiting[account], marks[n.mark] = append(waiting[account], n), true }
	var errs []error
	for g := range p.opts.Outboxes.Stores() {
		errs = append(errs, p.advance(ctx, o, g))
		p.collect(g, add)
	}
	all, err := p.refresh(&o.standing, p.opts.Now())
	for _, n := range all {
		add(n.Account, owed{mark{fact: n.fact}, func(ctx context.Context) (notice, error) { return n, p.unheard(ctx, &n) }})
	}
	maps.DeleteFunc(o.told, func(m mark, _ bool) bool { return !marks[m] })

	for account, notices := range waiting {
		notices = slices.DeleteFunc(notices, func(n owed) bool { return o.told[n.mark] })
		if o.busy[account] || len(notices) == 0 {
			continue
		}
		if len(o.busy) == maxOwners {
			o.awaitOne()
		}
		o.busy[account] = true
		go func() {
			n, err := p.tell(ctx, account, notices)
			p.warn(ctx, err)
			o.done <- progress{account, notices[:n]}
		}()
	}
	return errors.Join(append(errs, err)...)
}

// advance has an event group remove the notices that their accounts have been told, and report those that are due.
func (p *Platform) advance(ctx context.Context, o *owners, group int) error {
	c, now := outbox.OutageChange{ToAccounts: true, Report: true}, p.opts.Now()
	var due bool
	p.opts.Outboxes.Outages(group, func(l *outbox.OutageLedger) {
		due = l.Accounts.Due(now) || l.Deaths.Due()
		for n := l.Accounts.Backlog().Told + 1; o.told[mark{group: group, outage: n}]; n++ {
			c.Told = n
		}
		for account, notices := range l.Deaths.Reported() {
			if last := notices[len(notices)-1].Number; o.told[mark{group: group, death: last}] && len(c.DeathsTold) < outbox.MaxOutageStep {
				c.DeathsTold = append(c.DeathsTold, outbox.DeathsTold{Account: account, Number: last})
			}
		}
	})
	if !due && c.Told == 0 && len(c.DeathsTold) == 0 {
		return nil
	}
	return p.propose(ctx, group, c)
}

// collect calls add for the notices that wait in an event group.
func (p *Platform) collect(group int, add func(account string, n owed)) {
	var outages []outbox.OutageNotice
	var deaths map[string][]*outbox.DeathNotice
	p.opts.Outboxes.Outages(group, func(l *outbox.OutageLedger) {
		outages, deaths = l.Accounts.Notices(0, math.MaxInt), l.Deaths.Reported()
	})
	for account, notices := range deaths {
		for _, d := range notices {
			add(account, owed{mark{group: group, death: d.Number}, func(ctx context.Context) (notice, error) { return p.deadNotice(ctx, d) }})
		}
	}
	for i := range outages {
		o := &outages[i]
		add(o.Account, owed{mark{group: group, outage: o.Number}, func(ctx context.Context) (notice, error) { return p.ownOutageNotice(ctx, group, o) }})
	}
}

// unheard returns CodeNotFound if the history has a standing notice, which may outlast the memory of its id.
func (p *Platform) unheard(ctx context.Context, n *notice) error {
	if _, err := p.history(ctx, n.Account, n.ownID()); err == nil {
		return model.Errorf(model.CodeNotFound, "the notice was published before")
	}
	return nil
}

// tell publishes notices to their account, in order, and returns how many of them are done with. Those of an
// account that does not listen are done with at once.
func (p *Platform) tell(ctx context.Context, account string, notices []owed) (done int, _ error) {
	var listening model.Page[model.Subscription]
	a, err := p.opts.Accounts.ReadAccount(account)
	if err == nil {
		listening, err = p.opts.Subscriptions(a.ID, event.ChannelOperator, model.SubscriptionFilter{}, 0, 1)
	}
	if err != nil && model.CodeOf(err) != model.CodeNotFound {
		return 0, err
	}
	if listening.Total == 0 {
		return len(notices), nil
	}
	for batch := range slices.Chunk(notices, platformBatch) {
		es, err := p.ownEvents(ctx, batch)
		if err == nil && len(es) > 0 {
			err = p.accept(ctx, es)
		}
		if err != nil {
			return done, err
		}
		done += len(batch)
	}
	return done, nil
}

// ownEvents builds the events of notices. It leaves out those that are obsolete.
func (p *Platform) ownEvents(ctx context.Context, notices []owed) (es []*event.Event, _ error) {
	ctx, cancel := context.WithTimeout(ctx, job.Timeout)
	defer cancel()
	for i := range notices {
		n, err := notices[i].build(ctx)
		if model.CodeOf(err) == model.CodeNotFound {
			continue
		}
		var e *event.Event
		if err == nil {
			e, err = n.ownEvent(p.opts.Now())
		}
		if err != nil {
			return nil, err
		}
		es = append(es, e)
	}
	return es, nil
}
