package accounts

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const typeForm = "application/x-www-form-urlencoded"

// Error codes of RFC 6749, section 5.2.
const (
	oauthInvalidRequest = "invalid_request"
	oauthInvalidClient  = "invalid_client"
	oauthGrantType      = "unsupported_grant_type"
	oauthInvalidScope   = "invalid_scope"
)

func (h *sessionHandler) oauthRoutes() []rest.Route {
	return []rest.Route{{
		Method: http.MethodPost, Path: "/auth/1/oauth2/token", Scope: rest.ScopePublic, ReadOnly: true, Media: []string{typeForm}, Handle: h.issueBearer,
	}}
}

// issueBearer answers the client_credentials grant: the client's id is the id
// of an API key, its secret the whole key.
func (h *sessionHandler) issueBearer(r *rest.Request) error {
	b, err := r.Body()
	if err != nil {
		return err
	}
	form, err := url.ParseQuery(string(b))
	if err != nil {
		return h.oauthFail(r, oauthInvalidRequest, "the form is not correctly encoded")
	}
	for _, name := range []string{"grant_type", "client_id", "client_secret", "scope"} {
		if len(form[name]) > 1 {
			return h.oauthFail(r, oauthInvalidRequest, name+" is given twice")
		}
	}
	switch form.Get("grant_type") {
	case "client_credentials":
	case "":
		return h.oauthFail(r, oauthInvalidRequest, "grant_type is missing: set it to client_credentials")
	default:
		return h.oauthFail(r, oauthGrantType, "grant_type must be client_credentials")
	}
	id, secret, ok := h.clientCredentials(r, form)
	if !ok {
		return h.oauthFail(r, oauthInvalidRequest, "send client_id and client_secret once, either in the form or with Basic authentication")
	}
	k, err := h.auth.CheckKey(r.Context(), secret, r.Caller.Remote)
	if model.CodeOf(err) == model.CodeUnauthorized || err == nil && k.ID != id {
		return h.oauthFail(r, oauthInvalidClient, "client_id or client_secret is invalid or expired")
	}
	if err != nil {
		return err
	}
	if err := r.CheckSignInAccount(k.Account, form); err != nil {
		return h.oauthFail(r, oauthInvalidRequest, err.Error())
	}
	have := make([]string, len(k.Scopes))
	for i, sc := range k.Scopes {
		have[i] = string(sc)
	}
	for sc := range strings.FieldsSeq(form.Get("scope")) {
		if !slices.Contains(have, sc) {
			return h.oauthFail(r, oauthInvalidScope, "the key does not have all requested scopes")
		}
	}
	acct, err := h.auth.EnabledAccount(k.Account)
	if err != nil {
		return err
	}
	h.auth.SignIns.Token(r, k)
	token := h.tokens.IssueKey(acct, k, tokenLifetime)
	return r.JSON(http.StatusOK, tokenOut{AccessToken: token, TokenType: "Bearer", ExpiresIn: int(tokenLifetime.Seconds()), Scope: strings.Join(have, " ")})
}

// clientCredentials takes the credentials from exactly one place. In Basic
// they are form-encoded (RFC 6749, section 2.3.1).
func (h *sessionHandler) clientCredentials(r *rest.Request, form url.Values) (id, secret string, ok bool) {
	id, secret = form.Get("client_id"), form.Get("client_secret")
	hs := r.HTTP.Header.Values("Authorization")
	if len(hs) == 0 {
		return id, secret, id != "" && secret != ""
	}
	scheme, cred, ok := rest.SplitAuthorization(hs[0])
	if !ok || len(hs) > 1 || scheme != rest.SchemeBasic || secret != "" {
		return "", "", false
	}
	user, pass, ok := rest.SplitBasic(cred)
	if !ok {
		return "", "", false
	}
	name, err1 := url.QueryUnescape(user)
	pass, err2 := url.QueryUnescape(pass)
	if err1 != nil || err2 != nil || id != "" && id != name {
		return "", "", false
	}
	return name, pass, true
}

// oauthFail answers in the form that OAuth2 clients read.
func (h *sessionHandler) oauthFail(r *rest.Request, code, text string) error {
	status := http.StatusBadRequest
	if code == oauthInvalidClient {
		status = http.StatusUnauthorized
		r.Header().Set("Www-Authenticate", `Basic realm="belfry"`)
	}
	return r.JSON(status, oauthError{Error: code, Description: text})
}
