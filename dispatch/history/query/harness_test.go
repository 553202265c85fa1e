package query

import (
	"context"
	"errors"
	"testing"
	"time"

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

// emptyLog is a history log without records. Fakes embed it for what they are not asked.
type emptyLog struct{}

func (emptyLog) Scan(string, *event.Filter, event.Ref, int) (event.Scan, error) {
	return event.Scan{Done: true}, nil
}

func (emptyLog) Find(context.Context, string, *event.Filter, event.Ref, int) (event.Hits, error) {
	return event.Hits{}, nil
}

func (emptyLog) LookupAt(string, string, time.Time) (event.Record, bool, error) {
	return event.Record{}, false, nil
}

func (emptyLog) Gaps(string) []event.Gap { return nil }

func (emptyLog) Body(event.RequestRef) (body []byte, kept bool, _ error) { return nil, false, nil }

// newService is New for a node whose outbox and history are empty, unless o has them.
func newService(tb testing.TB, o Options) *Service {
	tb.Helper()
	if o.Outbox == nil {
		o.Outbox = outbox.NewSet(dispatchtest.OpenOutbox(tb), nil)
	}
	if o.Attempts == nil {
		o.Attempts = emptyLog{}
	}
	return New(o)
}
