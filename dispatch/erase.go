package dispatch

import (
	"context"

	"example.com/belfry/dispatch/attemptlog"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// reasonErased is why a pending delivery was dropped, as shown to users.
const reasonErased = "its event was erased"

// RecordErased records the end of a delivery that an erasure has removed from the outbox. A pending
// one counts as dropped. A dead letter stays dead, and the history may know nothing else of it.
func (d *Dispatcher) RecordErased(o outbox.Delivery) {
	o.Event.Erase()
	if o.Target.URL = ""; o.Status != event.StatusDead {
		d.dropped([]outbox.Delivery{o}, 0, reasonErased)
		return
	}
	end := attemptlog.Entry{DeliveryID: o.ID, ProfileID: o.Target.ProfileID, SubscriptionIDs: o.Target.SubscriptionIDs, Status: o.Status, AcceptedAt: o.AcceptedAt}
	if o.Failure.Outcome == outcomeExpired || o.Attempt == 0 {
		end.Reason = o.Failure.Error
	}
	d.opts.Attempts.Record(&o.Event, end)
}

// EraseResponses forgets what the failing webhooks of an account have answered, which may repeat
// a payload. The error is that of Busy.
func (d *Dispatcher) EraseResponses(ctx context.Context, account string) error {
	return d.ask(ctx, func(s *scheduler) {
		for _, k := range s.health.failing.Keys() {
			if o, _ := s.health.failing.Peek(k); k.Account == account {
				o.Response = ""
				s.health.failing.Add(k, o)
			}
		}
	})
}
