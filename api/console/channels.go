package console

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// pageCatalogue is the catalogue as one request has read it.
type pageCatalogue struct {
	once sync.Once
	read *model.Catalogue
	err  error
}

// catalogue returns the cluster's channels, without examples and schemas. It asks
// this node alone, once in a request. An API without a catalogue has the built-in channels.
func (v *visit) catalogue() (*model.Catalogue, error) {
	c := &v.pageCatalogue
	c.once.Do(func() { c.read, c.err = v.api.Catalogue().Load(v.ctx(), client.Read{Stale: true}) })
	return c.read, c.err
}

// offeredChannels are the channels that are neither hidden nor archived, and those named in keep.
func offeredChannels(cat *model.Catalogue, keep ...string) []model.Channel {
	return slices.DeleteFunc(slices.Clone(cat.Channels()), func(c model.Channel) bool {
		return (c.Declared.Hidden || c.Declared.Archived) && !slices.Contains(keep, c.Name)
	})
}

// offeredEvents are the events of c that are not archived, and those named in keep.
func offeredEvents(c model.Channel, keep ...string) []string {
	return slices.DeleteFunc(slices.Clone(c.Events), func(e string) bool { return c.Archived(e) && !slices.Contains(keep, e) })
}

// eventNames are the events of a channel in alphabetical order, archived ones too. When there is no
// such channel, they are those of all that are not hidden.
func eventNames(cat *model.Catalogue, channel string) []string {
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
func (p *page) ChannelFilter(none string) []option {
	out := []option{{"", none}}
	cat, err := p.v.catalogue()
	if err != nil {
		return out
	}
	for _, c := range cat.Channels() {
		switch {
		case c.Declared.Hidden:
		case c.Reserved && p.Portal != nil:
			out = append(out, option{c.Name, channelTitle(c.Name)})
		default:
			out = append(out, option{c.Name, c.Name})
		}
	}
	return out
}

// EventFilter has the suggestions of a field that filters by event.
func (p *page) EventFilter(channel string) []string {
	cat, err := p.v.catalogue()
	if err != nil {
		return nil
	}
	return eventNames(cat, channel)
}

// firstEvent is an event of c that one of the names or patterns covers, or any event if there are
// none. It prefers one that is not archived, and is empty if there is none at all.
func firstEvent(c model.Channel, taken ...string) (found string) {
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

// eventTitle is a built-in event in words. The platform's names stay as they are.
func eventTitle(channel, event string) string {
	if builtIn(channel, event) {
		return human(event)
	}
	return event
}

func builtIn(channel, event string) bool {
	c, _ := model.ChannelByName(channel)
	return c.Has(event)
}

// samplePayload is the example of a declared event, or the sample of a built-in one.
func (v *visit) samplePayload(channel, event string) (json.RawMessage, error) {
	if builtIn(channel, event) && !model.AddedAtLevelFour(channel, event) {
		return v.builtInSample(channel, event), nil
	}
	if channel != "" && event != "" {
		c, err := v.api.Catalogue().Channel(v.ctx(), channel, client.Read{Stale: true}, event)
		if code := model.CodeOf(err); err != nil && code != model.CodeNotFound && code != model.CodeInvalid {
			return nil, err
		}
		if len(c.Events) == 1 && c.Events[0].BuiltIn {
			return v.builtInSample(channel, event), nil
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
func (p *page) Example() example {
	sms := example{"SMS", "DELIVERY", `{"messageId":"m-1"}`}
	if p.Portal != nil { // it shows no commands
		return sms
	}
	cat, _ := p.v.catalogue() // without it, the built-in example will do
	channels := slices.DeleteFunc(offeredChannels(cat), func(c model.Channel) bool { return c.Reserved || len(offeredEvents(c)) == 0 })
	i := slices.IndexFunc(channels, func(c model.Channel) bool { return c.Own })
	if len(channels) == 0 || i < 0 && slices.ContainsFunc(channels, func(c model.Channel) bool { return c.Name == sms.Channel }) {
		return sms
	}
	c := channels[max(i, 0)]
	x := example{c.Name, firstEvent(c), "{}"}
	if payload, err := p.v.samplePayload(x.Channel, x.Event); err == nil && len(payload) <= exampleMost {
		x.Payload = string(payload)
	}
	return x
}

// exampleMost is the length of a payload in a suggested command.
const exampleMost = 400

// Published is the event as one word of a shell.
func (x example) Published() string {
	return quoted(`{"channel":"` + x.Channel + `","event":"` + x.Event + `","payload":` + x.Payload + `}`)
}
