package console

import (
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/fsm/model"
)

// INV console-events-stay: a form has a checkbox for every event of its subscription, whatever the
// catalogue says of it. A browser does not send what a page lacks, and no events would mean all.

// channelOf finds a channel. One that this node does not know yet is an own channel without events.
func channelOf(cat *model.Catalogue, name string) model.Channel {
	if c, ok := cat.Channel(name); ok || name == "" {
		return c
	}
	return model.Channel{Name: name, Own: true}
}

// offer sets the channels and events to choose from. A single channel is chosen already.
func (s *subscriptionForm) offer(cat *model.Catalogue) {
	channels := eventtree.Ordered(offeredChannels(cat, s.Channel))
	for _, c := range channels {
		s.Channels = append(s.Channels, option{c.Name, channelTitle(c.Name)})
	}
	if channels = slices.DeleteFunc(channels, func(c model.Channel) bool { return c.Reserved }); s.Channel == "" && len(channels) == 1 {
		s.Channel = channels[0].Name
		s.Form.set("channel", s.Channel)
	}
	if _, s.Known = cat.Channel(s.Channel); !s.Known && !s.Edit {
		return
	}
	c, checked := channelOf(cat, s.Channel), checkedEvents(s.Form)
	s.Known, s.FormatAware, s.Own = true, c.FormatAware || s.Form.Text("formats") != "", c.Own
	if c.Own {
		o := eventtree.Options{Channels: []model.Channel{c}, Selected: eventtree.Selection{c.Name: checked}, Title: channelTitle, Bare: true}
		if s.Form.Text("step") == stepSearch {
			o.Query = s.Form.Text("find")
		}
		s.Tree = eventtree.Build(o)
		return
	}
	for _, e := range slices.Compact(slices.Sorted(slices.Values(append(offeredEvents(c), checked...)))) {
		o := option{e, e}
		if c.Archived(e) {
			o.Label += " (archived)"
		}
		s.Events = append(s.Events, o)
	}
}

// checkedEvents are the names and patterns that are checked. The tree's script leaves out what a
// pattern covers, which is no change, and sends very many as the lines of one value.
func checkedEvents(f *form) []string {
	checked := strings.Fields(strings.Join(f.Values("events"), " "))
	if f.opened != nil && slices.Equal(eventtree.Shortest(checked), eventtree.Shortest(f.opened.values["events"])) {
		return f.opened.values["events"]
	}
	return checked
}

// eventsOf are the names, patterns and formats that were chosen. A name that c lacks is an error,
// unless the subscription has it: the API may ignore it, and none left means all.
func eventsOf(f *form, c model.Channel) []client.EventName {
	var had map[string]bool
	if f.opened != nil {
		had = setOf(f.opened.values["events"])
	}
	events := []client.EventName{}
	for _, e := range checkedEvents(f) {
		_, pattern := model.EventPrefix(e)
		if known := c.Name == "" || c.Has(e) || had[e] || pattern && c.Own; !known && len(f.Errors("events")) == 0 {
			f.bad("events", clip(e, nodeText)+" is not an event in this channel. Uncheck it.")
		}
		events = append(events, client.EventName{Event: e})
	}
	for _, e := range patternsOf(f, c) {
		events = append(events, client.EventName{Event: e.value})
	}
	for _, e := range formatsOf(f, c) {
		events = append(events, client.EventName{Event: e.name, Format: e.value})
	}
	if c.Own && len(events) == 0 && len(f.Errors("patterns")) == 0 {
		f.bad("events", "Select at least one event type, or select the channel for all of them.")
	}
	return events
}

// patternsOf are the patterns that were typed.
func patternsOf(f *form, c model.Channel) []entry {
	return f.entries("patterns", func(line string) (entry, string) {
		if c.Name != "" && !c.Own {
			return entry{}, "Built-in channels do not support patterns. Select events by name."
		}
		if model.CheckEventPattern(line) != "" {
			return entry{}, "Enter one pattern per line. A pattern ends in *, such as invoice.*"
		}
		return entry{value: line}, ""
	})
}

// formatsOf are the events with a format. The API would leave out one that the channel lacks.
func formatsOf(f *form, c model.Channel) []entry {
	return f.entries("formats", func(line string) (entry, string) {
		words := strings.Fields(line)
		if len(words) != 2 {
			return entry{}, "Enter one event and format per line, such as INBOUND_MESSAGE MO_JSON_2."
		}
		if c.Name != "" && !c.Has(words[0]) {
			return entry{}, clip(words[0], nodeText) + " is not an event in this channel. Use one of the events listed above."
		}
		return entry{name: words[0], value: words[1]}, ""
	})
}
