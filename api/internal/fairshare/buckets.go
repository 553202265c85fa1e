package fairshare

import (
	"math"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"
)

// The headers of draft-ietf-httpapi-ratelimit-headers. Each limit that applies to a request adds
// an item to both.
const (
	headerPolicy = "Ratelimit-Policy" // the quota q in a window of w seconds
	headerRate   = "Ratelimit"        // r requests remain, and in t seconds there are q again
)

// idle is how long a full bucket is kept. Busy callers with high quotas refill between two requests,
// and must not allocate a new bucket for each.
const idle = 10 * time.Second

// BucketOptions configures Buckets.
type BucketOptions struct {
	Name    string // of the limit, in headers
	Quota   int    // requests per window
	Seconds int    // length of the window
	Size    int    // most buckets in memory
	Now     func() time.Time
}

// Buckets has a token bucket for each key. An evicted bucket starts full again, which errs on the
// caller's side.
type Buckets struct {
	o    BucketOptions
	name string // quoted

	mu sync.Mutex
	of *simplelru.LRU[string, *rate.Limiter]
}

// NewBuckets returns Buckets that are all full.
func NewBuckets(o BucketOptions) *Buckets {
	return &Buckets{o: o, name: strconv.Quote(o.Name), of: newLRU[string, *rate.Limiter](o.Size)}
}

func newLRU[K comparable, V any](size int) *simplelru.LRU[K, V] {
	c, _ := simplelru.NewLRU[K, V](max(size, 2), nil) // fails only for a size below 1
	return c
}

// Take takes a token and returns 0, or how long to wait for one.
func (b *Buckets) Take(key string) time.Duration { return b.Count(nil, key, 0) }

// Count is Take for a key with its own quota, or 0 for the default. It adds the rate limit headers
// to h, unless h is nil.
func (b *Buckets) Count(h http.Header, key string, quota int) time.Duration {
	if quota <= 0 {
		quota = b.o.Quota
	}
	limit := rate.Limit(float64(quota) / float64(b.o.Seconds))
	wait, left := b.take(key, limit, quota)
	if h != nil {
		full := math.Ceil((float64(quota) - left) / float64(limit))
		h.Add(headerPolicy, b.name+";q="+strconv.Itoa(quota)+";w="+strconv.Itoa(b.o.Seconds))
		h.Add(headerRate, b.name+";r="+strconv.Itoa(max(0, int(left)))+";t="+strconv.Itoa(int(full)))
	}
	return wait
}

func (b *Buckets) take(key string, limit rate.Limit, burst int) (wait time.Duration, left float64) {
	now := b.o.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	l, ok := b.of.Get(key)
	if !ok || l.Limit() != limit { // the key's quota has changed
		b.dropIdle(now)
		l = rate.NewLimiter(limit, burst)
		b.of.Add(key, l)
	}
	res := l.ReserveN(now, 1)
	if wait = res.DelayFrom(now); wait > 0 {
		res.CancelAt(now)
	}
	return wait, l.TokensAt(now)
}

// dropIdle frees the oldest buckets that have been full for a while, since a new one is the same.
// This way deleted keys and accounts leave nothing behind.
func (b *Buckets) dropIdle(now time.Time) {
	for _, l, ok := b.of.GetOldest(); ok && l.TokensAt(now.Add(-idle)) >= float64(l.Burst()); _, l, ok = b.of.GetOldest() {
		b.of.RemoveOldest()
	}
}
