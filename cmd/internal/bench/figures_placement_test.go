//go:build chaos

package bench

import (
	"context"
	"fmt"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/job"
)

const (
	// maxDraws and drawPause leave a new cluster ten seconds to give its followers partitions.
	maxDraws  = 100
	drawPause = 100 * time.Millisecond
)

// sendFromFollower replaces the account of a single destination until a follower owns its partition.
// Account ids are random, and a leader learns of a commit before its followers do. Left to chance,
// who sends would sway a comparison of two builds.
func (s *subject) sendFromFollower(ctx context.Context) error {
	if len(s.Pids) == 1 || s.profiles() > 1 {
		return nil
	}
	_, only := s.subscription(0)
	destination := outbox.Target{ProfileID: only.Profile.ProfileID}.Destination()
	for range maxDraws {
		groups, err := s.Admin.EventGroups(ctx)
		if err != nil {
			return err
		}
		slots, err := s.Admin.Partitions(ctx)
		if err != nil {
			return err
		}
		leader, sender := groups.Groups[0].Leader, slots[partition.Of(s.accounts[0].id, destination)].Owner
		if leader != "" && sender != "" && sender != leader {
			return s.awaitSubscriptions(ctx)
		}
		job.Sleep(ctx, drawPause)
		if err := s.setUp(ctx); err != nil {
			return err
		}
	}
	return fmt.Errorf("%s: no follower owns the destination of any of %d accounts", s.name, maxDraws)
}
