package accounts

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	sessionPath = "/auth/1/session"
	// tokenLifetime is how long a session or bearer token lasts.
	tokenLifetime = time.Hour
	// sessionLimit is how long after the sign-in the tokens of a session can be renewed to last: about
	// a working day.
	sessionLimit = 12 * time.Hour
)

// sessionHandler serves sign-ins, sessions, password changes and OAuth2 tokens.
type sessionHandler struct {
	reader        rest.ConfigReader
	writer        rest.ConfigWriter
	auth          *rest.Authenticator
	tokens        *credential.Signer
	signOuts      *rest.SignOuts
	providerLimit time.Duration // sessionLimit of the identity provider's users
}

func (h *sessionHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodPost, Path: sessionPath, Scope: rest.ScopePublic, Account: rest.ByCredentials, ReadOnly: true, Handle: h.openSession},
		{Method: http.MethodGet, Path: sessionPath, Scope: rest.ScopeCaller, Frequent: true, NoQuery: true, Handle: h.showSession},
		{Method: http.MethodPost, Path: sessionPath + "/renewal", Scope: rest.ScopeCaller, NoQuery: true, NoBody: true, Handle: h.renewSession},
		{Method: http.MethodDelete, Path: sessionPath, Scope: rest.ScopeCaller, EndsSession: true, Handle: h.endSession},
	}
}

// openSession exchanges name and password for a token of scheme IBSSO.
func (h *sessionHandler) openSession(r *rest.Request) error {
	var in sessionIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	if in.Username == "" || in.Password.IsZero() {
		return model.Errorf(model.CodeInvalid, "username and password must not be empty")
	}
	if len(in.Username) > rest.MaxUsername || len(in.Password.Reveal()) > rest.MaxPassword {
		return rest.Unauthorized()
	}
	u, err := h.auth.SignIn(r, in.Username, in.Password.Reveal())
	if err != nil {
		return err
	}
	if err := r.CheckSignInAccount(u.Account, nil); err != nil {
		return err
	}
	h.auth.SignIns.Session(r, u)
	return h.beginSession(r, u)
}

// beginSession answers with the token of a session of u.
func (h *sessionHandler) beginSession(r *rest.Request, u model.User) error {
	a, err := h.auth.EnabledAccount(u.Account)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, sessionOut{Token: h.tokens.IssueUser(a, u, tokenLifetime)})
}

// sessionEnd is when the session of a token ends, however often it is renewed;
// of one that cannot be, the end of the token.
func (h *sessionHandler) sessionEnd(c *credential.Claims) time.Time {
	end, limit := time.Unix(c.Expires, 0).UTC(), sessionLimit
	if strings.HasPrefix(c.Subject, "user:"+model.ProviderUserPrefix) {
		limit = h.providerLimit
	}
	if last := time.Unix(c.SignedIn, 0).UTC().Add(limit); c.SignedIn != 0 && last.After(end) {
		return last
	}
	return end
}

// renewSession gives a token that lasts from now on for the one that the
// request came with, until the session has lasted for sessionLimit. It
// needs no quorum.
//
// INV api-session-renewal: a token is renewed only while it works, and no token of a session
// outlives sessionLimit or the end of any of them by endSession.
func (h *sessionHandler) renewSession(r *rest.Request) error {
	cl := r.Caller.Claims
	switch {
	case cl == nil:
		return model.Errorf(model.CodeInvalid, "only tokens can be renewed: send one as Authorization: IBSSO <token> or Bearer <token>")
	case r.Caller.Portal.LinkID != "":
		return model.Errorf(model.CodeInvalid, "a portal session cannot be renewed: open a new portal link")
	}
	end := h.sessionEnd(cl)
	token, expires := h.tokens.Renew(*cl, tokenLifetime, end)
	return r.JSON(http.StatusOK, renewedOut{Token: token, TokenExpiresAt: expires, SessionEndsAt: end})
}

// endSession ends the session of the token that the request came with, on every
// node. Without a quorum this node refuses it from now on, says so, and tells the
// others as soon as there is one.
func (h *sessionHandler) endSession(r *rest.Request) error {
	cl := r.Caller.Claims
	if cl == nil {
		return model.Errorf(model.CodeInvalid, "only tokens can be revoked here: send one as Authorization: IBSSO <token> or Bearer <token>. Disable or delete keys and users under /accounts/1")
	}
	// Another node may have renewed it: what came of that ends before the session.
	out := rest.SignOut{Token: model.RevokedToken{ID: cl.ID, Until: h.sessionEnd(cl)}, Actor: r.Caller.Actor, Account: r.Caller.OwnAccount()}
	if err := h.signOuts.End(r.Context(), out); err != nil {
		return err
	}
	return r.NoContent()
}

// showSession says who the credentials of the request are and what they may
// do. It needs no quorum, so that it works on a node that has lost the others.
func (h *sessionHandler) showSession(r *rest.Request) error {
	c := r.Caller
	out := client.Caller{AccountID: c.Account, KeyID: c.KeyID, Username: c.Username, DisplayName: c.DisplayName, Scopes: rest.NonNil(c.Scopes), Portal: c.Portal}
	a, err := h.reader.Account(c.Account)
	if err != nil {
		return err
	}
	out.Routing = cmp.Or(a.Routing, model.RoutingAll)
	if c.SwitchedFrom != "" {
		out.OwnAccountID, out.AccountName = c.SwitchedFrom, a.Name
	}
	if c.Claims != nil {
		out.TokenExpiresAt, out.SessionEndsAt = time.Unix(c.Claims.Expires, 0).UTC(), h.sessionEnd(c.Claims)
	}
	return r.JSON(http.StatusOK, out)
}
