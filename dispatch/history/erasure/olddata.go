package erasure

import (
	"context"
	"time"

	"example.com/belfry/fsm/job"
)

// Releases 0.1 and 0.2 deleted accounts without erasing their events. This file starts those erasures.

// maxSweepPause is the longest pause between two looks for the history of deleted accounts.
const maxSweepPause = time.Hour

// sweep starts the jobs of accounts that were deleted below feature level three. The history
// says which there are. It may still be migrating at first, so the pauses grow.
func (w *Worker) sweep(ctx context.Context) {
	for pause := time.Second; job.Sleep(ctx, pause); {
		if !w.o.Jobs.AnyDeleted() || !w.o.Cluster.Fresh() {
			continue
		}
		var names []string
		for _, h := range w.o.Histories {
			names = append(names, h.Accounts()...)
		}
		switch err := w.o.Jobs.EraseDeleted(ctx, names); {
		case err == nil:
			pause = min(2*pause, maxSweepPause)
		case !job.Transient(err) && ctx.Err() == nil:
			w.o.Logger.Warn("cannot start the erasures of deleted accounts", "error", err)
		}
	}
}
