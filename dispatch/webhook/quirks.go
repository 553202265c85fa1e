package webhook

import (
	"sync"
	"time"

	"example.com/belfry/dispatch/internal/cache"
)

const (
	// maxQuirks is the number of origins whose quirks are cached.
	maxQuirks = 4096
	// quirksTTL is how long they apply before they are detected again.
	quirksTTL = time.Hour
)

// quirks are the protocol workarounds that a server needs.
type quirks struct {
	// http1: it rejects requests over HTTP/2.
	http1 bool
	// single: it sends more than it announces, so connections cannot be reused.
	// The excess would be read as the next response.
	single  bool
	expires time.Time
}

// quirkCache holds the quirks of each origin (scheme, host and port).
type quirkCache struct {
	mu       sync.Mutex
	byOrigin cache.LRU[string, quirks]
}

func newQuirkCache() *quirkCache {
	return &quirkCache{byOrigin: cache.New[string, quirks](maxQuirks, nil)}
}

func (c *quirkCache) get(origin string) quirks {
	c.mu.Lock()
	defer c.mu.Unlock()
	q, ok := c.byOrigin.Get(origin)
	if ok && !time.Now().Before(q.expires) {
		c.byOrigin.Remove(origin)
		return quirks{}
	}
	return q
}

// add merges q into the origin's quirks.
func (c *quirkCache) add(origin string, q quirks) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old, _ := c.byOrigin.Peek(origin)
	c.byOrigin.Add(origin, quirks{http1: old.http1 || q.http1, single: old.single || q.single, expires: time.Now().Add(quirksTTL)})
}
