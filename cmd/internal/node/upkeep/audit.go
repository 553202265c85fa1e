package upkeep

import (
	"context"
	"time"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
)

// auditInterval is the time between two checks for expired audit logs.
const auditInterval = 500 * time.Millisecond

// AuditRetention is the duty of the config leader to remove the audit logs of deleted
// accounts when they expire.
type AuditRetention struct {
	Writer *fsm.Writer
	Age    time.Duration
}

// Name names the duty.
func (AuditRetention) Name() string { return "audit logs of deleted accounts" }

// Run checks until ctx ends. A check that finds nothing reads one row.
func (a AuditRetention) Run(ctx context.Context, _ uint64) error {
	closed := false
	return job.Every(ctx, auditInterval, func() error {
		if !closed { // releases 0.1 and 0.2 left them open
			if err := a.Writer.CloseAuditLogs(ctx); err != nil {
				return err
			}
			closed = true
		}
		return a.Writer.ForgetAuditLogs(ctx, a.Age)
	})
}
