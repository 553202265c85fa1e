package webhook

import (
	"context"
	"crypto/sha256"
	"time"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// askTimeout bounds a question to the node that renews a token: its request,
	// and the time to store a new refresh token.
	askTimeout = TokenTimeout + 10*time.Second
	// storeTimeout bounds one try to store a new refresh token, which is repeated
	// after waits from the first to the last of these.
	storeTimeout = 10 * time.Second
	minStoreWait = 50 * time.Millisecond
	maxStoreWait = time.Second
	// closeGrace is how long Close waits for the use of a refresh token to end:
	// the answer may hold the only one that is valid from then on.
	closeGrace = 5 * time.Second
)

// TokenSum names an access token without giving it away.
type TokenSum [sha256.Size]byte

func sumOf(access model.Secret) TokenSum {
	if access.IsZero() {
		return TokenSum{}
	}
	return sha256.Sum256([]byte(access.Reveal()))
}

// Token is what the node that renews the tokens of a setting tells the others.
type Token struct {
	Access model.Secret
	// Fresh is for how long nobody needs to look for another one, and Life for how
	// long it can be used.
	Fresh, Life time.Duration
	// Error says why there is none; no other request is made before Retry is over.
	// Later: it says nothing of the authorization server, and the delivery was not
	// attempted.
	Error      string
	ErrorClass ErrorClass
	Retry      time.Duration
	Later      bool
}

// Renewals lets several nodes share the tokens of a setting. Its methods are called
// concurrently.
type Renewals interface {
	// Ask calls Sender.Token on the node that renews the tokens of the setting;
	// here: that is this node.
	Ask(ctx context.Context, d *Destination, refused TokenSum) (t Token, here bool, err error)
	// Begin returns the refresh token of the setting, and keeps every other use of
	// it away until End.
	Begin(ctx context.Context, d *Destination) (model.Secret, error)
	// End ends the use of a refresh token, and stores next in its place unless that
	// is empty or somebody has given the setting another one. It is repeated until
	// it returns nil.
	End(ctx context.Context, d *Destination, used, next model.Secret) error
}

// What is no attempt, because a node has to come back or to end its work first.
var (
	errNoRenewer = temporary(ErrorCut, "the access token could not be renewed: the instance that renews it is unreachable", "Try again in a few seconds.")
	errRenewing  = temporary(ErrorCut, "the refresh token is in use by another renewal, or could not be read", "Try again in a few seconds.")
	errNotStored = temporary(ErrorCut, "the new refresh token could not be stored", "Try again when the service accepts changes.")
)

// noAttempt reports whether f says nothing of webhook and authorization server.
func (f *failure) noAttempt() bool {
	return f == errNoSocket || f == errNoRenewer || f == errRenewing || f == errNotStored || f == errProxyDown
}

// renew gets a token from the node that renews those of the setting, which may be
// this one. A request ends with the sender, so what waits for it here needs no
// context.
func (t *tokens) renew(key tokenKey, d *Destination) (issued, *failure) {
	t.mu.Lock()
	refused := t.grant(key).refused
	t.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(t.s.life, askTimeout, errTooLong)
	defer cancel()
	got, here, err := t.s.opts.Renewals.Ask(ctx, d, refused)
	switch {
	case here:
		return t.local(context.Background(), key, d)
	case err == nil && !got.Later:
		return t.taken(key, got)
	case d.Auth.GrantType != model.GrantRefreshToken:
		return t.local(context.Background(), key, d) // a token more does no harm
	case err == nil && got.ErrorClass == ErrorProxy:
		return t.despiteProxy(key)
	case err == nil:
		return issued{}, errRenewing
	}
	t.s.log.Debug("the node that renews an access token cannot be reached; deliveries wait", "account", d.Account, "setting", d.AuthID, "error", err)
	return issued{}, errNoRenewer
}

// taken notes what another node has answered.
func (t *tokens) taken(key tokenKey, got Token) (issued, *failure) {
	t.mu.Lock()
	defer t.mu.Unlock()
	g, now := t.grant(key), time.Now()
	if got.Error != "" {
		g.failure = &failure{class: ClassAuth, where: got.ErrorClass, text: got.Error}
		g.retryAt = now.Add(min(got.Retry, maxTokenBackoff))
		if usable, _ := g.usable(now); usable {
			return g.issued, nil
		}
		return issued{}, g.failure
	}
	t.number++
	g.number, g.access, g.at, g.fresh, g.life = t.number, got.Access, now, got.Fresh, got.Life
	g.refused, g.failure, g.failures, g.retryAt = TokenSum{}, nil, 0, time.Time{}
	return g.issued, nil
}

// Token returns an access token for the setting of d, whichever node may renew it.
// Refused names one that a webhook has not accepted.
func (s *Sender) Token(ctx context.Context, d *Destination, refused TokenSum) Token {
	if f := checkOAuth(d.Auth); f != nil {
		return Token{Error: f.text, ErrorClass: f.where}
	}
	t, key := s.tokens, keyOf(d)
	t.mu.Lock()
	if g := t.grant(key); refused != (TokenSum{}) && sumOf(g.access) == refused {
		g.fresh = 0 // the webhooks of this node may still take it
	}
	t.mu.Unlock()
	_, f, known := t.known(key, time.Now())
	if !known {
		_, f = t.local(ctx, key, d)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g, now := t.grant(key), time.Now()
	if f == nil && refused != (TokenSum{}) && sumOf(g.access) == refused {
		f = g.failure // nil where the endpoint has issued the same token again
		if f == nil && s.dialer.outage() != nil {
			f = errProxyDown
		}
	}
	switch {
	case f == errProxyDown:
		return Token{Later: true, ErrorClass: ErrorProxy}
	case f != nil && (f.noAttempt() || f == errClosed):
		return Token{Later: true}
	case f != nil:
		return Token{Error: f.text, ErrorClass: f.where, Retry: max(0, g.retryAt.Sub(now))}
	case g.access.IsZero(): // refused by somebody else at the same time
		return Token{Later: true}
	}
	age := now.Sub(g.at)
	return Token{Access: g.access, Fresh: max(0, g.fresh-age), Life: max(0, g.life-age)}
}

// store ends the use of a refresh token.
//
// INV webhook-refresh-token-stored: an access token is used when the refresh token
// that came with it is stored, and not before.
func (t *tokens) store(d *Destination, used, next model.Secret) *failure {
	for wait := minStoreWait; ; wait = min(2*wait, maxStoreWait) {
		ctx, cancel := context.WithTimeout(t.s.ends, storeTimeout)
		err := t.s.opts.Renewals.End(ctx, d, used, next)
		cancel()
		switch {
		case err == nil:
			return nil
		case next.IsZero(): // the others wait until it cannot be in use any more
			t.s.log.Debug("the end of the use of a refresh token could not be noted", "account", d.Account, "setting", d.AuthID, "error", err)
			return nil
		}
		if !job.Sleep(t.s.ends, wait) {
			t.s.log.Error("a new refresh token could not be stored before the node stopped, and is lost; if the token endpoint rejects the old one, enter a new one in the authentication settings",
				"account", d.Account, "setting", d.AuthID, "error", err)
			return errNotStored
		}
	}
}
