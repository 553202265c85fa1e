package query

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// A backlog is read for PendingSearch; then the answer says that there may be more.
func TestService_longBacklog(t *testing.T) {
	t.Parallel()
	gs := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	for i := 1; i <= outbox.MaxScan+1; i++ {
		gs.Must(0, &outbox.Accept{At: ref(i).AcceptedAt, Events: []outbox.AcceptedEvent{{
			Event:   event.Event{Account: "a", ID: ref(i).EventID, Channel: "SMS", Payload: fmt.Appendf(nil, `{"messageId":"m-%d"}`, i)},
			Targets: []outbox.Target{{DeliveryID: fmt.Sprint("d", i), ProfileID: "p"}},
		}}})
	}
	now, perTurn := time.Now(), PendingSearch-1
	s := newService(t, Options{
		Outbox: gs.Set, Peers: func() []string { return nil }, Now: func() time.Time { now = now.Add(perTurn); return now },
		Deliveries: dispatcher{record: event.Record{Event: event.Event{ID: "e1", Channel: "SMS"}}},
	})
	want := func(text string, records int, more bool) {
		t.Helper()
		if got, err := s.Find(t.Context(), event.AnyAccount, text, 5); err != nil || len(got.Records) != records || got.More != more {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	want("m-1", 1, false)
	perTurn = PendingSearch
	want("m-1", 0, true)
	want("e1", 1, true)
	if page, err := s.Search(t.Context(), "a", event.Filter{Search: "m-1"}, event.Ref{}, 5); err != nil || len(page.Records) != 1 || page.Next != (event.Ref{}) {
		t.Errorf("a list goes on to its end: %+v, %v", page, err)
	}
}

func TestReasonsAt(t *testing.T) {
	t.Parallel()
	before, accepted, after := ref(1).AcceptedAt, ref(2).AcceptedAt, ref(3).AcceptedAt
	for _, tc := range []struct {
		created, updated time.Time
		now, want        []string
	}{
		{before, before, []string{"x"}, []string{"x"}},
		{after, after, nil, []string{"the subscription was created after the event; it would match now"}},
		{before, after, []string{"x"}, []string{"the subscription was changed after the event; it would not match now either", "x"}},
		{before, before, nil, []string{"the subscription had not taken effect yet; it would match now"}},
	} {
		if got := reasonsAt(accepted, &model.Meta{CreatedAt: tc.created, UpdatedAt: tc.updated}, &model.Profile{}, tc.now); !slices.Equal(got, tc.want) {
			t.Errorf("got %q, want %q", got, tc.want)
		}
	}
}

// INV query-gaps-named: a node whose outbox is behind catches up before it denies an event, or says that it could not.
func TestService_outboxBehind(t *testing.T) {
	t.Parallel()
	for _, failure := range []error{nil, errors.New("no leader")} {
		gs := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
		node := &dispatcher{}
		s := newService(t, Options{Outbox: gs.Set, Peers: func() []string { return nil }, Deliveries: node, CatchUp: func(context.Context, int) error {
			if failure == nil {
				node.record = event.Record{Event: event.Event{ID: "e1", Channel: "SMS"}}
			}
			return failure
		}})
		_, err := s.Event(t.Context(), "a", "e1")
		if missing, ok := errors.AsType[*event.NotInHistoryError](err); (err != nil) != (failure != nil) || err != nil && (!ok || !missing.Incomplete) {
			t.Errorf("%v: the event: %v", failure, err)
		}
		node.record = event.Record{}
		if page, err := s.Search(t.Context(), "a", event.Filter{EventID: "e1"}, event.Ref{}, 5); err != nil || page.Incomplete != (failure != nil) || (len(page.Records) == 0) != page.Incomplete {
			t.Errorf("%v: the list: %+v, %v", failure, page, err)
		}
		if found, err := s.Find(t.Context(), event.AnyAccount, "e1", 5); err != nil || found.Incomplete != (failure != nil) {
			t.Errorf("%v: the search: %+v, %v", failure, found, err)
		}
	}
}

// Its other delivery has had no attempt, so only a replica that is up to date has it.
func TestService_Event_foundWhileOutboxBehind(t *testing.T) {
	t.Parallel()
	for _, failure := range []error{nil, errors.New("no leader")} {
		c := newTrio(t)
		c.logs[1].record = tried(event.StatusDelivered)
		c.o.CatchUp = func(context.Context, int) error {
			if failure == nil {
				c.logs[0].record = tried(event.StatusPending)
				c.logs[0].record.Deliveries = []event.Delivery{{DeliveryID: "d2", Status: event.StatusPending, Held: true}}
			}
			return failure
		}
		if rec, err := c.Event(t.Context(), "a", "e1"); err != nil || rec.Incomplete != (failure != nil) || (len(rec.Deliveries) < 2) != rec.Incomplete {
			t.Errorf("%v: %+v, %v", failure, rec, err)
		}
	}
}

// searchedLog has no events. after is called when it has been searched.
type searchedLog struct {
	emptyLog
	after func()
}

func (l searchedLog) Find(context.Context, string, *event.Filter, event.Ref, int) (event.Hits, error) {
	l.after()
	return event.Hits{}, nil
}

func TestService_Find_deliveredMeanwhile(t *testing.T) {
	t.Parallel()
	gs := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	e := event.Event{Account: "a", ID: "e1", Channel: "SMS", Payload: []byte(`{"messageId":"m-1"}`)}
	gs.Must(0, &outbox.Accept{At: ref(1).AcceptedAt, Events: []outbox.AcceptedEvent{{Event: e, Targets: []outbox.Target{{DeliveryID: "d", ProfileID: "p"}}}}})
	gs.Must(0, &outbox.Claim{Epoch: 1, Owner: "n1"})
	deliver := func() {
		gs.Must(0, &outbox.Settle{At: ref(2).AcceptedAt, Settlements: []outbox.Settlement{{DeliveryID: "d", Epoch: 1, Attempt: 1, Status: event.StatusDelivered}}})
	}
	s := newService(t, Options{Outbox: gs.Set, Peers: func() []string { return nil }, Deliveries: dispatcher{record: event.Record{Event: e}}, Attempts: searchedLog{after: deliver}})
	if found, err := s.Find(t.Context(), "a", "m-1", 5); err != nil || len(found.Records) != 1 || gs.Store(0).Pending() != 0 {
		t.Errorf("%+v, %v, with %d pending", found, err, gs.Store(0).Pending())
	}
}
