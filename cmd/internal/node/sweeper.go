package node

import (
	"context"
	"sync"
	"time"

	"example.com/belfry/dispatch/publish"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

const (
	// sweepEvery is how soon a node lets go of what it knew of a deleted object.
	sweepEvery = 2 * time.Second
	// sweepFor is how long it goes on: requests under way end later, and the figures
	// of other nodes arrive later.
	sweepFor = 5 * time.Minute
)

// sweeper frees the memory that deleted accounts and profiles have used. It looks only at
// accounts in which one of them was deleted lately.
type sweeper struct {
	mu       sync.Mutex
	deleted  map[string]time.Time // the last deletion, by account id
	restored bool                 // anything may have been deleted
}

var _ fsm.Observer = (*sweeper)(nil)

func newSweeper() *sweeper { return &sweeper{deleted: map[string]time.Time{}} }

// existence says whether a profile exists, or with the id "" its account, which is given by
// its EventName.
type existence = func(account, profileID string) bool

// Committed notes deletions.
func (s *sweeper) Committed(_ model.View, ch model.ChangeSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range ch.Changes {
		if c.Deleted && (c.Entity == model.EntityAccount || c.Entity == model.EntityProfile) {
			s.deleted[c.Account] = time.Now()
		}
	}
}

// Restored has all accounts looked at once.
func (s *sweeper) Restored(model.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.restored = true
}

// run calls sweep while there may be something to let go of. It waits while the config
// is not current: what is unknown then may be new.
func (s *sweeper) run(ctx context.Context, config *resolver, age func() time.Duration, sweep func(existence)) error {
	tick := time.NewTicker(sweepEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if age() > publish.DefaultMaxStaleness {
			continue
		}
		if ids, all := s.due(); all || len(ids) > 0 {
			sweep(func(account, profileID string) bool {
				if _, due := ids[model.AccountOf(account)]; !due && !all {
					return true
				}
				err := config.Account(account)
				if err == nil && profileID != "" {
					_, err = config.Profile(account, profileID)
				}
				return model.CodeOf(err) != model.CodeNotFound
			})
		}
	}
}

// due returns the accounts to look at.
func (s *sweeper) due() (ids map[string]time.Time, all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ids, all = s.deleted, s.restored
	s.deleted, s.restored = map[string]time.Time{}, false
	for id, at := range ids {
		if time.Since(at) < sweepFor {
			s.deleted[id] = at
		}
	}
	return ids, all
}
