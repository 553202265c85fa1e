package destination

import (
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// maxCached is how many destinations a Cache holds, unless it has grown.
const maxCached = 10_000

// Cache keeps destinations until the configuration of their account changes. As an observer it
// must come before the index, so that the dispatcher never sees a config index that is newer
// than what the Resolver returns.
//
// INV node-destination-current: no attempt starts with a destination that was resolved before a
// commit to its account that this node has applied. The Cache is told on the apply goroutine
// after the commit, and a resolution that raced with a commit is not stored.
type Cache struct {
	mu      sync.RWMutex
	gen     uint64 // counts invalidations
	entries *simplelru.LRU[cacheKey, *webhook.Destination]
	groups  map[string]map[cacheKey]struct{} // the keys of entries, by groupOf
}

// cacheKey has the EventName of the account, and no profile for the account's own signing secret.
type cacheKey struct{ account, profile string }

// unsigned is the group of destinations whose data key could not be decrypted. Every edit drops
// them, because the master key may be back by then, which no commit to their account announces.
const unsigned = ""

// groupOf returns the group that an entry is dropped with: the id of its account, or unsigned.
func groupOf(key cacheKey, d *webhook.Destination) string {
	if d.Signing == nil {
		return unsigned
	}
	return model.AccountOf(key.account)
}

// NewCache returns an empty Cache.
func NewCache() *Cache {
	c := &Cache{groups: map[string]map[cacheKey]struct{}{}}
	c.entries, _ = simplelru.NewLRU(maxCached, c.removed) // fails only for a size below 1
	return c
}

// Grow makes room for n destinations, if that is more than maxCached.
func (c *Cache) Grow(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Resize(max(n, maxCached))
}

// Committed drops the destinations of the accounts that a commit has changed.
func (c *Cache) Committed(_ model.View, ch model.ChangeSet) {
	for _, x := range ch.Changes {
		switch x.Entity { //nolint:exhaustive // the other entities are not part of a destination
		case model.EntityProfile, model.EntitySecurity, model.EntityCertificate, model.EntityAccount:
			c.invalidate(x.Account)
		case model.EntityDefaults: // deliveries without a profile are signed by them
			c.Restored(nil)
		}
	}
}

// Restored drops all destinations.
func (c *Cache) Restored(model.View) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gen++
	c.entries.Purge()
}

func (c *Cache) invalidate(account string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gen++
	for _, group := range []string{account, unsigned} {
		for key := range c.groups[group] {
			//mutant:credential-kept
			c.entries.Remove(key)
		}
	}
}

// get returns a destination, or nil and the generation for put. A hit does not renew the
// entry, which would need the write lock: a full cache drops the oldest one.
func (c *Cache) get(key cacheKey) (d *webhook.Destination, gen uint64) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	d, _ = c.entries.Peek(key)
	return d, c.gen
}

// put stores a destination, unless the configuration has changed since get or another caller was faster.
func (c *Cache) put(key cacheKey, d *webhook.Destination, gen uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gen != gen || c.entries.Contains(key) {
		return
	}
	c.entries.Add(key, d)
	group := groupOf(key, d)
	if c.groups[group] == nil {
		c.groups[group] = map[cacheKey]struct{}{}
	}
	c.groups[group][key] = struct{}{}
}

// removed is called by entries, under the write lock.
func (c *Cache) removed(key cacheKey, d *webhook.Destination) {
	group := groupOf(key, d)
	delete(c.groups[group], key)
	if len(c.groups[group]) == 0 {
		delete(c.groups, group)
	}
}
