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
	page, err := s.o.Outbox.DeadLetters(account, f, before, limit)
	shown := page.DeadLetters[:0]
	for _, d := range page.DeadLetters {
		if unshown := s.judge(&d); unshown == nil {
			shown = append(shown, d)
		} else if model.CodeOf(unshown) != model.CodeNotFound {
			return event.DeadPage{}, unshown
		}
	}
	page.DeadLetters = shown
	if !current {
		page.Add(event.Gap{Reason: event.GapUnreachable, To: s.o.Now().UTC()})
	}
	return page, err
}

// DeadLetter reads a dead letter from this node's replica of the outbox. If the replica lacks it, the replica
// catches up and is read again.
func (s *Service) DeadLetter(ctx context.Context, account, deliveryID string) (event.DeadLetter, error) {
	d, _, err := s.o.Outbox.DeadLetter(account, deliveryID)
	_, isID := timeInID(deliveryID) // a search asks with any text
	if model.CodeOf(err) == model.CodeNotFound && isID && s.replicasCurrent(ctx, account, catchUpTime) {
		d, _, err = s.o.Outbox.DeadLetter(account, deliveryID)
	}
	if err == nil {
		err = s.judge(&d)
	}
	if err != nil {
		return event.DeadLetter{}, err
	}
	return d, nil
}

// judge sets d.Unwanted to the reason why a replay of d would be dropped, if there is one. It returns CodeNotFound
// if the event is being erased.
func (s *Service) judge(d *event.DeadLetter) error {
	if hidden, err := s.hidden(&d.Event, d.AcceptedAt); hidden || err != nil {
		return cmp.Or(err, noDeadLetter(d.DeliveryID))
	}
	d.Unwanted = s.o.Deliveries.Orphaned(&outbox.Delivery{
		ID: d.DeliveryID, Event: d.Event, AcceptedAt: d.AcceptedAt, ConfigIndex: d.ConfigIndex,
		Target: outbox.Target{ProfileID: d.ProfileID, URL: d.URL, SubscriptionIDs: d.SubscriptionIDs, Outranked: d.Outranked},
	})
	return nil
}

func noDeadLetter(id string) error {
	return model.Errorf(model.CodeNotFound, "there is no dead letter of delivery %q: it was already replayed, or has expired", id)
}

// Replay sends one dead letter again.
func (s *Service) Replay(ctx context.Context, account, deliveryID string) error {
	if d, group, err := s.o.Outbox.DeadLetter(account, deliveryID); err == nil {
		if err := s.judge(&d); err != nil {
			return err
		}
		return s.revive(ctx, group, account, deliveryID)
	}
	// This node's replicas may be behind.
	for group := range s.o.Outbox.Of(account) {
		if err := s.revive(ctx, group, account, deliveryID); model.CodeOf(err) != model.CodeNotFound {
			return err
		}
	}
	return noDeadLetter(deliveryID)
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
	return nil
}

func (s *Service) propose(ctx context.Context, group int, c outbox.Command) ([]byte, error) {
	_, resp, err := s.o.Outbox.Proposer(group).Propose(ctx, outbox.Encode(c))
	return resp, err
}
