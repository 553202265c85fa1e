package upkeep

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// gatePause is the least time between two looks at the level: every new cluster waits for a few. It grows
	// to 1/gatePauseShare of the time waited, up to gateRetry.
	gatePause, gatePauseShare = 10 * time.Millisecond, 100
	// gateStepTimeout bounds one try to raise the level.
	gateStepTimeout = 5 * time.Second
	// gateRetry is the pause after a try that failed, and between two transfers of leadership.
	gateRetry = 250 * time.Millisecond
	// gateFirstWarning is how long a node waits before it logs why, and gateWarnings how often it does so again.
	gateFirstWarning, gateWarnings = 10 * time.Second, time.Minute
)

// Gate holds a starting node until its state is at [model.MinLevel], and raises the cluster to
// it. New clusters, restored backups and the data of old releases all pass it.
//
// INV node-gate: below model.MinLevel a node runs raft and applies entries, and nothing else.
type Gate struct {
	// Cluster is a *cluster.Node.
	Cluster interface {
		Ready(ctx context.Context) error
		OlderMember(level uint64) string
		KnowsBuilds() bool
		HandOver(ctx context.Context) error
	}
	Raiser   LevelRaiser
	Outboxes *outbox.Set
	// CatchUpEvents returns once the outboxes have what is committed.
	CatchUpEvents func(context.Context) error
}

// Wait returns when the node may serve, or with the cause of ctx.
func (g Gate) Wait(ctx context.Context) error {
	begin := time.Now()
	warnAt := begin.Add(gateFirstWarning)
	for {
		config, lowest, err := g.levels()
		if err != nil || lowest >= model.MinLevel {
			return err
		}
		if time.Now().After(warnAt) {
			g.Raiser.Logger.Warn("this node serves nothing yet", "reason", g.Reason(ctx))
			warnAt = time.Now().Add(gateWarnings)
		}
		pause := min(max(gatePause, time.Since(begin)/gatePauseShare), gateRetry)
		if err := g.step(ctx, config); err != nil {
			g.Raiser.Logger.Debug("cannot raise the feature level yet", "error", err)
			pause = gateRetry
		}
		if !job.Sleep(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}

// levels returns the level of the configuration, and the lowest of all groups.
func (g Gate) levels() (config, lowest uint64, err error) {
	config, err = g.Raiser.Store.FeatureLevel()
	lowest = config
	for _, s := range g.Outboxes.Stores() {
		lowest = min(lowest, s.Level())
	}
	return config, lowest, err
}

// step does this node's part of the raise.
func (g Gate) step(ctx context.Context, config uint64) error {
	ctx, cancel := context.WithTimeout(ctx, gateStepTimeout)
	defer cancel()
	if config >= model.MinLevel {
		return g.raiseEvents(ctx)
	}
	// In this order, or the report that completes the first answer could be an older build's.
	known, older := g.Cluster.KnowsBuilds(), g.Cluster.OlderMember(model.MinLevel)
	switch {
	case older != "": // the older nodes keep serving, for which they need a leader that does its duties
		return errors.Join(fmt.Errorf("node %s runs an older release", older), g.Cluster.HandOver(ctx))
	case known: // a silent member does not hold the others: nobody could remove it while they serve nothing
		return g.Raiser.raise(ctx, max(model.MinLevel, g.Raiser.Cluster.CommonLevel()))
	}
	return nil
}

// raiseEvents brings the event groups to the level of the configuration.
func (g Gate) raiseEvents(ctx context.Context) error {
	err := g.CatchUpEvents(ctx)
	for group := 0; group < len(g.Outboxes.Stores()) && err == nil; group++ {
		_, err = g.Outboxes.Levels.Raise(ctx, group)
	}
	return err
}

// Reason says what the node waits for, and what an operator can do about it.
func (g Gate) Reason(ctx context.Context) error {
	why := g.Cluster.Ready(ctx)
	if errors.Is(why, cluster.ErrStarting) {
		why = nil
	}
	config, _, err := g.levels()
	if _, none := g.Raiser.Store.Account(model.DefaultAccount); err != nil || none != nil || config >= model.MinLevel {
		return errors.Join(err, why)
	}
	old := fmt.Errorf("its data is at feature level %d, and this version serves from level %d: stop all nodes and start this version "+
		"on their data directories, or start the old version on this node again", config, model.MinLevel)
	if why != nil {
		return fmt.Errorf("%w; %w", old, why)
	}
	return old
}
