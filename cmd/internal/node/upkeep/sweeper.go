package upkeep

import (
	"context"
	"sync"
	"time"

	"example.com/belfry/cmd/internal/node/destination"
	"example.com/belfry/dispatch/publish"
	"example.com/belfry/dispatch/tenant"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// sweepEvery is how soon a node frees what it knew of a deleted object.
	sweepEvery = 2 * time.Second
	// sweepFor is how long it goes on: requests under way end later, and the figures
	// of other nodes arrive later.
	sweepFor = 5 * time.Minute
)

// Sweeper frees the memory that deleted objects have used. It looks only at accounts in
// which something was deleted lately.
type Sweeper struct {
	mu       sync.Mutex
	deleted  map[string]time.Time // the last deletion, by account id
	restored bool                 // anything may have been deleted
}

// NewSweeper returns a Sweeper, which must observe the configuration.
func NewSweeper() *Sweeper { return &Sweeper{deleted: map[string]time.Time{}} }

// Live tells a sweep which objects still exist. Those of accounts that are not due count as existing.
type Live struct {
	config destination.Config
	due    map[string]time.Time // by account id
	all    bool
}

func (x Live) isDue(account string) bool {
	_, due := x.due[account]
	return due || x.all
}

// Object reports whether a profile or authentication setting of the account with that id exists.
func (x Live) Object(account string, kind model.Entity, id string) bool {
	var err error
	switch {
	case !x.isDue(account):
	case kind == model.EntitySecurity:
		_, err = x.config.Security(account, id)
	default:
		_, err = x.config.Profile(account, id)
	}
	return model.CodeOf(err) != model.CodeNotFound
}

// Webhook reports whether the account with that EventName exists, and its profile if one is named.
func (x Live) Webhook(account, profileID string) bool {
	if !x.isDue(model.AccountOf(account)) {
		return true
	}
	a, err := tenant.Lookup(x.config, account)
	if err != nil || profileID == "" {
		return model.CodeOf(err) != model.CodeNotFound
	}
	return x.Object(a.ID, model.EntityProfile, profileID)
}

// Committed notes deletions.
func (s *Sweeper) Committed(_ model.View, ch model.ChangeSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range ch.Changes {
		if c.Deleted && c.Entity != model.EntitySubscription {
			s.deleted[c.Account] = time.Now()
		}
	}
}

// Restored has all accounts looked at once.
func (s *Sweeper) Restored(model.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.restored = true
}

// Run calls sweep while there may be something to free. It waits while the config
// is not current: what is unknown then may be new.
func (s *Sweeper) Run(ctx context.Context, config destination.Config, age func() time.Duration, sweep func(Live)) error {
	for job.Sleep(ctx, sweepEvery) {
		if age() > publish.MaxStaleness {
			continue
		}
		if ids, all := s.due(); all || len(ids) > 0 {
			sweep(Live{config, ids, all})
		}
	}
	return nil
}

// due returns the accounts to look at.
func (s *Sweeper) due() (ids map[string]time.Time, all bool) {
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
