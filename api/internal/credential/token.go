// Package credential proves who a caller is. A [Signer] issues and verifies the stateless tokens of
// sessions and OAuth2 clients, and [Passwords] hashes and verifies passwords with argon2id, with a bound
// on the work that this takes.
package credential

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/fsm/model"
)

// These are the kinds of tokens.
const (
	Session = "session" // IBSSO, of a user or a portal link
	Bearer  = "bearer"  // OAuth2, of a key
)

// domain separates our signatures from other uses of the key.
const domain = "belfry token v1\x00"

// Claims is what a token says. It holds no scopes: those of the subject at the
// time of the request count.
type Claims struct {
	// ID is that of the session: of the token that came of the sign-in, and of
	// those that it was renewed by, so that ending one ends all.
	ID      string `json:"jti"`
	Kind    string `json:"kind"`
	Subject string `json:"sub"` // key:<id>, user:<name> or portal:<link>
	// Generation is the subject's CreatedIndex, so that a token of a deleted
	// user does not work for a new one of the same name.
	Generation uint64 `json:"gen,omitempty"`
	// Version is the UpdatedIndex of the key, or of the user who signed in, whom a later
	// change signs out.
	Version uint64 `json:"ver,omitempty"`
	// AccountVersion is the TokensEnded of the account.
	AccountVersion uint64 `json:"acc,omitempty"`
	// SignedIn is when a password or a key was proven, in Unix seconds; 0, of a
	// portal link: it cannot be renewed.
	SignedIn int64 `json:"auth_time,omitempty"`
	Expires  int64 `json:"exp"` // Unix seconds
}

// IssuedFor reports whether the token belongs to the subject that was created at this index.
func (c Claims) IssuedFor(createdIndex uint64) bool { return c.Generation == createdIndex }

// EndedBy reports whether the user was changed after the sign-in: a new
// password, other scopes, or disabled, which lasts when they are enabled again.
//
// INV api-token-end-final: what has ended a token ends it for good.
func (c Claims) EndedBy(m model.Meta) bool { return m.UpdatedIndex > c.Version }

// Signer issues and verifies tokens. Any node with the same key can verify them.
type Signer struct {
	// Keys returns the key that signs, followed by others whose tokens are still accepted.
	Keys func() [][]byte
	Now  func() time.Time
}

// IssueUser makes a token for the user u of account a.
func (t *Signer) IssueUser(a model.Account, u model.User, ttl time.Duration) string {
	return t.Issue(Claims{Kind: Session, Subject: "user:" + u.Username, Generation: u.CreatedIndex, Version: u.UpdatedIndex, AccountVersion: a.TokensEnded}, ttl)
}

// IssueKey makes a token for the key k of account a.
func (t *Signer) IssueKey(a model.Account, k model.Key, ttl time.Duration) string {
	return t.Issue(Claims{Kind: Bearer, Subject: "key:" + k.ID, Generation: k.CreatedIndex, Version: k.UpdatedIndex, AccountVersion: a.TokensEnded}, ttl)
}

// Issue returns the first token of a new session.
func (t *Signer) Issue(c Claims, ttl time.Duration) string {
	now := t.Now()
	c.ID, c.SignedIn, c.Expires = uuid.NewString(), now.Unix(), now.Add(ttl).Unix()
	return t.Sign(c)
}

// Renew makes a token of the same session that is valid for ttl, but not beyond end.
func (t *Signer) Renew(c Claims, ttl time.Duration, end time.Time) (token string, expires time.Time) {
	c.Expires = min(t.Now().Add(ttl).Unix(), end.Unix())
	return t.Sign(c), time.Unix(c.Expires, 0).UTC()
}

// Sign returns the token for c.
func (t *Signer) Sign(c Claims) string { return t.seal(domain, c) }

// seal returns v with a signature that holds for one purpose.
func (t *Signer) seal(purpose string, v any) string {
	b, _ := json.Marshal(v) // plain strings and numbers: cannot fail
	body := base64.RawURLEncoding.EncodeToString(b)
	return body + "." + base64.RawURLEncoding.EncodeToString(sign(t.Keys()[0], purpose, body))
}

// Parse checks form, signature and expiry.
func (t *Signer) Parse(token string) (Claims, bool) {
	var c Claims
	if !t.open(domain, token, &c) || t.Now().Unix() >= c.Expires {
		return Claims{}, false
	}
	return c, true
}

// open decodes into v what seal has signed for the same purpose.
func (t *Signer) open(purpose, sealed string, v any) bool {
	body, sig, ok := strings.Cut(sealed, ".")
	if !ok {
		return false
	}
	given, err := base64.RawURLEncoding.DecodeString(sig)
	if err != nil || !slices.ContainsFunc(t.Keys(), func(key []byte) bool { return hmac.Equal(given, sign(key, purpose, body)) }) {
		return false
	}
	b, err := base64.RawURLEncoding.DecodeString(body)
	return err == nil && json.Unmarshal(b, v) == nil
}

func sign(key []byte, purpose, body string) []byte {
	m := hmac.New(sha256.New, key)
	m.Write([]byte(purpose + body))
	return m.Sum(nil)
}

// Unexpired reports whether a token is well-formed and not expired, whoever signed it.
// A node that lags may not have the key yet.
func Unexpired(token string, now time.Time) bool {
	c, ok := unverified(token)
	return ok && now.Unix() < c.Expires
}

// WellFormed reports whether s has the form of a token, which no API key has.
func WellFormed(s string) bool {
	c, ok := unverified(s)
	return ok && (c.Kind == Session || c.Kind == Bearer)
}

func unverified(token string) (c Claims, ok bool) {
	body, _, ok := strings.Cut(token, ".")
	if !ok {
		return c, false
	}
	b, err := base64.RawURLEncoding.DecodeString(body)
	return c, err == nil && json.Unmarshal(b, &c) == nil
}
