package report

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// INV dispatch-notices-end. Release 0.5 cannot read a list of deaths.
func TestHeld_listsDeaths(t *testing.T) {
	t.Parallel()
	of := func(id, channel string) End {
		return End{Of: &outbox.Delivery{ID: id, Target: outbox.Target{ProfileID: "p"}, Event: event.Event{Account: "acme", ID: "e", Channel: channel}}}
	}
	ends := []End{of("delivered", "SMS"), of("notice", event.ChannelOperator), of("dead", "SMS")}
	settlements := []outbox.Settlement{
		{DeliveryID: "delivered", Status: event.StatusDelivered},
		{DeliveryID: "retried", Status: event.StatusRetrying},
		{DeliveryID: "notice", Status: event.StatusDead},
		{DeliveryID: "dead", Status: event.StatusDead, Attempt: 3, Failure: event.Failure{Outcome: "temporary", StatusCode: 503, Error: "may quote the event"}},
	}
	dead := outage.Death{
		Account: "acme", ProfileID: "p", Delivery: outage.DeliveryRef{EventID: "e", DeliveryID: "dead"}, Attempts: 3,
		Failure: outage.Failure{Outcome: "temporary", StatusCode: 503},
	}
	for level, want := range map[uint64][]outage.SettledDeath{model.LevelFive: nil, model.LevelSix: {{Death: dead, Settlement: 3}}} {
		r := &Recorder{Groups: outbox.Single(dispatchtest.OpenOutboxAt(t, level), nil)}
		held := r.Hold(ends)
		c, err := outbox.Decode(held.Encode(&outbox.Settle{Settlements: settlements}))
		held.Release()
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, c.(*outbox.Settle).Outages.Deaths); diff != "" {
			t.Errorf("level %d (-want +got):\n%s", level, diff)
		}
	}
}
