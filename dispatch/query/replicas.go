package query

import (
	"context"
	"maps"
	"time"

	"example.com/belfry/dispatch/event"
)

// replicasCurrent reports whether this node's replicas have got, within some time, what is committed of an account,
// which may be event.AnyAccount. A new group has nothing before a fence leads to it, and no leader at first.
func (s *Service) replicasCurrent(ctx context.Context, account string, within time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for group, inUse := 0, 1; s.o.CatchUp != nil && group < inUse; group++ {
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

// serveSync answers methodSync.
func (s *Service) serveSync(ctx context.Context, account string) (bool, error) {
	return s.replicasCurrent(ctx, account, catchUpTime), nil
}
