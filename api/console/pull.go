package console

import (
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Deliveries are the ways in which events reach their receiver.
func (p profileFields) Deliveries() []option {
	return []option{{string(model.DeliveryPush), "Push: send events to a webhook"}, {string(model.DeliveryPull), "Pull: the receiver polls for events"}}
}

// delivery is the mode that was chosen. Push is the default, and is left unsaid.
func (f *form) delivery(prefix string) model.DeliveryMode {
	if f.Has(prefix+"delivery", string(model.DeliveryPull)) {
		return model.DeliveryPull
	}
	return ""
}

// pullKnobs are the settings that apply to a pull profile.
func pullKnobs(p client.Profile) []knob {
	age := model.DefaultPullAge
	if p.Retry != nil && p.Retry.MaxAge > 0 {
		age = time.Duration(p.Retry.MaxAge) * time.Second
	}
	knobs := []knob{
		{"Delivery mode", "pull", ""},
		{"Ordering", "in the order accepted", ""},
		{"Maximum age", duration(age), "before an unconfirmed event becomes a dead letter"},
	}
	if p.Temporary {
		knobs = append(knobs, knob{"Temporary", "deleted with its subscriptions", "after " + duration(model.TemporaryIdle) + " without a poll"})
	}
	return knobs
}

// pullState says in words how the receiver of a pull profile keeps up.
func pullState(p event.ProfileStats) (words, tone string) {
	switch {
	case p.Dead > 0:
		return "Some events became dead letters before they were confirmed.", "bad"
	case p.Delivered > 0:
		return "The receiver is polling and confirming events.", "ok"
	case p.Backlog > 0:
		return "Events are pending. The receiver has not confirmed any in this period.", "warn"
	}
	return "No confirmed or pending events.", "info"
}
