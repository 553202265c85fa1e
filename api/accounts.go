package api

import (
	"errors"
	"net/http"
	"net/url"

	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
)

const (
	accountsPath = "/accounts/1/accounts"
	accountPath  = accountsPath + "/{accountId}"
)

func (s *Server) accountRoutes() []route {
	const admin = model.ScopeAdminAccounts
	return []route{
		{method: http.MethodGet, path: accountsPath, scope: admin, read: true, handle: s.listAccounts},
		{method: http.MethodPost, path: accountsPath, scope: admin, handle: s.createAccount},
		{method: http.MethodGet, path: accountPath, scope: scopeCaller, read: true, handle: s.getAccount},
		{method: http.MethodPut, path: accountPath, scope: admin, handle: s.updateAccount},
		{method: http.MethodDelete, path: accountPath, scope: admin, handle: s.deleteAccount},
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

func (s *Server) listAccounts(r *request) error {
	l, err := r.listing()
	if err != nil {
		return err
	}
	if r.sorts() {
		return answerSorted(r, l, accountWire, SortedLists.SortedAccounts)
	}
	return answerList(r, l, accountWire, s.o.Reader.ListAccounts, OlderLists.AccountsBefore)
}

func (s *Server) createAccount(r *request) error {
	var in accountIn
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	if msg := model.CheckID(in.AccountID); msg != "" {
		v.Add("accountId", "%s", msg)
	}
	checkName(&v, in.Name)
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	a, err := s.o.Writer.CreateAccount(ctx, r.caller.actor, model.Account{ID: in.AccountID, Name: in.Name, Disabled: in.Disabled})
	if err != nil {
		return named(err, "accountId")
	}
	r.header().Set("Location", accountsPath+"/"+url.PathEscape(a.ID))
	return r.json(http.StatusCreated, accountWire(a))
}

func (s *Server) getAccount(r *request) error {
	id := r.caller.account
	a, err := s.o.Reader.Account(id)
	if err != nil {
		return err
	}
	return r.object(a, accountWire(a))
}

func (s *Server) updateAccount(r *request) error {
	id := r.caller.account
	var in wire.AccountUpdate
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	checkName(&v, in.Name.Value)
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel, err := editCtx(r, func() (model.Account, error) { return s.o.Reader.Account(id) })
	if err != nil {
		return err
	}
	defer cancel()
	a, err := s.o.Writer.UpdateAccount(ctx, r.caller.actor, id, model.AccountPatch{Name: in.Name, Disabled: in.Disabled})
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, accountWire(a))
}

func (s *Server) deleteAccount(r *request) error {
	id := r.caller.account
	ctx, cancel, err := editCtx(r, func() (model.Account, error) { return s.o.Reader.Account(id) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := s.o.Writer.DeleteAccount(ctx, r.caller.actor, id); err != nil {
		return err
	}
	return r.empty()
}
