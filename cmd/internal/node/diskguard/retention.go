package diskguard

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
)

// retentionInterval is how often the node checks whether data is kept as long as configured.
const retentionInterval = 10 * time.Second

// Data with a retention time. That of event ids and attempts is shorter when there is no room for all of them.
const (
	keptEventIDs    = "eventIds"
	keptDeadLetters = "deadLetters"
	keptAttempts    = "attempts"
)

// retentionWarnings are the warnings, with what to do.
var retentionWarnings = map[string]string{
	keptEventIDs: "duplicate event IDs are detected for less than --idempotency-window, because their storage limit is reached: raise --event-id-bytes on every node",
	keptAttempts: "attempts are kept for less than --attempt-log-age, because the storage limit is reached: raise --attempt-log-bytes",
}

// Retention reports when data is kept for a shorter time than configured.
type Retention struct {
	Outboxes *outbox.Set
	Attempts *history.Log
	Now      func() time.Time // the cluster's
	Logger   hclog.Logger
}

// Health returns the configured and the actual retention times.
func (r Retention) Health() []client.KeptHealth {
	now := r.Now()
	ids, dead := r.Outboxes.IDWindow(now), r.Outboxes.Store(0).Retention().Age
	promised, attempts := r.Attempts.Window()
	return []client.KeptHealth{
		{What: keptEventIDs, PromisedSeconds: ids.Promised.Seconds(), Seconds: ids.Now.Seconds()},
		{What: keptDeadLetters, PromisedSeconds: dead.Seconds(), Seconds: dead.Seconds()},
		{What: keptAttempts, PromisedSeconds: promised.Seconds(), Seconds: attempts.Seconds()},
	}
}

// Run logs shortened retention times until ctx ends.
func (r Retention) Run(ctx context.Context) error {
	warned := map[string]float64{}
	return job.Every(ctx, retentionInterval, func() error {
		r.warn(r.Health(), warned)
		return nil
	})
}

// warn logs once for each kind of data, again when its retention has halved, and when it is
// back to normal. warned has the seconds of the last warning of each kind.
func (r Retention) warn(kinds []client.KeptHealth, warned map[string]float64) {
	for _, h := range kinds {
		last, short := warned[h.What]
		switch {
		case h.Seconds >= h.PromisedSeconds:
			if short {
				r.Logger.Info("data is kept for the configured time again", "what", h.What, "promised", seconds(h.PromisedSeconds))
				delete(warned, h.What)
			}
		case !short || h.Seconds < last/2:
			r.Logger.Warn(retentionWarnings[h.What], "promised", seconds(h.PromisedSeconds), "now", seconds(h.Seconds))
			warned[h.What] = h.Seconds
		}
	}
}

func seconds(s float64) string {
	return time.Duration(s * float64(time.Second)).Round(time.Second).String()
}
