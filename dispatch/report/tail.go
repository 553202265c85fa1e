// Package report tells what has become of deliveries. The [Recorder] writes outcomes to the history, the
// statistics and the live tail. The operator gets rate-limited lines from a [Log].
package report

import (
	"time"

	"example.com/belfry/dispatch/event"
)

// TailEntry begins an entry of the live tail about an event.
func TailEntry(kind event.TailKind, node string, e *event.Event) event.TailEntry {
	return event.TailEntry{
		Kind: kind, At: time.Now().UTC(), NodeID: node, EventID: e.ID, Channel: e.Channel, Name: e.Name,
		Resource: e.Resource, ApplicationID: e.ApplicationID, EntityID: e.EntityID, User: e.User, OrderingKey: e.OrderingKey,
	}
}
