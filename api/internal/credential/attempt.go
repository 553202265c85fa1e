package credential

import (
	"crypto/rand"

	"example.com/belfry/api/client"
)

// attemptDomain keeps an attempt from passing for a token, and the other way round.
const attemptDomain = "belfry sign-in attempt v1\x00"

// Attempt is a sign-in at the identity provider that has begun. The browser holds it, so any node
// can finish it.
type Attempt struct {
	// State ties the provider's response to this attempt, Nonce ties the ID token to it, and
	// Verifier the code (PKCE).
	State    string `json:"s"`
	Nonce    string `json:"n"`
	Verifier string `json:"v"`
	// Next is where the person wants to go.
	Next    string `json:"next,omitempty"`
	Expires int64  `json:"exp"` // Unix seconds
}

// BeginAttempt returns a new attempt and its signed form.
func (t *Signer) BeginAttempt(next string) (a Attempt, signed string) {
	// A verifier has at least 43 characters (RFC 7636, section 4.1).
	a = Attempt{State: rand.Text(), Nonce: rand.Text(), Verifier: rand.Text() + rand.Text(), Next: next, Expires: t.Now().Add(client.MaxSignInTime).Unix()}
	return a, t.seal(attemptDomain, a)
}

// ParseAttempt checks form, signature and expiry.
func (t *Signer) ParseAttempt(signed string) (Attempt, bool) {
	var a Attempt
	if !t.open(attemptDomain, signed, &a) || t.Now().Unix() >= a.Expires {
		return Attempt{}, false
	}
	return a, true
}
