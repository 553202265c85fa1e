package sso

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/sso/ssotest"
	"example.com/belfry/fsm/model"
)

const (
	nonce     = "the-nonce"
	verifier  = "the-verifier-which-has-at-least-43-characters"
	wellKnown = "/.well-known/openid-configuration"
)

// trial is a Provider that talks to a test provider, with a clock that can be put ahead.
type trial struct {
	*Provider
	remote *ssotest.Provider
	files  Files
	ahead  atomic.Int64
}

func newTrial(t *testing.T, b ssotest.Behaviour) *trial {
	t.Helper()
	x := &trial{remote: ssotest.New(t)}
	x.remote.Behave(b)
	x.files = Files{ClientSecret: model.NewSecret(ssotest.ClientSecret), RootCAs: x509.NewCertPool(), Rules: mustRules(t, "- {when: {/sub: ana}, scopes: [events:read]}\n- {when: {/groups: ops}, scopes: [admin:cluster]}")}
	x.files.RootCAs.AddCert(x.remote.Certificate())
	x.Provider = New(Options{
		Issuer: x.remote.URL, ClientID: ssotest.ClientID, RedirectURL: "https://belfry.example.com/back", Scopes: []string{"groups", "email"},
		Now: func() time.Time { return time.Now().Add(time.Duration(x.ahead.Load())) },
	}, x.files)
	return x
}

func (x *trial) code(t *testing.T) (model.Secret, error) {
	t.Helper()
	page, err := x.SignInURL(t.Context(), "the-state", nonce, verifier)
	if err != nil {
		return model.Secret{}, err
	}
	return model.NewSecret(x.remote.Approve(t, page).Query().Get("code")), nil
}

func (x *trial) signIn(t *testing.T) (model.Person, error) {
	t.Helper()
	code, err := x.code(t)
	if err != nil {
		return model.Person{}, err
	}
	return x.Identify(t.Context(), code, nonce, verifier)
}

// wantNobody fails unless nobody was identified, for a reason that the log gets without secrets.
func wantNobody(t *testing.T, p model.Person, err error, code model.Code, cause string) {
	t.Helper()
	logged := fmt.Sprint(errors.Unwrap(err))
	if p.Username != "" || model.CodeOf(err) != code || !strings.Contains(logged, cause) {
		t.Fatalf("%+v, %v (%s), want %s with %q", p, err, logged, code, cause)
	}
	if strings.Contains(err.Error()+logged, "CANARY") || strings.Contains(err.Error(), "127.0.0.1") || len(logged) > 2*maxCause {
		t.Errorf("says too much: %v (%s)", err, logged)
	}
}

func TestProvider_signsIn(t *testing.T) {
	t.Parallel()
	x := newTrial(t, ssotest.Behaviour{Userinfo: ssotest.Claims{"email": "ana@example.com", "email_verified": true, "groups": []string{"ops"}}})
	if n := x.remote.Requests(wellKnown); n != 0 { // INV sso-lazy
		t.Errorf("%d requests before the first sign-in", n)
	}
	page, err := x.SignInURL(t.Context(), "the-state", nonce, verifier)
	if err != nil {
		t.Fatal(err)
	}
	asked, err := url.Parse(page)
	if q := asked.Query(); err != nil || q.Get("scope") != "openid profile email groups" || q.Get("code_challenge_method") != "S256" || strings.Contains(page, verifier) {
		t.Errorf("the browser goes to %s", page)
	}
	got, err := x.signIn(t)
	want := model.Person{Username: username(x.remote.URL, "ana"), Issuer: x.remote.URL, DisplayName: "ana@example.com", Scopes: []model.Scope{model.ScopeAdminCluster, model.ScopeEventsRead}}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

// Stored users are found by this name, so it must never change.
func TestUsername(t *testing.T) {
	t.Parallel()
	if got := username("https://id.example.com", "ana"); got != "oidc:61c5dc850a00b06942e0cd0ec5c23a06" {
		t.Errorf("got %s", got)
	}
}

func TestProvider_refuses(t *testing.T) {
	t.Parallel()
	instead := func(path string, h http.HandlerFunc) ssotest.Behaviour {
		return ssotest.Behaviour{Instead: map[string]http.HandlerFunc{path: h}}
	}
	answer := func(path string, status int, body string) ssotest.Behaviour {
		return instead(path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			_, _ = w.Write([]byte(body))
		})
	}
	token := func(claim string, value any) ssotest.Behaviour {
		return ssotest.Behaviour{IDToken: ssotest.Claims{claim: value}}
	}
	document := func(field, value string) ssotest.Behaviour {
		return ssotest.Behaviour{Discovery: ssotest.Claims{field: value}}
	}
	const bad, down = model.CodeUnauthorized, model.CodeUnavailable
	for name, c := range map[string]struct {
		behaviour ssotest.Behaviour
		code      model.Code
		cause     string
	}{
		"a wrong nonce":            {token("nonce", "another"), bad, "nonce"},
		"no nonce":                 {token("nonce", nil), bad, "nonce"},
		"a wrong audience":         {token("aud", "another"), bad, "audience"},
		"another authorized party": {token("azp", []string{"another"}), bad, "azp"},
		"a wrong issuer":           {token("iss", "https://other.example.com"), bad, "different provider"},
		"an expired token":         {token("exp", 1), bad, "expired"},
		"no subject":               {token("sub", nil), bad, "no subject"},
		"a wrong signature":        {ssotest.Behaviour{ForeignKey: true}, bad, "signature"},
		"no signature":             {answer("/token", 200, `{"access_token":"a","id_token":"eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbmEifQ."}`), bad, "algorithm"},
		"no ID token":              {answer("/token", 200, `{"access_token":"a"}`), bad, "sent none"},
		"another's userinfo":       {ssotest.Behaviour{Userinfo: ssotest.Claims{"sub": "bob"}}, bad, "subject"},
		"userinfo that fails":      {answer("/userinfo", 500, strings.Repeat("long\n", 1000)), down, "userinfo"},
		"a failing token endpoint": {answer("/token", 502, ""), down, "502"},
		"a redirect":               {instead("/token", http.RedirectHandler("/elsewhere", http.StatusTemporaryRedirect).ServeHTTP), down, "redirects"},
		"a mistyped issuer":        {document("issuer", "https://id.example.com/"), down, `"https://id.example.com/"`},
		"a plain sign-in page":     {document("authorization_endpoint", "http://127.0.0.1:1/auth"), down, "must use https"},
		"a plain token endpoint":   {document("token_endpoint", "http://127.0.0.1:1/token"), down, "must use https"},
		"too large a response":     {answer("/userinfo", 200, strings.Repeat(" ", maxResponse+1)), down, "too large"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, err := newTrial(t, c.behaviour).signIn(t)
			wantNobody(t, p, err, c.code, c.cause)
		})
	}
}

func TestProvider_accepts(t *testing.T) {
	t.Parallel()
	largest := func(w http.ResponseWriter, _ *http.Request) {
		const info = `{"sub":"ana"}`
		_, _ = w.Write([]byte(info + strings.Repeat(" ", maxResponse-len(info))))
	}
	for name, b := range map[string]ssotest.Behaviour{
		"no userinfo":             {Discovery: ssotest.Claims{"userinfo_endpoint": nil}},
		"only client_secret_post": {Discovery: ssotest.Claims{"token_endpoint_auth_methods_supported": []string{"client_secret_post"}}},
		"several audiences":       {IDToken: ssotest.Claims{"aud": []string{"project", ssotest.ClientID}, "azp": ssotest.ClientID}},
		"the largest response":    {Instead: map[string]http.HandlerFunc{"/userinfo": largest}},
	} {
		if p, err := newTrial(t, b).signIn(t); err != nil || p.DisplayName != "ana" {
			t.Errorf("%s: %+v, %v (%v)", name, p, err, errors.Unwrap(err))
		}
	}
}

func TestProvider_codeWorksOnceAndOnlyWithItsVerifier(t *testing.T) {
	t.Parallel()
	x := newTrial(t, ssotest.Behaviour{})
	code, _ := x.code(t)
	if _, err := x.Identify(t.Context(), code, nonce, verifier); err != nil {
		t.Fatal(err)
	}
	p, err := x.Identify(t.Context(), code, nonce, verifier)
	wantNobody(t, p, err, model.CodeUnauthorized, "invalid_grant")
	code, _ = x.code(t)
	p, err = x.Identify(t.Context(), code, nonce, verifier+"-of-another-attempt")
	wantNobody(t, p, err, model.CodeUnauthorized, "invalid_grant")
	if n := x.remote.Requests("/token"); n != 3 {
		t.Errorf("three codes were sent %d times", n)
	}
}

func TestProvider_discoversAgain(t *testing.T) {
	t.Parallel()
	x := newTrial(t, ssotest.Behaviour{Instead: map[string]http.HandlerFunc{wellKnown: http.NotFound}})
	p, err := x.signIn(t)
	wantNobody(t, p, err, model.CodeUnavailable, "404")
	x.remote.Behave(ssotest.Behaviour{})
	for _, step := range []struct {
		ahead    time.Duration
		requests int
	}{{0, 2}, {discoveryAge / 2, 2}, {discoveryAge, 3}} {
		x.ahead.Store(int64(step.ahead))
		if _, err := x.signIn(t); err != nil || x.remote.Requests(wellKnown) != step.requests {
			t.Errorf("after %s: %v, with %d discoveries", step.ahead, err, x.remote.Requests(wellKnown))
		}
	}
}

func TestProvider_Use(t *testing.T) {
	t.Parallel()
	x := newTrial(t, ssotest.Behaviour{})
	next := x.files
	next.Rules = mustRules(t, "- {when: {/groups: ops}, scopes: [events:read]}")
	x.Use(next)
	if p, err := x.signIn(t); model.CodeOf(err) != model.CodeForbidden || p.Username == "" || len(p.Scopes) > 0 || !strings.Contains(err.Error(), "aud, exp, iss, nonce, sub") {
		t.Errorf("without a rule: %+v, %v", p, err)
	}
	next.ClientSecret = model.NewSecret("CANARY-old")
	x.Use(next)
	p, err := x.signIn(t)
	wantNobody(t, p, err, model.CodeUnauthorized, "refused with [redacted]")
	next.RootCAs = x509.NewCertPool()
	x.Use(next)
	p, err = x.signIn(t)
	wantNobody(t, p, err, model.CodeUnavailable, "unknown authority")
}
