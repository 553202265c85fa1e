package cluster

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/watermark"
	"example.com/belfry/fsm/job"
)

// watermarkSyncInterval is how often watermarks are synced; a power failure loses at most as much.
const watermarkSyncInterval = time.Second

// trackedGroup is what the rollbackGuard needs of a raft group.
type trackedGroup interface {
	Name() string
	servers() []raft.Server
	lastPosition() watermark.Position
	isCaughtUp() bool
	catchUpAgain()
}

// logTracker records how far the logs of one group's servers have been.
type logTracker struct {
	group  trackedGroup
	self   raft.ServerID
	log    hclog.Logger
	marks  *watermark.Store
	failed atomic.Bool // a write or sync has failed, and that was logged
}

// record raises a watermark. After a failed write it lasts only as long as the process.
func (t *logTracker) record(kind watermark.Kind, id raft.ServerID, p watermark.Position) {
	if err := t.marks.Raise(kind, id, p, t.group.servers); err != nil && t.failed.CompareAndSwap(false, true) {
		t.log.Error("cannot save the log positions of other nodes, so after a restart this node cannot detect that they lost data: check its disk", "error", err)
	}
}

// recordPeak durably records the end of this node's log before it is truncated.
func (t *logTracker) recordPeak(p watermark.Position) error {
	if err := t.marks.Raise(watermark.Peak, t.self, p, t.group.servers); err != nil {
		return err
	}
	return t.marks.Sync()
}

// reached returns the furthest position that this node's log has had.
func (t *logTracker) reached() watermark.Position {
	return watermark.Max(t.group.lastPosition(), t.marks.Get(watermark.Peak, t.self))
}

// syncLoop syncs the watermarks until ctx ends.
func (t *logTracker) syncLoop(ctx context.Context) {
	for job.Sleep(ctx, watermarkSyncInterval) {
		if err := t.marks.Sync(); err != nil && t.failed.CompareAndSwap(false, true) {
			t.log.Error("cannot sync the log positions of other nodes, so after a power failure this node cannot detect that they lost data: check its disk", "error", err)
		}
	}
}
