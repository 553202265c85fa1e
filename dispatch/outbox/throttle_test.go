package outbox

import (
	"path/filepath"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// reopened flushes a store, and opens its file again.
func reopened(t *testing.T, d *driver, path string) *driver {
	t.Helper()
	if err := d.s.Close(); err != nil {
		t.Fatal(err)
	}
	return drive(t, openTest(t, Options{Path: path}))
}

func deliveryOf(t *testing.T, s *Store, id string) Delivery {
	t.Helper()
	d, ok, err := s.Delivery(id)
	if !ok || err != nil {
		t.Fatalf("delivery %s: %t, %v", id, ok, err)
	}
	return d
}

// The throttling of a retry outlasts restarts and bundles, and ends with its series.
func TestThrottling(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "outbox.db")
	d := drive(t, openTest(t, Options{Path: path}))
	d.accept(testEpoch, given("e"), 1, time.Hour, "d")
	want := Throttling{Attempts: 2, Start: testEpoch}
	d.settle(testEpoch, Settlement{DeliveryID: "d", Status: event.StatusRetrying, Attempt: 3, NextAt: testEpoch, Throttled: want})
	d = reopened(t, d, path)
	d.apply(&Settle{At: testEpoch, Bundles: []Bundle{{WebhookID: "part", Members: []Member{{DeliveryID: "d", Mark: deliveryOf(t, d.s, "d").Mark}}}}})
	d = reopened(t, d, path)
	if got := deliveryOf(t, d.s, "d"); got.Throttled != want || got.WebhookID != "part" {
		t.Errorf("got %+v in request %q, want %+v", got.Throttled, got.WebhookID, want)
	}
	d.settle(testEpoch, Settlement{DeliveryID: "d", Status: event.StatusDead, Attempt: 4})
	d.apply(&Revive{At: testEpoch, Account: "acme", IDs: []string{"d"}})
	if got := deliveryOf(t, d.s, "d").Throttled; got != (Throttling{}) || len(d.s.st.throttled) > 0 {
		t.Errorf("a replayed delivery has %+v, and %d are kept", got, len(d.s.st.throttled))
	}
}

// INV outbox-accepted-at-rises, also with a clock that is behind and over a restart. Below
// feature level 3 events are stored as they came.
func TestAccept_levelThree(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "outbox.db")
	d := driveAt(t, 0, openTest(t, Options{Path: path}))
	accept := func(id, name string, at time.Time) {
		e := given(id)
		e.Name = name
		d.accept(at, e, 1, time.Hour, id)
		d = reopened(t, d, path)
	}
	d.apply(&Raise{Level: model.LevelTwo})
	accept("a", "INBOUND_MESSAGE", testEpoch)
	accept("b", "INBOUND_MESSAGE", testEpoch)
	d.apply(&Raise{Level: model.LevelThree})
	later := testEpoch.Add(time.Second)
	accept("c", "INBOUND_MESSAGE", later)
	accept("d", "DELIVERY", later)
	accept("e", "DELIVERY", testEpoch)
	for id, want := range map[string]time.Time{"a": testEpoch, "b": testEpoch, "c": later, "d": later.Add(1), "e": later.Add(2)} {
		if got := deliveryOf(t, d.s, id); !got.AcceptedAt.Equal(want) || got.Event.Counted != (id == "c") {
			t.Errorf("%s: accepted at %v, want %v; counted: %t", id, got.AcceptedAt, want, got.Event.Counted)
		}
	}
}
