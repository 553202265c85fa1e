package dispatch

import (
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

// sentOf describes the body of a request for the history: for the entry of its first
// delivery, and for those of the others. Below feature level 3 there is none, as the node
// may be downgraded to a version that cannot read it.
func (d *Dispatcher) sentOf(q *request) (first, others history.Sent) {
	body := q.rendered
	q.rendered = nil
	if body == nil || !d.levelThree(q.group()) {
		return nil, nil
	}
	events := make([]*event.Event, len(q.deliveries))
	for i := range q.deliveries {
		events[i] = &q.deliveries[i].Event
	}
	return history.Describe(body, events)
}
