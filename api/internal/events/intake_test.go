package events

import (
	"testing"

	"example.com/belfry/dispatch/event"
)

func TestIntakeTurn_countsNewDeliveries(t *testing.T) {
	t.Parallel()
	turn := intakeTurn{}
	turn.count([]event.Receipt{{Status: event.Accepted, Deliveries: 2}, {Status: event.Duplicate, Deliveries: 5}})
	if turn.deliveries != 2 {
		t.Errorf("%d deliveries count as new", turn.deliveries)
	}
}
