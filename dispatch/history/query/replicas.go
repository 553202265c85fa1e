package query

import (
	"context"
	"maps"
	"time"

	"example.com/belfry/dispatch/event"
)

// replicasCurrent waits up to within for this node's replicas to apply all committed commands of an account, which
// may be event.AnyAccount, and reports whether they have. It skips a new event group until a fence refers to it,
// because the group is empty until then and has no leader at first.
func (s *Service) replicasCurrent(ctx context.Context, account string, within time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for group, inUse := 0, 1; group < inUse; group++ {
		if account != event.AnyAccount && group < len(s.o.Outbox.Stores()) && maps.Collect(s.o.Outbox.Of(account))[group] == nil {
			continue
		}
		if s.o.CatchUp(ctx, group) != nil {
			return false
		}
		inUse = max(inUse, s.o.Outbox.Store(group).Fenced())
	}
	return true
}

// serveSync answers methodSync. It waits for this node's replicas, so that the node knows a job that has just
// started.
func (s *Service) serveSync(ctx context.Context, account string) (bool, error) {
	return s.replicasCurrent(ctx, account, catchUpTime), nil
}
