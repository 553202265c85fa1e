package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"example.com/belfry/fsm/model"
)

// partSize is how many bytes of event types one request carries, unless a single one has more.
const partSize = 1 << 20

// ImportEvents is PutEvents for types from another source, such as an OpenAPI document: those
// that exist stay archived, batched and validated as they are.
func (c Catalogue) ImportEvents(ctx context.Context, channel string, events []EventType) error {
	all, err := c.Load(ctx, Read{})
	if err != nil {
		return err
	}
	stored, _ := all.Channel(channel)
	events = slices.Clone(events)
	for i := range events {
		t := &events[i]
		old, _ := stored.Type(t.Name)
		t.Archived, t.Batched, t.Validate = t.Archived || old.Archived, t.Batched || old.Batched, t.Validate || old.Validate && t.Schema != nil
	}
	return c.PutEvents(ctx, channel, events)
}

// PutEvents adds event types to a channel or replaces those with their names, in as many
// requests as they need, and creates the channel if it is missing. After an error the earlier
// requests stay in effect, and the call can be repeated. The fields of an error have the
// name of the type in the place of its index: /events/invoice.paid/schema.
func (c Catalogue) PutEvents(ctx context.Context, channel string, events []EventType) error {
	for done := 0; done < len(events); {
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
		part := events[done : done+n]
		if _, err := c.UpdateChannel(ctx, channel, ChannelUpdate{Events: part}); err != nil {
			if err = withEventNames(err, part); done > 0 {
				err = fmt.Errorf("only %d of %d event types were saved: %w", done, len(events), err)
			}
			return err
		}
		done += n
	}
	return nil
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
