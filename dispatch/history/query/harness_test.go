package query

import (
	"context"
	"errors"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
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

// newService is New for a node whose outbox and history are empty, unless o has them.
func newService(tb testing.TB, o Options) *Service {
	tb.Helper()
	if o.Outbox == nil {
		o.Outbox = outbox.NewSet(dispatchtest.OpenOutbox(tb), nil)
	}
	if o.Attempts == nil {
		o.Attempts = &nodeLog{}
	}
	return New(o)
}
