package accounts

import (
	"cmp"
	"net/http"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// userHandler serves users.
type userHandler struct {
	reader rest.ConfigReader
	writer rest.ConfigWriter
	lists  *rest.Lister
	auth   *rest.Authenticator
	keys   *userKeysHandler
}

func (h *userHandler) kind() credentialKind[model.User, client.User] {
	return credentialKind[model.User, client.User]{
		path: "users", param: "username", missing: "there is no such user", account: func(u model.User) string { return u.Account },
		lists: h.lists, read: h.reader.User, page: h.reader.ListUsers, older: h.reader.UsersBefore, sorted: h.reader.SortedUsers, remove: h.writer.DeleteUser, removed: h.warnOfDeleted, wire: userWire,
	}
}

func (h *userHandler) routes() []rest.Route { return h.kind().routes(h.createUser, h.updateUser) }

func checkUsername(v *model.Violations, name string) {
	switch msg := model.CheckText(name, 1, model.MaxTextLength); {
	case msg != "":
		v.Add("username", "%s", msg)
	case strings.Contains(name, ":"):
		v.Add("username", "must not contain a colon, because Basic authentication does not allow it")
	case name == "." || name == "..":
		v.Add("username", "must not be . or ..")
	}
}

func (h *userHandler) createUser(r *rest.Request) error {
	account := r.Caller.Account
	var in userIn
	by, err := decodeCredentials(r, h.reader, &in)
	if err != nil {
		return err
	}
	var v model.Violations
	checkUsername(&v, in.Username)
	checkNewPassword(&v, "password", in.Username, in.Password)
	u := model.User{Account: account, Username: in.Username, Disabled: in.Disabled}
	if u.Scopes, err = grant(&r.Caller, in.Scopes, &v); err != nil {
		return err
	}
	if err := cmp.Or(givesUser(by, nil, u.Reach()), h.checkTakesPassword(u)); err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if u.PasswordHash, err = h.auth.Passwords.Hash(ctx, r.Caller.Account, in.Password.Reveal()); err != nil {
		return err
	}
	if u, err = h.writer.CreateUser(ctx, r.Caller.Actor, u); err != nil {
		return h.notTold(r, err, account, in.Username)
	}
	return h.kind().created(r, account, u.Username, userWire(u))
}

// notTold is err, unless it tells the caller that another account has a user of this
// name. That it cannot be used is all that can be said: names are unique over all
// accounts, because Basic authentication names none.
func (h *userHandler) notTold(r *rest.Request, err error, account, name string) error {
	if model.CodeOf(err) != model.CodeExists || model.ScopeAdminAccounts.Allows(r.Caller.Scopes) {
		return err
	}
	if u, lost := h.reader.User(name); lost == nil && u.Account == account {
		return err
	}
	return &model.Error{Code: model.CodeConflict, Field: "username", Message: "is not available: choose a different one, such as an e-mail address"}
}

func (h *userHandler) updateUser(r *rest.Request) error {
	u, err := h.kind().find(r)
	if err != nil {
		return err
	}
	var in userPatchIn
	by, err := decodeCredentials(r, h.reader, &in)
	if err != nil {
		return err
	}
	var v model.Violations
	rest.SameAsPath(&v, "accountId", in.AccountID, u.Account)
	rest.SameAsPath(&v, "username", in.Username, u.Username)
	p := model.UserPatch{Disabled: in.Disabled}
	was, after := u.Reach(), u.Reach()
	before := &was
	in.Disabled.ApplyTo(&after.Disabled)
	switch {
	case in.Password.Null:
		v.Add("password", "must not be null")
	case in.Password.Set:
		checkNewPassword(&v, "password", u.Username, in.Password.Value)
		before = nil // whoever sets the password becomes that user
	}
	if p.Scopes, err = grantChange(&r.Caller, in.Scopes, &after, &v); err != nil {
		return err
	}
	onlyDisables := in.Disabled.Value && !in.Password.Set && !in.Scopes.Set
	if err := mayChange(&r.Caller, &v, u.Scopes, onlyDisables); err != nil {
		return err
	}
	if err := givesUser(by, before, after); err != nil {
		return err
	}
	if in.Password.Set {
		if err := h.checkTakesPassword(model.User{Account: u.Account, Issuer: u.Issuer, Scopes: after.Scopes}); err != nil {
			return err
		}
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.User, error) { return h.kind().find(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if in.Password.Set {
		hash, err := h.auth.Passwords.Hash(ctx, r.Caller.Account, in.Password.Value.Reveal())
		if err != nil {
			return err
		}
		p.PasswordHash = model.Some(hash)
	}
	if u, err = h.writer.UpdateUser(ctx, r.Caller.Actor, u.Account, u.Username, p); err != nil {
		return err
	}
	if u.Disabled && !was.Disabled {
		h.keys.warn(r)
	}
	return r.JSON(http.StatusOK, userWire(u))
}

// checkTakesPassword refuses a password with which u could not sign in.
func (h *userHandler) checkTakesPassword(u model.User) error {
	if h.auth.TakesPassword(u) {
		return nil
	}
	return model.Invalid("password", "cannot be set, because this user must sign in through the identity provider: give them a rule in --oidc-rules, or create an API key for a program")
}

// warnOfDeleted says what deleting a user does not end.
func (h *userHandler) warnOfDeleted(r *rest.Request) {
	h.keys.warn(r)
	if strings.HasPrefix(r.Param("username"), model.ProviderUserPrefix) {
		r.Warn("this person can sign in again for as long as the identity provider and a rule admit them: to keep somebody out, disable their user")
	}
}
