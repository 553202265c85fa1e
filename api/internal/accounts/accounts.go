package accounts

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	accountsPath = "/accounts/1/accounts"
	accountPath  = accountsPath + "/{accountId}"
)

// accountHandler serves accounts.
type accountHandler struct {
	reader   rest.ConfigReader
	writer   rest.ConfigWriter
	lists    *rest.Lister
	warnings *rest.Reviewer
}

func (h *accountHandler) routes() []rest.Route {
	const admin = model.ScopeAdminAccounts
	return []rest.Route{
		{Method: http.MethodGet, Path: accountsPath, Scope: admin, Linearize: true, Handle: h.listAccounts},
		{Method: http.MethodPost, Path: accountsPath, Scope: model.ScopeAdminCustomers, Handle: h.createAccount},
		{Method: http.MethodGet, Path: accountPath, Scope: rest.ScopeCaller, Linearize: true, Handle: h.getAccount},
		{Method: http.MethodPut, Path: accountPath, Scope: admin, Handle: h.updateAccount},
		{Method: http.MethodDelete, Path: accountPath, Scope: admin, Handle: h.deleteAccount},
	}
}

// named gives the state machine's field "id" its name on the wire.
func named(err error, name string) error {
	if e, ok := errors.AsType[*model.Error](err); ok && e.Field == "id" {
		c := *e
		c.Field = name
		return &c
	}
	return err
}

func checkName(v *model.Violations, name string) {
	if msg := model.CheckText(name, 0, model.MaxTextLength); msg != "" {
		v.Add("name", "%s", msg)
	}
}

func (h *accountHandler) listAccounts(r *rest.Request) error {
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	if r.Sorts() {
		return rest.RespondSorted(r, l, accountWire, h.reader.SortedAccounts)
	}
	return rest.RespondList(r, l, accountWire, h.reader.ListAccounts, h.reader.AccountsBefore)
}

func (h *accountHandler) createAccount(r *rest.Request) error {
	var in accountIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	rest.CheckNewID(&v, "accountId", in.AccountID)
	checkName(&v, in.Name)
	in.Routing.Validate("routing", &v)
	if err := cmp.Or(v.Err(), model.CheckPayloadRetention(in.PayloadRetention), checkAccountSettings(&r.Caller, in)); err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	a, err := h.writer.CreateAccount(ctx, r.Caller.Actor, model.Account{ID: in.AccountID, Name: in.Name, Disabled: in.Disabled, PayloadRetention: in.PayloadRetention, Routing: in.Routing})
	if err != nil {
		return named(err, "accountId")
	}
	r.Header().Set("Location", accountsPath+"/"+url.PathEscape(a.ID))
	return r.JSON(http.StatusCreated, accountWire(a))
}

// checkAccountSettings refuses the settings of a new account to a caller who could not change them afterwards.
func checkAccountSettings(c *rest.Caller, in accountIn) error {
	var field string
	switch {
	case model.ScopeAdminAccounts.Allows(c.Scopes):
		return nil
	case in.Disabled:
		field = "disabled"
	case in.PayloadRetention != nil:
		field = "payloadRetentionSeconds"
	case in.Routing != "":
		field = "routing"
	default:
		return nil
	}
	return &model.Error{Code: model.CodeForbidden, Field: field, Message: "requires the scope admin:accounts: leave it out"}
}

func (h *accountHandler) getAccount(r *rest.Request) error {
	id := r.Caller.Account
	a, err := h.reader.Account(id)
	if err != nil {
		return err
	}
	return r.Object(a, accountWire(a))
}

func (h *accountHandler) updateAccount(r *rest.Request) error {
	id := r.Caller.Account
	var in accountPatchIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	rest.SameAsPath(&v, "accountId", in.AccountID, id)
	checkName(&v, in.Name.Value)
	in.Routing.Value.Validate("routing", &v)
	if err := cmp.Or(v.Err(), model.CheckPayloadRetention(in.PayloadRetentionSeconds.Pointer())); err != nil {
		return err
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.Account, error) { return h.reader.Account(id) })
	if err != nil {
		return err
	}
	defer cancel()
	a, err := h.writer.UpdateAccount(ctx, r.Caller.Actor, id, model.AccountPatch{Name: in.Name, Disabled: in.Disabled, PayloadRetention: in.PayloadRetentionSeconds, Routing: in.Routing})
	if err != nil {
		return err
	}
	if rest.Given(in.Routing) {
		h.warnings.Review(r, model.EntityAccount, "", id)
	}
	return r.JSON(http.StatusOK, accountWire(a))
}

func (h *accountHandler) deleteAccount(r *rest.Request) error {
	id := r.Caller.Account
	ctx, cancel, err := rest.EditContext(r, func() (model.Account, error) { return h.reader.Account(id) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := h.writer.DeleteAccount(ctx, r.Caller.Actor, id); err != nil {
		return err
	}
	return r.NoContent()
}
