package node

import (
	"context"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/tenant"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// eventGroupSpec describes the raft group of an open outbox. n.cluster may not be set yet.
func (n *Node) eventGroupSpec(group int) (cluster.GroupSpec, error) {
	cleanup, err := dispatch.NewUpkeep(dispatch.UpkeepOptions{
		Groups: n.outboxes, Group: group, Now: func() time.Time { return n.cluster.Now() }, Logger: n.log,
		DeadAge: n.cfg.DeadLetterAge, MaxBacklog: n.cfg.MaxBacklog,
		EventIDs: int(n.cfg.EventIDBytes / outbox.EventIDBytes),
		Disabled: func(account string) bool {
			a, err := n.resolver.ReadAccount(account)
			return err == nil && a.Disabled
		},
		Orphaned: func(ctx context.Context, d *outbox.Delivery) (string, error) {
			if why := n.dispatcher.Orphaned(d); why != "" {
				return why, nil
			}
			return n.questions.Withheld(ctx, d)
		},
		Deleted: func(ctx context.Context, accounts []string) ([]string, error) {
			return tenant.Deleted(ctx, n.resolver.Config, accounts, func(ctx context.Context) error { return n.cluster.Group(groupConfig).Linearize(ctx) })
		},
	})
	return cluster.GroupSpec{
		Name: model.EventGroupName(group), FSM: n.dataDir().GuardSnapshots(n.outboxes.Store(group), n.outboxes.FileUsage),
		Stamp: outbox.Stamp, CanWait: outbox.CanWait, Log: n.cfg.EventsLog, PagesChecked: true, SegmentBytes: n.dataDir().SegmentBytes(group), Flush: n.outboxes.Store(group).Flush,
		SnapshotThreshold: uint64(min(n.cfg.SnapshotThreshold, marksEvery)), SnapshotInterval: markInterval, MaxAppend: eventsAppend, //nolint:gosec // config bounds it
		Balanced: true, Duties: []cluster.Duty{cleanup, replayDuty{n, group}, upkeep.ConfigFollower{Store: n.store, Outboxes: n.outboxes, Group: group}},
		SendingSnapshot: func(nodeID string) { n.repair.SendingSnapshot(n.outboxes.Store(group), nodeID) },
	}, err
}

func (n *Node) eventGroups() groupAdmin {
	return groupAdmin{Cluster: n.cluster, Store: n.store, Writer: n.writer, Outboxes: n.outboxes}
}

// replayDuty runs the replay jobs of an event group that need the history of all nodes.
type replayDuty struct {
	n     *Node
	group int
}

// Name implements cluster.Duty.
func (replayDuty) Name() string { return "replays" }

// Run implements cluster.Duty. It begins once the history may be read.
func (d replayDuty) Run(ctx context.Context, _ uint64) error {
	if job.Retry(ctx, leaderPause, d.n.servesHistory) == nil {
		d.n.questions.RunReplays(ctx, d.group, d.n.log)
	}
	return nil
}
