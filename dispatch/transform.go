package dispatch

import (
	"errors"
	"slices"
	"time"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
)

var errBatchGrew = errors.New("the transformed batch is too large")

// transformed is the request as it is sent. The outbox keeps the events as they were posted,
// and the webhook-id without the transform's part, so a corrected transform applies to
// everything that still waits.
//
// INV dispatch-transform-never-drops: an event for which the transform fails gets a failed
// attempt that says why, and the others of its batch are sent.
func (q *request) transformed(work *expr.Work, t *expr.Transform) (*request, error) {
	sent := &request{deliveries: slices.Clone(q.deliveries), webhookID: t.WebhookID(q.webhookID)}
	size := overhead(&q.deliveries[0]) - len(",")
	for i := range sent.deliveries {
		e := &sent.deliveries[i].Event
		in := work.Input(e)
		var err error
		if e.Payload, err = t.Run(in); err != nil {
			return nil, err
		}
		if in.Revised() {
			sent.webhookID = t.RevisedID(q.webhookID)
		}
		if size += len(",") + len(e.Payload); size > MaxBatchBytes && i > 0 {
			return nil, errBatchGrew
		}
	}
	return sent, nil
}

// outgoing is what a transform has made of a request. The zero value: there is none.
type outgoing struct {
	request *request // nil if it failed
	id      string   // the webhook-id
	failure error
}

// transform fills in q.out. The error is that of the work: then nothing is known, and nothing is to be sent.
func (q *request) transform(work *expr.Work, t *expr.Transform) error {
	q.out = outgoing{id: t.WebhookID(q.webhookID)}
	defer work.End() //nolint:errcheck // in case of a panic
	defer func() {
		if recover() != nil { // it costs one attempt, not the node, and may quote the payload
			q.out.failure = errors.New("internal error")
		}
	}()
	if q.out.request, q.out.failure = q.transformed(work, t); q.out.failure == nil {
		q.out.id = q.out.request.webhookID
	}
	return work.End()
}

// prepare transforms the request of an attempt in its account's turns, and returns the destination
// as it is afterwards. If it is not ok, the deliveries go back without an attempt: they had no
// turn in time, or what was checked before the wait has changed.
//
// INV dispatch-load-uses-no-attempt: a transform that has to wait neither fails nor counts.
func (d *Dispatcher) prepare(a *attempt, dest *webhook.Destination) (_ *webhook.Destination, ok bool) {
	if dest == nil || dest.Transform == nil {
		return dest, true
	}
	first := &a.request.deliveries[0]
	work := d.opts.Processors.Begin(d.running, first.Event.Account, expr.ForDelivery)
	if a.request.transform(work, dest.Transform) != nil {
		return nil, false
	}
	if !work.TookTurns() {
		return dest, true
	}
	now, err := d.destination(first)
	return now, err == nil && now.ProfileIndex == dest.ProfileIndex && now.CreatedIndex == dest.CreatedIndex &&
		!slices.ContainsFunc(a.request.deliveries, func(o outbox.Delivery) bool { return d.unsubscribed(&o) != "" })
}

func transformFailure(err error, at time.Time) webhook.Result {
	return webhook.Result{
		Class: webhook.ClassTemporary, ErrorClass: webhook.ErrorTransform, Started: at,
		Error: "the transform of the profile failed: " + err.Error(),
	}
}
