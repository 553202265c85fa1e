package rest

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
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// Caller is who makes a request, as authenticated. It is handed on explicitly.
type Caller struct {
	Account string
	Actor   model.Actor
	Scopes  []model.Scope
	Remote  netip.Addr
	// SwitchedFrom is the account of the credentials while they act in another one.
	SwitchedFrom string
	// KeyID or Username says which credentials were used.
	KeyID, Username string
	// DisplayName is set for a user of the identity provider.
	DisplayName string
	Rate        Allowance
	// passwordHash is set when a password was used: the stored one that it fits.
	passwordHash string
	// Claims is set when a session or bearer token was used.
	Claims *credential.Claims
	// Portal is set when a portal link has opened the session.
	Portal client.PortalSession
}

const (
	// MaxAuthorization bounds the Authorization header we look at.
	MaxAuthorization = 4 << 10
	// MaxUsername bounds the bytes of a name that somebody signs in with;
	// names are limited in characters.
	MaxUsername = model.MaxTextLength * utf8.UTFMax
)

// Unauthorized is the one answer to missing and wrong credentials, so that
// it does not tell a known name from an unknown one.
func Unauthorized() error {
	return model.Errorf(model.CodeUnauthorized, "the credentials are missing, invalid or expired")
}

// UnauthorizedUnlessUnavailable returns err if this node cannot check credentials right now, and Unauthorized
// otherwise.
func UnauthorizedUnlessUnavailable(err error) error {
	if model.CodeOf(err) == model.CodeUnavailable {
		return err
	}
	return Unauthorized()
}

// Authenticator checks credentials against the local state, so that it works
// without a quorum. Only before a refusal is the state brought up to date, as far
// as it can be.
type Authenticator struct {
	reader    ConfigReader
	portal    PortalLinks
	newcomers *newcomers
	tokens    *credential.Signer
	Passwords *credential.Passwords
	signOuts  *SignOuts
	logins    *fairshare.Logins
	// guesses slows down guessing while wrong passwords are answered with 503. They
	// may be right ones, which must not be locked out once the node has caught up.
	guesses *fairshare.Logins
	now     func() time.Time
	// SignIns is told of every sign-in that is no request with Basic authentication.
	SignIns       *SignIns
	issuer        string
	providerOnly  bool
	providerSteps *fairshare.Buckets
}

func newAuthenticator(o Options, t *credential.Signer, out *SignOuts, in *SignIns) (*Authenticator, error) {
	p, err := credential.NewPasswords(maxPasswordHashes, o.Now)
	if err != nil {
		return nil, err
	}
	n := newNewcomers(o)
	return &Authenticator{
		reader: o.Reader, portal: o.PortalLinks, newcomers: n, tokens: t, Passwords: p, signOuts: out,
		logins: newLoginGuard(o.Now), guesses: newLoginGuard(o.Now), now: o.Now,
		SignIns: in, issuer: o.SingleSignOn.Issuer, providerOnly: o.SingleSignOn.Only,
		providerSteps: fairshare.NewBuckets(fairshare.BucketOptions{Quota: ProviderSteps, Seconds: 60, Size: maxRateBuckets, Now: o.Now}),
	}, nil
}

// authenticate fills r.caller from the Authorization header.
func (a *Authenticator) authenticate(r *Request) error {
	hs := r.HTTP.Header.Values("Authorization")
	if len(hs) != 1 {
		return Unauthorized()
	}
	scheme, cred, ok := SplitAuthorization(hs[0])
	if !ok {
		return Unauthorized()
	}
	if scheme == schemeBearer && len(cred) >= MinAdminKey && !credential.WellFormed(cred) {
		scheme = schemeApp // most SDKs and tools send API keys this way
	}
	var c Caller
	var err error
	switch scheme {
	case schemeApp:
		c, err = a.byKey(r.Context(), cred, r.Caller.Remote)
	case SchemeBasic:
		c, err = a.byBasic(r, cred)
	case schemeSession, schemeBearer:
		c, err = a.byToken(r.Context(), scheme, cred, r.Caller.Remote)
	default:
		err = Unauthorized()
	}
	if err != nil {
		return err
	}
	// Ending it once more is how a client learns whether it has ended everywhere.
	if c.Claims != nil && a.signOuts.has(c.Claims.ID) && !r.Route.EndsSession {
		return Unauthorized()
	}
	c.Remote = r.Caller.Remote
	c.Actor.From, c.Actor.RequestID, c.Actor.AdminEvents = RemoteText(c.Remote), r.ID, model.ScopeAdminEvents.Allows(c.Scopes)
	r.Caller = c
	return nil
}

// RemoteText is an address as the audit log shows it; empty if it is unknown.
func RemoteText(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

// The authorization schemes; names compare without regard to case.
const (
	schemeApp     = "app"
	SchemeBasic   = "basic"
	schemeSession = "ibsso"
	schemeBearer  = "bearer"
)

// SplitAuthorization gives the scheme in lower case and the credentials.
func SplitAuthorization(h string) (scheme, cred string, ok bool) {
	if len(h) > MaxAuthorization {
		return "", "", false
	}
	scheme, cred, ok = strings.Cut(h, " ")
	cred = strings.Trim(cred, " ")
	if !ok || scheme == "" || cred == "" {
		return "", "", false
	}
	return strings.ToLower(scheme), cred, true
}

// SplitBasic decodes the credentials of Basic.
func SplitBasic(cred string) (username, password string, ok bool) {
	b, err := base64.StdEncoding.DecodeString(cred)
	if err != nil || !utf8.Valid(b) {
		return "", "", false
	}
	username, password, ok = strings.Cut(string(b), ":")
	return username, password, ok && username != "" && len(username) <= MaxUsername && len(password) <= MaxPassword
}

// CheckKey proves an API key and gives its row: known, right, enabled, not
// expired, from an allowed address, of an enabled account.
func (a *Authenticator) CheckKey(ctx context.Context, key string, remote netip.Addr) (model.Key, error) {
	id, hash := HashKey(key)
	return proven(ctx, a.newcomers, func() string { return "key:" + id }, func() (model.Key, error) {
		k, err := a.newcomers.key(ctx, id)
		if err != nil {
			k = model.Key{Hash: make([]byte, len(hash))} // compare anyway
		}
		if subtle.ConstantTimeCompare(hash, k.Hash) != 1 || err != nil {
			return model.Key{}, UnauthorizedUnlessUnavailable(err)
		}
		return k, a.usable(k, remote)
	})
}

// usable checks what can change after a key was handed out.
func (a *Authenticator) usable(k model.Key, remote netip.Addr) error {
	if k.Disabled || (!k.ExpiresAt.IsZero() && !a.now().Before(k.ExpiresAt)) {
		return Unauthorized()
	}
	if len(k.CIDRs) > 0 && !slices.ContainsFunc(k.CIDRs, func(p netip.Prefix) bool { return remote.IsValid() && p.Contains(remote) }) {
		return Unauthorized()
	}
	return a.accountEnabled(k.Account)
}

func (a *Authenticator) accountEnabled(id string) error {
	_, err := a.EnabledAccount(id)
	return err
}

// EnabledAccount returns an account, or Unauthorized if it is missing or disabled.
func (a *Authenticator) EnabledAccount(id string) (model.Account, error) {
	acct, err := a.reader.Account(id)
	if err != nil || acct.Disabled {
		return acct, Unauthorized()
	}
	return acct, nil
}

func (a *Authenticator) byKey(ctx context.Context, key string, remote netip.Addr) (Caller, error) {
	k, err := a.CheckKey(ctx, key, remote)
	if err != nil {
		return Caller{}, err
	}
	return keyCaller(k), nil
}

func keyCaller(k model.Key) Caller {
	name := "key:" + k.ID
	return Caller{Account: k.Account, Actor: model.Actor{Name: name}, Scopes: k.Scopes, KeyID: k.ID, Rate: Allowance{k.Rate(), name}}
}

// UserCaller is the caller who has the credentials of u.
func UserCaller(u model.User) Caller {
	name := "user:" + u.Username
	return Caller{Account: u.Account, Actor: model.Actor{Name: name}, Scopes: u.Scopes, Username: u.Username, DisplayName: u.DisplayName, Rate: Allowance{u.Rate(), name}}
}

func (a *Authenticator) byBasic(r *Request, cred string) (Caller, error) {
	name, password, ok := SplitBasic(cred)
	if !ok {
		return Caller{}, Unauthorized()
	}
	var u model.User
	var err error
	if r.Caller.passwordHash == "" {
		if u, err = a.SignIn(r, name, password); err == nil {
			a.SignIns.record(r, UserCaller(u), a.SignIns.programs)
		}
	} else {
		u, err = a.stillUser(name, r.Caller.passwordHash)
	}
	if err != nil {
		return Caller{}, err
	}
	c := UserCaller(u)
	c.passwordHash = u.PasswordHash
	return c, nil
}

// stillUser checks a user again whose password the request has proven. That is no sign-in: it
// computes no hash, and the wrong passwords of others do not hold it up.
func (a *Authenticator) stillUser(name, passwordHash string) (model.User, error) {
	u, err := a.reader.User(name)
	if err != nil || u.Disabled || u.PasswordHash != passwordHash || !a.TakesPassword(u) {
		return model.User{}, UnauthorizedUnlessUnavailable(err)
	}
	return u, a.accountEnabled(u.Account)
}

// checkPassword proves a user's password and gives the row. An unknown user and a
// wrong password get the same answer, after the same time.
func (a *Authenticator) checkPassword(ctx context.Context, remote netip.Addr, username, password string) (model.User, error) {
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

func (a *Authenticator) localPassword(ctx context.Context, remote netip.Addr, username, password string) (model.User, error) {
	u, err := a.reader.User(username)
	known := err == nil && a.TakesPassword(u)
	stored := u.PasswordHash
	if !known {
		stored = ""
	}
	ok, err := a.Passwords.Check(ctx, fairshare.Network(remote).String(), username, password, stored)
	if err != nil {
		return model.User{}, err
	}
	if !ok || !known {
		return model.User{}, errNotKnown
	}
	if u.Disabled {
		return model.User{}, Unauthorized()
	}
	return u, a.accountEnabled(u.Account)
}

// byToken checks signature, expiry and revocation, and then the subject as it
// is now.
func (a *Authenticator) byToken(ctx context.Context, scheme, token string, remote netip.Addr) (Caller, error) {
	subject := func() string {
		id, _ := HashKey(token)
		return "token:" + id
	}
	return proven(ctx, a.newcomers, subject, func() (Caller, error) { return a.localToken(ctx, scheme, token, remote) })
}

func (a *Authenticator) localToken(ctx context.Context, scheme, token string, remote netip.Addr) (Caller, error) {
	cl, ok := a.tokens.Parse(token)
	if !ok && credential.Unexpired(token, a.now()) {
		return Caller{}, errNotKnown
	}
	if !ok || (scheme == schemeSession) != (cl.Kind == credential.Session) || a.reader.TokenRevoked(cl.ID) {
		return Caller{}, Unauthorized()
	}
	var c Caller
	kind, name, _ := strings.Cut(cl.Subject, ":")
	switch kind {
	case "key":
		k, err := a.newcomers.key(ctx, name)
		if err == nil && cl.Generation > k.CreatedIndex {
			return Caller{}, errNotKnown
		}
		if err != nil || !cl.IssuedFor(k.CreatedIndex) || cl.Version < max(k.TokensEnded, k.History.Undone) {
			return Caller{}, UnauthorizedUnlessUnavailable(err)
		}
		if err := a.usable(k, remote); err != nil {
			return Caller{}, err
		}
		c = keyCaller(k)
	case "user":
		u, err := a.newcomers.user(ctx, name, cl.Version)
		if err == nil && cl.Generation > u.CreatedIndex {
			return Caller{}, errNotKnown
		}
		if err != nil || u.Disabled || !a.admits(u) || !cl.IssuedFor(u.CreatedIndex) || cl.EndedBy(u.Meta) {
			return Caller{}, UnauthorizedUnlessUnavailable(err)
		}
		c = UserCaller(u)
	case SubjectPortal:
		return a.byPortal(ctx, name, &cl)
	default:
		return Caller{}, Unauthorized()
	}
	acct, err := a.EnabledAccount(c.Account)
	if err != nil {
		return Caller{}, err
	}
	if cl.AccountVersion < acct.TokensEnded {
		return Caller{}, Unauthorized()
	}
	c.Claims = &cl
	return c, nil
}

// SignIn proves a password behind the guard against guessing.
func (a *Authenticator) SignIn(r *Request, username, password string) (model.User, error) {
	remote := r.Caller.Remote
	if wait := a.logins.Allow(remote, username); wait > 0 {
		a.passwordFailed(r, username, "too many failed sign-ins from this address")
		return model.User{}, tooMany(wait, "too many failed sign-ins from this address: try again later")
	}
	u, err := a.checkPassword(r.Context(), remote, username, password)
	switch {
	case err == nil:
		a.logins.Succeeded(remote, username)
	case model.CodeOf(err) == model.CodeUnauthorized:
		a.logins.Failed(remote, username)
		a.passwordFailed(r, username, "the password is wrong")
	}
	return u, err
}

// PortalLink finds a link that holds, also one that another node has just created.
func (a *Authenticator) PortalLink(ctx context.Context, id string) (model.PortalLink, error) {
	return known(ctx, a.newcomers, SubjectPortal+":"+id, func() (model.PortalLink, error) { return a.portal.PortalLink(id, a.now()) })
}

// byPortal is the caller of a portal session, as long as its link holds.
func (a *Authenticator) byPortal(ctx context.Context, id string, cl *credential.Claims) (Caller, error) {
	l, err := a.PortalLink(ctx, id)
	if err != nil {
		return Caller{}, UnauthorizedUnlessUnavailable(err)
	}
	acct, err := a.EnabledAccount(l.Account)
	if err != nil {
		return Caller{}, err
	}
	rate, err := a.portalAllowance(l)
	if err != nil {
		return Caller{}, err
	}
	return Caller{
		Account: l.Account, Actor: model.Actor{Name: cl.Subject}, Scopes: l.Scopes, Claims: cl, Rate: rate,
		Portal: client.PortalSession{LinkID: id, AccountName: acct.Name, ProfileID: l.ProfileID, ReturnURL: l.ReturnURL, Embedded: l.Embedded, Theme: l.Theme},
	}, nil
}

// SubjectPortal is the kind of a portal session among actors and subjects of tokens.
const SubjectPortal = "portal"
