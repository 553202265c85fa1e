package query

import (
	"context"
	"sync"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/peercall"
)

// TestProfile makes one attempt from this node.
func (s *Service) TestProfile(ctx context.Context, account, profileID, channel, name string) (event.TestReport, error) {
	report, err := s.o.Deliveries.Test(ctx, account, profileID, channel, name)
	if err == nil && report.Attempt.Outcome == "ok" {
		s.release(ctx, account, profileID)
	}
	return report, err
}

// release ends the incident of a webhook that has passed a test, and makes all that waits due.
// Tests work without a quorum too: then retries keep their schedule.
func (s *Service) release(ctx context.Context, account, profileID string) {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	var told sync.WaitGroup
	defer told.Wait()
	told.Go(func() {
		q := passedQuery{account, profileID}
		_, _ = s.servePassed(ctx, q) // the next delivery ends the incident in any case
		gather(ctx, s, methodPassed, q, func(struct{}) {})
	})
	s.replicasCurrent(ctx, account, catchUpTime)
	_, _ = s.o.Outbox.Hasten(ctx, s.o.Now, outbox.Hasten{Lane: profileLane(account, profileID), Select: outbox.SelectAll, Urge: outbox.UrgeWake})
}

type passedQuery struct {
	Account   string `json:"account"`
	ProfileID string `json:"profileId"`
}

// servePassed answers methodPassed.
func (s *Service) servePassed(ctx context.Context, q passedQuery) (struct{}, error) {
	return struct{}{}, s.o.EndIncident(ctx, q.Account, q.ProfileID)
}
