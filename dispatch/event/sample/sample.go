// Package sample provides example events with fictional values, in the formats of Infobip's API.
// [Events] returns those that are stored as files. [Of] returns the payload of a test event of
// any type; for a type that the platform has declared, that is the type's own example.
package sample

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"example.com/belfry/fsm/model"
)

//go:embed files/*.json
var files embed.FS

// Event is one hand-written event, as it is posted.
type Event struct {
	Name    string // of the file, without .json
	Channel string
	Event   string
	// Body is the whole event and Payload its payload, without white space
	// between tokens.
	Body    json.RawMessage
	Payload json.RawMessage
}

// Events returns the hand-written events in alphabetical order of their names.
func Events() ([]Event, error) {
	entries, err := files.ReadDir("files")
	if err != nil {
		return nil, err
	}
	out := make([]Event, 0, len(entries))
	for _, entry := range entries {
		b, err := files.ReadFile("files/" + entry.Name())
		if err != nil {
			return nil, err
		}
		e, err := parse(b)
		if err != nil {
			return nil, fmt.Errorf("sample %s: %w", entry.Name(), err)
		}
		e.Name = strings.TrimSuffix(entry.Name(), ".json")
		out = append(out, e)
	}
	return out, nil
}

func parse(b []byte) (Event, error) {
	var in struct {
		Channel, Event string
		Payload        json.RawMessage
	}
	if err := json.Unmarshal(b, &in); err != nil {
		return Event{}, err
	}
	e := Event{Channel: in.Channel, Event: in.Event}
	for _, part := range []struct {
		dst *json.RawMessage
		src []byte
	}{{&e.Body, b}, {&e.Payload, in.Payload}} {
		var c bytes.Buffer
		if err := json.Compact(&c, part.src); err != nil {
			return Event{}, err
		}
		*part.dst = c.Bytes()
	}
	return e, nil
}

// IDPrefix begins the messageId of every Payload, so that nobody takes a test
// for the real thing.
const IDPrefix = "belfry-test-"

// Of is the payload of a test event: for a declared type its example as it is, or {} if it has
// none, and else Payload.
func Of(c *model.Catalogue, channel, name string) json.RawMessage {
	ch, _ := c.Channel(channel)
	t, declared := ch.Type(name)
	if !declared {
		return Payload(channel, name)
	}
	var b bytes.Buffer
	if json.Compact(&b, t.Example) != nil || b.String() == "null" {
		return json.RawMessage("{}")
	}
	return b.Bytes()
}

// Payload is a payload of the event that says of itself that it is a test: the
// hand-written one with another id, or one made by its family. It is the same
// for the same event each time. An event of no catalogue gets one too.
func Payload(channel, name string) json.RawMessage {
	return worded(channel, name, channel+"-"+name, wording{
		"belfry-test", "belfry_test", "Belfry", "A test of belfry", `,"at":"2026-01-05T10:00:00Z","outcome":"gone","statusCode":410,"error":""`,
	})
}

// Example is like [Payload], but its values do not name the product. It documents an event type for a
// platform's customers.
func Example(channel, name string) json.RawMessage {
	return worded(channel, name, name, wording{"test", "test", "Example", "A test", ""})
}

// wording has the fictional values by which a payload says that it is a test.
type wording struct {
	id, name, sender, text string
	gone                   string // members that released test events of profile.disabled have, and real ones lack
}

// worded returns the payload of an event type with the values of w. Its id is derived from subject.
func worded(channel, name, subject string, w wording) json.RawMessage {
	id := w.id + "-" + strings.Map(func(r rune) rune {
		switch {
		case 'A' <= r && r <= 'Z':
			return r + 'a' - 'A'
		case 'a' <= r && r <= 'z', '0' <= r && r <= '9':
			return r
		}
		return '-'
	}, subject)
	all, err := Events()
	if err != nil {
		all = nil // the tests keep the files good; without them a made one will do
	}
	for _, e := range all {
		if e.Channel == channel && e.Event == name {
			return mark(e.Payload, id)
		}
	}
	return made(channel, name, id, w)
}

// idMembers are where payloads carry the id of what they tell about.
var idMembers = []*regexp.Regexp{
	regexp.MustCompile(`"messageId":"[^"\\]*"`),
	regexp.MustCompile(`"callId":"[^"\\]*"`),
	regexp.MustCompile(`"token":"[^"\\]*"`),
}

// mark puts id in place of the ids of a compact payload, or before its members
// if it has none.
func mark(payload json.RawMessage, id string) json.RawMessage {
	for _, re := range idMembers {
		if at := re.FindIndex(payload); at != nil {
			name, _, _ := strings.Cut(string(payload[at[0]:at[1]]), ":")
			return re.ReplaceAllLiteral(payload, []byte(name+`:"`+id+`"`))
		}
	}
	return append([]byte(`{"messageId":"`+id+`",`), payload[1:]...)
}
