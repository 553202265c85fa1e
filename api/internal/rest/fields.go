package rest

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// Catalogue is the catalogue as this node has it.
func (r *Request) Catalogue() *model.Catalogue {
	return r.router.o.Catalogue()
}

// ChannelWith finds a channel. If it or one of the events is unknown, this node catches up first,
// because another may have acknowledged it a moment ago.
func (r *Request) ChannelWith(name string, events ...string) (model.Channel, bool) {
	c, ok := r.Catalogue().Channel(name)
	missing := !ok || slices.ContainsFunc(events, func(event string) bool {
		_, isPattern := model.EventPrefix(event)
		return !isPattern && !c.Has(event)
	})
	if missing && r.CatchUp() == nil {
		return r.Catalogue().Channel(name)
	}
	return c, ok
}

// NonNil returns an empty list for nil, which JSON would show as null.
func NonNil[T any](in []T) []T {
	if in == nil {
		return []T{}
	}
	return in
}

// CheckCatalogue refuses a channel and an event that do not exist; either may
// be empty. at is what stands before their names.
func CheckCatalogue(c *model.Catalogue, channel, name, at string, v *model.Violations) {
	switch {
	case channel == "" && name == "":
	case channel == "":
		known := slices.ContainsFunc(c.Channels(), func(c model.Channel) bool { return c.Has(name) })
		if !known {
			v.Add(at+"event", "is not an event of any channel")
		}
	default:
		switch ch, ok := c.Channel(channel); {
		case !ok:
			v.Add(at+"channel", "is not a known channel")
		case name != "" && !ch.Has(name):
			v.Add(at+"event", "is not an event of this channel")
		}
	}
}

// HeaderName makes a name that a client sent fit for a response header.
func HeaderName(s string) string {
	return strings.NewReplacer(",", "?", " ", "?").Replace(strictjson.SafeName(s))
}

// CheckNewID checks an id that the body must carry.
func CheckNewID(v *model.Violations, at, id string) {
	if msg := model.CheckID(id); msg != "" {
		v.Add(at, "%s", msg)
	}
}

// Trimmed takes white space and invisible characters off both ends.
func Trimmed(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// Given reports whether a field of a body is present and not null.
func Given[T any](o model.Opt[T]) bool { return o.Set && !o.Null }

// SameAsPath accepts an id in a body that only repeats the path, as in a response that is sent back.
func SameAsPath(v *model.Violations, field, id, inPath string) {
	if id != "" && id != inPath {
		v.Add(field, "must be the same as in the path, or absent: it cannot be changed")
	}
}

// OneOf records a violation unless s is one of the allowed names.
func OneOf[T ~string](v *model.Violations, at, s string, allowed ...T) T {
	if slices.Contains(allowed, T(s)) {
		return T(s)
	}
	names := make([]string, len(allowed))
	for i, a := range allowed {
		names[i] = string(a)
	}
	v.Add(at, "must be one of %s", strings.Join(names, ", "))
	return ""
}

// ItemPath is the path of item i of the list at a path, as violations name it.
func ItemPath(at string, i int) string { return at + "[" + strconv.Itoa(i) + "]" }
