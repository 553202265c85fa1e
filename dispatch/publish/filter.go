package publish

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/model"
)

// MaxFilterCost is how many steps the filters of an account may take for its events in one
// request: about ten seconds. A single event always fits.
const MaxFilterCost = 200 * expr.MaxEventCost

const filterFailed = "a filter could not be evaluated, so the event was not sent for its subscription; correct the filter, then recover the dead letters"

// sifted is a request whose filters have been evaluated.
type sifted struct {
	table   *index.Table
	events  []*event.Event                  // without those of refused accounts
	targets map[*event.Event][]index.Target // of those that have met a filter
	took    time.Duration                   // if any filter needed a turn
	refused []*model.Error
	// logged is the log time when the request began.
	logged time.Time
	// setBack reports whether the clocks have gone back behind logged, so that events are backdated.
	setBack bool
}

// sieve is the events of one account that meet a filter.
type sieve struct {
	events  []*event.Event
	targets [][]index.Target
	turns   bool
	err     *model.Error
}

// sift evaluates the filters of a request: those of each account in that account's turns, and
// all accounts side by side.
//
// INV publish-filters-cost-their-account: an account whose filters are over a limit is refused
// by name, and the events of the others go on.
func (p *Publisher) sift(ctx context.Context, es []*event.Event) sifted {
	s := sifted{table: p.opts.Index.Snapshot(), events: es}
	var sieves []*sieve
	of := map[string]*sieve{}
	for _, e := range es {
		if e.Suppressed() || e.Webhook != nil && e.Webhook.URL != "" || !s.table.Filtered(e) {
			continue
		}
		if of[e.Account] == nil {
			of[e.Account] = &sieve{}
			sieves = append(sieves, of[e.Account])
		}
		of[e.Account].events = append(of[e.Account].events, e)
	}
	if len(sieves) == 0 {
		return s
	}
	began, table, n := time.Now(), s.table, len(sieves)
	var others sync.WaitGroup
	for _, v := range sieves[1:] {
		others.Go(func() { p.evaluate(ctx, table, v, n) })
	}
	p.evaluate(ctx, table, sieves[0], n)
	others.Wait()
	s.targets = map[*event.Event][]index.Target{}
	for _, v := range sieves {
		if v.turns {
			s.took = time.Since(began)
		}
		if v.err != nil {
			s.refuse(es, v.events[0].Account, v.err)
			continue
		}
		for i, e := range v.events {
			s.targets[e] = v.targets[i]
		}
	}
	return s
}

// evaluate matches the events of one of n accounts. Errors of filters stay out of the log, because
// they may quote the payload.
func (p *Publisher) evaluate(ctx context.Context, table *index.Table, v *sieve, n int) {
	account := model.AccountOf(v.events[0].Account)
	purpose := expr.ForPost
	if v.events[0].Channel == event.ChannelOperator { // a notice does not wait behind the account's posts
		purpose = expr.ForPeople
	}
	work := p.opts.Processors.BeginPart(ctx, account, purpose, n)
	defer work.End() //nolint:errcheck // the loop has looked
	cost, targets := uint64(0), 0
	for _, e := range v.events {
		f := index.Filters{Work: work}
		found := table.MatchWith(nil, e, &f)
		cost, targets, v.turns = cost+f.Cost(), targets+len(found), work.TookTurns()
		switch v.err, _ = errors.AsType[*model.Error](work.Err()); {
		case v.err != nil:
		case cost > MaxFilterCost:
			v.err = model.Errorf(model.CodeTooLarge, "the filters of account %q need more than %d steps for its events in this request: split the request, or simplify the filters", account, MaxFilterCost)
		case targets > MaxTargets:
			v.err = model.Errorf(model.CodeTooLarge, "the events of account %q in this request create more than %d deliveries; split the request", account, MaxTargets)
		}
		if v.err != nil {
			return
		}
		v.targets = append(v.targets, found)
		for id := range f.Failed {
			p.metrics.filterErrors.Inc()
			p.report.Tell(hclog.Warn, report.Subject{What: filterFailed, Account: e.Account}, 1, "channel", e.Channel, "subscription", id, "event_id", e.ID)
		}
	}
}

// refuse takes the events of an account out of the request es.
func (s *sifted) refuse(es []*event.Event, account string, why *model.Error) {
	its := func(e *event.Event) bool { return e.Account == account }
	if s.events = slices.DeleteFunc(slices.Clone(s.events), its); len(s.events) > 0 || len(s.refused) > 0 {
		why.Field = "/" + strconv.Itoa(slices.IndexFunc(es, its)) + "/accountId"
	}
	s.refused = append(s.refused, why)
}

// failure returns the refusal of one account that must fail the events of the other accounts too, because
// the request will be repeated or divided. It returns nil if there is none.
func (s *sifted) failure() *model.Error {
	if i := slices.IndexFunc(s.refused, func(e *model.Error) bool { return e.Code == model.CodeTooLarge }); i >= 0 {
		return s.refused[i]
	}
	if len(s.refused) > 0 && slices.ContainsFunc(s.events, func(e *event.Event) bool { return !e.GivenID }) {
		return s.refused[0] // each repeat would deliver the events without an id again
	}
	return nil
}

// match appends the targets of an event to dst.
func (s *sifted) match(dst []index.Target, e *event.Event) []index.Target {
	if found, ok := s.targets[e]; ok {
		return append(dst, found...)
	}
	return s.table.Match(dst, e)
}

// extend gives the rest of the request the time that its filters have taken.
func (s *sifted) extend(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, has := ctx.Deadline()
	if s.took == 0 || !has || errors.Is(ctx.Err(), context.Canceled) {
		return ctx, func() {}
	}
	return context.WithDeadline(context.WithoutCancel(ctx), deadline.Add(s.took))
}

// refusal is the answer to a request with refused accounts, after the rest has ended with err.
// Clients take any other code than CodeUnknownOutcome to mean that nothing was accepted.
func (s *sifted) refusal(err error) error {
	e := *s.refused[0]
	if more := len(s.refused) - 1; more > 0 {
		for _, r := range s.refused {
			e.Fields = append(e.Fields, model.FieldError{Field: r.Field, Message: r.Message})
		}
		e.Field, e.Message = "", e.Message+" (and "+strconv.Itoa(more)+" more: see the list of errors)"
	}
	switch {
	case model.CodeOf(err) == model.CodeUnknownOutcome:
		e.Code, e.Message = model.CodeUnknownOutcome, e.Message+"; this account's events were rejected, but those of the other accounts may have been accepted"
	case err == nil && len(s.events) > 0:
		e.Code, e.Message = model.CodeUnknownOutcome, e.Message+"; this account's events were rejected, but those of the other accounts were accepted"
	}
	return &e
}
