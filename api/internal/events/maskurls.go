package events

import (
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV api-urls-masked: no response about events has the secret parts of a URL. They are stored whole,
// because searches and resends need them, and are masked when they are shown.

// withMaskedURL returns an event with its own URL masked.
func withMaskedURL(e event.Event) event.Event {
	if e.Webhook != nil {
		masked := *e.Webhook
		masked.URL = model.MaskURL(masked.URL)
		e.Webhook = &masked
	}
	return e
}

// maskDeadLetter masks the URL that came with the event of a dead letter.
func maskDeadLetter(d event.DeadLetter) event.DeadLetter {
	d.URL, d.Event = model.MaskURL(d.URL), withMaskedURL(d.Event)
	return d
}

// maskIncidents masks the URLs at which webhooks have failed. A node without a leader also leaves out
// their responses (INV api-leaderless-shows-nothing).
func maskIncidents(states []event.DestinationState, leaderless bool) {
	for i, st := range states {
		if st.Incident != nil {
			masked := *st.Incident
			masked.URL = model.MaskURL(masked.URL)
			if leaderless {
				masked.Response = ""
			}
			states[i].Incident = &masked
		}
	}
}
