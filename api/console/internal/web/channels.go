package web

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event/sample"
	"example.com/belfry/fsm/model"
)

// pageCatalogue is the catalogue as one request has read it.
type pageCatalogue struct {
	once sync.Once
	read *model.Catalogue
	err  error
}

// Catalogue returns the cluster's channels, without examples and schemas. It asks
// this node alone, once in a request. An API without a catalogue has the built-in channels.
func (v *Visit) Catalogue() (*model.Catalogue, error) {
	c := &v.pageCatalogue
	c.once.Do(func() { c.read, c.err = v.API.Catalogue().Load(v.Ctx(), client.Read{Stale: true}) })
	return c.read, c.err
}

// OfferedChannels returns the channels that are neither hidden nor archived, and those named in keep.
func OfferedChannels(cat *model.Catalogue, keep ...string) []model.Channel {
	return slices.DeleteFunc(slices.Clone(cat.Channels()), func(c model.Channel) bool {
		return (c.Declared.Hidden || c.Declared.Archived) && !slices.Contains(keep, c.Name)
	})
}

// OfferedEvents returns the event types of c that are not archived, and those named in keep.
func OfferedEvents(c model.Channel, keep ...string) []string {
	return slices.DeleteFunc(slices.Clone(c.Events), func(e string) bool { return c.Archived(e) && !slices.Contains(keep, e) })
}

// EventNames returns the event types of a channel in alphabetical order, including archived ones. If
// there is no such channel, it returns those of all channels that are not hidden.
func EventNames(cat *model.Catalogue, channel string) []string {
	if c, ok := cat.Channel(channel); ok {
		return c.Events
	}
	var all []string
	for _, c := range cat.Channels() {
		if !c.Declared.Hidden {
			all = append(all, c.Events...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// ChannelFilter returns the options of a channel filter, beginning with an empty one that is labelled
// none. Archived channels are included, because they still have events to find. If the catalogue
// cannot be read, the field keeps only its current choice.
func (p *Page) ChannelFilter(none string) []Option {
	out := []Option{{"", none}}
	cat, err := p.v.Catalogue()
	if err != nil {
		return out
	}
	for _, c := range cat.Channels() {
		switch {
		case c.Declared.Hidden:
		case c.Reserved && p.Portal != nil:
			out = append(out, Option{c.Name, ChannelTitle(c.Name)})
		default:
			out = append(out, Option{c.Name, c.Name})
		}
	}
	return out
}

// EventFilter returns the suggestions of a field that filters by event type.
func (p *Page) EventFilter(channel string) []string {
	cat, err := p.v.Catalogue()
	if err != nil {
		return nil
	}
	return EventNames(cat, channel)
}

// FirstEvent returns an event type of c that matches one of the names or patterns in taken, or any
// type if taken is empty. It prefers one that is not archived, and returns "" if none matches.
func FirstEvent(c model.Channel, taken ...string) (found string) {
	if len(taken) == 0 {
		taken = []string{"*"}
	}
	for _, name := range taken {
		prefix, pattern := model.EventPrefix(name)
		from, _ := slices.BinarySearch(c.Events, prefix)
		for _, e := range c.Events[from:] {
			if e != name && (!pattern || !strings.HasPrefix(e, prefix)) {
				break
			}
			if !c.Archived(e) {
				return e
			}
			found = cmp.Or(found, e)
		}
	}
	return found
}

// EventTitle returns the name of a built-in event type in plain words. The platform's own names are
// returned unchanged.
func EventTitle(channel, event string) string {
	if BuiltIn(channel, event) {
		return format.Human(event)
	}
	return event
}

// BuiltIn reports whether event is a built-in event type of the channel.
func BuiltIn(channel, event string) bool {
	c, _ := model.ChannelByName(channel)
	return c.Has(event)
}

// SamplePayload returns the example of a declared event type or the sample of a built-in one. It
// returns {} if there is neither.
func SamplePayload(v *Visit, channel, event string) (json.RawMessage, error) {
	if BuiltIn(channel, event) && !model.AddedAtLevelFour(channel, event) {
		return sample.Example(channel, event), nil
	}
	if channel != "" && event != "" {
		c, err := v.API.Catalogue().Channel(v.Ctx(), channel, client.Read{Stale: true}, event)
		if code := model.CodeOf(err); err != nil && code != model.CodeNotFound && code != model.CodeInvalid {
			return nil, err
		}
		if len(c.Events) == 1 && c.Events[0].BuiltIn {
			return sample.Example(channel, event), nil
		}
		if len(c.Events) == 1 && len(c.Events[0].Example) > 0 {
			return c.Events[0].Example, nil
		}
	}
	return json.RawMessage("{}"), nil
}

// ExampleEvent is an event for the commands that a page suggests.
type ExampleEvent struct{ Channel, Event, Payload string }

// Example returns an event for suggested commands: of one of the platform's own types if there is any,
// and otherwise of a built-in type that is not hidden.
func (p *Page) Example() ExampleEvent {
	sms := ExampleEvent{"SMS", "DELIVERY", `{"messageId":"m-1"}`}
	if p.Portal != nil { // it shows no commands
		return sms
	}
	cat, _ := p.v.Catalogue() // without it, the built-in example will do
	channels := slices.DeleteFunc(OfferedChannels(cat), func(c model.Channel) bool { return c.Reserved || len(OfferedEvents(c)) == 0 })
	i := slices.IndexFunc(channels, func(c model.Channel) bool { return c.Own })
	if len(channels) == 0 || i < 0 && slices.ContainsFunc(channels, func(c model.Channel) bool { return c.Name == sms.Channel }) {
		return sms
	}
	c := channels[max(i, 0)]
	x := ExampleEvent{c.Name, FirstEvent(c), "{}"}
	if payload, err := SamplePayload(p.v, x.Channel, x.Event); err == nil && len(payload) <= exampleMost {
		x.Payload = string(payload)
	}
	return x
}

// exampleMost is the maximum length of a payload in a suggested command, in bytes.
const exampleMost = 400

// Published returns the event's JSON, quoted as one shell word.
func (x ExampleEvent) Published() string {
	return format.ShellQuote(`{"channel":"` + x.Channel + `","event":"` + x.Event + `","payload":` + x.Payload + `}`)
}

// channelTitles has the titles that cannot be derived from a channel's name.
var channelTitles = map[string]string{
	"AGENT_OS": "Agent OS", "APPLE_MESSAGES_FOR_BUSINESS": "Apple Messages for Business", "BELFRY": "Webhook notices", "KAKAO_ALIM": "Kakao Alim", "KAKAO_BRAND_MESSAGE": "Kakao Brand Message",
	"KAKAO_CHINGU": "Kakao Chingu", "LINE": "LINE", "MMS": "MMS", "RCS": "RCS", "SMS": "SMS", "VKONTAKTE": "Vkontakte", "VOICE_VIDEO": "Voice and Video", "WHATSAPP": "WhatsApp",
}

// ChannelTitle returns the display name of a channel.
func ChannelTitle(name string) string {
	if s, ok := channelTitles[name]; ok {
		return s
	}
	if name != strings.ToUpper(name) { // the platform has chosen its spelling
		return name
	}
	return format.Human(name)
}

// ChannelName returns name unchanged, except that the reserved channel gets its title.
//
// INV console-portal-unbranded: the portal names neither belfry nor Infobip.
func ChannelName(name string) string {
	if name == model.ChannelNotices {
		return ChannelTitle(name)
	}
	return name
}

// ChannelOf returns the named channel. One that this node does not know yet is returned as a channel
// of the platform's own, without event types.
func ChannelOf(cat *model.Catalogue, name string) model.Channel {
	if c, ok := cat.Channel(name); ok || name == "" {
		return c
	}
	return model.Channel{Name: name, Own: true}
}
