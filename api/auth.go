package api

import (
	"context"
	"crypto/subtle"
	"encoding/base64"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/api/internal/passhash"
	"example.com/belfry/api/internal/ratelimit"
	"example.com/belfry/fsm/model"
)

// caller is who makes a request, as authenticated. It is handed on explicitly.
type caller struct {
	account string
	actor   model.Actor
	scopes  []model.Scope
	remote  netip.Addr
	// switchedFrom is the account of the credentials while they act in another one.
	switchedFrom string
	// keyID or username says which credentials were used.
	keyID, username string
	rate            allowance
	// passwordHash is set when a password was used: the stored one that it fits.
	passwordHash string
	// claims is set when a session or bearer token was used.
	claims *authtoken.Claims
	// portal is set when a portal link has opened the session.
	portal client.PortalSession
}

const (
	// maxAuthorization bounds the Authorization header we look at.
	maxAuthorization = 4 << 10
	// maxUsername bounds the bytes of a name that somebody signs in with;
	// names are limited in characters.
	maxUsername = model.MaxTextLength * utf8.UTFMax
)

// errUnauthorized is the one answer to missing and wrong credentials, so that
// it does not tell a known name from an unknown one.
func errUnauthorized() error {
	return model.Errorf(model.CodeUnauthorized, "the credentials are missing, invalid or expired")
}

// notLetIn is errUnauthorized, unless err says that nobody can tell right now.
func notLetIn(err error) error {
	if model.CodeOf(err) == model.CodeUnavailable {
		return err
	}
	return errUnauthorized()
}

// authenticator checks credentials against the local state, so that it works
// without a quorum. Only before a refusal is the state brought up to date, as far
// as it can be.
type authenticator struct {
	reader    ConfigReader
	portal    PortalLinks
	newcomers *newcomers
	tokens    *authtoken.Signer
	passwords *passhash.Checker
	signOuts  *signOuts
	logins    *ratelimit.Logins
	// guesses slows down guessing while wrong passwords are answered with 503. They
	// may be right ones, which must not be locked out once the node has caught up.
	guesses *ratelimit.Logins
	now     func() time.Time
}

func newAuthenticator(o routerOptions, t *authtoken.Signer, out *signOuts) (*authenticator, error) {
	p, err := passhash.NewChecker(o.Limits.PasswordHashes, o.Now)
	if err != nil {
		return nil, err
	}
	n := newNewcomers(o)
	return &authenticator{
		reader: o.Reader, portal: o.PortalLinks, newcomers: n, tokens: t, passwords: p, signOuts: out,
		logins: newLoginGuard(o.Limits, o.Now), guesses: newLoginGuard(o.Limits, o.Now), now: o.Now,
	}, nil
}

// authenticate fills r.caller from the Authorization header.
func (a *authenticator) authenticate(r *request) error {
	hs := r.http.Header.Values("Authorization")
	if len(hs) != 1 {
		return errUnauthorized()
	}
	scheme, cred, ok := splitAuthorization(hs[0])
	if !ok {
		return errUnauthorized()
	}
	if scheme == schemeBearer && len(cred) >= MinAdminKey && !authtoken.WellFormed(cred) {
		scheme = schemeApp // most SDKs and tools send API keys this way
	}
	var c caller
	var err error
	switch scheme {
	case schemeApp:
		c, err = a.byKey(r.ctx(), cred, r.caller.remote)
	case schemeBasic:
		c, err = a.byBasic(r, cred)
	case schemeSession, schemeBearer:
		c, err = a.byToken(r.ctx(), scheme, cred, r.caller.remote)
	default:
		err = errUnauthorized()
	}
	if err != nil {
		return err
	}
	// Ending it once more is how a client learns whether it has ended everywhere.
	if c.claims != nil && a.signOuts.has(c.claims.ID) && !r.route.endsSession {
		return errUnauthorized()
	}
	c.remote = r.caller.remote
	c.actor.From, c.actor.RequestID, c.actor.AdminEvents = remoteText(c.remote), r.id, model.ScopeAdminEvents.Allows(c.scopes)
	r.caller = c
	return nil
}

func remoteText(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

// The authorization schemes; names compare without regard to case.
const (
	schemeApp     = "app"
	schemeBasic   = "basic"
	schemeSession = "ibsso"
	schemeBearer  = "bearer"
)

// splitAuthorization gives the scheme in lower case and the credentials.
func splitAuthorization(h string) (scheme, cred string, ok bool) {
	if len(h) > maxAuthorization {
		return "", "", false
	}
	scheme, cred, ok = strings.Cut(h, " ")
	cred = strings.Trim(cred, " ")
	if !ok || scheme == "" || cred == "" {
		return "", "", false
	}
	return strings.ToLower(scheme), cred, true
}

// splitBasic decodes the credentials of Basic.
func splitBasic(cred string) (username, password string, ok bool) {
	b, err := base64.StdEncoding.DecodeString(cred)
	if err != nil || !utf8.Valid(b) {
		return "", "", false
	}
	username, password, ok = strings.Cut(string(b), ":")
	return username, password, ok && username != "" && len(username) <= maxUsername && len(password) <= maxPassword
}

// checkKey proves an API key and gives its row: known, right, enabled, not
// expired, from an allowed address, of an enabled account.
func (a *authenticator) checkKey(ctx context.Context, key string, remote netip.Addr) (model.Key, error) {
	id, hash := HashKey(key)
	return proven(ctx, a.newcomers, func() string { return "key:" + id }, func() (model.Key, error) {
		k, err := a.newcomers.key(ctx, id)
		if err != nil {
			k = model.Key{Hash: make([]byte, len(hash))} // compare anyway
		}
		if subtle.ConstantTimeCompare(hash, k.Hash) != 1 || err != nil {
			return model.Key{}, notLetIn(err)
		}
		return k, a.usable(k, remote)
	})
}

// usable checks what can change after a key was handed out.
func (a *authenticator) usable(k model.Key, remote netip.Addr) error {
	if k.Disabled || (!k.ExpiresAt.IsZero() && !a.now().Before(k.ExpiresAt)) {
		return errUnauthorized()
	}
	if len(k.CIDRs) > 0 && !slices.ContainsFunc(k.CIDRs, func(p netip.Prefix) bool { return remote.IsValid() && p.Contains(remote) }) {
		return errUnauthorized()
	}
	return a.accountEnabled(k.Account)
}

func (a *authenticator) accountEnabled(id string) error {
	_, err := a.enabledAccount(id)
	return err
}

func (a *authenticator) enabledAccount(id string) (model.Account, error) {
	acct, err := a.reader.Account(id)
	if err != nil || acct.Disabled {
		return acct, errUnauthorized()
	}
	return acct, nil
}

func (a *authenticator) byKey(ctx context.Context, key string, remote netip.Addr) (caller, error) {
	k, err := a.checkKey(ctx, key, remote)
	if err != nil {
		return caller{}, err
	}
	return keyCaller(k), nil
}

func keyCaller(k model.Key) caller {
	name := "key:" + k.ID
	return caller{account: k.Account, actor: model.Actor{Name: name}, scopes: k.Scopes, keyID: k.ID, rate: allowance{k.Rate(), name}}
}

func userCaller(u model.User) caller {
	name := "user:" + u.Username
	return caller{account: u.Account, actor: model.Actor{Name: name}, scopes: u.Scopes, username: u.Username, rate: allowance{u.Rate(), name}}
}

func (a *authenticator) byBasic(r *request, cred string) (caller, error) {
	name, password, ok := splitBasic(cred)
	if !ok {
		return caller{}, errUnauthorized()
	}
	var u model.User
	var err error
	if r.caller.passwordHash == "" {
		u, err = a.signIn(r, name, password)
	} else {
		u, err = a.stillUser(name, r.caller.passwordHash)
	}
	if err != nil {
		return caller{}, err
	}
	c := userCaller(u)
	c.passwordHash = u.PasswordHash
	return c, nil
}

// stillUser checks a user again whose password the request has proven. That is no sign-in: it
// computes no hash, and the wrong passwords of others do not hold it up.
func (a *authenticator) stillUser(name, passwordHash string) (model.User, error) {
	u, err := a.reader.User(name)
	if err != nil || u.Disabled || u.PasswordHash != passwordHash {
		return model.User{}, notLetIn(err)
	}
	return u, a.accountEnabled(u.Account)
}

// checkPassword proves a user's password and gives the row. An unknown user and a
// wrong password get the same answer, after the same time.
func (a *authenticator) checkPassword(ctx context.Context, remote netip.Addr, username, password string) (model.User, error) {
	if a.guesses.Allow(remote, username) > 0 && !a.newcomers.caughtUp() {
		return model.User{}, errCannotTell()
	}
	u, err := proven(ctx, a.newcomers, func() string { return "user:" + username }, func() (model.User, error) {
		return a.localPassword(ctx, remote, username, password)
	})
	if model.CodeOf(err) == model.CodeUnavailable && !a.newcomers.caughtUp() {
		a.guesses.Failed(remote, username)
	}
	return u, err
}

func (a *authenticator) localPassword(ctx context.Context, remote netip.Addr, username, password string) (model.User, error) {
	u, err := a.reader.User(username)
	known := err == nil
	stored := u.PasswordHash
	if !known {
		stored = ""
	}
	ok, err := a.passwords.Check(ctx, ratelimit.Network(remote).String(), username, password, stored)
	if err != nil {
		return model.User{}, err
	}
	if !ok || !known {
		return model.User{}, errNotKnown
	}
	if u.Disabled {
		return model.User{}, errUnauthorized()
	}
	return u, a.accountEnabled(u.Account)
}

// byToken checks signature, expiry and revocation, and then the subject as it
// is now.
func (a *authenticator) byToken(ctx context.Context, scheme, token string, remote netip.Addr) (caller, error) {
	subject := func() string {
		id, _ := HashKey(token)
		return "token:" + id
	}
	return proven(ctx, a.newcomers, subject, func() (caller, error) { return a.localToken(ctx, scheme, token, remote) })
}

func (a *authenticator) localToken(ctx context.Context, scheme, token string, remote netip.Addr) (caller, error) {
	cl, ok := a.tokens.Parse(token)
	if !ok && authtoken.Unexpired(token, a.now()) {
		return caller{}, errNotKnown
	}
	if !ok || (scheme == schemeSession) != (cl.Kind == authtoken.Session) || a.reader.TokenRevoked(cl.ID) {
		return caller{}, errUnauthorized()
	}
	var c caller
	kind, name, _ := strings.Cut(cl.Subject, ":")
	switch kind {
	case "key":
		k, err := a.newcomers.key(ctx, name)
		if err == nil && cl.Generation > k.CreatedIndex {
			return caller{}, errNotKnown
		}
		if err != nil || !cl.IssuedFor(k.CreatedIndex) || cl.Version < max(k.TokensEnded, k.History.Undone) {
			return caller{}, notLetIn(err)
		}
		if err := a.usable(k, remote); err != nil {
			return caller{}, err
		}
		c = keyCaller(k)
	case "user":
		u, err := a.newcomers.user(ctx, name, cl.Version)
		if err == nil && cl.Generation > u.CreatedIndex {
			return caller{}, errNotKnown
		}
		if err != nil || u.Disabled || !cl.IssuedFor(u.CreatedIndex) || cl.EndedBy(u.Meta) {
			return caller{}, notLetIn(err)
		}
		c = userCaller(u)
	case subjectPortal:
		return a.byPortal(ctx, name, &cl)
	default:
		return caller{}, errUnauthorized()
	}
	acct, err := a.enabledAccount(c.account)
	if err != nil {
		return caller{}, err
	}
	if cl.AccountVersion < acct.TokensEnded {
		return caller{}, errUnauthorized()
	}
	c.claims = &cl
	return c, nil
}

// signIn proves a password behind the guard against guessing.
func (a *authenticator) signIn(r *request, username, password string) (model.User, error) {
	remote := r.caller.remote
	if wait := a.logins.Allow(remote, username); wait > 0 {
		return model.User{}, tooMany(wait, "too many failed sign-ins from this address: try again later")
	}
	u, err := a.checkPassword(r.ctx(), remote, username, password)
	switch {
	case err == nil:
		a.logins.Succeeded(remote, username)
	case model.CodeOf(err) == model.CodeUnauthorized:
		a.logins.Failed(remote, username)
	}
	return u, err
}
