package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/tail"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// maxCrowded is how long a step waits for the history to write its records.
	maxCrowded   = 2 * time.Second
	crowdedPause = 50 * time.Millisecond
)

// scrubber erases events from everything on a node except the history: it removes them from the outboxes, the live
// tail and incidents, and overwrites their bytes in state files, raft logs and snapshots. All its methods can be
// repeated after an error. Calls of CleanEvents must not overlap, nor those of CleanConfig.
type scrubber struct {
	cluster    *cluster.Node
	config     *fsm.Store
	outboxes   *outbox.Set
	dispatcher *dispatch.Dispatcher
	attempts   *history.Log
	tail       *tail.Ring
}

// LogTime returns a time that is later than the acceptance of every event that this node knows of.
func (s scrubber) LogTime() time.Time {
	if len(s.outboxes.Stores()) == 1 {
		return s.outboxes.LogTime()
	}
	// A request's events without deliveries take their instants from the latest group, and move only the first.
	return s.outboxes.LogTime().Add(event.MaxBatchEvents * time.Nanosecond)
}

// Reach advances the log time of all event groups to before, so that no further event is dated earlier.
func (s scrubber) Reach(ctx context.Context, account string, before time.Time) error {
	return s.outboxes.Reach(ctx, account, before)
}

// eachGroup calls f for every event group of the cluster. One that fails does not hold up the others.
func (s scrubber) eachGroup(ctx context.Context, f func(int, *cluster.Group) error) error {
	groups, err := s.config.EventGroups()
	if err != nil {
		return err
	}
	for n := range groups.Count() {
		g, failed := s.cluster.AwaitGroup(ctx, model.EventGroupName(n))
		if failed == nil {
			failed = f(n, g)
		}
		err = errors.Join(err, failed)
	}
	return err
}

// CoveredBy calls found for each erasure in xs and each event with a pending or dead delivery that the erasure
// covers. It may report an event twice.
func (s scrubber) CoveredBy(ctx context.Context, xs []*event.Erasure, found func(x int, ref event.Ref)) error {
	return s.eachGroup(ctx, func(n int, g *cluster.Group) error {
		if err := g.Linearize(ctx); err != nil {
			return err
		}
		return s.outboxes.Covered(ctx, n, xs, func(events []outbox.CoveredEvent) error {
			for _, e := range events {
				for _, x := range e.By {
					found(x, refOf(e))
				}
			}
			return nil
		})
	})
}

func refOf(e outbox.CoveredEvent) event.Ref {
	return event.Ref{AcceptedAt: e.Deliveries[0].AcceptedAt, EventID: e.Deliveries[0].Event.ID}
}

// Erase drops the pending deliveries that some erasures of one account select, removes their dead letters, and
// calls found for their events. It returns when this node has applied that. This node's history must already hide
// the events, so that a resend that has read them earlier is either rejected or found by Erase.
func (s scrubber) Erase(ctx context.Context, xs []*event.Erasure, found func(x int, ref event.Ref)) error {
	if len(xs) == 0 {
		return nil
	}
	account := xs[0].Account
	err := s.eachGroup(ctx, func(n int, _ *cluster.Group) error {
		if err := s.outboxes.Begin(ctx, n, account, s.cluster.Now()); err != nil {
			return err
		}
		return s.outboxes.Covered(ctx, n, xs, func(events []outbox.CoveredEvent) error {
			var ds []outbox.Delivery
			for _, e := range events {
				for _, x := range e.By {
					found(x, refOf(e))
				}
				ds = append(ds, e.Deliveries...)
			}
			for some := range slices.Chunk(ds, outbox.MaxErase) {
				if err := s.drop(ctx, n, some); err != nil {
					return err
				}
			}
			return nil
		})
	})
	return errors.Join(err, s.Forget(ctx, account))
}

// Forget removes what this node remembers of an account's events for the tail and for incidents.
func (s scrubber) Forget(ctx context.Context, account string) error {
	s.tail.Erase(account)
	return s.dispatcher.EraseResponses(ctx, account)
}

// drop removes deliveries from the outbox, and records their ends.
func (s scrubber) drop(ctx context.Context, group int, ds []outbox.Delivery) error {
	for end := time.Now().Add(maxCrowded); s.attempts.Crowded() && time.Now().Before(end); {
		if !job.Sleep(ctx, crowdedPause) {
			return context.Cause(ctx)
		}
	}
	return s.dispatcher.Erase(ctx, group, ds)
}

// CleanEvents returns when no outbox, log or snapshot of an event group on this node holds
// anything of the deliveries that had ended here before the call.
func (s scrubber) CleanEvents(ctx context.Context) error {
	return s.eachGroup(ctx, func(n int, g *cluster.Group) error {
		return errors.Join(g.Scrub(ctx, boltfile.Wipe), s.outboxes.Wipe(ctx, n))
	})
}

// CleanConfig returns when the state file, log and snapshots of the configuration on this node hold
// nothing that was deleted here before the call.
func (s scrubber) CleanConfig(ctx context.Context) error {
	return errors.Join(s.cluster.Group(datadir.GroupConfig).Scrub(ctx, boltfile.Wipe), s.config.Wipe(ctx, boltfile.Wipe))
}
