package api

import (
	"errors"
	"net/http"
	"time"

	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
)

const sessionPath = "/auth/1/session"

func (s *Server) sessionRoutes() []route {
	return []route{
		{method: http.MethodPost, path: sessionPath, scope: scopePublic, account: byCredentials, looks: true, handle: s.openSession},
		{method: http.MethodGet, path: sessionPath, scope: scopeCaller, frequent: true, handle: s.showSession},
		{method: http.MethodPost, path: sessionPath + "/renewal", scope: scopeCaller, handle: s.renewSession},
		{method: http.MethodDelete, path: sessionPath, scope: scopeCaller, endsSession: true, handle: s.endSession},
	}
}

// openSession exchanges name and password for a token of scheme IBSSO.
func (s *Server) openSession(r *request) error {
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
	u, err := s.signIn(r, in.Username, in.Password.Reveal())
	if err != nil {
		return err
	}
	if err := r.signsIn(u.Account, nil); err != nil {
		return err
	}
	return s.beginSession(r, u)
}

// beginSession answers with the token of a session of u.
func (s *Server) beginSession(r *request, u model.User) error {
	a, err := s.auth.enabledAccount(u.Account)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, sessionOut{Token: s.tokens.IssueUser(a, u, s.o.Limits.SessionLifetime)})
}

// signIn proves a password behind the guard against guessing.
func (s *Server) signIn(r *request, username, password string) (model.User, error) {
	remote := r.caller.remote
	if wait := s.logins.Allow(remote, username); wait > 0 {
		return model.User{}, tooMany(wait, "too many failed sign-ins from this address: try again later")
	}
	u, err := s.auth.checkPassword(r.ctx(), remote, username, password)
	switch {
	case err == nil:
		s.logins.Succeeded(remote, username)
	case model.CodeOf(err) == model.CodeUnauthorized:
		s.logins.Failed(remote, username)
	}
	return u, err
}

// sessionEnd is when the session of a token ends, however often it is renewed;
// of one that cannot be, the end of the token.
func (s *Server) sessionEnd(c *authtoken.Claims) time.Time {
	end := time.Unix(c.Expires, 0).UTC()
	if last := time.Unix(c.SignedIn, 0).UTC().Add(s.o.Limits.SessionLimit); c.SignedIn != 0 && last.After(end) {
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
func (s *Server) renewSession(r *request) error {
	if err := r.noQuery(); err != nil {
		return err
	}
	if err := r.noBody(); err != nil {
		return err
	}
	cl := r.caller.claims
	switch {
	case cl == nil:
		return model.Errorf(model.CodeInvalid, "only tokens can be renewed: send one as Authorization: IBSSO <token> or Bearer <token>")
	case r.caller.portal.LinkID != "":
		return model.Errorf(model.CodeInvalid, "a portal session cannot be renewed: open a new portal link")
	case cl.SignedIn == 0:
		return model.Errorf(model.CodeInvalid, "this token was issued by an earlier version and cannot be renewed: sign in again when it expires")
	}
	ttl := s.o.Limits.SessionLifetime
	if cl.Kind == authtoken.Bearer {
		ttl = s.o.Limits.BearerLifetime
	}
	end := s.sessionEnd(cl)
	token, expires := s.tokens.Renew(*cl, ttl, end)
	return r.json(http.StatusOK, renewedOut{Token: token, TokenExpiresAt: expires, SessionEndsAt: end})
}

// endSession ends the session of the token that the request came with, on every
// node. Without a quorum this node refuses it from now on, says so, and tells the
// others as soon as there is one.
func (s *Server) endSession(r *request) error {
	cl := r.caller.claims
	if cl == nil {
		return model.Errorf(model.CodeInvalid, "only tokens can be revoked here: send one as Authorization: IBSSO <token> or Bearer <token>. Disable or delete keys and users under /accounts/1")
	}
	// Another node may have renewed it: what came of that ends before the session.
	o := signOut{SignOut: SignOut{Token: model.RevokedToken{ID: cl.ID, Until: s.sessionEnd(cl)}, Actor: r.caller.actor, Account: r.caller.own()}}
	err := s.revoke(r.ctx(), o)
	if err == nil {
		if s.signOuts.done(cl.ID) {
			s.signOuts.save()
		}
		return r.empty()
	}
	if !unconfirmed(err) || !s.signOuts.add(o) {
		return err
	}
	s.signOuts.save()
	e := &model.Error{
		Code:    model.CodeUnknownOutcome,
		Message: "the session has ended on this node only, because there is no quorum: the other nodes will end it as soon as there is one",
	}
	if was, ok := errors.AsType[*model.Error](err); ok {
		e.Code, e.RetryAfter = was.Code, was.RetryAfter
	}
	return e.WithCause(err)
}

// showSession says who the credentials of the request are and what they may
// do. It needs no quorum, so that it works on a node that has lost the others.
func (s *Server) showSession(r *request) error {
	if err := r.noQuery(); err != nil {
		return err
	}
	c := r.caller
	out := wire.Caller{AccountID: c.account, KeyID: c.keyID, Username: c.username, Scopes: listOf(c.scopes), Portal: c.portal}
	if c.switchedFrom != "" {
		a, err := s.o.Reader.Account(c.account)
		if err != nil {
			return err
		}
		out.OwnAccountID, out.AccountName = c.switchedFrom, a.Name
	}
	if c.claims != nil {
		out.TokenExpiresAt, out.SessionEndsAt = time.Unix(c.claims.Expires, 0).UTC(), s.sessionEnd(c.claims)
	}
	return r.json(http.StatusOK, out)
}
