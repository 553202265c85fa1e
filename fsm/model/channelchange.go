package model

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// These are the limits of the catalogue. Sizes are in bytes of compact JSON, and lengths in
// characters.
const (
	MaxOwnChannels     = 500
	MaxChannelName     = 64
	MaxEventName       = 128
	MaxChannelEvents   = 5_000
	MaxCatalogueEvents = 50_000
	MaxDescription     = 10_000
	MaxExampleSize     = 1 << 20
	MaxSchemaSize      = 2 << 20
	MaxChannelSize     = 64 << 20
	MaxCatalogueSize   = 128 << 20
)

// Channel names have no dots, because the type of a CloudEvent is CHANNEL.EVENT.
var (
	channelName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`)
	eventName   = regexp.MustCompile(`^[A-Za-z0-9._/:-]*$`)
)

// CheckChannelName says what is wrong with the name of a channel, or "".
func CheckChannelName(name string) string {
	if !channelName.MatchString(name) {
		return "must start with a letter and contain only letters, digits, - and _"
	}
	return CheckText(name, 1, MaxChannelName)
}

// CheckEventName says what is wrong with the name of an event type, or "".
func CheckEventName(name string) string {
	if wrong := checkEventPrefix(name); wrong != "" || strings.Trim(name, "._/:-") != "" {
		return wrong
	}
	return "must contain a letter or a digit"
}

func checkEventPrefix(name string) string {
	if !eventName.MatchString(name) {
		return "may contain only letters, digits and . / - _ :"
	}
	return CheckText(name, 1, MaxEventName)
}

// CheckEventPattern says what is wrong with an event pattern, or "".
func CheckEventPattern(pattern string) string {
	if prefix, ok := EventPrefix(pattern); !ok || prefix != "" && checkEventPrefix(prefix) != "" {
		return "is not a valid pattern: write the beginning of an event name and one * at the end, such as invoice.*"
	}
	return ""
}

// ChannelChange declares a channel or changes a part of it. It creates a channel that is missing.
type ChannelChange struct {
	Name string `json:"name"`
	// Whole removes all that the change does not have.
	Whole       bool        `json:"whole,omitempty"`
	Description Opt[string] `json:"description,omitzero"`
	Hidden      Opt[bool]   `json:"hidden,omitzero"`
	Archived    Opt[bool]   `json:"archived,omitzero"`
	// Events are added, or replace those with their names.
	Events []EventType `json:"events,omitempty"`
	// Remove names events to delete. They need not exist, so that a change can be repeated.
	Remove []string `json:"remove,omitempty"`
	// BuiltIn says whether the built-in channel or the platform's own is meant, where a name can be
	// both; see Channel.TakenOverBy.
	BuiltIn Opt[bool] `json:"builtIn,omitzero"`
}

// Replaceable reports whether c is a built-in channel that the platform can replace with its own.
func (c Channel) Replaceable() bool { return !c.Own && AddedAtLevelFour(c.Name, "") }

// TakenOverBy reports whether a change replaces the built-in channel with one of the platform's own. A
// change that created such a channel in release 0.3 still does: one with event types, with archiving,
// or of the whole channel with a description. The change's BuiltIn overrides that.
func (c Channel) TakenOverBy(change ChannelChange) bool {
	switch {
	case !c.Replaceable():
		return false
	case change.BuiltIn.Set:
		return !change.BuiltIn.Value
	}
	return len(c.Declared.Events) == 0 && (len(change.Events) > 0 || change.Archived.Value || change.Whole && change.Description.Value != "")
}

// Extension returns the ChannelChange.BuiltIn for a change that must not replace a built-in channel.
// It is unset where it makes no difference.
func (c Channel) Extension() Opt[bool] {
	if c.Replaceable() {
		return Some(true)
	}
	return Opt[bool]{}
}

// Change returns the change that makes a channel what s says.
func (s ChannelSpec) Change() ChannelChange {
	return ChannelChange{Name: s.Name, Whole: true, Description: Some(s.Description), Hidden: Some(s.Hidden), Archived: Some(s.Archived), Events: s.Events}
}

// Apply returns old with the change, and its events in alphabetical order.
func (c ChannelChange) Apply(old ChannelSpec) ChannelSpec {
	if c.Whole {
		old = ChannelSpec{Own: old.Own, Version: old.Version}
	}
	s := old
	s.Name, s.Events = c.Name, slices.Clone(c.Events)
	c.Description.ApplyTo(&s.Description)
	c.Hidden.ApplyTo(&s.Hidden)
	c.Archived.ApplyTo(&s.Archived)
	gone := map[string]bool{}
	for _, name := range c.Remove {
		gone[name] = true
	}
	for _, t := range c.Events {
		gone[t.Name] = true
	}
	for _, t := range old.Events {
		if !gone[t.Name] {
			s.Events = append(s.Events, t)
		}
	}
	slices.SortFunc(s.Events, byName)
	return s
}

// Validate records what is wrong with the shape of the change, by the names of the wire.
func (c ChannelChange) Validate(v *Violations) {
	v.check("name", CheckChannelName(c.Name))
	v.check("description", checkDescription(c.Description.Value))
	if len(c.Remove) > MaxChannelEvents {
		v.Add("remove", "must have at most %d items", MaxChannelEvents)
		return
	}
	var top path
	first := map[string]int{}
	for i, t := range c.Events {
		at := top.item("events", i)
		if j, twice := first[t.Name]; twice {
			v.Add(at+".name", "is a duplicate of %s", top.item("events", j))
		} else {
			first[t.Name] = i
			v.check(at+".name", CheckEventName(t.Name))
		}
		t.validate(path(at), v)
	}
	for i, name := range c.Remove {
		v.check(top.item("remove", i), CheckEventName(name))
		if j, both := first[name]; both {
			v.Add(top.item("remove", i), "is also in %s: remove the event type or declare it, not both", top.item("events", j))
		}
	}
}

func (t EventType) validate(p path, v *Violations) {
	v.check(p.of("description"), checkDescription(t.Description))
	switch {
	case len(t.Example) > MaxExampleSize:
		v.Add(p.of("example"), "must be at most %d bytes", MaxExampleSize)
	case len(t.Example) > 0 && !isObject(t.Example):
		v.Add(p.of("example"), "must be a JSON object")
	}
	switch s := t.Schema; {
	case len(s) > MaxSchemaSize:
		v.Add(p.of("schema"), "must be at most %d bytes", MaxSchemaSize)
	case len(s) == 0 && t.Validate:
		v.Add(p.of("schema"), "is required when validate is true")
	case len(s) > 0 && !isObject(s) && string(s) != "true" && string(s) != "false":
		v.Add(p.of("schema"), "must be a JSON Schema: an object, true or false")
	}
}

func isObject(raw json.RawMessage) bool { return bytes.HasPrefix(bytes.TrimSpace(raw), []byte("{")) }

// checkDescription is CheckText for a text of several lines.
func checkDescription(s string) string {
	if utf8.RuneCountInString(s) > MaxDescription {
		return "must be at most 10000 characters long"
	}
	return CheckText(lineBreaks.Replace(s), 0, MaxDescription)
}

var lineBreaks = strings.NewReplacer("\n", " ", "\r", " ", "\t", " ")

// CheckChange records what is wrong with a change, also in view of the built-in channels. What
// could be declared stays allowed when a later release builds it in.
func (c *Catalogue) CheckChange(change ChannelChange, v *Violations) {
	change.Validate(v)
	ch, exists := c.Channel(change.Name)
	if change.BuiltIn.Value && AddedAtLevelFour(change.Name, "") && !ch.Replaceable() {
		v.Add("builtIn", "%s", cmp.Or(c.Awaited(change.Name, ""), "must be absent, because you have your own channel of this name: delete it to get the built-in one"))
	}
	if !exists {
		for _, other := range c.Channels() {
			if strings.EqualFold(other.Name, change.Name) && !other.Replaceable() {
				v.Add("name", "differs from the channel %s only in case: use that name or choose another", other.Name)
			}
		}
	}
	if exists && !ch.Own && !ch.TakenOverBy(change) {
		ch.checkExtension(change, v)
	}
}

// checkExtension records a violation for each part of a change that a built-in channel does not allow.
func (c Channel) checkExtension(change ChannelChange, v *Violations) {
	fixed := func(event string) bool { return c.BuiltIn(event) && !AddedAtLevelFour(c.Name, event) }
	if change.Archived.Value {
		v.Add("archived", "must be false for a built-in channel: set hidden instead")
	}
	var top path
	for i, t := range change.Events {
		switch {
		case fixed(t.Name):
			v.Add(top.item("events", i)+".name", "is a built-in event type and cannot be changed: leave it out")
		case c.Reserved:
			v.Add(top.item("events", i), "cannot be added: channel %s is reserved for system events", c.Name)
		}
	}
	for i, name := range change.Remove {
		if fixed(name) {
			v.Add(top.item("remove", i), "is a built-in event type and cannot be removed")
		}
	}
}
