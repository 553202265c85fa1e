package dispatch

import (
	"context"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// hidden reports whether this node knows of a running erasure that selects the event of delivery o.
func (d *Dispatcher) hidden(o *outbox.Delivery) bool {
	hidden, err := d.opts.Groups.Hidden(&o.Event, o.AcceptedAt)
	return hidden && err == nil
}

// erasedSince reports whether the erasure of one of ds began while their request was in flight. before is the
// result of Set.Erasures from before the request.
func (d *Dispatcher) erasedSince(before outbox.Erasures, ds []outbox.Delivery) bool {
	for i := range ds {
		if d.hidden(&ds[i]) {
			return true
		}
	}
	return d.opts.Groups.Erasures() != before && d.opts.Groups.Erased(ds)
}

// Erase drops the pending deliveries and removes the dead letters in ds, whichever node owns them, and writes
// history records without their content. ds must belong to the given event group, and have at most
// outbox.MaxErase entries.
func (d *Dispatcher) Erase(ctx context.Context, group int, ds []outbox.Delivery) error {
	c := &outbox.Erase{}
	for i := range ds {
		c.IDs = append(c.IDs, ds[i].ID)
	}
	held := d.recorder.Hold(d.retracted(ds, 0, event.ReasonErased).ends)
	defer held.Release()
	for {
		c.At = d.opts.Now()
		_, _, err := d.opts.Groups.Proposer(group).Propose(ctx, held.Encode(c))
		if model.CodeOf(err) != model.CodeUnknownOutcome || !job.Sleep(ctx, minSettleBackoff) {
			return err
		}
	}
}

// EraseResponses forgets what the failing webhooks of an account have answered, which may repeat
// a payload. The error is that of Busy.
func (d *Dispatcher) EraseResponses(ctx context.Context, account string) error {
	return d.ask(ctx, func(s *scheduler) {
		for _, k := range s.health.failing.Keys() {
			o, _ := s.health.failing.Peek(k)
			if k.Account == account {
				o.redact()
				s.health.failing.Add(k, o)
			}
		}
	})
}
