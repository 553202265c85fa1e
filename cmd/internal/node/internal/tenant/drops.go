package tenant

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

// Drops implements api.Drops with the replicas of this node.
type Drops struct {
	Config        Accounts
	Outboxes      *outbox.Set
	Subscriptions *index.Index
}

// Drops counts what the deletions among changes would drop.
func (t Drops) Drops(ctx context.Context, account string, changes []model.ObjectOutcome) (each []int, all bool) {
	ctx, cancel := context.WithTimeout(ctx, maxDropTime)
	defer cancel()
	return t.Outboxes.Drops(ctx, outbox.Plan{
		Account: eventName(t.Config, account), Changes: changes, MaxLooks: maxDropLooks,
		Alive: func(channel, id string, matchedAt uint64) bool {
			return t.Subscriptions.AliveAt(account, channel, []string{id}, matchedAt)
		},
	})
}
