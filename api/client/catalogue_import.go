package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"example.com/belfry/fsm/model"
)

// partSize is how many bytes of event types one request carries, unless a single one has more.
const partSize = 1 << 20

// ImportEvents adds or replaces a channel's event types with those from another source, such as an
// OpenAPI document. It keeps their stored flags as [Reimported] does, and saves them with
// [Catalogue.UpdateInParts].
func (c Catalogue) ImportEvents(ctx context.Context, channel string, events []EventType) error {
	all, err := c.Load(ctx, Read{})
	if err != nil {
		return err
	}
	stored, _ := all.Channel(channel)
	var u ChannelUpdate
	for _, t := range events {
		u.Events = append(u.Events, Reimported(t, stored))
	}
	return c.UpdateInParts(ctx, channel, u)
}

// Reimported returns t with the flags Archived, Batched and Validate turned on if the event type of
// the same name in stored has them, so that a repeated import does not reset them. Validate is
// carried over only if t has a schema.
func Reimported(t EventType, stored model.Channel) EventType {
	old, _ := stored.Type(t.Name)
	t.Archived, t.Batched, t.Validate = t.Archived || old.Archived, t.Batched || old.Batched, t.Validate || old.Validate && t.Schema != nil
	return t
}

// UpdateInParts is like [Catalogue.UpdateChannel], but splits u.Events over requests of about 1 MiB
// each. If one fails, the earlier ones stay in effect and the call can be repeated. Field paths in
// the error name the event type instead of its index, as in /events/invoice.paid/schema.
func (c Catalogue) UpdateInParts(ctx context.Context, channel string, u ChannelUpdate) error {
	events := u.Events
	for done := 0; ; u = (ChannelUpdate{}) {
		n := 0
		for size := 0; done+n < len(events); n++ {
			b, err := json.Marshal(events[done+n])
			if err != nil {
				return fmt.Errorf("client: event type %s: %w", events[done+n].Name, err)
			}
			if size += len(b); size > partSize && n > 0 {
				break
			}
		}
		u.Events = events[done : done+n]
		if _, err := c.UpdateChannel(ctx, channel, u); err != nil {
			err = withEventNames(err, u.Events)
			if done > 0 {
				err = fmt.Errorf("only %d of %d event types were saved: %w", done, len(events), err)
			}
			return err
		}
		if done += n; done == len(events) {
			return nil
		}
	}
}

var eventIndex = regexp.MustCompile(`^/events/(\d+)`)

func withEventNames(err error, part []EventType) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return err
	}
	for i, f := range e.Fields {
		if m := eventIndex.FindStringSubmatch(f.Field); m != nil {
			if n, bad := strconv.Atoi(m[1]); bad == nil && n < len(part) {
				e.Fields[i].Field = "/events/" + part[n].Name + f.Field[len(m[0]):]
			}
		}
	}
	return err
}
