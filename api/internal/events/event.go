package events

import (
	"errors"
	"net/http"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// getEvent shows an event with its deliveries and their attempts.
func (h *eventHandler) getEvent(r *rest.Request) error {
	id := r.Param("eventId")
	if msg := event.CheckID(id); msg != "" {
		return model.Invalid("eventId", "%s", msg)
	}
	var v model.Violations
	at := event.Ref{EventID: id, AcceptedAt: r.TimeFilter("acceptedAt", &v)}
	if err := v.Err(); err != nil {
		return err
	}
	account := r.Caller.Account
	rec, err := h.events.EventAt(r.Context(), account, at)
	if _, explained := errors.AsType[*event.NotInHistoryError](err); explained {
		return err
	} else if err != nil {
		return rest.NotFoundAs(err, model.Errorf(model.CodeNotFound, "there is no such event, or it is no longer kept"))
	}
	if rec = recordWire(rec); rec.Erased {
		rec.Payload = []byte("{}") // generated clients require an object
	} else if rec, err = h.withFilterErrors(r, account, rec); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, rec)
}

// recordWire masks URLs, leaves lists in place and drops the time of a next attempt that
// will not come.
func recordWire(rec event.Record) event.Record {
	ds := make([]event.Delivery, len(rec.Deliveries))
	for i, d := range rec.Deliveries {
		if d.Status.Final() {
			d.NextAttemptAt = nil
		}
		d.URL, d.Attempts = model.MaskURL(d.URL), rest.NonNil(d.Attempts)
		ds[i] = d
	}
	rec.Event, rec.Deliveries = withMaskedURL(rec.Event), ds
	return rec
}

// withFilterErrors says which filters could not decide. Errors that may quote the payload are not
// stored: the filters that have not changed since are evaluated again.
func (h *eventHandler) withFilterErrors(r *rest.Request, account string, rec event.Record) (event.Record, error) {
	work := h.processors.Begin(r.Context(), account, expr.ForPeople)
	defer work.End() //nolint:errcheck // in case of a panic
	in := work.Input(&rec.Event)
	for i := range rec.Deliveries {
		d := &rec.Deliveries[i]
		for _, id := range d.SubscriptionIDs {
			sub, err := h.reader.Subscription(account, rec.Channel, id)
			if err != nil || sub.UpdatedAt.After(rec.ReceivedAt) {
				continue
			}
			if _, err := expr.NewFilter(sub.Filter).Passes(in); err != nil {
				if d.FilterErrors == nil {
					d.FilterErrors = map[string]string{}
				}
				d.FilterErrors[id] = err.Error()
			}
		}
	}
	return rec, work.End()
}
