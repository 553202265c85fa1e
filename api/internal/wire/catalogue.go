package wire

import "example.com/belfry/fsm/model"

type (
	// Channel is a channel of the catalogue with its events, in alphabetical order.
	Channel struct {
		Name        string `json:"name,omitempty"`
		Description string `json:"description,omitempty"`
		// Hidden channels work, but the console and the portal do not offer them.
		Hidden bool `json:"hidden,omitempty"`
		// Archived archives all events of an own channel.
		Archived bool        `json:"archived,omitempty"`
		Events   []EventType `json:"events"`
		// BuiltIn in a request extends the built-in INSTAGRAM. Other channels ignore it.
		BuiltIn bool `json:"builtIn,omitempty"`
	}

	// EventType is an event of a channel.
	EventType struct {
		model.EventType
		// BuiltIn is in responses only.
		BuiltIn bool `json:"builtIn,omitempty"`
	}

	// ChannelUpdate changes a channel: zero fields stay.
	ChannelUpdate struct {
		Description model.Opt[string] `json:"description,omitzero"`
		Hidden      model.Opt[bool]   `json:"hidden,omitzero"`
		Archived    model.Opt[bool]   `json:"archived,omitzero"`
		// Events are added, or replace those with their names. Remove names events to delete.
		Events []EventType `json:"events,omitempty"`
		Remove []string    `json:"remove,omitempty"`
		// BuiltIn is for INSTAGRAM: true extends the built-in channel, false replaces it with an own one.
		BuiltIn model.Opt[bool] `json:"builtIn,omitzero"`
	}

	// ProfileDefaults are recorded in every new profile, for the fields that it does not set.
	ProfileDefaults struct {
		// Signing has no secret.
		Signing      *ProfileSigning `json:"signing,omitempty"`
		Retry        *RetryPolicy    `json:"retry,omitempty"`
		UserAgent    string          `json:"userAgent,omitempty"`
		HeaderPrefix string          `json:"headerPrefix,omitempty"`
		// Routing is the default of new accounts.
		Routing model.Routing `json:"routing,omitempty"`
	}
)

// Spec returns what the platform has declared of c.
func (c Channel) Spec() model.ChannelSpec {
	spec := model.ChannelSpec{Name: c.Name, Description: c.Description, Hidden: c.Hidden, Archived: c.Archived}
	for _, t := range c.Events {
		if !t.BuiltIn {
			spec.Events = append(spec.Events, t.EventType)
		}
	}
	return spec
}
