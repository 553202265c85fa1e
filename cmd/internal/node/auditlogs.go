package node

import (
	"context"
	"time"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// auditKeeper is the duty of the config leader to keep the audit logs of deleted accounts for
// their time, and no longer.
type auditKeeper struct {
	store  *fsm.Store
	writer *fsm.Writer
	age    time.Duration
}

// Name names the duty.
func (auditKeeper) Name() string { return "audit logs of deleted accounts" }

// Run looks until ctx ends. A look that finds nothing reads one row.
func (k auditKeeper) Run(ctx context.Context, _ uint64) error {
	closed := false
	return every(ctx, levelInterval, func() error {
		if level, err := k.store.FeatureLevel(); err != nil || level < model.LevelThree {
			return err
		}
		if !closed { // from this level on a deletion closes the log itself
			if err := k.writer.CloseAuditLogs(ctx); err != nil {
				return err
			}
			closed = true
		}
		return k.writer.ForgetAuditLogs(ctx, k.age)
	})
}
