package dispatch

import (
	"errors"
	"slices"
	"time"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/webhook"
)

var errBatchGrew = errors.New("the transformed batch is too large")

// transformed is the request as it is sent. The outbox keeps the events as they were posted,
// and the webhook-id without the transform's part, so a corrected transform applies to
// everything that still waits.
//
// INV dispatch-transform-never-drops: an event for which the transform fails gets a failed
// attempt that says why, and the others of its batch are sent.
func (q *request) transformed(t *expr.Transform) (*request, error) {
	if t == nil {
		return q, nil
	}
	sent := &request{deliveries: slices.Clone(q.deliveries), webhookID: t.WebhookID(q.webhookID)}
	size := overhead(&q.deliveries[0]) - len(",")
	for i := range sent.deliveries {
		e := &sent.deliveries[i].Event
		var err error
		if e.Payload, err = t.Apply(e); err != nil {
			return nil, err
		}
		if size += len(",") + len(e.Payload); size > MaxBatchBytes && i > 0 {
			return nil, errBatchGrew
		}
	}
	return sent, nil
}

func transformFailure(err error, at time.Time) webhook.Result {
	return webhook.Result{
		Class: webhook.ClassTemporary, ErrorClass: webhook.ErrorTransform, Started: at,
		Error: "the transform of the profile failed: " + err.Error(),
	}
}
