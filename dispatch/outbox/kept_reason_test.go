package outbox

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// Readers get a reason that suits customers.
func TestKept_reason(t *testing.T) {
	t.Parallel()
	d := keeping(t, Options{})
	d.post(testEpoch, given("e"), "d1", false)
	page, err := d.s.DeadLetters("acme", event.DeadFilter{}, time.Time{}, 1)
	if err != nil || len(page.DeadLetters) != 1 || page.DeadLetters[0].Failure.Error != keptReason {
		t.Errorf("dead letters: %+v, %v", page, err)
	}
	if got, _, err := d.s.Delivery("d1"); err != nil || got.Failure.Error != keptReason {
		t.Errorf("the delivery's failure: %+v, %v", got.Failure, err)
	}
}
