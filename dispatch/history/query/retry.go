package query

import (
	"context"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// retryWait is how long Retry waits for this node's replicas, which is enough for an election.
const retryWait = 5 * time.Second

// Retry has the next request to a profile's webhook sent now. If that succeeds, all
// that waits follows. It returns how many deliveries wait.
func (s *Service) Retry(ctx context.Context, account, profileID string) (pending int, err error) {
	if _, err := s.orderOf(account, profileID); err != nil {
		return 0, err
	}
	if !s.replicasCurrent(ctx, account, retryWait) { // or it would seem that nothing waits
		return 0, model.Errorf(model.CodeUnavailable, "the pending deliveries cannot be read at the moment: try again")
	}
	return s.o.Outbox.Hasten(ctx, s.o.Now, outbox.Hasten{Lane: profileLane(account, profileID), Select: outbox.SelectNext, Urge: outbox.UrgeProbe})
}
