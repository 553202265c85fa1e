package api

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"

	"example.com/belfry/fsm/model"
)

const (
	accountsPath = "/accounts/1/accounts"
	accountPath  = accountsPath + "/{accountId}"
)

// accountHandler serves accounts.
type accountHandler struct {
	reader   ConfigReader
	writer   ConfigWriter
	lists    *lister
	warnings *reviewer
}

func (h *accountHandler) routes() []route {
	const admin = model.ScopeAdminAccounts
	return []route{
		{method: http.MethodGet, path: accountsPath, scope: admin, read: true, handle: h.listAccounts},
		{method: http.MethodPost, path: accountsPath, scope: model.ScopeAdminCustomers, handle: h.createAccount},
		{method: http.MethodGet, path: accountPath, scope: scopeCaller, read: true, handle: h.getAccount},
		{method: http.MethodPut, path: accountPath, scope: admin, handle: h.updateAccount},
		{method: http.MethodDelete, path: accountPath, scope: admin, handle: h.deleteAccount},
	}
}

// errNoAccount is the answer for an account that is not there and for one that
// the caller may not see: the two must not be told apart.
func errNoAccount() error {
	return model.Errorf(model.CodeNotFound, "there is no such account")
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

func (h *accountHandler) listAccounts(r *request) error {
	l, err := h.lists.listing(r)
	if err != nil {
		return err
	}
	if r.sorts() {
		return answerSorted(r, l, accountWire, SortedLists.SortedAccounts)
	}
	return answerList(r, l, accountWire, h.reader.ListAccounts, OlderLists.AccountsBefore)
}

func (h *accountHandler) createAccount(r *request) error {
	var in accountIn
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	checkNewID(&v, "accountId", in.AccountID)
	checkName(&v, in.Name)
	in.Routing.Validate("routing", &v)
	if err := cmp.Or(v.Err(), model.CheckPayloadRetention(in.PayloadRetention), maySet(&r.caller, in)); err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	a, err := h.writer.CreateAccount(ctx, r.caller.actor, model.Account{ID: in.AccountID, Name: in.Name, Disabled: in.Disabled, PayloadRetention: in.PayloadRetention, Routing: in.Routing})
	if err != nil {
		return named(err, "accountId")
	}
	r.header().Set("Location", accountsPath+"/"+url.PathEscape(a.ID))
	return r.json(http.StatusCreated, accountWire(a))
}

// maySet refuses the settings of a new account to a caller who could not change them afterwards.
func maySet(c *caller, in accountIn) error {
	var field string
	switch {
	case model.ScopeAdminAccounts.Allows(c.scopes):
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

func (h *accountHandler) getAccount(r *request) error {
	id := r.caller.account
	a, err := h.reader.Account(id)
	if err != nil {
		return err
	}
	return r.object(a, accountWire(a))
}

func (h *accountHandler) updateAccount(r *request) error {
	id := r.caller.account
	var in accountPatchIn
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	sameAsPath(&v, "accountId", in.AccountID, id)
	checkName(&v, in.Name.Value)
	in.Routing.Value.Validate("routing", &v)
	if err := cmp.Or(v.Err(), model.CheckPayloadRetention(in.PayloadRetentionSeconds.Pointer())); err != nil {
		return err
	}
	ctx, cancel, err := editCtx(r, func() (model.Account, error) { return h.reader.Account(id) })
	if err != nil {
		return err
	}
	defer cancel()
	a, err := h.writer.UpdateAccount(ctx, r.caller.actor, id, model.AccountPatch{Name: in.Name, Disabled: in.Disabled, PayloadRetention: in.PayloadRetentionSeconds, Routing: in.Routing})
	if err != nil {
		return err
	}
	if given(in.Routing) {
		h.warnings.review(r, model.EntityAccount, "", id)
	}
	return r.json(http.StatusOK, accountWire(a))
}

func (h *accountHandler) deleteAccount(r *request) error {
	id := r.caller.account
	ctx, cancel, err := editCtx(r, func() (model.Account, error) { return h.reader.Account(id) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := h.writer.DeleteAccount(ctx, r.caller.actor, id); err != nil {
		return err
	}
	return r.empty()
}
