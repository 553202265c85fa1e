package client

import (
	"context"
	"net/http"

	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
)

type (
	// Channel is a channel of the catalogue with its events.
	Channel = wire.Channel
	// EventType is an event of a channel.
	EventType = wire.EventType
	// ChannelUpdate changes a channel: zero fields stay.
	ChannelUpdate = wire.ChannelUpdate
	// ProfileDefaults are recorded in every new profile, for the fields that it does not set.
	ProfileDefaults = wire.ProfileDefaults
	// ProfileSigning says how the requests of a profile are signed.
	ProfileSigning = wire.ProfileSigning
)

const (
	channelsPath = "/catalogue/1/channels"
	defaultsPath = "/catalogue/1/defaults"
)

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
