package publish

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV publish-failed-filter-sends-nothing, also beside nodes of release 0.5, and for a profile that belfry has disabled.
func TestPublish_failedFilter(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]string{model.LevelFive: "see the event", model.LevelSix: "invalid RFC 3339 timestamp"} {
		t.Run(want, func(t *testing.T) {
			atDesk(t, func(d *desk) {
				d.filter("acme", `timestamp(payload.at) < event.receivedAt`, 1)
				d.subscribe("all", "audit")
				d.beginAt(level)
			}, func(d *desk) {
				first, second := sms("DELIVERY", "1", `{"at":"secret"}`), sms("DELIVERY", "2", `{"at":"secret"}`)
				d.wantReceipts("ACCEPTED/2 ACCEPTED/1", first, sms("DELIVERY", "", `{}`))
				d.switchTo("p", gone)
				d.wantReceipts("ACCEPTED/2", second)
				d.switchTo("p", model.Profile{})
				d.wantReceipts("DUPLICATE/2 DUPLICATE/2", first, second)
				d.wantOutbox(3, 2)
				page, err := d.store.DeadLetters("acme", event.DeadFilter{ProfileID: "p"}, time.Time{}, 10)
				if err != nil || len(page.DeadLetters) != 2 {
					d.t.Fatalf("dead letters: %+v, %v", page.DeadLetters, err)
				}
				for _, dead := range page.DeadLetters {
					if f := dead.Failure; f.Outcome != event.OutcomeFilter || !strings.HasPrefix(f.Error, event.FilterFailed+want) || strings.Contains(f.Error, "secret") {
						d.t.Errorf("failure: %+v", f)
					}
				}
			})
		})
	}
}
