// Package job provides helpers for a node's background jobs: the loops [Every] and [Retry], [Offer] to
// wake one, and the actor under which jobs make changes.
package job

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

// Timeout bounds a change of the configuration that the node makes by itself.
const Timeout = 10 * time.Second

// System is the actor of what the node does by itself.
var System = model.Actor{Name: model.SystemActor}

// Every calls f at once and then at each interval. It returns nil when ctx ends,
// or the first error of f that is not Transient.
func Every(ctx context.Context, interval time.Duration, f func() error) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		if err := f(); !Transient(err) && ctx.Err() == nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// Transient reports whether err is nil, or says that a change was not possible just now.
func Transient(err error) bool {
	return slices.Contains([]model.Code{"", model.CodeUnavailable, model.CodeUnknownOutcome, model.CodeConflict}, model.CodeOf(err))
}
