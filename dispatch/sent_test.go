package dispatch

import (
	"fmt"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// A node that may be downgraded keeps no bodies: 033c351 could not read those attempts.
func TestSent_needsLevelThree(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{model.LevelTwo, model.LevelThree} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			bubble(t, func(w *world) {
				w.raiseTo(level)
				w.profile("p", func(p *model.Profile) { p.MaxBucketSize = 10 })
				w.accept("p", batching(`{"a":"&"}`), batching(`{}`))
				w.start()
				pass(time.Second)
				got := w.sender.requests()[0]
				rec, _, _ := w.log.Lookup("acme", "e0002")
				body, kept, err := w.log.Body(event.RequestRef{Account: "acme", EventID: "e0002", WebhookID: got.id, At: rec.Deliveries[0].Attempts[0].At})
				if err != nil || kept != (level == model.LevelThree) || kept && string(body) != got.body {
					t.Errorf("at level %d: kept %t: %s, %v", level, kept, body, err)
				}
			})
		})
	}
}
