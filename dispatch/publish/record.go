package publish

import (
	"context"
	"time"

	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
)

// lateWait is how long a node waits for an Accept with an unknown outcome. If the command is applied
// later, it still counts in the usage, and the outbox's Witness is told of its dead letters and
// unmatched events.
const lateWait = time.Minute

// Figures counts events and deliveries for the statistics. It is a stats.Recorder.
type Figures interface {
	report.Figures
	Accepted(account string, n int)
}

// awaitLate keeps following an Accept with an unknown outcome for up to lateWait, so that it is recorded
// if it is applied.
func awaitLate(ctx context.Context, f *outbox.Following) {
	defer f.Stop()
	select {
	case <-f.Applied():
	case <-time.After(lateWait):
	case <-ctx.Done():
	}
}

// recordAccept counts the events of an applied Accept, and records its dead letters and unmatched events.
func (p *Publisher) recordAccept(group int, t outbox.Transitions) {
	for _, a := range t.Accepted {
		p.opts.Figures.Accepted(a.Account, a.Events)
	}
	for i := range t.Unmatched {
		p.opts.Unmatched(t.Unmatched[i].Event())
	}
	ends := make([]report.End, len(t.Ends))
	for i := range ends {
		o, _ := t.Ends[i].Delivery(p.opts.Groups.Store(group)) // it was in memory
		ends[i] = report.End{Of: &o, Entry: history.Entry{URL: o.Target.URL, Status: o.Status, Reason: o.Failure.Error}}
	}
	p.recorder.RecordEnds(ends, t)
}

// reportDead counts and logs a delivery that is a dead letter from the start. That of a failed filter was counted and
// logged when the filter ran.
func (p *Publisher) reportDead(end *report.End) {
	switch o := end.Of; o.Failure.Outcome {
	case outbox.OutcomeDisabled:
		p.metrics.kept.Inc()
		p.report.Ended(report.DeliveriesKept, []outbox.Delivery{*o}, "the profile was disabled automatically")
	case outbox.OutcomeOverflow:
		p.metrics.overflowed.Inc()
		p.report.Ended(report.DeliveriesOverflow, []outbox.Delivery{*o}, o.Failure.Error)
	}
}
