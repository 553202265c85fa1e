package webhook

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/fsm/model"
)

const (
	// TokenTimeout bounds one token request, which serves many attempts, and with it
	// the use of a refresh token.
	TokenTimeout = 30 * time.Second
	// tokenGap is the longest pause of the token endpoint in it, whatever the webhook
	// is given: a refresh token that it has replaced is lost with its answer.
	tokenGap = 25 * time.Second
	// tokenShare is how much of its life a token is used without looking for
	// another.
	tokenShare = 0.8
	// After a failure no token is asked for during a wait that doubles from
	// the first to the last of these.
	minTokenBackoff = time.Second
	maxTokenBackoff = 30 * time.Second
)

// tokenKey names a security setting as it was saved last, and a client certificate:
// profiles that have both in common share a token.
type tokenKey [sha256.Size]byte

// keyOf names the setting of d. A refresh token that the endpoint has issued leaves the name as it is.
func keyOf(d *Destination) tokenKey {
	h, a := sha256.New(), d.Auth
	add := func(fields ...string) {
		for _, f := range fields {
			h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(f))))
			h.Write([]byte(f))
		}
	}
	add(d.Account, a.TokenURL, a.GrantType, a.ClientID, a.Scope, a.Resource, a.Username,
		a.Password.Reveal(), a.ClientSecret.Reveal(), a.Audience, a.ClientAuthMethod)
	if a.GrantType == model.GrantRefreshToken {
		add(d.AuthID, strconv.FormatUint(max(d.AuthIndex, a.RefreshIndex), 10))
	}
	if cas := d.Authorities.id(); cas != "" { // whom one profile trusts is no matter of another
		add("authorities", cas)
	}
	// A token may be bound to the certificate that it was asked for with (RFC 8705, section 3).
	add(certificateKey(d), strconv.FormatUint(a.Version, 10))
	for _, name := range slices.Sorted(maps.Keys(a.Headers)) {
		add("header", name, a.Headers[name].Reveal())
	}
	for _, name := range slices.Sorted(maps.Keys(a.Parameters)) {
		add("parameter", name, a.Parameters[name])
	}
	return tokenKey(h.Sum(nil))
}

// issued is an access token as an attempt uses it.
type issued struct {
	key    tokenKey
	number uint64
	access model.Secret
}

// grant is what is known of one setting. tokens.mu guards it.
type grant struct {
	issued
	user user
	at   time.Time // monotonic
	// fresh is for how long nobody looks for another one, life for how long it counts.
	fresh, life time.Duration
	refused     TokenSum // the one that a webhook has refused last
	method      string   // of client authentication that the endpoint takes

	failure  *failure // of the last request, nil when it succeeded
	failures int
	retryAt  time.Time
}

// usable reports whether the token can still be sent, and whether it is young
// enough not to look for another.
func (g *grant) usable(now time.Time) (usable, young bool) {
	if g.access.IsZero() {
		return false, false
	}
	age := now.Sub(g.at)
	return age < g.life, age < g.fresh
}

// tokens keeps access tokens in memory, and nowhere else.
//
// INV webhook-token-per-setting: a token is used for the account, the version of the setting and
// the client certificate that it was issued for, and is asked for once at a time.
type tokens struct {
	s      *Sender
	flight singleflight.Group

	mu     sync.Mutex
	number uint64
	grants cache.LRU[tokenKey, *grant]
}

// get returns a token, from memory, from the node that renews it, or from the
// endpoint.
func (t *tokens) get(ctx context.Context, d *Destination) (issued, *failure) {
	if f := checkOAuth(d.Auth); f != nil {
		return issued{}, f
	}
	key := keyOf(d)
	return t.once(ctx, "renew", key, d, func() (issued, *failure) { return t.renew(key, d) })
}

// local returns a token from memory or from the endpoint.
func (t *tokens) local(ctx context.Context, key tokenKey, d *Destination) (issued, *failure) {
	return t.once(ctx, "fetch", key, d, func() (issued, *failure) { return t.fetch(key, d) })
}

// once has one do it for all who need the token at the same time.
func (t *tokens) once(ctx context.Context, what string, key tokenKey, d *Destination, do func() (issued, *failure)) (issued, *failure) {
	if is, f, known := t.known(key, time.Now()); known {
		return is, f
	}
	type landed struct {
		is issued
		f  *failure
	}
	ch := t.flight.DoChan(what+string(key[:]), func() (any, error) {
		// Another flight may have landed just before.
		if is, f, known := t.known(key, time.Now()); known {
			return landed{is, f}, nil
		}
		is, f := do()
		t.mu.Lock()
		defer t.mu.Unlock()
		t.grant(key).user = user{d.Account, model.EntitySecurity, d.AuthID}
		return landed{is, f}, nil
	})
	select {
	case r := <-ch:
		l := r.Val.(landed)
		return l.is, l.f
	case <-ctx.Done():
		return issued{}, failed(ClassAuth, "token request: %s", describe(ctx, ctx.Err(), waiting).text)
	}
}

// known answers from memory; known is false where the endpoint must be asked.
func (t *tokens) known(key tokenKey, now time.Time) (is issued, f *failure, known bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.grant(key)
	usable, young := g.usable(now)
	switch {
	case young:
		return g.issued, nil, true
	case now.Before(g.retryAt) && usable:
		return g.issued, nil, true // the endpoint is out of order; the token is not
	case now.Before(g.retryAt):
		return issued{}, g.failure, true
	}
	return issued{}, nil, false
}

// grant finds or makes the record of a setting. The caller holds mu.
func (t *tokens) grant(key tokenKey) *grant {
	g, ok := t.grants.Get(key)
	if !ok {
		g = &grant{issued: issued{key: key}}
		t.grants.Add(key, g)
	}
	return g
}

// drop forgets a token that a webhook has refused, unless there is a newer one.
func (t *tokens) drop(is issued) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if g := t.grant(is.key); g.number == is.number {
		g.access, g.refused = model.Secret{}, sumOf(is.access)
	}
}

// doubt has a token replaced unless there is a newer one. It stays in use while the
// endpoint gives no other.
func (t *tokens) doubt(is issued) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if g := t.grant(is.key); g.number == is.number {
		g.fresh, g.refused = 0, sumOf(is.access)
	}
}

// lastFailure is that of the last token request; nil: it succeeded.
func (t *tokens) lastFailure(key tokenKey) *failure {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.grant(key).failure
}

func checkOAuth(a *Auth) *failure {
	missing := func(what string) *failure { return failed(ClassAuth, "the authentication settings have no %s", what) }
	switch a.GrantType {
	case model.GrantClientCredentials:
	case model.GrantPassword:
		if a.Username == "" || a.Password.IsZero() {
			return missing("username or password")
		}
	case model.GrantRefreshToken:
		if a.RefreshToken.IsZero() {
			return missing("refresh token")
		}
	default:
		return failed(ClassAuth, "this version does not support the grant type of the authentication settings")
	}
	if a.TokenURL == "" {
		return missing("token URL")
	}
	return nil
}

// fetch asks the endpoint and records what came of it. It runs for all
// attempts that wait, so none of their contexts ends it.
func (t *tokens) fetch(key tokenKey, d *Destination) (issued, *failure) {
	refreshes := d.Auth.GrantType == model.GrantRefreshToken
	life := t.s.life
	if refreshes {
		if !t.s.begin() {
			return issued{}, errClosed
		}
		defer t.s.work.Done()
		life = t.s.ends
	}
	ctx, cancel := context.WithTimeoutCause(life, TokenTimeout, errTooLong)
	defer cancel()
	if refreshes && t.s.waitsForProxy(ctx, d.Auth.TokenURL) { // reserving the refresh token would cost two commits
		return t.despiteProxy(key)
	}
	t.mu.Lock()
	method := t.grant(key).method
	t.mu.Unlock()
	var refresh model.Secret
	if refreshes {
		var err error
		if refresh, err = t.s.opts.Renewals.Begin(ctx, d); err != nil {
			t.s.log.Debug("a refresh token cannot be used now; deliveries wait", "account", d.Account, "setting", d.AuthID, "error", err)
			return issued{}, errRenewing
		}
	}
	reply, f := t.request(ctx, d, refresh, &method)
	if refreshes {
		if reply.refresh == refresh {
			reply.refresh = model.Secret{}
		}
		if f := t.store(d, refresh, reply.refresh); f != nil {
			return issued{}, f
		}
	}
	if f == errProxyDown {
		return t.despiteProxy(key)
	}
	if f != nil {
		is, first, err := t.failed(key, f)
		if err == nil && first {
			t.s.log.Warn("an access token could not be renewed and is used until it expires",
				"account", d.Account, "profile", d.ProfileID, "error", f.text)
		}
		return is, err
	}
	return t.granted(key, reply, method), nil
}

// despiteProxy returns the token that cannot be renewed for want of the proxy, while it
// counts: the webhook may need no proxy, or another node's.
func (t *tokens) despiteProxy(key tokenKey) (issued, *failure) {
	t.mu.Lock()
	defer t.mu.Unlock()
	g, now := t.grant(key), time.Now()
	if usable, _ := g.usable(now); usable && g.refused != sumOf(g.access) {
		g.fresh = min(now.Sub(g.at)+minProxyPause, g.life)
		return g.issued, nil
	}
	return issued{}, errProxyDown
}

// failed records a failure, and returns the token that is there if it still
// counts. first: the one before has succeeded.
func (t *tokens) failed(key tokenKey, f *failure) (is issued, first bool, _ *failure) {
	if f.noAttempt() { // says nothing of the authorization server
		return issued{}, false, f
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g, now := t.grant(key), time.Now()
	g.failure = failed(ClassAuth, "token request: %s", f.text)
	g.retryAt = now.Add(min(minTokenBackoff<<min(g.failures, 10), maxTokenBackoff))
	g.failures++
	if usable, _ := g.usable(now); usable {
		return g.issued, g.failures == 1, nil
	}
	return issued{}, false, g.failure
}

// granted records a token.
func (t *tokens) granted(key tokenKey, r tokenReply, method string) issued {
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.grant(key)
	t.number++
	g.number, g.access, g.at, g.life = t.number, r.access, time.Now(), r.life
	g.fresh, g.method = time.Duration(float64(r.life)*tokenShare), method
	g.refused, g.failure, g.failures, g.retryAt = TokenSum{}, nil, 0, time.Time{}
	return g.issued
}
