package dispatch

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// outgoing is what the settings of a destination have made of a request. The zero value: they
// leave it as it is.
type outgoing struct {
	request  *request          // nil if it failed
	id       string            // the webhook-id
	computed map[string]string // headers
	formID   string            // for a form, id without the transform's revision, which does not depend on the style
	failure  error
}

// sendsAlone is model.Profile.SendsAlone for a destination.
func sendsAlone(dest *webhook.Destination) bool {
	return dest.Bare || len(dest.Computed) > 0 || model.IsForm(dest.ContentType)
}

func reshapes(dest *webhook.Destination) bool {
	return dest != nil && (dest.Transform != nil || sendsAlone(dest))
}

// markedID is the webhook-id of a request before a transform adds its part. A change of the profile
// applies to everything that still waits, apart from the style of a form: see formStyle.
//
// INV dispatch-webhook-id-stable: each style of form, and a body that lacks its envelope, have their own ids.
func markedID(id string, e *event.Event, dest *webhook.Destination) string {
	switch {
	case model.IsForm(dest.ContentType):
		return formID(id, dest.FormStyle)
	case dest.Bare && e.Batches():
		return id + event.MarkBare
	}
	return id
}

// unwrap makes the payload of q, which has been transformed, its whole body, if dest asks for that.
func (q *request) unwrap(dest *webhook.Destination) (err error) {
	payload := q.deliveries[0].Event.Payload
	switch {
	case model.IsForm(dest.ContentType):
		if q.whole, err = encodeForm(payload, dest.FormStyle); err != nil {
			return fmt.Errorf("the payload cannot be sent as a form: %w", err)
		}
	case dest.Bare:
		q.whole = payload
	}
	return nil
}

// shape fills in q.out. q has one delivery if dest sends alone. The error is that of the work:
// then nothing is known, and nothing is to be sent.
func (q *request) shape(work *expr.Work, dest *webhook.Destination) error {
	first := &q.deliveries[0].Event
	dest = withFormStyle(&q.deliveries[0], dest)
	marked := request{deliveries: q.deliveries, webhookID: markedID(q.webhookID, first, dest)}
	q.out = outgoing{id: dest.Transform.WebhookID(marked.webhookID)}
	if model.IsForm(dest.ContentType) {
		q.out.formID = q.out.id
	}
	defer work.End() //nolint:errcheck // in case of a panic
	defer func() {
		if recover() != nil { // it costs one attempt, not the node, and may quote the payload
			q.out.failure = errors.New("the request could not be built: internal error")
		}
	}()
	sent, err := marked.transformed(work, dest.Transform)
	if err != nil {
		err = transformError(err)
	} else if q.out.computed, err = dest.Computed.Run(work.Input(first)); err == nil {
		err = sent.unwrap(dest)
	}
	q.out.failure = err
	if err == nil {
		q.out.request, q.out.id = sent, sent.webhookID
	}
	return work.End()
}

// prepare shapes the request of an attempt in its account's turns, and returns the destination
// as it is afterwards. If it is not ok, the deliveries go back without an attempt: they had no
// turn in time, or what was checked before has changed.
//
// INV dispatch-load-uses-no-attempt: a transform that has to wait neither fails nor counts.
func (d *Dispatcher) prepare(a *attempt, dest *webhook.Destination) (_ *webhook.Destination, ok bool) {
	if !reshapes(dest) {
		return dest, true
	}
	if len(a.request.deliveries) > 1 && sendsAlone(dest) { // the batch was formed before the profile changed
		return nil, false
	}
	first := &a.request.deliveries[0]
	work := d.opts.Processors.Begin(d.running, first.Event.Account, expr.ForDelivery)
	if a.request.shape(work, dest) != nil {
		return nil, false
	}
	if !work.TookTurns() {
		return dest, true
	}
	now, err := d.destination(first)
	return now, err == nil && now.ProfileIndex == dest.ProfileIndex && now.CreatedIndex == dest.CreatedIndex &&
		(!d.reconfigured(a) || !slices.ContainsFunc(a.request.deliveries, func(o outbox.Delivery) bool { return d.lapsed(&o) }))
}

func transformError(err error) error {
	return fmt.Errorf("the transform failed: %w", err)
}

func shapeFailure(err error, at time.Time) webhook.Result {
	return webhook.Result{Class: webhook.ClassTemporary, ErrorClass: webhook.ErrorTransform, Started: at, Error: err.Error()}
}

// prefixed renames the headers that describe a request for a destination.
func prefixed(headers map[string]string, dest *webhook.Destination) map[string]string {
	if dest.HeaderPrefix == "" {
		return headers
	}
	renamed := make(map[string]string, len(headers))
	if dest.HeaderPrefix != model.NoHeaderPrefix {
		for name, value := range headers {
			renamed[http.CanonicalHeaderKey(dest.HeaderPrefix+strings.TrimPrefix(name, model.DefaultHeaderPrefix))] = value
		}
	}
	return renamed
}
