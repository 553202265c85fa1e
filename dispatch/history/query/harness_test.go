package query

import (
	"context"
	"errors"

	"example.com/belfry/dispatch/event"
)

// peers routes calls to the services of other nodes. One that is missing does
// not answer.
type peers map[string]*Service

func (p peers) Call(ctx context.Context, nodeID, method string, body []byte) ([]byte, error) {
	s := p[nodeID]
	if s == nil {
		return nil, errors.New("connection refused")
	}
	return s.Handlers()[method](ctx, "n1", body)
}

// dispatcher is that of one node: it knows event e1 of account a, if it has a
// record of it, and some webhooks.
type dispatcher struct {
	Deliveries
	record       event.Record
	destinations func(account string, profileIDs []string) ([]event.DestinationState, error)
}

func (d dispatcher) Lookup(account, eventID string) (event.Record, bool) {
	if account != "a" || eventID != "e1" || d.record.ID == "" {
		return event.Record{}, false
	}
	return d.record, true
}

func (d dispatcher) Destinations(_ context.Context, account string, profileIDs []string) ([]event.DestinationState, error) {
	return d.destinations(account, profileIDs)
}
