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
	s := New(Options{Outbox: gs.Set, Peers: func() []string { return nil }, Deliveries: wanted{dispatcher{record: event.Record{Event: e}}}})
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
