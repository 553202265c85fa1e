package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/query"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

const (
	// maxSealPause is the longest pause between two looks for secret headers in the clear.
	maxSealPause = time.Hour
	// methodCutConfig has a node take a snapshot of the configuration and drop the log before it.
	methodCutConfig = "config.cut"
)

// headerSealer is the duty of the config leader to seal the secret headers that were stored in
// the clear below feature level three.
type headerSealer struct {
	store  *fsm.Store
	writer *fsm.Writer
	// cutLogs keeps the commands that brought the values from nodes that join later.
	cutLogs func(context.Context) error
	log     hclog.Logger
}

// Name names the duty.
func (headerSealer) Name() string { return "secret headers" }

// Run looks until ctx ends, at growing intervals: a change that was on its way when the level rose
// can bring more, and a master key that was missing can come back.
func (h headerSealer) Run(ctx context.Context, _ uint64) error {
	var next time.Time
	pause, masked := levelInterval, false
	return checkLevel(ctx, func() error {
		if level, err := h.store.FeatureLevel(); err != nil || level < model.LevelThree || time.Now().Before(next) {
			return err
		}
		sealed, left, err := h.writer.SealStoredHeaders(ctx)
		if err == nil && !masked {
			err = h.writer.MaskStoredHeaders(ctx)
		}
		if err != nil {
			next = time.Now().Add(levelInterval)
			return err
		}
		if sealed > 0 {
			h.log.Info("secret headers of profiles are now encrypted; earlier backups have them in the clear", "profiles", sealed, "left", left)
			if err := h.cutLogs(ctx); err != nil {
				h.log.Warn("the raft log keeps secret headers in the clear until it is truncated", "error", err)
			}
			pause = levelInterval
		} else if left > 0 && pause >= time.Minute {
			h.log.Warn("secret headers of profiles stay in the clear, as the data keys of their accounts cannot be decrypted: see belfry keys status", "profiles", left)
		}
		next, pause, masked = time.Now().Add(pause), min(2*pause, maxSealPause), true
		return nil
	})
}

// configLogs are the raft logs of the configuration on all nodes.
type configLogs struct {
	own    cutter
	caller query.Caller
	peers  func() []string
}

func (l configLogs) cutOwn(context.Context, struct{}) (struct{}, error) {
	return struct{}{}, errors.Join(l.own.KeepEntries(1), l.own.KeepEntries(0))
}

// cut truncates them to their last entry.
func (l configLogs) cut(ctx context.Context) error {
	_, err := l.cutOwn(ctx, struct{}{})
	ctx, cancel := context.WithTimeout(ctx, upkeepTimeout)
	defer cancel()
	if silent := query.Gather(ctx, l.caller, l.peers(), methodCutConfig, struct{}{}, func(struct{}) {}); len(silent) > 0 {
		return errors.Join(err, fmt.Errorf("no answer from the nodes %v", silent))
	}
	return err
}
