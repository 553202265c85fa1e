package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

// crowdMinutes is how many minutes of figures every profile of a crowd has.
const crowdMinutes = 5

// crowdedRecords are the dispatcher and the history of one node: it knows one
// event, and a state of every webhook.
type crowdedRecords struct {
	query.Deliveries
	known event.Record
}

func (r crowdedRecords) Lookup(account, id string) (event.Record, bool) {
	return r.known, account == r.known.Account && id == r.known.ID
}

func (crowdedRecords) Orphaned(*outbox.Delivery) string { return "" }

func (crowdedRecords) Destinations(_ context.Context, _ string, ids []string) ([]event.DestinationState, error) {
	out := make([]event.DestinationState, len(ids))
	for i, id := range ids {
		out[i] = event.DestinationState{ProfileID: id, NodeID: "n1", Breaker: event.BreakerClosed, Window: 2}
	}
	return out, nil
}

func (crowdedRecords) Scan(string, *event.Filter, event.Ref, int) (event.Scan, error) {
	return event.Scan{Done: true}, nil
}

func (crowdedRecords) Find(context.Context, string, *event.Filter, event.Ref, int) (event.Hits, error) {
	return event.Hits{}, nil
}

func (crowdedRecords) LookupAt(string, string, time.Time) (event.Record, bool, error) {
	return event.Record{}, false, nil
}

func (crowdedRecords) Gaps(string) []event.Gap { return nil }

func (crowdedRecords) Body(event.RequestRef) (body []byte, kept bool, _ error) {
	return nil, false, nil
}

// noUnmatched is a log of unmatched events without records.
type noUnmatched struct{ crowdedRecords }

func (noUnmatched) Lookup(string, string) (event.Record, bool, error) {
	return event.Record{}, false, nil
}

// noPlainHTTP is a query.PlainHTTP without profiles.
type noPlainHTTP struct{}

func (noPlainHTTP) Profiles(string) []event.WebhookHealth { return nil }
func (noPlainHTTP) Changes() uint64                       { return 0 }

// crowdedFigures are the event plane of one node, whose config is still missing: figures of n profiles for the
// last minutes, p00000 the one that fails most, and a backlog of as many of them
// as an answer tells of.
func crowdedFigures(tb testing.TB, n int) query.Options {
	tb.Helper()
	now := time.Now().UTC()
	at := now
	counts := stats.New(stats.Options{MaxPairs: n + 1, Now: func() time.Time { return at }})
	for m := range crowdMinutes {
		at = now.Add(-time.Duration(m) * time.Minute)
		for i := range n {
			id := fmt.Sprintf("p%05d", i)
			counts.Attempt(model.DefaultAccount, id, "ok", time.Duration(1+i%500)*time.Millisecond)
			counts.Deliveries(model.DefaultAccount, id, event.StatusDelivered, 1)
			if i%10 == 0 {
				counts.Attempt(model.DefaultAccount, id, "temporary", time.Second)
				counts.Deliveries(model.DefaultAccount, id, event.StatusRetrying, 1)
			}
		}
		counts.Attempt(model.DefaultAccount, "p00000", "temporary", time.Second)
		counts.Accepted(model.DefaultAccount, n)
	}
	at = now
	owed, err := outbox.Open(outbox.Options{Path: filepath.Join(tb.TempDir(), "outbox.db"), NoSync: true})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = owed.Close() }) // it is thrown away
	e := outbox.AcceptedEvent{Event: event.Event{Account: model.DefaultAccount, ID: "owed", Channel: "SMS", Name: "DELIVERY", ReceivedAt: now, Payload: []byte("{}")}, ForgetAt: now.Add(time.Hour)}
	for i := range min(n, outbox.MaxLanes) {
		e.Targets = append(e.Targets, outbox.Target{DeliveryID: fmt.Sprintf("d%05d", i), ProfileID: fmt.Sprintf("p%05d", i), SubscriptionIDs: []string{"s"}})
	}
	accept := &outbox.Accept{At: now, NodeID: "n1", Events: []outbox.AcceptedEvent{e}}
	if err, failed := owed.Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: outbox.Encode(accept)}).(error); failed {
		tb.Fatal(err)
	}
	records := crowdedRecords{known: event.Record{Event: e.Event, AcceptedAt: now}}
	return query.Options{
		NodeID: "n1", Peers: func() []string { return nil }, Deliveries: records, Attempts: records, Outbox: outbox.NewSet(owed, nil), Stats: counts,
		Now: func() time.Time { return now }, Unmatched: noUnmatched{}, PlainHTTP: noPlainHTTP{},
		Whole: func(away []string) bool { return len(away) == 0 }, Down: func() []string { return nil },
		Recall:    func(context.Context, []string) time.Time { return time.Time{} },
		Recovered: func(context.Context) error { return nil }, CatchUp: func(context.Context, int) error { return nil },
	}
}

// Nodes and Partitions of the cluster of the crowded pages.
func (quorum) Nodes() []client.Node {
	return []client.Node{{NodeID: "n1", Role: "LEADER", Voter: true, Live: true}}
}
func (quorum) Partitions() []client.Partition { return []client.Partition{{Owner: "n1"}} }
