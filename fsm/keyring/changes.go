package keyring

import (
	"sync"
	"sync/atomic"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// maxUnchecked is how many changed accounts are remembered between two checks.
// Above it, the next check covers all accounts.
const maxUnchecked = 10_000

// unchecked is the set of accounts that have changed since the last check.
type unchecked struct {
	mu  sync.Mutex
	ids map[string]struct{}
	all bool // more than maxUnchecked, or they are not known
}

func (u *unchecked) add(id string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ids == nil {
		u.ids = map[string]struct{}{}
	}
	u.ids[id] = struct{}{}
	if len(u.ids) > maxUnchecked {
		u.ids, u.all = nil, true
	}
}

func (u *unchecked) addAll() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ids, u.all = nil, true
}

// take returns the accounts and empties the list.
func (u *unchecked) take() (ids map[string]struct{}, all bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	ids, all = u.ids, u.all
	u.ids, u.all = nil, false
	return ids, all
}

// Changes observes the accounts of a store for the Keyring, which is created after the store.
type Changes struct {
	// commits counts the commits that touched an account; signal has a value after one.
	commits   atomic.Uint64
	signal    chan struct{}
	unchecked unchecked
	// staleTokens: the keys that sign tokens may have changed.
	staleTokens atomic.Bool
}

var _ fsm.Observer = (*Changes)(nil)

// NewChanges returns an observer for fsm.Options.
func NewChanges() *Changes { return &Changes{signal: make(chan struct{}, 1)} }

// Committed notes changes of accounts.
func (a *Changes) Committed(_ model.View, ch model.ChangeSet) {
	some := false
	for _, c := range ch.Changes {
		if c.Entity == model.EntityAccount {
			some = true
			a.unchecked.add(c.ID)
		}
	}
	if some {
		a.touched()
	}
}

// Restored notes that all accounts may have changed.
func (a *Changes) Restored(model.View) {
	a.unchecked.addAll()
	a.touched()
}

func (a *Changes) touched() {
	a.commits.Add(1)
	a.staleTokens.Store(true)
	job.Offer(a.signal, struct{}{})
}

// decryptsChanged reports whether the ring decrypts the data keys of the accounts that
// have changed since the last check. If not, only a check of all accounts can tell why.
func (k *Keyring) decryptsChanged(r *seal.Ring) bool {
	ids, all := k.changes.unchecked.take()
	if all {
		return false
	}
	var f seal.Fit
	err := k.store.View(func(v model.View) error {
		f = r.Fit(func(yield func(string, model.Sealed) bool) {
			for id := range ids {
				if a, ok := v.Account(id); ok && !yield(id, a.DataKey) {
					return
				}
			}
		})
		return nil
	})
	return err == nil && f.Err() == nil && f.DamagedCount == 0
}
