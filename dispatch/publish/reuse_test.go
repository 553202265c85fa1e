package publish

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// slowly commits after a while.
type slowly struct{ *desk }

func (s slowly) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	time.Sleep(5 * time.Millisecond)
	return s.desk.Propose(ctx, cmd)
}

// Lists of events pass from one request to the next, also beside callers that leave during their
// commit. The outbox keeps the posted payloads instead of copies.
func TestPublish_reuse(t *testing.T) {
	atDesk(t, func(d *desk) { d.proposeThrough(slowly{d}) }, func(d *desk) {
		d.subscribe("s", "p")
		var posted sync.Map
		var all sync.WaitGroup
		for caller := range 8 {
			all.Go(func() {
				for i := range 20 {
					id := fmt.Sprint(caller, "-", i)
					e := sms("DELIVERY", id, `{"id":"`+id+`"}`)
					e.Payload = slices.Clip(e.Payload)
					posted.Store(id, &e.Payload[0])
					ctx, cancel := context.WithTimeout(context.Background(), time.Duration(3+i%2*100)*time.Millisecond)
					d.p.Publish(ctx, []*event.Event{e})
					cancel()
				}
			})
		}
		all.Wait()
		d.stop()
		n := 0
		for _, c := range d.proposed() {
			for _, e := range c.Events {
				got, _, err := d.store.Delivery(e.Targets[0].DeliveryID)
				own, once := posted.LoadAndDelete(got.Event.ID)
				n++
				if !once || string(got.Event.Payload) != `{"id":"`+e.Event.ID+`"}` || own != &got.Event.Payload[0] {
					d.t.Errorf("%s is stored as %+v, %v", e.Event.ID, got.Event, err)
				}
			}
		}
		if n != 8*20 {
			d.t.Errorf("%d events were proposed", n)
		}
	})
}
