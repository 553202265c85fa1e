package query

import (
	"cmp"
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// DeadLetters lists the dead letters of an account from this node's replica of the outbox, which catches up first.
func (s *Service) DeadLetters(ctx context.Context, account string, f event.DeadFilter, before time.Time, limit int) (event.DeadPage, error) {
	current := s.replicasCurrent(ctx, account, catchUpTime)
	profile, err := s.currentProfile(account, f.ProfileID)
	if err != nil {
		return event.DeadPage{}, err
	}
	f.ProfileIndex = profile.CreatedIndex
	page := event.DeadPage{Next: before}
	for end, more := time.Now().Add(FillTime), true; more; {
		part, err := s.o.Outbox.DeadLetters(account, f, page.Next, limit-len(page.DeadLetters))
		if err != nil {
			return event.DeadPage{}, err
		}
		for _, d := range part.DeadLetters {
			if unshown := s.judge(ctx, &d); unshown == nil {
				page.DeadLetters = append(page.DeadLetters, d)
			} else if model.CodeOf(unshown) != model.CodeNotFound {
				return event.DeadPage{}, unshown
			}
		}
		page.Next = part.Next
		more = !page.Next.IsZero() && len(page.DeadLetters) < limit && inTime(ctx, end)
	}
	if !current {
		page.Add(event.Gap{Reason: event.GapUnreachable, To: s.o.Now().UTC()})
	}
	return page, nil
}

// DeadLetter reads a dead letter from this node's replica of the outbox. If the replica lacks it, the replica
// catches up and is read again.
func (s *Service) DeadLetter(ctx context.Context, account, deliveryID string) (event.DeadLetter, error) {
	d, _, err := s.o.Outbox.DeadLetter(account, deliveryID)
	_, isID := TimeInID(deliveryID) // a search asks with any text
	if model.CodeOf(err) == model.CodeNotFound && isID && s.replicasCurrent(ctx, account, catchUpTime) {
		d, _, err = s.o.Outbox.DeadLetter(account, deliveryID)
	}
	if err == nil {
		err = s.judge(ctx, &d)
	}
	if err != nil {
		return event.DeadLetter{}, err
	}
	return d, nil
}

// judge sets d.Unwanted to the reason why a replay would not send d, if there is one. It returns CodeNotFound
// if the event is being erased.
func (s *Service) judge(ctx context.Context, d *event.DeadLetter) (err error) {
	if hidden, err := s.o.Outbox.Hidden(&d.Event, d.AcceptedAt); hidden || err != nil {
		return cmp.Or(err, noDeadLetter(d.DeliveryID))
	}
	held := heldAs(d)
	if d.Unwanted = s.o.Deliveries.Orphaned(held); d.Unwanted == "" {
		d.Unwanted, err = s.Withheld(ctx, held)
		d.Withheld = d.Unwanted != ""
	}
	return err
}

// heldAs returns the delivery that a dead letter is.
func heldAs(d *event.DeadLetter) *outbox.Delivery {
	return &outbox.Delivery{
		ID: d.DeliveryID, Event: d.Event, AcceptedAt: d.AcceptedAt, ConfigIndex: d.ConfigIndex, Failure: d.Failure,
		Target: outbox.Target{ProfileID: d.ProfileID, URL: d.URL, SubscriptionIDs: d.SubscriptionIDs},
	}
}

func noDeadLetter(id string) error {
	return model.Errorf(model.CodeNotFound, "there is no dead letter of delivery %q: it was already replayed, or has expired", id)
}

// Replay sends one dead letter again.
func (s *Service) Replay(ctx context.Context, account, deliveryID string) error {
	d, group, err := s.o.Outbox.DeadLetter(account, deliveryID)
	if model.CodeOf(err) == model.CodeNotFound { // this node's replicas may be behind
		if !s.replicasCurrent(ctx, account, catchUpTime) {
			return model.Errorf(model.CodeUnavailable, "this server is not up to date yet: try again shortly")
		}
		d, group, err = s.o.Outbox.DeadLetter(account, deliveryID)
	}
	if model.CodeOf(err) == model.CodeNotFound {
		return noDeadLetter(deliveryID)
	}
	if err == nil {
		err = s.judge(ctx, &d)
	}
	switch {
	case err != nil:
		return err
	case d.Unwanted == event.ReasonUnsubscribed:
		return cannotResend(d.Unwanted)
	case d.Unwanted != "" && d.Failure.Outcome == event.OutcomeFilter: // any other is replayed to be dropped
		return refuseWithheld(d.Unwanted, nil)
	}
	return s.revive(ctx, group, account, deliveryID)
}

func (s *Service) revive(ctx context.Context, group int, account, deliveryID string) error {
	resp, err := s.propose(ctx, group, &outbox.Revive{At: s.o.Now(), Account: account, IDs: []string{deliveryID}})
	if err != nil {
		return err
	}
	vs, err := outbox.DecodeVerdicts(resp)
	switch {
	case err != nil || len(vs) != 1:
		return model.Errorf(model.CodeUnknownOutcome, "the outcome is not known").WithCause(err)
	case vs[0] == outbox.Superseded:
		return noDeadLetter(deliveryID)
	case vs[0] == outbox.Exhausted:
		return model.Errorf(model.CodeQuota, "the delivery has reached the limit of %d attempts and cannot be replayed", outbox.MaxReplayAttempt)
	}
	if held, ok, _ := s.o.Outbox.Delivery(account, deliveryID); ok { // as in wake, a failure only delays it
		s.wake(ctx, heldLane(&held), deliveryID)
	}
	return nil
}

func (s *Service) propose(ctx context.Context, group int, c outbox.Command) ([]byte, error) {
	_, resp, err := s.o.Outbox.Proposer(group).Propose(ctx, outbox.Encode(c))
	return resp, err
}
