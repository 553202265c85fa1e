package setup

import (
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// Deliveries returns the delivery modes: push and pull.
func (p profileFields) Deliveries() []web.Option {
	return []web.Option{{Value: string(model.DeliveryPush), Label: "Push: send events to a webhook"}, {Value: string(model.DeliveryPull), Label: "Pull: the receiver polls for events"}}
}

// deliveryOf returns the chosen delivery mode. It is empty for push, the default.
func deliveryOf(f *web.Form, prefix string) model.DeliveryMode {
	if f.Has(prefix+"delivery", string(model.DeliveryPull)) {
		return model.DeliveryPull
	}
	return ""
}

// pullKnobs returns the settings that apply to a pull profile.
func pullKnobs(p client.Profile) []knob {
	age := model.DefaultPullAge
	if p.Retry != nil && p.Retry.MaxAge > 0 {
		age = time.Duration(p.Retry.MaxAge) * time.Second
	}
	knobs := []knob{
		{"Delivery mode", "pull", ""},
		{"Ordering", "in the order accepted", ""},
		{"Maximum age", format.Duration(age), "before an unconfirmed event becomes a dead letter"},
	}
	if p.Temporary {
		knobs = append(knobs, knob{"Temporary", "deleted with its subscriptions", "after " + format.Duration(model.TemporaryIdle) + " without a poll"})
	}
	return knobs
}
