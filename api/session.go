package api

import (
	"cmp"
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/fsm/model"
)

const sessionPath = "/auth/1/session"

// sessionHandler serves sign-ins, sessions, password changes and OAuth2 tokens.
type sessionHandler struct {
	reader          ConfigReader
	writer          ConfigWriter
	auth            *authenticator
	tokens          *authtoken.Signer
	signOuts        *signOuts
	sessionLifetime time.Duration
	bearerLifetime  time.Duration
	sessionLimit    time.Duration
	level           featureLevel
}

func (h *sessionHandler) routes() []route {
	return []route{
		{method: http.MethodPost, path: sessionPath, scope: scopePublic, account: byCredentials, looks: true, handle: h.openSession},
		{method: http.MethodGet, path: sessionPath, scope: scopeCaller, frequent: true, noQuery: true, handle: h.showSession},
		{method: http.MethodPost, path: sessionPath + "/renewal", scope: scopeCaller, noQuery: true, noBody: true, handle: h.renewSession},
		{method: http.MethodDelete, path: sessionPath, scope: scopeCaller, endsSession: true, handle: h.endSession},
	}
}

// openSession exchanges name and password for a token of scheme IBSSO.
func (h *sessionHandler) openSession(r *request) error {
	var in sessionIn
	if err := r.decode(&in); err != nil {
		return err
	}
	if in.Username == "" || in.Password.IsZero() {
		return model.Errorf(model.CodeInvalid, "username and password must not be empty")
	}
	if len(in.Username) > maxUsername || len(in.Password.Reveal()) > maxPassword {
		return errUnauthorized()
	}
	u, err := h.auth.signIn(r, in.Username, in.Password.Reveal())
	if err != nil {
		return err
	}
	if err := r.signsIn(u.Account, nil); err != nil {
		return err
	}
	return h.beginSession(r, u)
}

// beginSession answers with the token of a session of u.
func (h *sessionHandler) beginSession(r *request, u model.User) error {
	a, err := h.auth.enabledAccount(u.Account)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, sessionOut{Token: h.tokens.IssueUser(a, u, h.sessionLifetime)})
}

// sessionEnd is when the session of a token ends, however often it is renewed;
// of one that cannot be, the end of the token.
func (h *sessionHandler) sessionEnd(c *authtoken.Claims) time.Time {
	end := time.Unix(c.Expires, 0).UTC()
	if last := time.Unix(c.SignedIn, 0).UTC().Add(h.sessionLimit); c.SignedIn != 0 && last.After(end) {
		return last
	}
	return end
}

// renewSession gives a token that lasts from now on for the one that the
// request came with, until the session has lasted for Limits.SessionLimit. It
// needs no quorum.
//
// INV api-session-renewal: a token is renewed only while it works, and no token of a session
// outlives SessionLimit or the end of any of them by endSession.
func (h *sessionHandler) renewSession(r *request) error {
	cl := r.caller.claims
	switch {
	case cl == nil:
		return model.Errorf(model.CodeInvalid, "only tokens can be renewed: send one as Authorization: IBSSO <token> or Bearer <token>")
	case r.caller.portal.LinkID != "":
		return model.Errorf(model.CodeInvalid, "a portal session cannot be renewed: open a new portal link")
	case cl.SignedIn == 0:
		return model.Errorf(model.CodeInvalid, "this token was issued by an earlier version and cannot be renewed: sign in again when it expires")
	}
	ttl := h.sessionLifetime
	if cl.Kind == authtoken.Bearer {
		ttl = h.bearerLifetime
	}
	end := h.sessionEnd(cl)
	token, expires := h.tokens.Renew(*cl, ttl, end)
	return r.json(http.StatusOK, renewedOut{Token: token, TokenExpiresAt: expires, SessionEndsAt: end})
}

// endSession ends the session of the token that the request came with, on every
// node. Without a quorum this node refuses it from now on, says so, and tells the
// others as soon as there is one.
func (h *sessionHandler) endSession(r *request) error {
	cl := r.caller.claims
	if cl == nil {
		return model.Errorf(model.CodeInvalid, "only tokens can be revoked here: send one as Authorization: IBSSO <token> or Bearer <token>. Disable or delete keys and users under /accounts/1")
	}
	// Another node may have renewed it: what came of that ends before the session.
	out := SignOut{Token: model.RevokedToken{ID: cl.ID, Until: h.sessionEnd(cl)}, Actor: r.caller.actor, Account: r.caller.own()}
	if err := h.signOuts.end(r.ctx(), out); err != nil {
		return err
	}
	return r.empty()
}

// showSession says who the credentials of the request are and what they may
// do. It needs no quorum, so that it works on a node that has lost the others.
func (h *sessionHandler) showSession(r *request) error {
	c := r.caller
	out := client.Caller{AccountID: c.account, KeyID: c.keyID, Username: c.username, Scopes: listOf(c.scopes), Portal: c.portal}
	a, err := h.reader.Account(c.account)
	if err != nil {
		return err
	}
	if h.level == nil || h.level() >= model.LevelFour {
		out.Routing = cmp.Or(a.Routing, model.RoutingAll)
	}
	if c.switchedFrom != "" {
		out.OwnAccountID, out.AccountName = c.switchedFrom, a.Name
	}
	if c.claims != nil {
		out.TokenExpiresAt, out.SessionEndsAt = time.Unix(c.claims.Expires, 0).UTC(), h.sessionEnd(c.claims)
	}
	return r.json(http.StatusOK, out)
}
