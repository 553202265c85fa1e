package rest

import (
	"cmp"
	"math"
	"net/http"
	"strings"
	"time"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// RateLimits holds the token buckets of callers and accounts. They are local
// to the node.
type RateLimits struct {
	certificates, tests, callers *fairshare.Buckets
	usual                        int // requests per second of a caller without a rate
}

func newRateLimits(l Limits, now func() time.Time) *RateLimits {
	buckets := func(name string, quota, seconds int) *fairshare.Buckets {
		return fairshare.NewBuckets(fairshare.BucketOptions{Name: name, Quota: quota, Seconds: seconds, Size: maxRateBuckets, Now: now})
	}
	return &RateLimits{buckets("certificates", l.CertificateRequests, 60), buckets("tests", l.TestEvents, 60), buckets("requests", l.KeyRequests, 1), l.KeyRequests}
}

func newLoginGuard(now func() time.Time) *fairshare.Logins {
	return fairshare.NewLogins(maxFailedLogins, failedLoginWindow, maxRateBuckets, now)
}

// allow counts a request of the caller, and tells in h what is left.
func (l *RateLimits) allow(h http.Header, c Caller, certificates bool) error {
	if wait := l.countCaller(h, c.Rate); wait > 0 {
		return tooMany(wait, "too many requests with these credentials")
	}
	if certificates {
		if wait := l.certificates.Count(h, c.Account, 0); wait > 0 {
			return tooMany(wait, "too many certificate requests from this account")
		}
	}
	return nil
}

// AllowTest counts a test event of the caller's account, and tells in h what is
// left.
func (l *RateLimits) AllowTest(h http.Header, c Caller) error {
	if wait := l.tests.Count(h, c.Account, 0); wait > 0 {
		return tooMany(wait, "too many test events from this account")
	}
	return nil
}

func tooMany(wait time.Duration, text string) error {
	e := model.Errorf(model.CodeLimit, "%s", text)
	e.RetryAfter = max(1, int(math.Ceil(wait.Seconds())))
	return e
}

// Allowance is the request rate of a caller.
type Allowance struct {
	model.Rate
	// of is the actor whose requests are counted.
	of string
}

// countCaller counts a request and returns 0, or how long the caller has to wait.
//
// A bucket starts full when its rate changes. So a rate that the customer has chosen has a
// bucket of its own, in front of that of the operator's rate.
func (l *RateLimits) countCaller(h http.Header, a Allowance) time.Duration {
	limit, granted := a.Limit(l.usual), cmp.Or(a.Granted, l.usual)
	if limit == granted {
		return l.callers.Count(h, a.of, limit)
	}
	if wait := l.callers.Count(h, "chosen "+a.of, limit); wait > 0 {
		return wait
	}
	return l.callers.Count(nil, a.of, granted)
}

// portalAllowance has a portal session count as requests of the customer's key or user that
// created its link, if that has a rate of its own: links would multiply it otherwise. The
// sessions that a platform gives its customers count each by itself.
func (a *Authenticator) portalAllowance(l model.PortalLink) (Allowance, error) {
	var creator Caller
	switch kind, id, _ := strings.Cut(l.CreatedBy, ":"); kind {
	case "key":
		k, err := a.reader.Key(id)
		if err != nil {
			return Allowance{}, UnauthorizedUnlessUnavailable(err)
		}
		creator = keyCaller(k)
	case "user":
		u, err := a.reader.User(id)
		if err != nil {
			return Allowance{}, UnauthorizedUnlessUnavailable(err)
		}
		creator = UserCaller(u)
	}
	if creator.Rate.Rate == (model.Rate{}) || model.ScopeAdminAccounts.Allows(creator.Scopes) || creator.Account != l.Account {
		return Allowance{of: SubjectPortal + ":" + l.ID}, nil
	}
	return creator.Rate, nil
}
