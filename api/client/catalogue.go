package client

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"example.com/belfry/fsm/model"
)

const (
	channelsPath = "/catalogue/1/channels"
	defaultsPath = "/catalogue/1/defaults"
)

// Channel is a named group of event types in the catalogue. A channel is either built in, such as
// "SMS", or declared by the platform as one of its own.
type Channel struct {
	// Name identifies the channel. It is a letter followed by letters, digits, "-" and "_", at most
	// 64 in all.
	Name string `json:"name,omitempty"`
	// Description explains the channel to customers.
	Description string `json:"description,omitempty"`
	// Hidden channels work, but only operators and subscribers see them.
	Hidden bool `json:"hidden,omitempty"`
	// Archived archives all of the channel's event types. Built-in channels cannot be archived.
	Archived bool `json:"archived,omitempty"`
	// Events lists the channel's event types. Responses have them in alphabetical order.
	Events []EventType `json:"events"`
	// BuiltIn reports whether the channel is built in. In a request it matters only for INSTAGRAM,
	// where true extends the built-in channel instead of replacing it.
	BuiltIn bool `json:"builtIn,omitempty"`
}

// Spec returns the part of c that the platform has declared, without built-in event types.
func (c Channel) Spec() model.ChannelSpec {
	spec := model.ChannelSpec{Name: c.Name, Description: c.Description, Hidden: c.Hidden, Archived: c.Archived}
	for _, t := range c.Events {
		if !t.BuiltIn {
			spec.Events = append(spec.Events, t.EventType)
		}
	}
	return spec
}

// EventType is an event type of a [Channel]. The embedded [model.EventType] holds its name,
// description, example and schema.
type EventType struct {
	model.EventType
	// BuiltIn reports whether the event type is built in, and so cannot be changed. Requests ignore
	// event types that have it set.
	BuiltIn bool `json:"builtIn,omitempty"`
}

// ChannelUpdate is a partial update of a [Channel]. A field left at zero is unchanged.
type ChannelUpdate struct {
	// Description sets the description.
	Description model.Opt[string] `json:"description,omitzero"`
	// Hidden sets whether only operators and subscribers see the channel.
	Hidden model.Opt[bool] `json:"hidden,omitzero"`
	// Archived sets whether all of the channel's event types are archived.
	Archived model.Opt[bool] `json:"archived,omitzero"`
	// Events lists event types to add, or to replace those with the same names.
	Events []EventType `json:"events,omitempty"`
	// Remove lists the names of event types to delete. Unknown names are ignored.
	Remove []string `json:"remove,omitempty"`
	// BuiltIn matters only for INSTAGRAM: true extends the built-in channel, and false replaces it
	// with one of the platform's own.
	BuiltIn model.Opt[bool] `json:"builtIn,omitzero"`
}

// ProfileDefaults holds the platform's values for fields that a new [Profile] leaves unset. A
// profile copies them when it is created, so later changes do not affect it. A zero field means the
// built-in default.
type ProfileDefaults struct {
	// Signing is the default signing scheme and header. It has no Secret.
	Signing *ProfileSigning `json:"signing,omitempty"`
	// Retry is the default retry policy.
	Retry *RetryPolicy `json:"retry,omitempty"`
	// UserAgent is the default User-Agent header.
	UserAgent string `json:"userAgent,omitempty"`
	// HeaderPrefix is the default for Profile.HeaderPrefix.
	HeaderPrefix string `json:"headerPrefix,omitempty"`
	// Routing is the default for Account.Routing in new accounts.
	Routing model.Routing `json:"routing,omitempty"`
	// DisableAfterDays disables a profile that has been failing for so many days, up to 365. Zero
	// means five. Unlike the other fields, it also applies to existing profiles.
	DisableAfterDays int `json:"disableAfterDays,omitempty"`
	// NeverDisable keeps failing profiles enabled, unless DisableAfterDays is set. The API writes it
	// as a disableAfterDays of 0.
	NeverDisable bool `json:"-"`
}

// plainDefaults is ProfileDefaults without its methods.
type plainDefaults ProfileDefaults

// defaultsJSON tells a disableAfterDays of 0 from one that is absent.
type defaultsJSON struct {
	plainDefaults
	Days *int `json:"disableAfterDays,omitempty"`
}

// MarshalJSON writes NeverDisable as a disableAfterDays of 0.
func (d ProfileDefaults) MarshalJSON() ([]byte, error) {
	out := defaultsJSON{plainDefaults: plainDefaults(d)}
	if d.NeverDisable || d.DisableAfterDays != 0 {
		out.Days = &d.DisableAfterDays
	}
	return json.Marshal(out)
}

// UnmarshalJSON reads a disableAfterDays of 0 as NeverDisable.
func (d *ProfileDefaults) UnmarshalJSON(b []byte) error {
	in := defaultsJSON{plainDefaults: plainDefaults(*d)}
	err := json.Unmarshal(b, &in)
	*d = ProfileDefaults(in.plainDefaults)
	if in.Days != nil {
		d.DisableAfterDays, d.NeverDisable = *in.Days, *in.Days == 0
	}
	return err
}

// Catalogue reads and changes the platform's channels, event types and profile defaults, which all
// accounts share. Get one from [Client.Catalogue].
type Catalogue struct{ c *Client }

// Catalogue returns the catalogue operations of c.
func (c *Client) Catalogue() Catalogue { return Catalogue{c} }

// Channels returns all channels in alphabetical order, without the examples and schemas of their
// event types. Only r.Stale is used.
//
// It calls GET /catalogue/1/channels.
func (c Catalogue) Channels(ctx context.Context, r Read) ([]Channel, error) {
	list, err := c.list(ctx, r)
	return list.Results, err
}

// channelList is not a Page, whose UnmarshalJSON would scan the whole catalogue two more times.
type channelList struct {
	Results     []Channel `json:"results"`
	HideBuiltIn bool      `json:"hideBuiltInChannels"`
}

func (c Catalogue) list(ctx context.Context, r Read) (channelList, error) {
	return get[channelList](ctx, c.c, channelsPath, set(Read{Stale: r.Stale}.query(), "view", "summary"))
}

// HideBuiltIn hides all built-in channels but BELFRY, also those that later releases add, or shows
// all of them again. [Catalogue.UpdateChannel] can then show or hide a single one. The result of
// [Catalogue.Load] has the setting.
//
// It calls PATCH /catalogue/1/channels and requires the scope admin:accounts.
func (c Catalogue) HideBuiltIn(ctx context.Context, hide bool) ([]ConfigurationChange, error) {
	return c.c.changes(ctx, call{method: http.MethodPatch, path: channelsPath, in: Configuration{HideBuiltInChannels: &hide}, repeatable: true})
}

// Load returns the result of [Catalogue.Channels] as a [model.Catalogue], for lookups by name. If
// the server has no catalogue API (see Options.AnyServer), Load returns nil, which is a valid
// catalogue of the built-in channels.
func (c Catalogue) Load(ctx context.Context, r Read) (*model.Catalogue, error) {
	list, err := c.list(ctx, r)
	if model.CodeOf(err) == model.CodeNotFound {
		return nil, nil //nolint:nilnil // a nil Catalogue is the built-in one
	} else if err != nil {
		return nil, err
	}
	specs := make([]model.ChannelSpec, 0, len(list.Results))
	for _, ch := range list.Results {
		spec := ch.Spec()
		spec.Own = !ch.BuiltIn
		specs = append(specs, spec)
	}
	for _, builtIn := range model.BuiltInAt(model.FeatureLevel).Channels() { // one that is not listed is hidden from the caller
		if !slices.ContainsFunc(list.Results, func(ch Channel) bool { return ch.Name == builtIn.Name }) {
			specs = append(specs, model.ChannelSpec{Name: builtIn.Name, Hidden: true})
		}
	}
	if list.HideBuiltIn {
		return model.NewCatalogueAt(model.FeatureLevel, specs).Hiding(), nil
	}
	return model.NewCatalogueAt(model.FeatureLevel, specs), nil
}

// Channel returns one channel with the examples and schemas of its event types. If events are
// named, only those event types are returned.
//
// It calls GET /catalogue/1/channels/{channel}.
func (c Catalogue) Channel(ctx context.Context, name string, r Read, events ...string) (Channel, error) {
	q := Read{Stale: r.Stale}.query()
	q["event"] = events
	return get[Channel](ctx, c.c, path(channelsPath, name), q)
}

// PutChannel creates a channel, or replaces everything that the platform has declared for it.
// Declared event types that ch omits are deleted. Use [Catalogue.UpdateInParts] for a channel
// larger than 4 MiB.
//
// It calls PUT /catalogue/1/channels/{channel} and requires the scope admin:accounts.
func (c Catalogue) PutChannel(ctx context.Context, ch Channel) (Channel, error) {
	return put[Channel](ctx, c.c, path(channelsPath, ch.Name), ch)
}

// UpdateChannel changes the fields of a channel that are set in u. It creates the channel if it
// does not exist.
//
// It calls PATCH /catalogue/1/channels/{channel} and requires the scope admin:accounts.
func (c Catalogue) UpdateChannel(ctx context.Context, name string, u ChannelUpdate) (out Channel, err error) {
	return out, c.c.do(ctx, call{method: http.MethodPatch, path: path(channelsPath, name), in: u, out: &out, repeatable: true})
}

// DeleteChannel deletes one of the platform's own channels, or the platform's additions to a
// built-in one. It fails while subscriptions use them; archive them instead.
//
// It calls DELETE /catalogue/1/channels/{channel} and requires the scope admin:accounts.
func (c Catalogue) DeleteChannel(ctx context.Context, name string) error {
	return c.c.del(ctx, path(channelsPath, name))
}

// Defaults returns the platform's defaults for new profiles.
//
// It calls GET /catalogue/1/defaults.
func (c Catalogue) Defaults(ctx context.Context, r Read) (ProfileDefaults, error) {
	return get[ProfileDefaults](ctx, c.c, defaultsPath, Read{Stale: r.Stale}.query())
}

// SetDefaults replaces the platform's defaults for new profiles. Existing profiles do not change.
//
// It calls PUT /catalogue/1/defaults and requires the scope admin:accounts.
func (c Catalogue) SetDefaults(ctx context.Context, d ProfileDefaults) (ProfileDefaults, error) {
	return put[ProfileDefaults](ctx, c.c, defaultsPath, d)
}
