package publish

import (
	"context"
	"time"

	"example.com/belfry/dispatch/attemptlog"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outcomes"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/model"
)

// lateWait is how long an Accept with an unknown outcome is waited for. If it is applied later, it
// still counts in the usage, and the outbox's Witness is told of its dead letters.
const lateWait = time.Minute

// History takes the records of deliveries that are dead letters from the start. It is attemptlog.Log.
type History interface {
	Record(ev *event.Event, e attemptlog.Entry)
}

// Billed counts what the outbox has in its usage already. It is stats.Billed.
type Billed interface {
	Figures
	Accepted(account string, n int)
}

// awaitLate books an Accept that may still be applied.
func awaitLate(ctx context.Context, f *outbox.Following) {
	defer f.Stop()
	select {
	case <-f.Applied():
	case <-time.After(lateWait):
	case <-ctx.Done():
	}
}

// book enters what an Accept has done.
func (p *Publisher) book(group int, t outbox.Transitions) {
	p.accepted(t.Accepted, t.Billed)
	ends := make([]outcomes.End, len(t.Ends))
	for i := range ends {
		s := p.opts.Groups.Store(group)
		o, _ := t.Ends[i].Delivery(s) // it was in memory
		ends[i] = outcomes.End{Of: &o, Entry: attemptlog.Entry{URL: o.Target.URL, Status: o.Status}, Failure: o.Failure}
		if s.Level() >= model.LevelTwo { // until then nodes may be downgraded to a version that cannot read it
			ends[i].Entry.Reason = o.Failure.Error
		}
	}
	p.books.RecordEnds(ends, t)
}

// accepted counts new events in the figures.
func (p *Publisher) accepted(list []outbox.Acceptance, billed bool) {
	count := p.opts.Accepted
	if billed && p.opts.Billed != nil {
		count = p.opts.Billed.Accepted
	}
	for i := 0; count != nil && i < len(list); i++ {
		count(list[i].Account, list[i].Events)
	}
}

// tellDead reports a delivery that is a dead letter from the start. There is no notice for one that is
// kept: the account has had one about the profile.
func (p *Publisher) tellDead(end *outcomes.End) {
	o := end.Of
	if end.Failure.Outcome == outbox.OutcomeDisabled {
		p.metrics.kept.Inc()
		p.report.Ended(report.DeliveriesKept, []outbox.Delivery{*o}, "the profile was disabled automatically")
		return
	}
	p.metrics.overflowed.Inc()
	p.report.Ended(report.DeliveriesOverflow, []outbox.Delivery{*o}, end.Failure.Error)
	if p.opts.OnNotice != nil && o.Event.Channel != event.ChannelOperator {
		p.opts.OnNotice(report.Dead(o, 0, end.Failure))
	}
}
