// Package ssotest has an OpenID Connect [Provider] for tests, which can be made to misbehave.
package ssotest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"golang.org/x/oauth2"
)

// The registration of the only client.
const (
	ClientID     = "belfry"
	ClientSecret = "CANARY-client-secret" //nolint:gosec // a made-up secret that tests look for in logs and files
)

// Claims are claims, or the fields of a discovery document. A nil value removes a default.
type Claims = map[string]any

// Behaviour says what a Provider does. The zero value signs the subject ana in correctly.
type Behaviour struct {
	// IDToken, Userinfo and Discovery are laid over the defaults.
	IDToken, Userinfo, Discovery Claims
	// ForeignKey signs ID tokens with a key that the provider does not publish.
	ForeignKey bool
	// Instead answers the requests for some paths.
	Instead map[string]http.HandlerFunc
}

// Provider has no sign-in page: [Provider.Approve] stands for it. Its codes work once.
type Provider struct {
	*httptest.Server
	key, foreign *ecdsa.PrivateKey

	mu       sync.Mutex
	behave   Behaviour
	codes    map[string]url.Values // the requests for which they were issued
	requests map[string]int        // by path
}

// New starts a Provider with TLS, and stops it when the test ends.
func New(tb testing.TB) *Provider {
	tb.Helper()
	p := &Provider{codes: map[string]url.Values{}, requests: map[string]int{}}
	for _, key := range []**ecdsa.PrivateKey{&p.key, &p.foreign} {
		var err error
		if *key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
			tb.Fatal(err)
		}
	}
	p.Server = httptest.NewTLSServer(http.HandlerFunc(p.serve))
	tb.Cleanup(p.Close)
	return p
}

// Behave replaces the provider's behaviour.
func (p *Provider) Behave(b Behaviour) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.behave = b
}

// Requests returns how many there were for a path.
func (p *Provider) Requests(path string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requests[path]
}

// Approve does what a person does at the sign-in page, and returns the address to which they are sent back.
func (p *Provider) Approve(tb testing.TB, signInURL string) *url.URL {
	tb.Helper()
	asked, err := url.Parse(signInURL)
	if err != nil {
		tb.Fatal(err)
	}
	back, err := url.Parse(asked.Query().Get("redirect_uri"))
	if err != nil {
		tb.Fatal(err)
	}
	code := rand.Text()
	back.RawQuery = url.Values{"code": {code}, "state": {asked.Query().Get("state")}}.Encode()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.codes[code] = asked.Query()
	return back
}

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	b := p.behave
	p.requests[r.URL.Path]++
	p.mu.Unlock()
	if instead := b.Instead[r.URL.Path]; instead != nil {
		instead(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		_, _ = w.Write(overlay(Claims{
			"issuer": p.URL, "authorization_endpoint": p.URL + "/auth", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys",
			"userinfo_endpoint": p.URL + "/userinfo", "id_token_signing_alg_values_supported": []string{oidc.ES256},
		}, b.Discovery))
	case "/token":
		p.redeem(w, r, b)
	case "/userinfo":
		_, _ = w.Write(overlay(Claims{"sub": "ana"}, b.Userinfo))
	default:
		keys := oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: p.key.Public(), KeyID: "k", Algorithm: oidc.ES256}}}
		keys.ServeHTTP(w, r)
	}
}

func (p *Provider) redeem(w http.ResponseWriter, r *http.Request, b Behaviour) {
	r.Body = http.MaxBytesReader(w, r.Body, 1<<16)
	p.mu.Lock()
	asked := p.codes[r.FormValue("code")]
	delete(p.codes, r.FormValue("code"))
	p.mu.Unlock()
	id, secret, _ := r.BasicAuth()
	if b.Discovery["token_endpoint_auth_methods_supported"] != nil {
		id, secret = r.FormValue("client_id"), r.FormValue("client_secret")
	}
	if id != ClientID || secret != ClientSecret || asked.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = w.Write(overlay(Claims{"error": "invalid_grant", "error_description": "refused with " + secret}, nil))
		return
	}
	key := p.key
	if b.ForeignKey {
		key = p.foreign
	}
	claims := overlay(Claims{"iss": p.URL, "aud": ClientID, "sub": "ana", "nonce": asked.Get("nonce"), "exp": time.Now().Add(time.Hour).Unix()}, b.IDToken)
	_, _ = w.Write(overlay(Claims{"access_token": "CANARY-access", "token_type": "Bearer", "id_token": oidctest.SignIDToken(key, "k", oidc.ES256, string(claims))}, nil))
}

func overlay(defaults, changes Claims) []byte {
	maps.Copy(defaults, changes)
	maps.DeleteFunc(defaults, func(_ string, v any) bool { return v == nil })
	b, err := json.Marshal(defaults)
	if err != nil {
		panic(err) // a mistake in a test
	}
	return b
}
