package model

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// EventType is an event that the platform has declared.
type EventType struct {
	// Name identifies the event type within its channel. It is case-sensitive.
	Name string `json:"name"`
	// Description explains the event type to customers.
	Description string `json:"description,omitempty"`
	// Example is a sample payload, which test events send.
	Example json.RawMessage `json:"example,omitempty"`
	// Schema is a JSON Schema of the payload. It is only documentation unless Validate is set.
	Schema json.RawMessage `json:"schema,omitempty"`
	// Batched sends payloads as elements of a "results" array. By default each is sent alone.
	Batched bool `json:"batched,omitempty"`
	// Validate rejects events whose payload does not match Schema.
	Validate bool `json:"validate,omitempty"`
	// Archived types can no longer be posted or newly subscribed to. Subscriptions keep
	// them, and searches find their events.
	Archived bool `json:"archived,omitempty"`
}

// ChannelSpec is a channel as the platform declares it: one of its own, or its additions to a
// built-in one. From feature level three on.
type ChannelSpec struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	// Hidden channels work, but only operators and subscribers see them.
	Hidden bool `json:"hidden,omitempty"`
	// Archived archives all events of an own channel.
	Archived bool        `json:"archived,omitempty"`
	Events   []EventType `json:"events,omitempty"`
	// Own keeps a channel the platform's own when a later release builds in one of its name.
	Own bool `json:"-"`
	// Version is the log index of the last change.
	Version uint64 `json:"-"`
}

// UndeclaredVersion is the version of a built-in channel of which nothing was ever declared.
const UndeclaredVersion = 1

// Version changes whenever the channel or one of its event types does.
func (c Channel) Version() uint64 { return max(c.Declared.Version, UndeclaredVersion) }

// BuiltIn reports whether the channel has the event without its being declared.
func (c Channel) BuiltIn(event string) bool {
	_, declared := c.Type(event)
	return !declared && c.Has(event)
}

// MaxSubscribed is how many events one subscription can name.
func (c Channel) MaxSubscribed() int { return c.maxSubscribed(len(c.Declared.Events)) }

func (c Channel) maxSubscribed(declared int) int {
	if c.Own {
		return MaxChannelEvents
	}
	return MaxListItems + declared
}

// Type finds an event that the platform has declared. Built-in events have no type.
func (c Channel) Type(event string) (EventType, bool) {
	i, ok := slices.BinarySearchFunc(c.Declared.Events, event, func(t EventType, name string) int {
		return strings.Compare(t.Name, name)
	})
	if !ok {
		return EventType{}, false
	}
	return c.Declared.Events[i], true
}

// Archived reports whether the event, or the whole channel, is archived.
func (c Channel) Archived(event string) bool {
	t, _ := c.Type(event)
	return t.Archived || c.Declared.Archived
}

// EventPrefix returns what precedes the "*" that ends an event pattern such as "invoice.*".
// A pattern covers every event of an own channel whose name begins with that.
func EventPrefix(pattern string) (prefix string, isPattern bool) {
	return strings.CutSuffix(pattern, "*")
}

// Shares reports whether the channel has an event that both cover. Each is a name or a pattern.
func (c Channel) Shares(a, b string) bool {
	short, shortOpen := EventPrefix(a)
	long, longOpen := EventPrefix(b)
	if len(short) > len(long) || len(short) == len(long) && !shortOpen {
		short, shortOpen, long, longOpen = long, longOpen, short, shortOpen
	}
	if short != long && (!shortOpen || !strings.HasPrefix(long, short)) {
		return false
	}
	i, found := slices.BinarySearch(c.Events, long)
	return found && !longOpen || longOpen && c.Own && i < len(c.Events) && strings.HasPrefix(c.Events[i], long)
}

// Catalogue is the built-in channels together with what the platform has declared. It never
// changes. A nil Catalogue has the built-in channels alone.
type Catalogue struct {
	channels []Channel
	// owners lists the own channels that have an event which is not archived, by its name.
	owners map[string][]string
	// level is the result of Level; 0: six.
	level uint64
	// hiding: see HidesBuiltIn.
	hiding bool
}

// HidesBuiltIn reports whether the platform hides the built-in channels that it has not shown one
// by one, those of later releases too. The reserved channel is exempt. From feature level four on.
func (c *Catalogue) HidesBuiltIn() bool { return c != nil && c.hiding }

// Hiding returns a copy of c for which HidesBuiltIn is true. In it, the built-in channels that the
// platform has not declared are hidden.
func (c *Catalogue) Hiding() *Catalogue {
	out := &Catalogue{channels: slices.Clone(c.Channels()), hiding: true}
	if c != nil {
		out.owners, out.level = c.owners, c.level
	}
	for i, ch := range out.channels {
		if !ch.Reserved && ch.Declared.Name == "" {
			out.channels[i].Declared = ChannelSpec{Name: ch.Name, Hidden: true}
		}
	}
	return out
}

// Without returns the catalogue without some channels. That is c itself if it has none of them.
func (c *Catalogue) Without(left func(Channel) bool) *Catalogue {
	kept := slices.DeleteFunc(slices.Clone(c.Channels()), left)
	if len(kept) == len(c.Channels()) {
		return c
	}
	return &Catalogue{channels: kept, owners: ownersOf(kept), level: c.Level(), hiding: c.HidesBuiltIn()}
}

// Level returns the feature level whose built-in names the catalogue has: three, four or six.
func (c *Catalogue) Level() uint64 {
	if c != nil && c.level != 0 {
		return c.level
	}
	return LevelSix
}

// Undeclared reports whether no channel was ever declared.
func (c *Catalogue) Undeclared() bool { return c == BuiltInAt(c.Level()) }

// Awaited returns NeedsUpgrade if an event, or with "" a channel, is missing only because the feature
// level is too low. Otherwise it returns "".
func (c *Catalogue) Awaited(channel, event string) string {
	if ch, _ := c.Channel(channel); c.Level() >= LevelFour || ch.Own || ch.Has(event) || !AddedAtLevelFour(channel, event) {
		return ""
	}
	return NeedsUpgrade
}

// NewCatalogueAt adds specs, which must have distinct names, to the built-in channels of a feature level.
func NewCatalogueAt(level uint64, specs []ChannelSpec) *Catalogue {
	c := &Catalogue{channels: slices.Clone(BuiltInAt(level).Channels()), level: BuiltInAt(level).Level()}
	for _, spec := range specs {
		i, builtIn := findChannel(c.channels, spec.Name)
		if !builtIn {
			c.channels = slices.Insert(c.channels, i, Channel{Name: spec.Name, Own: true})
		} else if spec.Own {
			c.channels[i] = Channel{Name: spec.Name, Own: true}
		}
		ch := &c.channels[i]
		spec.Events = slices.SortedFunc(slices.Values(spec.Events), byName)
		names := slices.Clone(ch.Events)
		for _, t := range spec.Events {
			names = append(names, t.Name)
		}
		slices.Sort(names)
		ch.Declared, ch.Events = spec, slices.Compact(names)
	}
	c.owners = ownersOf(c.channels)
	return c
}

func ownersOf(channels []Channel) map[string][]string {
	owners := map[string][]string{}
	for _, ch := range channels {
		for _, t := range ch.Declared.Events {
			if ch.Own && !t.Archived && !ch.Declared.Archived {
				owners[t.Name] = append(owners[t.Name], ch.Name)
			}
		}
	}
	return owners
}

func byName(a, b EventType) int { return strings.Compare(a.Name, b.Name) }

// With returns the catalogue as it would be after changes.
func (c *Catalogue) With(changes ...ChannelChange) *Catalogue {
	specs := map[string]ChannelSpec{}
	for _, ch := range c.Channels() {
		if ch.Declared.Name != "" {
			specs[ch.Name] = ch.Declared
		}
	}
	for _, change := range changes {
		spec := change.Apply(specs[change.Name])
		if ch, _ := c.Channel(change.Name); ch.TakenOverBy(change) {
			spec.Own = true
		}
		specs[change.Name] = spec
	}
	out := NewCatalogueAt(c.Level(), slices.Collect(maps.Values(specs)))
	out.hiding = c.HidesBuiltIn()
	return out
}

// Channels returns all channels in alphabetical order. The caller must not change them.
func (c *Catalogue) Channels() []Channel {
	if c == nil {
		return catalogue
	}
	return c.channels
}

// Channel finds a channel by its exact, case-sensitive name.
func (c *Catalogue) Channel(name string) (Channel, bool) {
	i, ok := findChannel(c.Channels(), name)
	if !ok {
		return Channel{}, false
	}
	return c.Channels()[i], true
}

// OwnChannelsWith names the own channels to which the event can be posted, in alphabetical order.
func (c *Catalogue) OwnChannelsWith(event string) []string {
	if c == nil {
		return nil
	}
	return c.owners[event]
}

func findChannel(sorted []Channel, name string) (int, bool) {
	return slices.BinarySearchFunc(sorted, name, func(c Channel, n string) int { return strings.Compare(c.Name, n) })
}
