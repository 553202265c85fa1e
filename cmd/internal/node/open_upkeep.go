package node

import (
	"context"

	"example.com/belfry/cmd/internal/node/diskguard"
	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

func (n *Node) dataDir() diskguard.Dir {
	return diskguard.Dir{Path: n.cfg.DataDir, Reserve: n.cfg.MinFreeDisk, Free: n.machine.freeDisk, Logger: n.log}
}

func (n *Node) retention() diskguard.Retention {
	return diskguard.Retention{Outboxes: n.outboxes, Attempts: n.attempts, Now: n.time.Now, Logger: n.log}
}

// watchDisk starts to watch disk space and file descriptors.
func (n *Node) watchDisk() {
	n.disk = diskguard.NewWatch(n.dataDir(), n.outboxes.FileUsage, n.reg)
	reclaimer := &diskguard.Reclaimer{
		Dir: n.dataDir(), Outbox: n.outboxes, Attempts: n.attempts, MaxAttempts: int64(n.cfg.AttemptLogBytes),
		Unmatched: n.unmatched, MaxUnmatched: int64(n.cfg.UnmatchedBytes), KeepEntries: n.eventGroups().KeepEntries,
	}
	n.run("disk", reclaimer.Run)
	n.descriptors = diskguard.NewDescriptors(n.sizes.Slots, n.log, n.reg)
	n.run("file descriptors", n.descriptors.Run)
}

// addUpkeep gives the config leader its periodic jobs.
func (n *Node) addUpkeep() {
	logs := upkeep.ConfigLogs{Own: n.cluster.Group(groupConfig), Caller: n.cluster.Caller(), Peers: n.members.others}
	n.cluster.Handle(upkeep.MethodTruncate, peercall.Answer(logs.TruncateOwn))
	n.temporaries = &upkeep.TemporaryProfiles{Store: n.store, Writer: n.writer, Caller: n.cluster.Caller(), Peers: n.members.others, Logger: n.log}
	n.cluster.Handle(upkeep.MethodPolled, peercall.Answer(n.temporaries.RecentPolls))
	expiry := &upkeep.Expiry{Config: n.store, IdempotencyWindow: n.cfg.IdempotencyWindow}
	n.platform = upkeep.NewPlatform(upkeep.PlatformOptions{
		Outboxes: n.outboxes, Index: n.index, Accounts: n.resolver, Account: n.store.Account, Subscriptions: n.store.ListSubscriptions,
		Expiry: expiry, DeadLimit: n.deadLimit(), Now: n.cluster.Now, Registerer: n.reg, Logger: n.log,
	})
	n.cluster.AddDuty(groupConfig, n.platform)
	n.cluster.AddDuty(groupConfig, upkeep.HeaderSealer{Writer: n.writer, TruncateLogs: logs.Truncate, Logger: n.log})
	n.cluster.AddDuty(groupConfig, upkeep.AuditRetention{Writer: n.writer, Age: n.cfg.DeletedAuditAge})
	n.cluster.AddDuty(groupConfig, n.levelRaiser())
	n.cluster.AddDuty(groupConfig, n.temporaries)
	n.cluster.AddDuty(groupConfig, erasureDuty{n})
	n.cluster.AddDuty(groupConfig, abandonedDuty{n})
}

// abandonedDuty is upkeep.AbandonedProbe, whose collaborators are made after the duties are added.
type abandonedDuty struct{ n *Node }

// Name implements cluster.Duty.
func (abandonedDuty) Name() string { return "probe of abandoned webhooks" }

// Run implements cluster.Duty. It begins once the history may be read.
func (d abandonedDuty) Run(ctx context.Context, _ uint64) error {
	if n := d.n; job.Retry(ctx, leaderPause, n.servesHistory) == nil {
		upkeep.AbandonedProbe{
			Outboxes: n.outboxes, Letters: n.questions, Accounts: n.resolver, Defaults: n.resolver.Defaults,
			DeadLimit: n.deadLimit(), Now: n.cluster.Now, Logger: n.log,
		}.Run(ctx)
	}
	return nil
}

func (n *Node) levelRaiser() upkeep.LevelRaiser {
	return upkeep.LevelRaiser{Cluster: n.cluster, Store: n.store, Writer: n.writer, Logger: n.log}
}

// passGate waits until the node may do more than apply its log. A part that fails ends the wait.
func (n *Node) passGate(ctx context.Context) error {
	gate := upkeep.Gate{Cluster: n.cluster, Raiser: n.levelRaiser(), Outboxes: n.outboxes, CatchUpEvents: n.catchUpAllEvents}
	n.startup.Step("waiting for its cluster", gate.Reason)
	ctx, cancel := n.untilFailure(ctx)
	defer cancel()
	return gate.Wait(ctx)
}

// levelInForce is the feature level that the cluster was raised to.
func (n *Node) levelInForce() uint64 {
	level, err := n.store.FeatureLevel()
	if err != nil { // the node is stopping and takes nobody in
		return model.FeatureLevel
	}
	return level
}
