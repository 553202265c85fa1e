package accounts

import (
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const passwordPath = "/auth/1/password"

// Limits of new passwords, in characters.
const minPasswordLength, maxPasswordLength = 15, 128

// checkNewPassword refuses a password that is short or easy to guess. Stored ones are not checked.
func checkNewPassword(v *model.Violations, field, username string, p model.Secret) {
	plain := strings.ToLower(strings.TrimSpace(p.Reveal()))
	switch msg := model.CheckText(p.Reveal(), minPasswordLength, maxPasswordLength); {
	case msg != "":
		v.Add(field, "%s", msg)
	case plain == strings.ToLower(strings.TrimSpace(username)):
		v.Add(field, "must not be the username: choose another, such as four unrelated words")
	case isRepetition([]rune(plain)):
		v.Add(field, "must not be a repetition of a shorter text: choose another, such as four unrelated words")
	}
}

// isRepetition reports whether s is its first half, or a shorter beginning, over and over. The last
// round may be cut off.
func isRepetition(s []rune) bool {
	for period := 1; period <= (len(s)+1)/2; period++ {
		if slices.Equal(s[period:], s[:len(s)-period]) {
			return true
		}
	}
	return len(s) == 0
}

// The route is public like that of signing in: the password in the body proves who
// asks.
func (h *sessionHandler) passwordRoutes() []rest.Route {
	return []rest.Route{{Method: http.MethodPut, Path: passwordPath, Scope: rest.ScopePublic, Handle: h.changePassword}}
}

type passwordIn struct {
	Username    string       `json:"username"    api:"required"`
	Password    model.Secret `json:"password"    api:"required"`
	NewPassword model.Secret `json:"newPassword" api:"required"`
}

// changePassword gives users another password without anybody's help. It ends the
// sessions of the user, so the answer has the token of a new one.
func (h *sessionHandler) changePassword(r *rest.Request) error {
	var in passwordIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	checkNewPassword(&v, "newPassword", in.Username, in.NewPassword)
	if in.NewPassword.Reveal() == in.Password.Reveal() {
		v.Add("newPassword", "must differ from the current password")
	}
	if err := v.Err(); err != nil {
		return err
	}
	if in.Username == "" || in.Password.IsZero() || len(in.Username) > rest.MaxUsername || len(in.Password.Reveal()) > rest.MaxPassword {
		return rest.Unauthorized()
	}
	u, err := h.auth.SignIn(r, in.Username, in.Password.Reveal())
	if err != nil {
		return err
	}
	if err := r.CheckSignInAccount(u.Account, nil); err != nil {
		return err
	}
	by := rest.UserCaller(u)
	by.Actor.From, by.Actor.RequestID = rest.RemoteText(r.Caller.Remote), r.ID
	ctx, cancel := r.WriteContext()
	defer cancel()
	hash, err := h.auth.Passwords.Hash(ctx, u.Account, in.NewPassword.Reveal())
	if err != nil {
		return err
	}
	if u, err = h.writer.UpdateUser(ctx, by.Actor, u.Account, u.Username, model.UserPatch{PasswordHash: model.Some(hash)}); err != nil {
		return err
	}
	return h.beginSession(r, u)
}
