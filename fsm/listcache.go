package fsm

import (
	"sync"

	"example.com/belfry/fsm/model"
)

// ListSubscriptions is Store.ListSubscriptions with a cache of decoded rows, because each change of a
// subscription in a group lists the newest subscriptions of its channel, for warnings.
func (s Shared) ListSubscriptions(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error) {
	if channel == "" || !f.IsZero() {
		return s.Store.ListSubscriptions(account, channel, f, page, size)
	}
	return newestBy(s.Store, subscriptions, prefix(account, channel), page, size, s.subscriptionCache.decode)
}

// maxSubscriptionCacheBytes bounds the stored size of the cached subscriptions. Beyond it the cache is
// emptied.
const maxSubscriptionCacheBytes = 4 << 20

// subscriptionCache keeps decoded subscriptions. The key is the whole stored row, so no entry is ever
// out of date.
type subscriptionCache struct {
	mu    sync.Mutex
	byRow map[string]*model.Subscription
	bytes int
}

func (c *subscriptionCache) decode(row []byte) model.Subscription {
	c.mu.Lock()
	kept := c.byRow[string(row)]
	c.mu.Unlock()
	if kept != nil {
		return *kept
	}
	s := decodeRow[model.Subscription](subscriptions.rows, row)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bytes += len(row); c.byRow == nil || c.bytes > maxSubscriptionCacheBytes {
		c.byRow, c.bytes = map[string]*model.Subscription{}, len(row)
	}
	c.byRow[string(row)] = &s
	return s
}
