package publish

import (
	"testing"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Nodes of 033c351 cannot read an event with the id of its CloudEvent.
func TestPublish_cloudEventIDNeedsLevelThree(t *testing.T) {
	atDesk(t, nil, func(d *desk) {
		d.subscribe("s", "p")
		for i, level := range []uint64{model.LevelTwo, model.LevelThree} {
			if _, _, err := d.group.Propose(d.t.Context(), outbox.Encode(&outbox.Raise{Level: level})); err != nil {
				d.t.Fatal(err)
			}
			e := sms("DELIVERY", "", "{}")
			e.CloudEventID = "order-7"
			d.must(e)
			if got := d.proposed()[i].Events[0].Event.CloudEventID; (got == "order-7") != (level == model.LevelThree) {
				d.t.Errorf("at level %d the id is %q", level, got)
			}
		}
	})
}
