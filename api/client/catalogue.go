package client

import (
	"context"
	"net/http"

	"example.com/belfry/fsm/model"
)

const (
	channelsPath = "/catalogue/1/channels"
	defaultsPath = "/catalogue/1/defaults"
)

// Channel is a channel of the catalogue with its events, in alphabetical order.
type Channel struct {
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

// EventType is an event of a channel.
type EventType struct {
	model.EventType
	// BuiltIn is in responses only.
	BuiltIn bool `json:"builtIn,omitempty"`
}

// ChannelUpdate changes a channel: zero fields stay.
type ChannelUpdate struct {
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
type ProfileDefaults struct {
	// Signing has no secret.
	Signing      *ProfileSigning `json:"signing,omitempty"`
	Retry        *RetryPolicy    `json:"retry,omitempty"`
	UserAgent    string          `json:"userAgent,omitempty"`
	HeaderPrefix string          `json:"headerPrefix,omitempty"`
	// Routing is the default of new accounts.
	Routing model.Routing `json:"routing,omitempty"`
}

// Catalogue reads and changes what the platform declares for all accounts: its channels
// and the defaults of new profiles.
type Catalogue struct{ c *Client }

// Catalogue returns the client of the catalogue.
func (c *Client) Catalogue() Catalogue { return Catalogue{c} }

// Channels lists all channels in alphabetical order, without examples and schemas.
func (c Catalogue) Channels(ctx context.Context, r Read) ([]Channel, error) {
	q := Read{Stale: r.Stale}.query()
	q.Set("view", "summary")
	// Not a Page, whose UnmarshalJSON would scan the whole catalogue two more times.
	type list struct {
		Results []Channel `json:"results"`
	}
	page, err := get[list](ctx, c.c, channelsPath, q)
	return page.Results, err
}

// Load returns the result of Channels in the form for lookups. Of a node of an older release it
// returns nil, which has the built-in channels.
func (c Catalogue) Load(ctx context.Context, r Read) (*model.Catalogue, error) {
	channels, err := c.Channels(ctx, r)
	if model.CodeOf(err) == model.CodeNotFound {
		return nil, nil //nolint:nilnil // a nil Catalogue is the built-in one
	} else if err != nil {
		return nil, err
	}
	specs, level := make([]model.ChannelSpec, len(channels)), model.LevelThree
	for i, ch := range channels {
		specs[i] = ch.Spec()
		specs[i].Own = !ch.BuiltIn
		for _, t := range ch.Events {
			if t.BuiltIn && model.AddedAtLevelFour(ch.Name, t.Name) {
				level = model.LevelFour
			}
		}
	}
	return model.NewCatalogueAt(level, specs), nil
}

// Channel returns a channel with the examples and schemas of its events: of all of them,
// or of the named ones alone.
func (c Catalogue) Channel(ctx context.Context, name string, r Read, events ...string) (Channel, error) {
	q := Read{Stale: r.Stale}.query()
	q["event"] = events
	return get[Channel](ctx, c.c, path(channelsPath, name), q)
}

// PutChannel creates a channel, or replaces all that is declared of it.
func (c Catalogue) PutChannel(ctx context.Context, ch Channel) (Channel, error) {
	return put[Channel](ctx, c.c, path(channelsPath, ch.Name), ch)
}

// UpdateChannel changes what u names, and creates the channel if it is missing.
func (c Catalogue) UpdateChannel(ctx context.Context, name string, u ChannelUpdate) (out Channel, err error) {
	return out, c.c.do(ctx, call{method: http.MethodPatch, path: path(channelsPath, name), in: u, out: &out, repeatable: true})
}

// DeleteChannel deletes an own channel, or what was added to a built-in one.
func (c Catalogue) DeleteChannel(ctx context.Context, name string) error {
	return c.c.del(ctx, path(channelsPath, name))
}

// Defaults returns the defaults of new profiles.
func (c Catalogue) Defaults(ctx context.Context, r Read) (ProfileDefaults, error) {
	return get[ProfileDefaults](ctx, c.c, defaultsPath, Read{Stale: r.Stale}.query())
}

// SetDefaults replaces the defaults of new profiles. Existing profiles keep theirs.
func (c Catalogue) SetDefaults(ctx context.Context, d ProfileDefaults) (ProfileDefaults, error) {
	return put[ProfileDefaults](ctx, c.c, defaultsPath, d)
}
