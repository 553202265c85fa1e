package query

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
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

// newService is serviceOf for a node whose outbox and history are empty, unless o has them.
func newService(tb testing.TB, o Options) *Service {
	tb.Helper()
	if o.Outbox == nil {
		o.Outbox = outbox.NewSet(dispatchtest.OpenOutbox(tb), nil)
	}
	if o.Attempts == nil {
		o.Attempts = emptyLog{}
	}
	return serviceOf(o)
}

// noUnmatched is a log of unmatched events without records.
type noUnmatched struct{ emptyLog }

func (noUnmatched) Lookup(string, string) (event.Record, bool, error) {
	return event.Record{}, false, nil
}

// fill sets an option that the test has left out.
func fill[T any](option *T, value T) {
	if reflect.ValueOf(option).Elem().IsZero() {
		*option = value
	}
}

// serviceOf is New for a node that is up to date and has no copies of other nodes' history, and whose accounts
// exist, as far as o does not say otherwise.
func serviceOf(given Options) *Service {
	s := New(given)
	o := &s.o
	fill(&o.Whole, func(away []string) bool { return len(away) == 0 })
	fill(&o.Down, func() []string { return nil })
	fill(&o.Recall, func(context.Context, []string) time.Time { return time.Time{} })
	fill(&o.Recovered, func(context.Context) error { return nil })
	fill(&o.Serves, func(context.Context) error { return nil })
	fill(&o.CatchUp, func(context.Context, int) error { return nil })
	fill[Unmatched](&o.Unmatched, noUnmatched{})
	fill[PlainHTTP](&o.PlainHTTP, plainList(0))
	fill(&o.IdempotencyWindow, 24*time.Hour)
	fill(&o.Index, index.New())
	fill(&o.Stats, stats.New(stats.Options{}))
	fill(&o.HadNamesake, func(string) bool { return true })
	fill(&o.HasErasures, func(string) bool { return true })
	fill(&o.LookupHistory, s.lookup)
	fill(&o.Account, func(id string) (model.Account, error) { return model.Account{ID: id}, nil })
	fill(&o.Profile, func(account, id string) (model.Profile, error) {
		if o.Config == nil {
			return model.Profile{}, nil
		}
		return o.Config.Profile(model.AccountOf(account), id)
	})
	return s
}
