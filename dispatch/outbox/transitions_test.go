package outbox

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// INV outbox-ends-in-order: here all commands have the same time.
func TestEnded_inOrder(t *testing.T) {
	t.Parallel()
	d := keeping(t, Options{})
	d.accept(testEpoch, given("e"), 0, time.Hour, "d")
	var last time.Time
	for i, status := range []event.Status{event.StatusDead, event.StatusDead, event.StatusDelivered, event.StatusDelivered, event.StatusDead, event.StatusDropped} {
		c := &Settle{At: testEpoch, Settlements: []Settlement{{DeliveryID: "d", Status: status, Attempt: i + 1}}}
		f := Single(d.s, nil).Follow(func(made Transitions) {
			if len(made.Ends) != 1 || !made.Ends[0].At.After(last) {
				t.Fatalf("end %d is %+v, after one at %s", i, made.Ends, last)
			}
			last = made.Ends[0].At
		})
		f.Encode(c)
		d.apply(c)
		f.Stop()
		d.apply(&Revive{At: testEpoch, Account: "acme", IDs: []string{"d"}})
		d.apply(&Resend{At: testEpoch, Account: "acme", Events: []ResentEvent{{Event: given("e"), Copies: []Copy{{Target: Target{DeliveryID: "d", ProfileID: "p"}, Attempts: i + 1}}}}})
	}
}
