package dispatch

import (
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
)

// outcomeSet is the results of some deliveries, to be proposed in one Settle command.
type outcomeSet struct {
	settlements  []outbox.Settlement
	ends         []report.End         // history records of the deliveries with a final status
	observations []outage.Observation // for the outbox's tracker of failing webhooks
}

// add appends more to o, and adjusts the settlement positions that its observations refer to.
func (o *outcomeSet) add(more outcomeSet) {
	for _, s := range more.observations {
		if s.Settlement > 0 {
			s.Settlement += len(o.settlements)
		}
		o.observations = append(o.observations, s)
	}
	o.settlements, o.ends = append(o.settlements, more.settlements...), append(o.ends, more.ends...)
}

// outdated gives up deliveries that are older than their profile allows.
func (d *Dispatcher) outdated(ds []outbox.Delivery, epoch uint64) outcomeSet {
	return d.giveUp(ds, epoch, outbox.OutcomeExpired, "it was pending for longer than the retry policy allows")
}

// giveUp makes dead letters of deliveries without another attempt.
func (d *Dispatcher) giveUp(ds []outbox.Delivery, epoch uint64, outcome, why string) outcomeSet {
	out := d.ended(ds, epoch, outbox.Settlement{Status: event.StatusDead, Failure: event.Failure{Outcome: outcome, Error: why}}, why)
	for i := range ds {
		out.settlements[i].WebhookID = ds[i].WebhookID
	}
	return out
}

// ended returns the outcomes that finish ds with the status of s, without another attempt. The result points
// into ds, so the caller must not change ds afterwards.
func (d *Dispatcher) ended(ds []outbox.Delivery, epoch uint64, s outbox.Settlement, why string) outcomeSet {
	out := outcomeSet{settlements: settlements(ds, epoch, s, 0), ends: make([]report.End, len(ds))}
	for i := range ds {
		o := &ds[i]
		if why == event.ReasonErased {
			o = new(*o)
			o.Event.Erase()
			o.Target.URL = ""
		}
		out.ends[i] = report.End{
			Of: o, Entry: history.Entry{URL: o.Target.URL, Status: s.Status, Reason: why},
			Why: why, Replaced: why == orphanRecreated,
		}
	}
	return out
}

// tellEnd counts a finished delivery in the metrics, and logs it if it was not delivered. It is called once the
// outbox has applied the outcome.
func (d *Dispatcher) tellEnd(end *report.End) {
	status := end.Entry.Status
	d.metrics.deliveries.WithLabelValues(string(status)).Inc()
	if status == event.StatusDropped {
		d.report.Ended(report.DeliveriesDropped, []outbox.Delivery{*end.Of}, end.Why)
	}
	if status == event.StatusDead {
		d.report.Ended(report.DeliveriesDead, []outbox.Delivery{*end.Of}, end.Why)
	}
}

// AwaitRecords waits until the history has the records of an event's deliveries whose outcomes this node
// is proposing; another replica may have applied those already. An empty eventID stands for all events of the
// account. Call it before reading the log.
func (d *Dispatcher) AwaitRecords(account, eventID string) { d.recorder.Await(account, eventID) }
