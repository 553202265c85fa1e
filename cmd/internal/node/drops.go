package node

import (
	"context"
	"time"

	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// How many pending deliveries are read for one plan, and for how long.
const (
	maxDropLooks = 200_000
	maxDropTime  = 3 * time.Second
)

// tenantDrops implements api.Drops with the replicas of this node.
type tenantDrops struct {
	outboxes      *outbox.Set
	subscriptions *index.Index
	tenants
}

// Drops counts what the deletions among changes would drop.
func (t tenantDrops) Drops(ctx context.Context, account string, changes []model.ObjectOutcome) (each []int, all bool) {
	ctx, cancel := context.WithTimeout(ctx, maxDropTime)
	defer cancel()
	return t.outboxes.Drops(ctx, outbox.Plan{
		Account: t.name(account), Changes: changes, MaxLooks: maxDropLooks,
		Alive: func(channel, id string, matchedAt uint64) bool {
			return t.subscriptions.AliveAt(account, channel, []string{id}, matchedAt)
		},
	})
}
