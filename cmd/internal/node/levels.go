package node

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// levelInterval is how often the leader checks whether the level can be raised.
const levelInterval = 500 * time.Millisecond

// A new leader checks every firstLevelInterval for firstLevelChecks. The first events of a new
// cluster would otherwise be accepted and sent by the rules of an earlier release.
const (
	firstLevelInterval = 5 * time.Millisecond
	firstLevelChecks   = 2 * time.Second
)

// checkLevel calls f until ctx ends, like every.
func checkLevel(ctx context.Context, f func() error) error {
	first, cancel := context.WithTimeout(ctx, firstLevelChecks)
	defer cancel()
	if err := every(first, firstLevelInterval, f); err != nil || ctx.Err() != nil {
		return err
	}
	return every(ctx, levelInterval, f)
}

// raiser is the duty of the config leader to raise the cluster's feature level
// when every member has it, see model.FeatureLevel.
type raiser struct {
	cluster *cluster.Node
	store   *fsm.Store
	writer  *fsm.Writer
	log     hclog.Logger
}

// Name names the duty.
func (*raiser) Name() string { return "feature level" }

// Run looks until ctx ends.
func (r *raiser) Run(ctx context.Context, _ uint64) error {
	return checkLevel(ctx, func() error { return r.raise(ctx) })
}

// raise raises the cluster if every member has a higher level than it is at.
func (r *raiser) raise(ctx context.Context) error {
	common := r.cluster.CommonLevel()
	have, err := r.store.FeatureLevel()
	if err != nil || common <= have {
		return err
	}
	err = r.cluster.Unchanging(ctx, func() error { return r.writer.SetFeatureLevel(ctx, system, common) })
	if err == nil {
		r.log.Info("every member supports the new feature level: its features are in use, and nodes with older versions of belfry can no longer join", "level", common)
	}
	return err
}

// configFollower is the duty of an event group's leader to bring its group to the
// feature level and the number of event groups that the config group has.
type configFollower struct {
	store    *fsm.Store
	outboxes *outbox.Set
	group    int
}

// Name names the duty.
func (configFollower) Name() string { return "feature level and fence of events" }

// Run looks until ctx ends.
func (f configFollower) Run(ctx context.Context, _ uint64) error {
	return checkLevel(ctx, func() error {
		level, err := f.store.FeatureLevel()
		if err == nil && level > f.outboxes.Store(f.group).Level() {
			_, _, err = f.outboxes.Proposer(f.group).Propose(ctx, outbox.Encode(&outbox.Raise{Level: level}))
		}
		if err != nil {
			return err
		}
		groups, err := f.store.EventGroups()
		if err != nil {
			return err
		}
		return dispatch.AdvanceFence(ctx, f.outboxes, f.group, groups.Count())
	})
}

// levelReached returns a check that fails until this node's outboxes have first had the level
// of its configuration. So the first events of a ready cluster follow the rules of its build,
// and a later rise makes no node unready.
func levelReached(config func() uint64, outboxes *outbox.Set) func(context.Context) error {
	var reached atomic.Bool
	return func(context.Context) error {
		level := config()
		if !reached.Load() && slices.ContainsFunc(outboxes.Stores(), func(s *outbox.Store) bool { return s.Level() < level }) {
			return fmt.Errorf("the events are being raised to feature level %d", level)
		}
		reached.Store(reached.Load() || level > 0)
		return nil
	}
}

// levelInForce is the feature level that the cluster was raised to.
func (n *Node) levelInForce() uint64 {
	level, err := n.store.FeatureLevel()
	if err != nil { // the node is stopping and takes nobody in
		return model.FeatureLevel
	}
	return level
}

// every calls f at once and then after each pause, until ctx ends, which is no
// error, or f has an error that is not that nothing could be changed just now.
func every(ctx context.Context, pause time.Duration, f func() error) error {
	tick := time.NewTicker(pause)
	defer tick.Stop()
	for {
		if err := f(); !passing(err) && ctx.Err() == nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// passing reports whether err is none, or says that nothing could be changed just
// now.
func passing(err error) bool {
	return slices.Contains([]model.Code{"", model.CodeUnavailable, model.CodeUnknownOutcome, model.CodeConflict}, model.CodeOf(err))
}
