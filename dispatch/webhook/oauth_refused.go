package webhook

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"net/http"
	"sync"
	"time"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/fsm/model"
)

// A webhook that refuses a fresh token too gets nothing, and costs no other token,
// during a wait that doubles from the first to the last of these.
const (
	minRefusedWait = 15 * time.Second
	maxRefusedWait = 5 * time.Minute
)

// A 403 may be about the event as well as about the token, so deliveries go on, and only
// new tokens wait: for a time that doubles from minForbiddenWait to maxRefusedWait while
// they do not help, and for helpedWait after one that did.
const (
	minForbiddenWait = 2 * time.Second
	helpedWait       = time.Second
)

// postWithToken sends r with an access token, and once more with a fresh one when
// the webhook refuses the first: that may have been revoked before its time.
func (s *Sender) postWithToken(ctx context.Context, r *Request, p plan) (last Result) {
	token, f := s.tokens.get(ctx, r.Destination)
	if f != nil {
		return f.result()
	}
	hook := refuser{token.key, r.Destination.ProfileID, r.Destination.URL}
	res := s.post(ctx, r, p, token.access)
	defer func() { last.Released = last.Released && res.Released }()
	if refused(res, http.StatusUnauthorized) {
		return s.afterUnauthorized(ctx, r, p, hook, token, res)
	}
	s.refusals.accepted(hook, res)
	if refused(res, http.StatusForbidden) {
		return s.afterForbidden(ctx, r, p, hook, token, res)
	}
	if res.Class == ClassOK {
		s.forbidden.took(hook, token, false)
	}
	return res
}

// afterUnauthorized goes on with an attempt whose token got a 401.
func (s *Sender) afterUnauthorized(ctx context.Context, r *Request, p plan, hook refuser, token issued, res Result) Result {
	left := s.refusals.add(hook, time.Now(), func() { s.tokens.drop(token) })
	next, f := s.tokens.get(ctx, r.Destination)
	switch {
	case f == errProxyDown: // a new token might have been accepted
		return f.result()
	case f != nil:
		res.Error += "; " + f.text
		return res
	case next.number == token.number: // no other is asked for now
		res.Pause = left
		return res
	}
	if res = s.post(ctx, r, p, next.access); refused(res, http.StatusUnauthorized) {
		res.Pause = left
	} else {
		s.refusals.accepted(hook, res)
	}
	return res
}

// afterForbidden goes on with an attempt whose token got a 403.
func (s *Sender) afterForbidden(ctx context.Context, r *Request, p plan, hook refuser, token issued, res Result) Result {
	s.forbidden.add(hook, time.Now(), func() { s.tokens.doubt(token) })
	next, f := s.tokens.get(ctx, r.Destination)
	if f == errProxyDown {
		return f.result()
	}
	if f == nil && next.access != token.access {
		if res = s.post(ctx, r, p, next.access); res.Class == ClassOK {
			s.forbidden.took(hook, next, true)
		}
		return res
	}
	if f = cmp.Or(f, s.tokens.lastFailure(token.key)); f != nil {
		res.Error += "; " + f.text
	}
	switch {
	case f == nil:
		res.NewTokenIn = s.forbidden.staleFor(hook, token, time.Now())
	case f.noAttempt(): // another node, or another certificate, has the turn
		res.NewTokenIn = helpedWait
	}
	return res
}

func refused(res Result, status int) bool { return res.StatusCode == status && res.Class != ClassOK }

// Setup names what people have configured of the webhook and its OAuth setting: a
// pause because of refused tokens ends when it changes. Refresh tokens that an
// endpoint has issued do not count.
func (d *Destination) Setup() (sum [sha256.Size]byte) {
	if d.Auth != nil {
		sum = keyOf(d)
	}
	return sha256.Sum256(binary.BigEndian.AppendUint64(sum[:], d.ProfileIndex))
}

// refuser is a webhook that was sent tokens of a setting.
type refuser struct {
	key     tokenKey
	profile string
	url     string
}

type refusal struct {
	times int // in a row
	until time.Time
	took  model.Secret // the token that the webhook has accepted last, if any since
}

// refusals know the webhooks that have refused tokens with one status.
//
// INV webhook-refused-token-renewed-once: a webhook that answers 401 or 403 to every request
// costs one token request in a wait.
type refusals struct {
	first time.Duration // of the waits

	mu    sync.Mutex
	items cache.LRU[refuser, refusal]
}

func newRefusals(size int, first time.Duration) *refusals {
	return &refusals{first: first, items: cache.New[refuser, refusal](size, nil)}
}

// add notes that a webhook has refused a token, and returns what is left of its wait.
// The first refusal that is in none begins one, and drops the token.
func (r *refusals) add(h refuser, now time.Time, drop func()) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	it, _ := r.items.Get(h)
	if now.Before(it.until) {
		return it.until.Sub(now)
	}
	if !it.took.IsZero() && now.Sub(it.until) >= maxRefusedWait { // it has been well for long
		it.times = 0
	}
	wait := min(r.first<<min(it.times, 10), maxRefusedWait)
	r.items.Add(h, refusal{times: it.times + 1, until: now.Add(wait)})
	drop()
	return wait
}

// took notes that a webhook has accepted a token; helped: for a request that it had refused
// with the one before.
func (r *refusals) took(h refuser, token issued, helped bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	it, known := r.items.Get(h)
	if !known {
		return
	}
	it.took = token.access
	if helped && it.times > 0 {
		it.times, it.until = 0, time.Now().Add(helpedWait)
	}
	r.items.Add(h, it)
}

// staleFor is what is left of the wait of a webhook that has accepted the token before: it
// may have been revoked since. For other tokens it is 0.
func (r *refusals) staleFor(h refuser, token issued, now time.Time) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if it, _ := r.items.Peek(h); it.took == token.access {
		return max(it.until.Sub(now), time.Millisecond)
	}
	return 0
}

// accepted forgets a webhook that has answered something else.
func (r *refusals) accepted(h refuser, res Result) {
	if res.StatusCode == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.items.Remove(h)
}
