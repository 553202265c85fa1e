package outbox

import (
	"fmt"
	"slices"
	"testing"
)

// TakeAhead passes over what is taken, also into parked deliveries, stops at a request on record,
// and changes nobody's turn (INV outbox-strict-order).
func TestTakeAhead(t *testing.T) {
	t.Parallel()
	for _, memory := range []int{0, 1} { // 1: all are parked
		d := &orderly{drive(t, openTest(t, Options{MemoryBytes: memory})), TakeOptions{Limit: 2, MaxBytes: 1 << 20, Order: OrderStrict}}
		ahead := func(want ...string) {
			t.Helper()
			got, err := Single(d.s, nil).TakeAhead(0, pLane, d.o)
			if err != nil || !slices.Equal(ids(got), want) {
				t.Errorf("ahead: %v, %v; want %v", ids(got), err, want)
			}
		}
		ahead()
		d.apply(&Claim{Owner: "n1", Epoch: 1})
		for i := range 6 {
			d.event(fmt.Sprint("d", i), "")
		}
		if err := d.s.Flush(); err != nil {
			t.Fatal(err)
		}
		d.takes(testEpoch, "d0", "d1")
		ahead("d2", "d3")
		d.apply(&Settle{At: testEpoch, Bundles: []Bundle{{Epoch: 1, WebhookID: "next", Members: []Member{{DeliveryID: "d2"}, {DeliveryID: "d3"}}}}})
		d.s.Release("d2", "d3")
		d.takes(testEpoch)
		ahead()
		d.s.Release("d0", "d1")
		d.takes(testEpoch, "d0", "d1")
	}
}
