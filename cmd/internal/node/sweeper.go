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

// sweeper frees the memory that deleted objects have used. It looks only at accounts in
// which something was deleted lately.
type sweeper struct {
	mu       sync.Mutex
	deleted  map[string]time.Time // the last deletion, by account id
	restored bool                 // anything may have been deleted
}

var _ fsm.Observer = (*sweeper)(nil)

func newSweeper() *sweeper { return &sweeper{deleted: map[string]time.Time{}} }

// existence answers a sweep. What it was not to look at exists.
type existence struct {
	config configSource
	due    map[string]time.Time // by account id
	all    bool
}

func (x existence) looksAt(account string) bool {
	_, due := x.due[account]
	return due || x.all
}

// of says whether a profile or security setting of the account with that id exists.
func (x existence) of(account string, kind model.Entity, id string) bool {
	var err error
	switch {
	case !x.looksAt(account):
	case kind == model.EntitySecurity:
		_, err = x.config.Security(account, id)
	default:
		_, err = x.config.Profile(account, id)
	}
	return model.CodeOf(err) != model.CodeNotFound
}

// ofWebhook says whether the account with that EventName exists, and its profile if one is named.
func (x existence) ofWebhook(account, profileID string) bool {
	if !x.looksAt(model.AccountOf(account)) {
		return true
	}
	id, err := currentAccount(x.config, account)
	if err != nil || profileID == "" {
		return model.CodeOf(err) != model.CodeNotFound
	}
	return x.of(id, model.EntityProfile, profileID)
}

// Committed notes deletions.
func (s *sweeper) Committed(_ model.View, ch model.ChangeSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range ch.Changes {
		if c.Deleted && c.Entity != model.EntitySubscription {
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
func (s *sweeper) run(ctx context.Context, config configSource, age func() time.Duration, sweep func(existence)) error {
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
			sweep(existence{config, ids, all})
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
