package accounts

import (
	"context"
	"crypto/subtle"
	"errors"
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const oidcPath = "/auth/1/oidc"

// oidcHandler signs the operator's staff in through an OpenID Connect provider.
type oidcHandler struct {
	provider rest.IdentityProvider // nil: there is none
	writer   rest.ConfigWriter
	reader   rest.ConfigReader
	auth     *rest.Authenticator
	tokens   *credential.Signer
	lifetime time.Duration // of a session's first token
}

func (h *oidcHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodPost, Path: oidcPath + "/attempt", Scope: rest.ScopePublic, ReadOnly: true, Handle: h.begin},
		{Method: http.MethodPost, Path: oidcPath + "/session", Scope: rest.ScopePublic, ReadOnly: true, Handle: h.finish},
	}
}

type (
	attemptIn struct {
		Next string `json:"next"`
	}
	codeIn struct {
		Attempt model.Secret `json:"attempt" api:"required"`
		State   string       `json:"state"   api:"required"`
		Code    model.Secret `json:"code"    api:"required"`
	}
	attemptOut struct {
		URL     string `json:"url"`
		State   string `json:"state"`
		Attempt string `json:"attempt"`
	}
	providerSessionOut struct {
		Token string `json:"token"`
		Next  string `json:"next,omitempty"`
	}
)

// admit decodes the request of one step, if there is a provider and the caller has not asked too often.
func (h *oidcHandler) admit(r *rest.Request, in any) error {
	if h.provider == nil {
		return model.Errorf(model.CodeNotFound, "single sign-on is not set up on this node: start it with --oidc-issuer")
	}
	if err := h.auth.AllowProviderStep(r); err != nil {
		return err
	}
	if err := r.Decode(in); err != nil {
		return err
	}
	return r.CheckSignInAccount(model.DefaultAccount, nil)
}

// begin answers with the provider's sign-in page, and with the attempt that the browser must bring back.
func (h *oidcHandler) begin(r *rest.Request) error {
	var in attemptIn
	if err := h.admit(r, &in); err != nil {
		return err
	}
	if len(in.Next) > client.MaxSignInNext {
		return model.Invalid("next", "must have at most %d bytes", client.MaxSignInNext)
	}
	a, signed := h.tokens.BeginAttempt(in.Next)
	url, err := h.provider.SignInURL(r.Context(), a.State, a.Nonce, a.Verifier)
	if err != nil {
		return h.failed(r, model.User{}, err)
	}
	return r.JSON(http.StatusOK, attemptOut{URL: url, State: a.State, Attempt: signed})
}

// finish exchanges the provider's code for a session.
//
// INV api-oidc-proven: a session needs our own unexpired attempt, its state, a code that the provider
// redeems for it, a matching rule and a user who is not disabled.
func (h *oidcHandler) finish(r *rest.Request) error {
	var in codeIn
	if err := h.admit(r, &in); err != nil {
		return err
	}
	a, ok := h.tokens.ParseAttempt(in.Attempt.Reveal())
	if !ok || subtle.ConstantTimeCompare([]byte(a.State), []byte(in.State)) != 1 {
		return model.Errorf(model.CodeUnauthorized, "this sign-in has expired, or was begun elsewhere: sign in again")
	}
	p, refusal := h.provider.Identify(r.Context(), in.Code, a.Nonce, a.Verifier)
	if p.Username == "" {
		return h.failed(r, model.User{}, refusal)
	}
	u, err := h.sync(r, p)
	switch {
	case refusal != nil:
		err = refusal
	case err == nil && u.Disabled:
		err = model.Errorf(model.CodeForbidden, "your user is disabled: ask an administrator to enable it")
	}
	if err != nil {
		return h.failed(r, model.User{Account: model.DefaultAccount, Username: p.Username, DisplayName: p.DisplayName}, err)
	}
	account, err := h.auth.EnabledAccount(u.Account)
	if err != nil {
		return h.failed(r, u, err)
	}
	h.auth.SignIns.Session(r, u)
	return r.JSON(http.StatusOK, providerSessionOut{Token: h.tokens.IssueUser(account, u, h.lifetime), Next: a.Next})
}

// sync returns the user of p. It writes only what has changed, because a write ends the user's other
// sessions and needs a quorum. Somebody whom no rule has ever matched gets no user.
func (h *oidcHandler) sync(r *rest.Request, p model.Person) (model.User, error) {
	u, err := h.reader.User(p.Username)
	if err == nil && p.Is(u) || err != nil && len(p.Scopes) == 0 {
		return u, err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	return h.writer.SyncUser(ctx, model.Actor{Name: model.SystemActor, From: rest.RemoteText(r.Caller.Remote), RequestID: r.ID}, p)
}

// failed records a failure. Its cause can name internal addresses, so only the log gets that.
func (h *oidcHandler) failed(r *rest.Request, u model.User, err error) error {
	reason := err
	if cause := errors.Unwrap(err); cause != nil {
		reason = cause
	}
	if !errors.Is(r.Context().Err(), context.Canceled) {
		h.auth.SignIns.Failed(r, u, reason.Error())
	}
	return err
}
