package web

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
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

// OfferedChannels are the channels that are neither hidden nor archived, and those named in keep.
func OfferedChannels(cat *model.Catalogue, keep ...string) []model.Channel {
	return slices.DeleteFunc(slices.Clone(cat.Channels()), func(c model.Channel) bool {
		return (c.Declared.Hidden || c.Declared.Archived) && !slices.Contains(keep, c.Name)
	})
}

// OfferedEvents are the events of c that are not archived, and those named in keep.
func OfferedEvents(c model.Channel, keep ...string) []string {
	return slices.DeleteFunc(slices.Clone(c.Events), func(e string) bool { return c.Archived(e) && !slices.Contains(keep, e) })
}

// EventNames are the events of a channel in alphabetical order, archived ones too. When there is no
// such channel, they are those of all that are not hidden.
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

// ChannelFilter has the options of a field that filters by channel, behind a choice of none. Archived
// channels have events to find. A page whose catalogue cannot be read keeps only what is chosen.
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

// EventFilter has the suggestions of a field that filters by event.
func (p *Page) EventFilter(channel string) []string {
	cat, err := p.v.Catalogue()
	if err != nil {
		return nil
	}
	return EventNames(cat, channel)
}

// FirstEvent is an event of c that one of the names or patterns covers, or any event if there are
// none. It prefers one that is not archived, and is empty if there is none at all.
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

// EventTitle is a built-in event in words. The platform's names stay as they are.
func EventTitle(channel, event string) string {
	if BuiltIn(channel, event) {
		return format.Human(event)
	}
	return event
}

func BuiltIn(channel, event string) bool {
	c, _ := model.ChannelByName(channel)
	return c.Has(event)
}

// SamplePayload is the example of a declared event, or the sample of a built-in one.
func SamplePayload(v *Visit, channel, event string) (json.RawMessage, error) {
	if BuiltIn(channel, event) && !model.AddedAtLevelFour(channel, event) {
		return BuiltInSample(v, channel, event), nil
	}
	if channel != "" && event != "" {
		c, err := v.API.Catalogue().Channel(v.Ctx(), channel, client.Read{Stale: true}, event)
		if code := model.CodeOf(err); err != nil && code != model.CodeNotFound && code != model.CodeInvalid {
			return nil, err
		}
		if len(c.Events) == 1 && c.Events[0].BuiltIn {
			return BuiltInSample(v, channel, event), nil
		}
		if len(c.Events) == 1 && len(c.Events[0].Example) > 0 {
			return c.Events[0].Example, nil
		}
	}
	return json.RawMessage("{}"), nil
}

// example is an event for the commands that a page suggests.
type example struct{ Channel, Event, Payload string }

// Example is one of the platform's own events if there is any, and else a built-in one that is not hidden.
func (p *Page) Example() example {
	sms := example{"SMS", "DELIVERY", `{"messageId":"m-1"}`}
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
	x := example{c.Name, FirstEvent(c), "{}"}
	if payload, err := SamplePayload(p.v, x.Channel, x.Event); err == nil && len(payload) <= exampleMost {
		x.Payload = string(payload)
	}
	return x
}

// exampleMost is the length of a payload in a suggested command.
const exampleMost = 400

// Published is the event as one word of a shell.
func (x example) Published() string {
	return format.ShellQuote(`{"channel":"` + x.Channel + `","event":"` + x.Event + `","payload":` + x.Payload + `}`)
}

// channelTitles are the names of channels that are not made of words.
var channelTitles = map[string]string{
	"AGENT_OS": "Agent OS", "APPLE_MESSAGES_FOR_BUSINESS": "Apple Messages for Business", "BELFRY": "Webhook notices", "KAKAO_ALIM": "Kakao Alim", "KAKAO_BRAND_MESSAGE": "Kakao Brand Message",
	"KAKAO_CHINGU": "Kakao Chingu", "LINE": "LINE", "MMS": "MMS", "RCS": "RCS", "SMS": "SMS", "VKONTAKTE": "Vkontakte", "VOICE_VIDEO": "Voice and Video", "WHATSAPP": "WhatsApp",
}

// ChannelTitle is a channel as people call it.
func ChannelTitle(name string) string {
	if s, ok := channelTitles[name]; ok {
		return s
	}
	if name != strings.ToUpper(name) { // the platform has chosen its spelling
		return name
	}
	return format.Human(name)
}

// ChannelOf finds a channel. One that this node does not know yet is an own channel without events.
func ChannelOf(cat *model.Catalogue, name string) model.Channel {
	if c, ok := cat.Channel(name); ok || name == "" {
		return c
	}
	return model.Channel{Name: name, Own: true}
}
