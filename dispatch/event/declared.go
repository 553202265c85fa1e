package event

import (
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/fsm/model"
)

// Declare records on the event what the catalogue says about its type.
//
// INV event-form-fixed-at-acceptance: it is stored with the event, so no later change of the
// catalogue alters the body behind a webhook-id.
func (e *Event) Declare(c *model.Catalogue) { e.declare(c) }

func (e *Event) declare(c *model.Catalogue) model.EventType {
	channel, _ := c.Channel(e.Channel)
	t, declared := channel.Type(e.Name)
	e.Declared, e.Batched = declared, t.Batched
	e.RevisedXML = !declared && c.Level() >= model.LevelFour && e.xmlChanged()
	return t
}

// Batches reports whether the payload is an element of a "results" array, and can share a
// request. Otherwise it is sent alone, as it is.
func (e *Event) Batches() bool {
	if e.Declared {
		return e.Batched
	}
	return model.Batches(e.Channel, e.Name)
}

// maxChannelsNamed limits the channels that an error lists.
const maxChannelsNamed = 5

const archived = "is an archived event type: post another type, or set archived to false in the catalogue"

// KnowledgeOf is what a catalogue knows of a channel and an event of it.
func KnowledgeOf(c *model.Catalogue, channel, name string) Knowledge {
	ch, ok := c.Channel(channel)
	switch {
	case !ok:
		return UnknownChannel
	case ch.Reserved:
		return ReservedChannel
	case !ch.Has(name):
		return UnknownEvent
	case ch.Archived(name):
		return ArchivedEvent
	}
	return KnownEvent
}

// owners names the own channels that an event without a channel can mean. An archived type
// counts only if there is no other, so that the error can say that it is archived.
func (d *decoder) owners(name string) []string {
	if live := d.o.Catalogue.OwnChannelsWith(name); len(live) == 1 {
		return live
	} else if len(live) > 1 {
		return d.shown(live)
	}
	for _, c := range d.o.Catalogue.Channels() {
		if c.Own && c.Has(name) {
			return []string{c.Name}
		}
	}
	return nil
}

// shown replaces the names of hidden channels, for an error that a customer may read.
func (d *decoder) shown(channels []string) []string {
	channels = slices.Clone(channels)
	for i, name := range channels {
		if c, _ := d.o.Catalogue.Channel(name); c.Declared.Hidden {
			channels[i] = "a hidden channel"
		}
	}
	return channels
}

func (d *decoder) hasOwnChannels() bool {
	return slices.ContainsFunc(d.o.Catalogue.Channels(), func(c model.Channel) bool { return c.Own })
}

// shadowsOwn reports whether the CloudEvents type CHANNEL.EVENT names both an event that feature level
// four built in and an event of an own channel. The own channel's event wins, so that the type keeps its
// meaning.
func (d *decoder) shadowsOwn(channel, name string) bool {
	c, _ := d.o.Catalogue.Channel(channel)
	return model.AddedAtLevelFour(channel, name) && c.BuiltIn(name) && len(d.owners(channel+"."+name)) > 0
}

func several(channels []string) string {
	if len(channels) > maxChannelsNamed {
		return strings.Join(channels[:maxChannelsNamed], ", ") + " and " + strconv.Itoa(len(channels)-maxChannelsNamed) + " more"
	}
	return strings.Join(channels, ", ")
}

// findChannel fills in the channel of an event that came without one.
func (d *decoder) findChannel(e *Event, at string) *Error {
	switch owners := d.owners(e.Name); {
	case len(owners) == 1:
		e.Channel = owners[0]
		return nil
	case len(owners) > 1:
		return byCatalogue(at+"/channel", "is required, because several channels have this event: "+several(owners))
	case !d.hasOwnChannels():
		return byCatalogue(at+"/channel", absent)
	case e.Name == "":
		return &Error{Pointer: at + "/event", Reason: absent}
	}
	return byCatalogue(at+"/channel", "is required, because no own channel has this event: check the event name, or set the channel")
}

// declare finishes an event of a known type. at points to its payload. refusal is set if the type
// is archived.
//
// INV event-repeat-passes: a 4xx says that nothing was accepted, so an accepted event that is
// posted again is not judged by what has become of its type.
func (d *decoder) declare(e *Event, at string, refusal *Error) *Error {
	if t := e.declare(d.o.Catalogue); refusal == nil && t.Validate && d.o.CheckPayload != nil {
		if err := d.o.CheckPayload(t.Schema, e.Payload); err != nil {
			refusal = &Error{Pointer: at + err.Pointer, Reason: err.Reason, ByCatalogue: true, BySchema: true}
		}
	}
	if refusal != nil && e.GivenID && d.o.Repeats != nil && d.o.Repeats(e) {
		return nil
	}
	return refusal
}

func byCatalogue(pointer, reason string) *Error {
	return &Error{Pointer: pointer, Reason: reason, ByCatalogue: true}
}
