package upkeep

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
)

// LevelInterval is how often the leader checks whether the level can be raised.
const LevelInterval = 500 * time.Millisecond

// A new leader checks every firstLevelInterval for firstLevelChecks. The first events of a new
// cluster would otherwise be accepted and sent by the rules of an earlier release.
const (
	firstLevelInterval = 5 * time.Millisecond
	firstLevelChecks   = 2 * time.Second
)

// checkLevel calls f until ctx ends, like job.Every.
func checkLevel(ctx context.Context, f func() error) error {
	first, cancel := context.WithTimeout(ctx, firstLevelChecks)
	defer cancel()
	if err := job.Every(first, firstLevelInterval, f); err != nil || ctx.Err() != nil {
		return err
	}
	return job.Every(ctx, LevelInterval, f)
}

// LevelRaiser is the duty of the config leader to raise the cluster's feature level
// when every member has it, see model.FeatureLevel.
type LevelRaiser struct {
	// Cluster is a *cluster.Node.
	Cluster interface {
		CommonLevel() uint64
		Unchanging(ctx context.Context, f func() error) error
	}
	Store  *fsm.Store
	Writer *fsm.Writer
	Logger hclog.Logger
}

// Name names the duty.
func (LevelRaiser) Name() string { return "feature level" }

// Run checks until ctx ends.
func (r LevelRaiser) Run(ctx context.Context, _ uint64) error {
	return checkLevel(ctx, func() error { return r.Raise(ctx) })
}

// First raises the feature level of a new cluster, which is not ready until then. It waits up to firstLevelChecks
// for members that have joined and not yet reported their level, so that the first requests can use all features.
func (r LevelRaiser) First(ctx context.Context) error {
	wait, raised := context.WithTimeout(ctx, firstLevelChecks)
	defer raised()
	return job.Every(wait, firstLevelInterval, func() error {
		if err := r.Raise(ctx); err != nil {
			return err
		}
		level, err := r.Store.FeatureLevel()
		if level > 0 {
			raised()
		}
		return err
	})
}

// Raise raises the cluster if every member has a higher level than it is at.
func (r LevelRaiser) Raise(ctx context.Context) error {
	common := r.Cluster.CommonLevel()
	have, err := r.Store.FeatureLevel()
	if err != nil || common <= have {
		return err
	}
	err = r.Cluster.Unchanging(ctx, func() error { return r.Writer.SetFeatureLevel(ctx, job.System, common) })
	if err == nil {
		r.Logger.Info("every member supports the new feature level: its features are in use, and nodes with older versions of belfry can no longer join", "level", common)
	}
	return err
}

// ConfigFollower is the duty of an event group's leader to bring its group to the
// feature level and the number of event groups that the config group has.
type ConfigFollower struct {
	Store    *fsm.Store
	Outboxes *outbox.Set
	Group    int
}

// Name names the duty.
func (ConfigFollower) Name() string { return "feature level and fence of events" }

// Run checks until ctx ends.
func (f ConfigFollower) Run(ctx context.Context, _ uint64) error {
	return checkLevel(ctx, func() error {
		if _, err := f.Outboxes.Levels.Raise(ctx, f.Group); err != nil {
			return err
		}
		groups, err := f.Store.EventGroups()
		if err != nil {
			return err
		}
		return dispatch.AdvanceFence(ctx, f.Outboxes, f.Group, groups.Count())
	})
}

// LevelReached returns a check that fails until this node's outboxes have first had the level
// of its configuration. So the first events of a ready cluster follow the rules of its build,
// and a later rise makes no node unready.
func LevelReached(config func() uint64, outboxes *outbox.Set) func(context.Context) error {
	var reached atomic.Bool
	return func(context.Context) error {
		level := config()
		if !reached.Load() && slices.ContainsFunc(outboxes.Stores(), func(s *outbox.Store) bool { return s.Level() < level }) {
			return fmt.Errorf("the event groups are being upgraded to feature level %d", level)
		}
		reached.Store(reached.Load() || level > 0)
		return nil
	}
}
