package api

import (
	"math"
	"net/http"
	"time"

	"example.com/belfry/api/internal/ratelimit"
	"example.com/belfry/fsm/model"
)

// rateLimits holds the token buckets of callers and accounts. They are local
// to the node.
type rateLimits struct {
	certificates, tests, callers *ratelimit.Buckets
	usual                        int // requests per second of a caller without a rate
}

func newRateLimits(l routerLimits, now func() time.Time) *rateLimits {
	buckets := func(name string, quota, seconds int) *ratelimit.Buckets {
		return ratelimit.NewBuckets(ratelimit.Options{Name: name, Quota: quota, Seconds: seconds, Size: l.RateBuckets, Now: now})
	}
	return &rateLimits{buckets("certificates", l.CertificateRequests, 60), buckets("tests", l.TestEvents, 60), buckets("requests", l.KeyRequests, 1), l.KeyRequests}
}

func newLoginGuard(l routerLimits, now func() time.Time) *ratelimit.Logins {
	return ratelimit.NewLogins(l.FailedLogins, l.FailedLoginWindow, l.RateBuckets, now)
}

// allow counts a request of the caller, and tells in h what is left.
func (l *rateLimits) allow(h http.Header, c caller, certificates bool) error {
	if wait := l.countCaller(h, c.rate); wait > 0 {
		return tooMany(wait, "too many requests with these credentials")
	}
	if certificates {
		if wait := l.certificates.Count(h, c.account, 0); wait > 0 {
			return tooMany(wait, "too many certificate requests from this account")
		}
	}
	return nil
}

// allowTest counts a test event of the caller's account, and tells in h what is
// left.
func (l *rateLimits) allowTest(h http.Header, c caller) error {
	if wait := l.tests.Count(h, c.account, 0); wait > 0 {
		return tooMany(wait, "too many test events from this account")
	}
	return nil
}

func tooMany(wait time.Duration, text string) error {
	e := model.Errorf(model.CodeLimit, "%s", text)
	e.RetryAfter = max(1, int(math.Ceil(wait.Seconds())))
	return e
}
