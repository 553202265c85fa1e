package setup

import (
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// offer sets the channels and event types to choose from. If there is only one channel, it is preselected.
func (s *subscriptionForm) offer(cat *model.Catalogue) {
	channels := eventtree.Ordered(web.OfferedChannels(cat, s.Channel))
	for _, c := range channels {
		s.Channels = append(s.Channels, web.Option{Value: c.Name, Label: web.ChannelTitle(c.Name)})
	}
	if channels = slices.DeleteFunc(channels, func(c model.Channel) bool { return c.Reserved }); s.Channel == "" && len(channels) == 1 {
		s.Channel = channels[0].Name
		s.Form.Set("channel", s.Channel)
	}
	if _, s.Known = cat.Channel(s.Channel); !s.Known && !s.Edit {
		return
	}
	c, checked := web.ChannelOf(cat, s.Channel), checkedEvents(s.Form)
	s.Known, s.FormatAware, s.Own = true, c.FormatAware || s.Form.Text("formats") != "", c.Own
	if c.Own {
		o := eventtree.Options{Channels: []model.Channel{c}, Selected: eventtree.Selection{c.Name: checked}, Title: web.ChannelTitle, Bare: true}
		if s.Form.Text("step") == stepSearch {
			o.Query = s.Form.Text("find")
		}
		s.Tree = eventtree.Build(o)
		return
	}
	for _, e := range slices.Compact(slices.Sorted(slices.Values(append(web.OfferedEvents(c), checked...)))) {
		o := web.Option{Value: e, Label: e}
		if c.Archived(e) {
			o.Label += " (archived)"
		}
		s.Events = append(s.Events, o)
	}
}

// checkedEvents returns the checked event type names and patterns. The tree's script omits names
// that a pattern covers, which does not count as a change, and sends a very long selection as the
// lines of one value.
func checkedEvents(f *web.Form) []string {
	checked := strings.Fields(strings.Join(f.Values("events"), " "))
	if f.Opened != nil && slices.Equal(eventtree.Shortest(checked), eventtree.Shortest(f.Opened.Fields["events"])) {
		return f.Opened.Fields["events"]
	}
	return checked
}

// eventsOf returns the chosen names, patterns and formats. A name that c lacks is an error, unless
// the subscription already has it: the API may ignore the name, and an empty list means all events.
func eventsOf(f *web.Form, c model.Channel) []client.EventName {
	var had map[string]bool
	if f.Opened != nil {
		had = web.SetOf(f.Opened.Fields["events"])
	}
	events := []client.EventName{}
	for _, e := range checkedEvents(f) {
		_, pattern := model.EventPrefix(e)
		if known := c.Name == "" || c.Has(e) || had[e] || pattern && c.Own; !known && len(f.Errors("events")) == 0 {
			f.AddError("events", model.Shorten(e, format.MaxQuoted)+" is not an event in this channel. Uncheck it.")
		}
		events = append(events, client.EventName{Event: e})
	}
	for _, e := range patternsOf(f, c) {
		events = append(events, client.EventName{Event: e.Value})
	}
	for _, e := range formatsOf(f, c) {
		events = append(events, client.EventName{Event: e.Name, Format: e.Value})
	}
	if c.Own && len(events) == 0 && len(f.Errors("patterns")) == 0 {
		f.AddError("events", "Select at least one event type, or select the channel for all of them.")
	}
	return events
}

// patternsOf returns the patterns entered in the form.
func patternsOf(f *web.Form, c model.Channel) []web.Entry {
	return f.Entries("patterns", func(line string) (web.Entry, string) {
		if c.Name != "" && !c.Own {
			return web.Entry{}, "Built-in channels do not support patterns. Select events by name."
		}
		if model.CheckEventPattern(line) != "" {
			return web.Entry{}, "Enter one pattern per line. A pattern ends in *, such as invoice.*"
		}
		return web.Entry{Value: line}, ""
	})
}

// formatsOf returns the event types that were entered with a format. A type that the channel lacks
// is an error, because the API would silently omit it.
func formatsOf(f *web.Form, c model.Channel) []web.Entry {
	return f.Entries("formats", func(line string) (web.Entry, string) {
		words := strings.Fields(line)
		if len(words) != 2 {
			return web.Entry{}, "Enter one event and format per line, such as INBOUND_MESSAGE MO_JSON_2."
		}
		if c.Name != "" && !c.Has(words[0]) {
			return web.Entry{}, model.Shorten(words[0], format.MaxQuoted) + " is not an event in this channel. Use one of the events listed above."
		}
		return web.Entry{Name: words[0], Value: words[1]}, ""
	})
}
