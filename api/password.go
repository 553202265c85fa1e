package api

import (
	"net/http"

	"example.com/belfry/fsm/model"
)

const passwordPath = "/auth/1/password"

// The route is public like that of signing in: the password in the body proves who
// asks.
func (h *sessionHandler) passwordRoutes() []route {
	return []route{{method: http.MethodPut, path: passwordPath, scope: scopePublic, handle: h.changePassword}}
}

type passwordIn struct {
	Username    string       `json:"username"    api:"required"`
	Password    model.Secret `json:"password"    api:"required"`
	NewPassword model.Secret `json:"newPassword" api:"required"`
}

// changePassword gives users another password without anybody's help. It ends the
// sessions of the user, so the answer has the token of a new one.
func (h *sessionHandler) changePassword(r *request) error {
	var in passwordIn
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	checkNewPassword(&v, "newPassword", in.NewPassword)
	if in.NewPassword.Reveal() == in.Password.Reveal() {
		v.Add("newPassword", "must differ from the current password")
	}
	if err := v.Err(); err != nil {
		return err
	}
	if in.Username == "" || in.Password.IsZero() || len(in.Username) > maxUsername || len(in.Password.Reveal()) > maxPassword {
		return errUnauthorized()
	}
	u, err := h.auth.signIn(r, in.Username, in.Password.Reveal())
	if err != nil {
		return err
	}
	if err := r.signsIn(u.Account, nil); err != nil {
		return err
	}
	by := userCaller(u)
	by.actor.From, by.actor.RequestID = remoteText(r.caller.remote), r.id
	ctx, cancel := r.writeCtx()
	defer cancel()
	hash, err := h.auth.passwords.Hash(ctx, u.Account, in.NewPassword.Reveal())
	if err != nil {
		return err
	}
	if u, err = h.writer.UpdateUser(ctx, by.actor, u.Account, u.Username, model.UserPatch{PasswordHash: model.Some(hash)}); err != nil {
		return err
	}
	return h.beginSession(r, u)
}
