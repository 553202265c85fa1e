package query

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// wanted is a dispatcher for which no delivery is obsolete.
type wanted struct{ dispatcher }

func (wanted) Orphaned(*outbox.Delivery) string { return "" }

// INV query-erased-not-shown.
func TestService_runningErasure(t *testing.T) {
	t.Parallel()
	gs := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	e := event.Event{Account: "a", ID: "e1", Channel: "SMS", Payload: []byte(`{"messageId":"m-1"}`)}
	gs.Must(0, &outbox.Accept{At: ref(1).AcceptedAt, Events: []outbox.AcceptedEvent{{Event: e, Targets: []outbox.Target{{DeliveryID: "d", ProfileID: "p"}}}}})
	held, _, err := gs.Set.Delivery("a", "d")
	if err != nil {
		t.Fatal(err)
	}
	gs.Must(0, &outbox.Claim{Partition: held.Partition, Epoch: 1, Owner: "n1"})
	gs.Must(0, &outbox.Settle{At: ref(2).AcceptedAt, Settlements: []outbox.Settlement{{DeliveryID: "d", Partition: held.Partition, Epoch: 1, Attempt: 1, Status: event.StatusDead}}})
	s := newService(t, Options{Outbox: gs.Set, Peers: func() []string { return nil }, Deliveries: wanted{dispatcher{record: event.Record{Event: e}}}})
	for _, hidden := range []bool{false, true} {
		gs.Set.Hide(func(*event.Event, time.Time) (bool, error) { return hidden, nil })
		if rec, err := s.Event(t.Context(), "a", "e1"); err != nil || rec.Erased != hidden || (rec.Payload == nil) != hidden {
			t.Errorf("hidden %v: the event is %+v, %v", hidden, rec, err)
		}
		for text, want := range map[string]bool{"m-1": !hidden, "e1": true} {
			if found, err := s.Find(t.Context(), "a", text, 5); err != nil || (len(found.Records) == 1) != want {
				t.Errorf("hidden %v: %s finds %+v, %v", hidden, text, found, err)
			}
		}
		if page, err := s.DeadLetters(t.Context(), "a", event.DeadFilter{}, time.Time{}, 5); err != nil || (len(page.DeadLetters) == 0) != hidden {
			t.Errorf("hidden %v: the dead letters are %+v, %v", hidden, page, err)
		}
		if d, err := s.DeadLetter(t.Context(), "a", "d"); (model.CodeOf(err) == model.CodeNotFound) != hidden || (d.Event.Payload == nil) != hidden {
			t.Errorf("hidden %v: the dead letter is %+v, %v", hidden, d, err)
		}
	}
	if err := s.Replay(t.Context(), "a", "d"); model.CodeOf(err) != model.CodeNotFound || gs.Store(0).Pending() != 0 {
		t.Errorf("its replay: %v", err)
	}
}

// INV query-erased-not-shown: n1 has no record of the event, and its holder has not heard of the erasure.
func TestService_runningErasure_holderBehind(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.logs[1].record = tried(event.StatusDelivered)
	c.o.Outbox.Hide(func(*event.Event, time.Time) (bool, error) { return true, nil })
	if rec, err := c.Event(t.Context(), "a", "e1"); err != nil || !rec.Erased || rec.Payload != nil {
		t.Errorf("the event is %+v, %v", rec, err)
	}
	if page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 5); err != nil || len(page.Records) != 1 || !page.Records[0].Erased || page.Records[0].User != "" {
		t.Errorf("the list is %+v, %v", page, err)
	}
}

// INV query-holders-agree: it does not matter which node has which record.
func TestService_Event_holdersWithDifferentRecords(t *testing.T) {
	t.Parallel()
	whole, erased := tried(event.StatusDelivered), tried(event.StatusDelivered)
	erased.Erase()
	outlived := erased
	outlived.Outlived = true
	unmatched := event.Record{Event: erased.Event, AcceptedAt: erased.AcceptedAt, Unmatched: &event.Unmatched{NodeID: "n2"}}
	for name, tc := range map[string]struct {
		records [3]event.Record
		erased  bool
	}{
		"one is within the retention":   {[3]event.Record{outlived, whole, outlived}, false},
		"all are past it":               {[3]event.Record{outlived, outlived, {}}, true},
		"one has applied an erasure":    {[3]event.Record{outlived, whole, erased}, true},
		"a catch-up gave it a delivery": {[3]event.Record{unmatched, whole, {}}, false},
	} {
		for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
			c := newTrio(t)
			for node, i := range order {
				c.logs[node].record = tc.records[i]
			}
			rec, err := c.Event(t.Context(), "a", "e1")
			if err != nil || rec.Erased != tc.erased || (rec.Payload == nil) != tc.erased || rec.Outlived || rec.Account != "a" {
				t.Errorf("%s, order %v: %+v, %v", name, order, rec, err)
			}
		}
	}
}
