package events

import (
	"net/url"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// paramAccepted selects one of the events that have had the same id.
const paramAccepted = "acceptedAt"

// eventAddress returns the URL of an event's page.
func eventAddress(id string, reused bool, acceptedAt time.Time) string {
	q := url.Values{}
	if reused {
		q.Set(paramAccepted, acceptedAt.UTC().Format(time.RFC3339Nano))
	}
	return web.Address(web.At("/events/{}", id), q)
}

// Href returns the URL of the event's page.
func (r EventRow) Href() string { return eventAddress(r.ID, r.IDReused, r.AcceptedAt) }

// EventHref returns the URL of the page of the delivery's event.
func (d *DeliveryView) EventHref() string {
	return eventAddress(d.Event.ID, d.Event.IDReused, d.Event.AcceptedAt)
}

// addressedEvent reads the event that the visit's URL names.
func addressedEvent(v *web.Visit) (event.Record, error) {
	text := v.Query(paramAccepted)
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil && text != "" {
		return event.Record{}, model.Errorf(model.CodeNotFound, "event not found: the link is incomplete, so search for the event's ID")
	}
	return v.API.EventAt(v.Ctx(), v.Param("id"), at)
}

// eventWith reads the event that has a delivery.
func eventWith(v *web.Visit, eventID, deliveryID string) (event.Record, error) {
	rec, err := v.API.Event(v.Ctx(), eventID)
	if err != nil || !rec.IDReused {
		return rec, err
	}
	list, err := v.API.SearchEvents(v.Ctx(), event.Filter{EventID: eventID}, client.Part{})
	for _, e := range list.Events {
		if slices.ContainsFunc(e.Deliveries, func(d client.DeliverySummary) bool { return d.DeliveryID == deliveryID }) {
			return v.API.EventAt(v.Ctx(), eventID, e.AcceptedAt)
		}
	}
	return rec, err
}
