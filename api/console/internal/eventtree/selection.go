// Package eventtree arranges the event types of a catalogue for display: as a tree of checkboxes,
// grouped by channel and by the segments of their names, and as a searchable list.
package eventtree

import (
	"maps"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// All selects every event of a channel.
const All = "*"

// Selection has the selected names and patterns of each channel. A channel without
// any is not in it, so nothing here can be taken for "all events".
type Selection map[string][]string

// Value is that of the checkbox of a name or pattern.
func Value(channel, entry string) string { return channel + " " + entry }

// Parse reads the values of the checkboxes of a tree of these channels. A value may
// have several, one in a line, because a form takes only so many.
func Parse(values []string, channels []model.Channel) Selection {
	s := Selection{}
	for line := range strings.Lines(strings.Join(values, "\n")) {
		switch channel, entry, _ := strings.Cut(strings.TrimSpace(line), " "); {
		case entry != "":
			s[channel] = append(s[channel], entry)
		case channel == All:
			for _, c := range channels {
				if !c.Reserved {
					s[c.Name] = append(s[c.Name], All)
				}
			}
		}
	}
	for channel, entries := range s {
		s[channel] = Shortest(entries)
	}
	return s
}

// Values are those of the checkboxes that make s, in alphabetical order.
func (s Selection) Values() (out []string) {
	for _, channel := range slices.Sorted(maps.Keys(s)) {
		for _, entry := range s[channel] {
			out = append(out, Value(channel, entry))
		}
	}
	return out
}

// Shortest sorts entries, and omits those that are there twice or that a pattern covers.
func Shortest(entries []string) []string {
	set := setOf(entries)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(set)), set.coversBesides)
}

// Covers returns a function that reports whether entries select an event.
func Covers(entries []string) func(event string) bool {
	set := setOf(entries)
	return func(event string) bool { return set[event] || set.coversBesides(event) }
}

type entrySet map[string]bool

func setOf(entries []string) entrySet {
	set := make(entrySet, len(entries))
	for _, e := range entries {
		set[e] = true
	}
	return set
}

// coversBesides reports whether a pattern other than entry itself covers entry.
func (set entrySet) coversBesides(entry string) bool {
	prefix, _ := model.EventPrefix(entry)
	for n := range len(prefix) + 1 {
		if pattern := prefix[:n] + All; set[pattern] && pattern != entry {
			return true
		}
	}
	return false
}
