package api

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

// The kinds of tokens.
const (
	tokenSession = "session" // IBSSO, of a user or a portal link
	tokenBearer  = "bearer"  // OAuth2, of a key
)

// tokenDomain separates our signatures from other uses of the key.
const tokenDomain = "belfry token v1\x00" //nolint:gosec // a label, not a secret

// claims is what a token says. It holds no scopes: those of the subject at the
// time of the request count.
type claims struct {
	// ID is that of the session: of the token that came of the sign-in, and of
	// those that it was renewed by, so that ending one ends all.
	ID      string `json:"jti"`
	Kind    string `json:"kind"`
	Subject string `json:"sub"` // key:<id>, user:<name> or portal:<link>
	// Generation is the subject's CreatedIndex, so that a token of a deleted
	// user does not work for a new one of the same name.
	Generation uint64 `json:"gen,omitempty"`
	// Version is the UpdatedIndex of the key, or of the user who signed in, whom a later
	// change signs out. Earlier builds give the TokensEnded of the key, or 0.
	Version uint64 `json:"ver,omitempty"`
	// AccountVersion is the TokensEnded of the account.
	AccountVersion uint64 `json:"acc,omitempty"`
	// SignedIn is when a password or a key was proven, in Unix seconds; 0, of an
	// earlier build or a portal link: it cannot be renewed.
	SignedIn int64 `json:"auth_time,omitempty"`
	Expires  int64 `json:"exp"` // Unix seconds
}

func (c claims) issuedFor(createdIndex uint64) bool { return c.Generation == createdIndex }

// endedBy reports whether the user was changed after the sign-in: a new
// password, other scopes, or disabled, which lasts when they are enabled again.
//
// INV api-token-end-final: what has ended a token ends it for good.
func (c claims) endedBy(m model.Meta) bool {
	if c.Version == 0 { // only times are known, in whole seconds
		return c.SignedIn != 0 && m.UpdatedAt.Unix() > c.SignedIn
	}
	return m.UpdatedIndex > c.Version
}

// tokenSigner makes and checks stateless tokens. Any node with the same key
// can check them.
type tokenSigner struct {
	// keys gives the key that signs, and then others whose tokens count.
	keys func() [][]byte
	now  func() time.Time
}

func newTokenSigner(key []byte, now func() time.Time) *tokenSigner {
	keys := [][]byte{append([]byte(nil), key...)}
	return &tokenSigner{keys: func() [][]byte { return keys }, now: now}
}

// issue makes a token of subject ("key:<id>" or "user:<name>") whose row was
// created at generation.
func (t *tokenSigner) issue(kind, subject string, generation uint64, ttl time.Duration) string {
	return t.begin(claims{Kind: kind, Subject: subject, Generation: generation}, ttl)
}

// issueUser makes a token for a user of a whose password was proven against u.
func (t *tokenSigner) issueUser(a model.Account, u model.User, ttl time.Duration) string {
	return t.begin(claims{Kind: tokenSession, Subject: "user:" + u.Username, Generation: u.CreatedIndex, Version: u.UpdatedIndex, AccountVersion: a.TokensEnded}, ttl)
}

// issueKey makes a token for the key k of a.
func (t *tokenSigner) issueKey(a model.Account, k model.Key, ttl time.Duration) string {
	return t.begin(claims{Kind: tokenBearer, Subject: "key:" + k.ID, Generation: k.CreatedIndex, Version: k.UpdatedIndex, AccountVersion: a.TokensEnded}, ttl)
}

func (t *tokenSigner) begin(c claims, ttl time.Duration) string {
	now := t.now()
	c.ID, c.SignedIn, c.Expires = uuid.NewString(), now.Unix(), now.Add(ttl).Unix()
	return t.seal(c)
}

// renew makes a token of the same session that lasts from now on, to its end at
// most. It gives the end of the token too.
func (t *tokenSigner) renew(c claims, ttl time.Duration, end time.Time) (token string, expires time.Time) {
	c.Expires = min(t.now().Add(ttl).Unix(), end.Unix())
	return t.seal(c), time.Unix(c.Expires, 0).UTC()
}

func (t *tokenSigner) seal(c claims) string {
	b, _ := json.Marshal(c) // plain strings and numbers: cannot fail
	body := base64.RawURLEncoding.EncodeToString(b)
	return body + "." + base64.RawURLEncoding.EncodeToString(sign(t.keys()[0], body))
}

// parse checks form, signature and expiry.
func (t *tokenSigner) parse(token string) (claims, bool) {
	body, sig, ok := strings.Cut(token, ".")
	if !ok {
		return claims{}, false
	}
	given, err := base64.RawURLEncoding.DecodeString(sig)
	if err != nil || !slices.ContainsFunc(t.keys(), func(key []byte) bool { return hmac.Equal(given, sign(key, body)) }) {
		return claims{}, false
	}
	b, err := base64.RawURLEncoding.DecodeString(body)
	if err != nil {
		return claims{}, false
	}
	var c claims
	if json.Unmarshal(b, &c) != nil || t.now().Unix() >= c.Expires {
		return claims{}, false
	}
	return c, true
}

func sign(key []byte, body string) []byte {
	m := hmac.New(sha256.New, key)
	m.Write([]byte(tokenDomain + body))
	return m.Sum(nil)
}
