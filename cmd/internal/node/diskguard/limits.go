package diskguard

import (
	"context"
	"strings"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/capacity"
)

// FitLimits gives the limits of c that are config.Auto their values for this file system and that much memory, and
// logs the limits. It warns if other files leave less space than they allow.
func (d Dir) FitLimits(ctx context.Context, c *config.Config, memory int64) {
	disk := NewUsage(d).Health(ctx)
	s := capacity.StorageFor(memory, int64(c.MemoryBudget), disk.TotalBytes)
	if c.MaxBacklog != config.Auto {
		s.Backlog = c.MaxBacklog
	}
	*c = c.Fit(config.Config{
		AttemptLogBytes: config.Bytes(s.HistoryBytes), UnmatchedBytes: config.Bytes(s.UnmatchedBytes),
		DeadLetterBytes: config.Bytes(s.DeadLetterBytes), MaxDeadLetters: s.DeadLetters,
		// One account may fill the backlog: the reserve above it is for the others.
		MaxBacklog: s.Backlog, MaxAccountBacklog: s.Backlog,
	})
	d.Logger.Info("storage limits", "attempt_log_mib", int64(c.AttemptLogBytes>>20), "unmatched_mib", int64(c.UnmatchedBytes>>20),
		"dead_letter_mib", int64(c.DeadLetterBytes>>20), "max_dead_letters", c.MaxDeadLetters,
		"max_backlog", c.MaxBacklog, "max_account_backlog", c.MaxAccountBacklog,
		"auto", strings.Join(c.Fitted, ","), "disk_mib", disk.TotalBytes>>20, "memory_mib", memory>>20)
	allowed := int64(c.AttemptLogBytes + c.UnmatchedBytes + c.DeadLetterBytes)
	if room := max(0, disk.FreeBytes+disk.AttemptsBytes+disk.OutboxBytes-int64(d.Reserve)); len(c.Fitted) > 0 && disk.TotalBytes > 0 && room < allowed {
		d.Logger.Warn("history and dead letters may fill the disk: free space, or lower --attempt-log-bytes, --unmatched-bytes and --dead-letter-bytes",
			"limits_mib", allowed>>20, "room_mib", room>>20)
	}
}
