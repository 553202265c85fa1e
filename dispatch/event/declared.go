package event

import "example.com/belfry/fsm/model"

// Declare records on the event what the catalogue says about its type.
//
// INV event-form-fixed-at-acceptance: it is stored with the event, so no later change of the
// catalogue alters the body behind a webhook-id.
func (e *Event) Declare(c *model.Catalogue) {
	channel, _ := c.Channel(e.Channel)
	t, declared := channel.Type(e.Name)
	e.Declared, e.Batched = declared, t.Batched
}

// Batches reports whether the payload is an element of a "results" array, and can share a
// request. Otherwise it is sent alone, as it is.
func (e *Event) Batches() bool {
	if e.Declared {
		return e.Batched
	}
	return model.Batches(e.Channel, e.Name)
}
