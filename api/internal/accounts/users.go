package accounts

import (
	"net/http"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/passhash"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// Limits of new passwords, in characters.
const minPasswordLength, maxPasswordLength = 12, 128

// userHandler serves users.
type userHandler struct {
	reader    ConfigReader
	writer    ConfigWriter
	lists     *rest.Lister
	passwords *passhash.Checker
}

func (h *userHandler) kind() credentialKind[model.User, client.User] {
	return credentialKind[model.User, client.User]{
		path: "users", param: "username", missing: "there is no such user", account: func(u model.User) string { return u.Account },
		lists: h.lists, read: h.reader.User, page: h.reader.ListUsers, older: rest.OlderLists.UsersBefore, sorted: rest.SortedLists.SortedUsers, remove: h.writer.DeleteUser, wire: userWire,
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

func checkNewPassword(v *model.Violations, field string, p model.Secret) {
	if msg := model.CheckText(p.Reveal(), minPasswordLength, maxPasswordLength); msg != "" {
		v.Add(field, "%s", msg)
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
	checkNewPassword(&v, "password", in.Password)
	u := model.User{Account: account, Username: in.Username, Disabled: in.Disabled}
	if u.Scopes, err = grant(&r.Caller, in.Scopes, &v); err != nil {
		return err
	}
	if err := givesUser(by, nil, u.Reach()); err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if u.PasswordHash, err = h.passwords.Hash(ctx, r.Caller.Account, in.Password.Reveal()); err != nil {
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
		checkNewPassword(&v, "password", in.Password.Value)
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
	ctx, cancel, err := rest.EditContext(r, func() (model.User, error) { return h.kind().find(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if in.Password.Set {
		hash, err := h.passwords.Hash(ctx, r.Caller.Account, in.Password.Value.Reveal())
		if err != nil {
			return err
		}
		p.PasswordHash = model.Some(hash)
	}
	if u, err = h.writer.UpdateUser(ctx, r.Caller.Actor, u.Account, u.Username, p); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, userWire(u))
}
