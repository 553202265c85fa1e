package report

import (
	"strconv"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Notice is something that an account may want to know. It becomes an event of
// channel event.ChannelOperator.
type Notice struct {
	Account string
	Name    string // one of the event.Notice constants
	// ID is the same for the same fact, whoever tells it and how often.
	ID string
	// ProfileID is the resource of the event; empty for a URL of a submit.
	ProfileID string
	Fields    map[string]any // the payload
}

// Dead is the notice that a delivery was given up.
func Dead(o *outbox.Delivery, attempts int, f event.Failure) Notice {
	fields := map[string]any{
		"deliveryId": o.ID, "eventId": o.Event.ID, "channel": o.Event.Channel, "event": o.Event.Name,
		"subscriptionIds": o.Target.SubscriptionIDs, "attempts": attempts, "outcome": f.Outcome,
		"statusCode": f.StatusCode, "error": f.Error, "acceptedAt": o.AcceptedAt,
	}
	return Notice{
		Account: o.Event.Account, Name: event.NoticeDead, ProfileID: o.Target.ProfileID,
		ID: "dead-" + o.ID + "-" + strconv.Itoa(attempts), Fields: WithDestination(fields, o),
	}
}

// WithDestination adds to the payload of a notice where the delivery goes.
func WithDestination(fields map[string]any, o *outbox.Delivery) map[string]any {
	if o.Target.ProfileID != "" {
		fields["profileId"] = o.Target.ProfileID
	} else {
		fields["url"] = model.MaskURL(o.Target.URL)
	}
	return fields
}
