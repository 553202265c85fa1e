package query

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func TestHasPayloadOf_reusedEventID(t *testing.T) {
	t.Parallel()
	rec := event.Record{Deliveries: []event.Delivery{
		{DeliveryID: "019ab5c0-0000-7000-8000-000000000001"},
		{DeliveryID: "019ab5c0-0002-7000-8000-000000000001"},
		{DeliveryID: "019abfff-0000-7000-8000-000000000001"}, // two days later
	}}
	made, _ := TimeInID(rec.Deliveries[0].DeliveryID)
	rec.ReceivedAt = made.Add(-time.Minute) // by another clock
	for i, want := range []bool{true, true, false} {
		if got := hasPayloadOf(&rec, &rec.Deliveries[i]); got != want {
			t.Errorf("delivery %d: got %t", i, got)
		}
	}
}
