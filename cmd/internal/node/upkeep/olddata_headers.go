package upkeep

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
)

// Releases 0.1 and 0.2 stored the secret headers of profiles in plain text. This file encrypts them.

const (
	// minSealPause and maxSealPause bound the pause between two checks for unencrypted secret headers.
	minSealPause = 500 * time.Millisecond
	maxSealPause = time.Hour
	// MethodTruncate has a node take a snapshot of the configuration and drop the log before it.
	MethodTruncate = "config.cut"
)

// HeaderSealer is the duty of the config leader to encrypt the secret headers that were stored
// in plain text below feature level three.
type HeaderSealer struct {
	Writer *fsm.Writer
	// TruncateLogs keeps the commands with the plain values from nodes that join later.
	TruncateLogs func(context.Context) error
	Logger       hclog.Logger
}

// Name names the duty.
func (HeaderSealer) Name() string { return "secret headers" }

// Run checks until ctx ends, at growing intervals: a change that was on its way when the level rose
// can bring more, and a master key that was missing can come back.
func (h HeaderSealer) Run(ctx context.Context, _ uint64) error {
	var next time.Time
	pause, masked := minSealPause, false
	return job.Every(ctx, minSealPause, func() error {
		if time.Now().Before(next) {
			return nil
		}
		sealed, left, err := h.Writer.SealStoredHeaders(ctx)
		if err == nil && !masked {
			err = h.Writer.MaskStoredHeaders(ctx)
		}
		if err != nil {
			return err
		}
		if sealed > 0 {
			h.Logger.Info("secret headers of profiles are now encrypted; earlier backups contain them in plain text", "profiles", sealed, "left", left)
			if err := h.TruncateLogs(ctx); err != nil {
				h.Logger.Warn("the raft log contains secret headers in plain text until it is truncated", "error", err)
			}
			pause = minSealPause
		} else if left > 0 && pause >= time.Minute {
			h.Logger.Warn("secret headers of profiles stay unencrypted, because the data keys of their accounts cannot be decrypted: see belfry cluster master-keys status", "profiles", left)
		}
		next, pause, masked = time.Now().Add(pause), min(2*pause, maxSealPause), true
		return nil
	})
}

// ConfigLogs are the raft logs of the configuration on all nodes.
type ConfigLogs struct {
	Own    *cluster.Group
	Caller peercall.Caller
	Peers  func() []string
}

// TruncateOwn serves MethodTruncate.
func (l ConfigLogs) TruncateOwn(context.Context, struct{}) (struct{}, error) {
	return struct{}{}, errors.Join(l.Own.KeepEntries(1), l.Own.KeepEntries(0))
}

// Truncate truncates them to their last entry.
func (l ConfigLogs) Truncate(ctx context.Context) error {
	_, err := l.TruncateOwn(ctx, struct{}{})
	ctx, cancel := context.WithTimeout(ctx, job.Timeout)
	defer cancel()
	if silent := peercall.Gather(ctx, l.Caller, l.Peers(), MethodTruncate, struct{}{}, func(struct{}) {}); len(silent) > 0 {
		return errors.Join(err, fmt.Errorf("the nodes %v did not respond", silent))
	}
	return err
}
