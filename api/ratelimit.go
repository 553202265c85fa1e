package api

import (
	"math"
	"net/http"
	"strconv"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"example.com/belfry/dispatch/recent"
	"example.com/belfry/fsm/model"
)

// rateLimits holds the token buckets of callers and accounts. They are local
// to the node.
type rateLimits struct {
	certificates, tests, callers *buckets
}

func newRateLimits(l Limits, now func() time.Time) *rateLimits {
	perMinute := func(name string, n int) *buckets {
		return newBuckets(rate.Limit(float64(n)/60), n, l.RateBuckets, now).named(name, 60)
	}
	return &rateLimits{
		certificates: perMinute("certificates", l.CertificateRequests),
		tests:        perMinute("tests", l.TestEvents),
		callers:      newBuckets(rate.Limit(l.KeyRequests), l.KeyRequests, l.RateBuckets, now).named("requests", 1),
	}
}

// allow counts a request of the caller, and tells in h what is left.
func (l *rateLimits) allow(h http.Header, c caller, certificates bool) error {
	if wait := l.countCaller(h, c.rate); wait > 0 {
		return tooMany(wait, "too many requests with these credentials")
	}
	if certificates {
		if wait := l.certificates.count(h, c.account); wait > 0 {
			return tooMany(wait, "too many certificate requests from this account")
		}
	}
	return nil
}

// allowTest counts a test event of the caller's account, and tells in h what is
// left.
func (l *rateLimits) allowTest(h http.Header, c caller) error {
	if wait := l.tests.count(h, c.account); wait > 0 {
		return tooMany(wait, "too many test events from this account")
	}
	return nil
}

func tooMany(wait time.Duration, text string) error {
	e := model.Errorf(model.CodeLimit, "%s", text)
	e.RetryAfter = max(1, int(math.Ceil(wait.Seconds())))
	return e
}

// buckets is a bounded map of token buckets. A forgotten bucket starts full again: it
// would be by then, or there are too many, which errs on the caller's side.
type buckets struct {
	limit rate.Limit
	burst int
	now   func() time.Time
	// name and window in seconds are what headers say of the limit.
	name   string
	window int

	mu sync.Mutex // makes one bucket for a key
	of *recent.Map[string, *rate.Limiter]
}

// bucketIdle is how long an unused bucket is kept, unless it takes longer to fill.
const bucketIdle = 10 * time.Second

func newBuckets(limit rate.Limit, burst, size int, now func() time.Time) *buckets {
	idle := bucketIdle
	if limit > 0 {
		idle = max(idle, time.Duration(float64(burst)/float64(limit)*float64(time.Second)))
	}
	return &buckets{limit: limit, burst: burst, now: now, of: recent.New[string, *rate.Limiter](size, idle)}
}

// The headers of draft-ietf-httpapi-ratelimit-headers. Each limit that a request
// counts for adds a member to their lists.
const (
	headerRatePolicy = "Ratelimit-Policy" // the quota q in a window of w seconds
	headerRate       = "Ratelimit"        // r requests remain, and in t seconds there are q again
)

// named gives the limit a name for headers, and the window that its burst is for.
func (b *buckets) named(name string, seconds int) *buckets {
	b.name, b.window = strconv.Quote(name), seconds
	return b
}

// count is take with headers.
func (b *buckets) count(h http.Header, key string) time.Duration { return b.countAt(h, key, 0) }

// countAt is count for a key with another limit per second; 0: that of all.
func (b *buckets) countAt(h http.Header, key string, perSecond int) time.Duration {
	limit, burst := b.limit, b.burst
	if perSecond > 0 {
		limit, burst = rate.Limit(perSecond), perSecond
	}
	wait, left := b.use(key, limit, burst)
	full := math.Ceil((float64(burst) - left) / float64(limit))
	h.Add(headerRatePolicy, b.name+";q="+strconv.Itoa(burst)+";w="+strconv.Itoa(b.window))
	h.Add(headerRate, b.name+";r="+strconv.Itoa(max(0, int(left)))+";t="+strconv.Itoa(int(full)))
	return wait
}

// take takes one token and returns 0, or how long to wait for one.
func (b *buckets) take(key string) time.Duration {
	wait, _ := b.use(key, b.limit, b.burst)
	return wait
}

// use is take, and returns how many tokens are left.
func (b *buckets) use(key string, limit rate.Limit, burst int) (wait time.Duration, left float64) {
	now := b.now()
	b.mu.Lock()
	l, ok := b.of.Get(key)
	if !ok || l.Limit() != limit { // or somebody has changed it
		l = rate.NewLimiter(limit, burst)
		b.of.Put(key, l)
	}
	b.mu.Unlock()
	res := l.ReserveN(now, 1)
	if wait = res.DelayFrom(now); wait > 0 {
		res.CancelAt(now)
	}
	return wait, l.TokensAt(now)
}
