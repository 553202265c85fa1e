package webhook

import (
	"math"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/fsm/model"
)

const (
	// MaxRetryAfter is the longest wait that a receiver can ask for.
	MaxRetryAfter = 24 * time.Hour
	// minRetryAfter is the shortest one, also for a 429 that says "now".
	minRetryAfter = 100 * time.Millisecond
	// bodyLimit is how much of an answer ResponseBodyRegex is searched in.
	bodyLimit = 64 << 10
	// keptBody is how much of an answer a Result keeps.
	keptBody = event.MaxResponse
	// maxRegexes is how many compiled expressions are cached.
	maxRegexes = 1024
)

// classify is the verdict on a status by itself: 2xx is taken, 410 wants no
// more, 429 and 503 with a wait are throttling, all else is tried again,
// redirects included.
func classify(status int, retryAfter time.Duration) Class {
	switch {
	case status >= 200 && status <= 299:
		return ClassOK
	case status == http.StatusGone:
		return ClassGone
	case (status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable) && retryAfter > 0:
		return ClassThrottled
	}
	return ClassTemporary
}

// rules are the regular expressions of a destination; nil: none.
type rules struct{ status, body *regexp.Regexp }

// judge turns an answer into a result. An expression for the status replaces
// the rule that 2xx is success, so with it a 410 can be success and a 200 not.
// The body is not in it yet: see mask.
func (r rules) judge(a answer, now time.Time) Result {
	res := Result{StatusCode: a.status, Timing: a.timing}
	wait, given := parseRetryAfter(a.header.Get("Retry-After"), now)
	if wait > 0 || given && a.status == http.StatusTooManyRequests {
		wait = max(wait, minRetryAfter)
	}
	res.Class = classify(a.status, wait)
	code := strconv.Itoa(a.status)
	switch {
	case r.status != nil && model.AcceptsStatus(r.status, a.status):
		res.Class = ClassOK
	case r.status != nil && res.Class == ClassOK:
		res.Class, res.ErrorClass, res.Error = ClassTemporary, ErrorStatus, "the status "+code+" does not match responseRegex"
	case res.Class != ClassOK:
		res.ErrorClass, res.Error = ErrorStatus, "the server returned "+code
		if a.status >= 300 && a.status <= 399 {
			res.Error += textRedirect
		}
	}
	if res.Class == ClassThrottled {
		res.RetryAfter = wait
	}
	if res.Class != ClassOK || r.body == nil {
		return res
	}
	switch {
	case a.broken != nil:
		res.Class, res.ErrorClass, res.Error = ClassTemporary, a.broken.where, a.broken.text
	case !r.body.Match(a.body):
		res.Class, res.ErrorClass, res.Error = ClassTemporary, ErrorBody, "the response body does not match responseBodyRegex"
	}
	return res
}

// parseRetryAfter reads a Retry-After header: seconds, with or without a fraction,
// or an HTTP date. Zero and the current second are a wait of 0. What lies further
// behind, is negative or is neither counts as not given.
func parseRetryAfter(value string, now time.Time) (wait time.Duration, given bool) {
	if value = strings.Trim(value, " \t"); value == "" {
		return 0, false
	}
	if digits := strings.Replace(value, ".", "", 1); digits != "" && strings.Trim(digits, "0123456789") == "" {
		seconds, _ := strconv.ParseFloat(value, 64) // an error is a number too large, which gives +Inf
		return time.Duration(math.Round(min(seconds, MaxRetryAfter.Seconds()) * float64(time.Second))), true
	}
	at, err := http.ParseTime(value)
	if wait = at.Sub(now); err != nil || wait <= -time.Second { // Sub saturates
		return 0, false
	}
	return max(0, min(wait, MaxRetryAfter)), true
}

// regexes keeps compiled expressions, which many attempts share.
type regexes struct {
	mu    sync.Mutex
	cache cache.LRU[string, *regexp.Regexp]
}

func newRegexes() *regexes {
	return &regexes{cache: cache.New[string, *regexp.Regexp](maxRegexes, nil)}
}

func (c *regexes) get(name, expr string) (*regexp.Regexp, *failure) {
	if expr == "" {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if re, ok := c.cache.Get(expr); ok {
		return re, nil
	}
	re, err := regexp.Compile(expr)
	if err != nil {
		return nil, failed(ClassTemporary, "%s is not a regular expression in RE2 syntax; nothing was sent", name)
	}
	c.cache.Add(expr, re)
	return re, nil
}

func (c *regexes) rules(d *Destination) (rules, *failure) {
	status, f := c.get("responseRegex", d.ResponseRegex)
	if f != nil {
		return rules{}, f
	}
	body, f := c.get("responseBodyRegex", d.ResponseBodyRegex)
	return rules{status, body}, f
}
