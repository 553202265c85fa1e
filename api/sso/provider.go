// Package sso signs the operator's staff in at an OpenID Connect provider. A [Provider] runs the
// authorization code flow with PKCE, and turns the claims into scopes. See DESIGN.md.
package sso

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"

	"example.com/belfry/fsm/model"
)

const (
	// discoveryAge is how long the provider's endpoints and keys are remembered.
	discoveryAge = 5 * time.Minute
	// stepTimeout bounds all requests for one code together, below the API's time for a response.
	stepTimeout = 20 * time.Second
	// maxCause is how many characters of an error reach the log. Libraries quote whole responses.
	maxCause = 400
)

// Options configure a [Provider].
type Options struct {
	// Issuer and ClientID are those of the registration at the provider, and RedirectURL is the
	// console's callback.
	Issuer, ClientID, RedirectURL string
	// Scopes are requested besides openid, profile and email.
	Scopes []string
	// Now judges the expiry of ID tokens.
	Now func() time.Time
}

// Files is what the operator's files hold. It can change while a node runs.
type Files struct {
	ClientSecret model.Secret
	Rules        Rules
	// RootCAs verify the provider. Nil means those of the system.
	RootCAs *x509.CertPool
}

// Provider is one OpenID Connect provider. It is safe for concurrent use.
type Provider struct {
	o       Options
	current atomic.Pointer[setup]
}

// setup is one version of the files, with what was discovered through it.
type setup struct {
	Files
	client      *http.Client
	discovering singleflight.Group
	known       atomic.Pointer[discovery]
}

type discovery struct {
	provider *oidc.Provider
	oauth    oauth2.Config
	at       time.Time
}

// New returns a Provider. It sends no request.
//
// INV sso-lazy: a node starts, and stays ready, whatever the provider does.
func New(o Options, f Files) *Provider {
	p := &Provider{o: o}
	p.Use(f)
	return p
}

// Use applies changed files to the sign-ins that follow.
func (p *Provider) Use(f Files) {
	p.current.Store(&setup{Files: f, client: newClient(p.o.Issuer, f.RootCAs)})
}

// discover returns the provider's endpoints. A failure is not remembered.
func (p *Provider) discover(ctx context.Context, s *setup) (*discovery, error) {
	if d := s.known.Load(); d != nil && p.o.Now().Sub(d.at).Abs() < discoveryAge {
		return d, nil
	}
	_, err, _ := s.discovering.Do("", func() (any, error) {
		// Others wait for the result, so only the client's timeout ends the request.
		provider, err := oidc.NewProvider(oidc.ClientContext(context.WithoutCancel(ctx), s.client), p.o.Issuer)
		if err != nil {
			return nil, err
		}
		endpoint := provider.Endpoint()
		if err := checkEndpoint(p.o.Issuer, endpoint.AuthURL); err != nil {
			return nil, err
		}
		endpoint.AuthStyle = authStyle(provider)
		s.known.Store(&discovery{provider: provider, at: p.o.Now(), oauth: oauth2.Config{
			ClientID: p.o.ClientID, ClientSecret: s.ClientSecret.Reveal(), Endpoint: endpoint, RedirectURL: p.o.RedirectURL, Scopes: requestedScopes(p.o.Scopes),
		}})
		return nil, nil
	})
	if err != nil {
		return nil, s.unavailable("discover the provider of --oidc-issuer", err)
	}
	return s.known.Load(), nil
}

func requestedScopes(extra []string) []string {
	scopes := []string{oidc.ScopeOpenID, oidc.ScopeProfile, oidc.ScopeEmail}
	for _, s := range extra {
		if !slices.Contains(scopes, s) {
			scopes = append(scopes, s)
		}
	}
	return scopes
}

// authStyle is client_secret_basic, the default of the specification, unless the provider only takes
// client_secret_post. Trying both would send a refused code twice, and hide the first error.
func authStyle(provider *oidc.Provider) oauth2.AuthStyle {
	var supported struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	if provider.Claims(&supported) == nil && slices.Contains(supported.Methods, "client_secret_post") && !slices.Contains(supported.Methods, "client_secret_basic") {
		return oauth2.AuthStyleInParams
	}
	return oauth2.AuthStyleInHeader
}

// SignInURL implements rest.IdentityProvider.
func (p *Provider) SignInURL(ctx context.Context, state, nonce, verifier string) (string, error) {
	d, err := p.discover(ctx, p.current.Load())
	if err != nil {
		return "", err
	}
	return d.oauth.AuthCodeURL(state, oidc.Nonce(nonce), oauth2.S256ChallengeOption(verifier)), nil
}

// Identify implements rest.IdentityProvider.
func (p *Provider) Identify(ctx context.Context, code model.Secret, nonce, verifier string) (model.Person, error) {
	s := p.current.Load()
	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, s.client), stepTimeout)
	defer cancel()
	d, err := p.discover(ctx, s)
	if err != nil {
		return model.Person{}, err
	}
	token, err := d.oauth.Exchange(ctx, code.Reveal(), oauth2.VerifierOption(verifier))
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refused.Response.StatusCode < http.StatusInternalServerError {
		return model.Person{}, s.rejected("the provider refused the code or the client secret", err)
	} else if err != nil {
		return model.Person{}, s.unavailable("redeem the code", err)
	}
	subject, found, err := p.verify(ctx, d, token, nonce)
	if err != nil {
		return model.Person{}, s.rejected("the ID token is not valid", err)
	}
	if d.provider.UserInfoEndpoint() != "" {
		// Without these claims a rule might not match, and the user would lose scopes.
		info, err := d.provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
		if err != nil {
			return model.Person{}, s.unavailable("read the userinfo", err)
		}
		var more claims
		if err := info.Claims(&more); err != nil || info.Subject != subject {
			return model.Person{}, s.rejected("the userinfo is not valid", errors.New("it is not about the subject of the ID token"))
		}
		found.supplement(more)
	}
	person := model.Person{Username: username(p.o.Issuer, subject), Issuer: p.o.Issuer, DisplayName: found.displayName(), Scopes: s.Rules.scopes(found)}
	if len(person.Scopes) == 0 {
		return person, model.Errorf(model.CodeForbidden, "no rule of --oidc-rules gives you access: ask an administrator. %s", found.describe())
	}
	return person, nil
}

// verify returns the subject and the claims of the ID token. The library checks signature, issuer,
// audience and expiry, and leaves the rest to its caller.
func (p *Provider) verify(ctx context.Context, d *discovery, token *oauth2.Token, nonce string) (subject string, found claims, _ error) {
	raw, _ := token.Extra("id_token").(string)
	if raw == "" {
		return "", found, errors.New("the provider sent none")
	}
	id, err := d.provider.Verifier(&oidc.Config{ClientID: p.o.ClientID, Now: p.o.Now}).Verify(ctx, raw)
	if err != nil {
		return "", found, err
	}
	if err := id.Claims(&found); err != nil {
		return "", found, err
	}
	switch party, named := found.values["azp"]; {
	case subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(nonce)) != 1:
		return "", found, errors.New("its nonce is not that of this sign-in")
	case named && party != p.o.ClientID:
		return "", found, errors.New("it was issued to another client (azp)")
	case id.Subject == "":
		return "", found, errors.New("it has no subject")
	}
	return id.Subject, found, nil
}

// username is the same for a person for ever, and never that of another. Stored users depend on it.
func username(issuer, subject string) string {
	sum := sha256.Sum256([]byte(issuer + "\x00" + subject))
	return model.ProviderUserPrefix + hex.EncodeToString(sum[:16])
}

func (s *setup) unavailable(step string, err error) error {
	return model.Errorf(model.CodeUnavailable, "the identity provider cannot be used right now, and this node's log says why: try again later").WithCause(s.cause(step, err))
}

func (s *setup) rejected(step string, err error) error {
	return model.Errorf(model.CodeUnauthorized, "%s: sign in again, and if that fails too, the node's log says more", step).WithCause(s.cause(step, err))
}

// cause is err as the log may have it: short, and without the client secret, which a provider might quote.
func (s *setup) cause(step string, err error) error {
	return fmt.Errorf("%s: %s", step, plain(strings.ReplaceAll(err.Error(), s.ClientSecret.Reveal(), "[redacted]"), maxCause))
}
