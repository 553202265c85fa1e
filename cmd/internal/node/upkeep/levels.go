package upkeep

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
)

// LevelInterval is how often the leader checks whether the level can be raised.
const LevelInterval = 500 * time.Millisecond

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
	return job.Every(ctx, LevelInterval, func() error { return r.raise(ctx, r.Cluster.CommonLevel()) })
}

// raise raises the cluster to level, if it is below.
func (r LevelRaiser) raise(ctx context.Context, level uint64) error {
	have, err := r.Store.FeatureLevel()
	if err != nil || level <= have {
		return err
	}
	err = r.Cluster.Unchanging(ctx, func() error { return r.Writer.SetFeatureLevel(ctx, job.System, level) })
	if err == nil {
		r.Logger.Info("the cluster has a new feature level: its features are in use, and nodes with older versions of belfry can no longer join", "level", level)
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
	return job.Every(ctx, LevelInterval, func() error {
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
