package dispatch

import (
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

// sentOf describes the body of a request for the history: for the entry of its first
// delivery, and for those of the others.
func sentOf(q *request) (first, others history.Sent) {
	body := q.rendered
	q.rendered = nil
	if body == nil {
		return nil, nil
	}
	events := make([]*event.Event, len(q.deliveries))
	for i := range q.deliveries {
		events[i] = &q.deliveries[i].Event
	}
	return history.Describe(body, events)
}
