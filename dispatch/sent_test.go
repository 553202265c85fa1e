package dispatch

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestSent_keptInTheHistory(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", func(p *model.Profile) { p.MaxBucketSize = 10 })
		w.accept("p", batching(`{"a":"&"}`), batching(`{}`))
		w.start()
		pass(time.Second)
		got := w.sender.requests()[0]
		rec, _, _ := w.log.Lookup("acme", "e0002")
		body, kept, err := w.log.Body(event.RequestRef{Account: "acme", EventID: "e0002", WebhookID: got.id, At: rec.Deliveries[0].Attempts[0].At})
		if err != nil || !kept || string(body) != got.body {
			t.Errorf("kept %t: %s, %v", kept, body, err)
		}
	})
}
