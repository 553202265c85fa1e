package tenant

import (
	"context"
	"sync"
	"time"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// How many pending deliveries are read for one plan, and for how long.
const (
	maxDropLooks = 200_000
	maxDropTime  = 3 * time.Second
)

// maxDropWait is how long a count waits for this node's replicas to catch up before it reads them as they are. It
// is half of the time allowed for the warning about a single deletion.
const maxDropWait = 125 * time.Millisecond

// Drops implements the API's Drops with the replicas of this node.
type Drops struct {
	Config        Accounts
	Outboxes      *outbox.Set
	Subscriptions *index.Index
	Processors    *expr.Processors
	// CatchUp returns when this node has applied what an event group has committed.
	CatchUp func(ctx context.Context, group int) error
}

// Drops counts the pending deliveries that would not be sent after the deletions among changes.
func (t Drops) Drops(ctx context.Context, account string, changes []model.ObjectOutcome) (each []int, all bool) {
	ctx, cancel := context.WithTimeout(ctx, maxDropTime)
	defer cancel()
	name := eventName(t.Config, account)
	t.catchUp(ctx, name)
	planned := sync.OnceValue(func() *index.Planned { return t.Subscriptions.Snapshot().Planned(changes) })
	return t.Outboxes.Drops(ctx, outbox.Plan{
		Account: name, Changes: changes, MaxLooks: maxDropLooks,
		Alive: func(channel, id string, matchedAt uint64) bool {
			return t.Subscriptions.AliveAt(account, channel, []string{id}, matchedAt)
		},
		Matching: func(d *outbox.Delivery) (before []string, after bool) {
			filters := index.Filters{Work: t.Processors.Begin(ctx, account, expr.ForPeople)}
			before, after = planned().Matching(d.Target.ProfileID, &d.Event, &filters)
			return before, filters.Work.End() == nil && after // in doubt, it is counted
		},
	})
}

// catchUp waits up to maxDropWait until this node's replicas have the posts and confirmations that other nodes
// have acknowledged.
func (t Drops) catchUp(ctx context.Context, account string) {
	ctx, cancel := context.WithTimeout(ctx, maxDropWait)
	defer cancel()
	for group := range t.Outboxes.Of(account) {
		if t.CatchUp(ctx, group) != nil {
			return
		}
	}
}
