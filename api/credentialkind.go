package api

import (
	"context"
	"net/http"
	"net/url"

	"example.com/belfry/fsm/model"
)

// credentialKind is what API keys and users have in common: credentials of type T
// that belong to an account, at /accounts/1/accounts/{accountId}/{path}.
type credentialKind[T versioned, Out any] struct {
	path, param string // "keys", "keyId"
	missing     string // answer for one that does not exist or belongs to another account
	lists       *lister
	account     func(T) string
	read        func(id string) (T, error)
	page        func(account string, page, size int) (model.Page[T], error)
	older       func(o OlderLists, account string, before uint64, size int) (model.Part[T], error)
	sorted      func(lists SortedLists, account string, o model.Order) (model.Page[T], error)
	remove      func(ctx context.Context, by model.Actor, account, id string) error
	wire        func(T) Out
}

// routes need the caller's present rights to create or change credentials, so
// updating is a read too.
func (k credentialKind[T, Out]) routes(create, update func(*request) error) []route {
	const manage = model.ScopeAccountsManage
	all := accountPath + "/" + k.path
	one := all + "/{" + k.param + "}"
	return []route{
		{method: http.MethodGet, path: all, scope: manage, read: true, handle: k.list},
		{method: http.MethodPost, path: all, scope: manage, handle: create},
		{method: http.MethodGet, path: one, scope: manage, read: true, handle: k.get},
		{method: http.MethodPut, path: one, scope: manage, read: true, handle: update},
		{method: http.MethodDelete, path: one, scope: manage, handle: k.delete},
	}
}

func (k credentialKind[T, Out]) errMissing() error {
	return model.Errorf(model.CodeNotFound, "%s", k.missing)
}

// find returns the credentials of the path if they belong to the account of the path.
func (k credentialKind[T, Out]) find(r *request) (T, error) {
	var none T
	found, err := k.read(r.param(k.param))
	if model.CodeOf(err) == model.CodeNotFound || err == nil && k.account(found) != r.caller.account {
		return none, k.errMissing()
	}
	return found, err
}

func (k credentialKind[T, Out]) list(r *request) error {
	account := r.caller.account
	l, err := k.lists.listing(r)
	if err != nil {
		return err
	}
	if r.sorts() {
		return answerSorted(r, l, k.wire, func(lists SortedLists, o model.Order) (model.Page[T], error) {
			return k.sorted(lists, account, o)
		})
	}
	return answerList(r, l, k.wire, func(page, size int) (model.Page[T], error) { return k.page(account, page, size) },
		func(o OlderLists, before uint64, size int) (model.Part[T], error) {
			return k.older(o, account, before, size)
		})
}

func (k credentialKind[T, Out]) get(r *request) error {
	found, err := k.find(r)
	if err != nil {
		return err
	}
	return r.object(found, k.wire(found))
}

func (k credentialKind[T, Out]) delete(r *request) error {
	ctx, cancel, err := editCtx(r, func() (T, error) { return k.find(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := k.remove(ctx, r.caller.actor, r.caller.account, r.param(k.param)); err != nil {
		return notFoundAs(err, k.errMissing())
	}
	return r.empty()
}

// created answers with out and the address of the new credentials.
func (k credentialKind[T, Out]) created(r *request, account, id string, out any) error {
	r.header().Set("Location", accountsPath+"/"+url.PathEscape(account)+"/"+k.path+"/"+url.PathEscape(id))
	return r.json(http.StatusCreated, out)
}

// decodeCredentials reads the body, then what the caller may give away.
func decodeCredentials(r *request, config ConfigReader, in any) (by model.Reach, err error) {
	if err := r.decode(in); err != nil {
		return model.Reach{}, err
	}
	return reachOf(&r.caller, config)
}

// grantChange is grant for an update: scopes that are absent stay as they are.
func grantChange(c *caller, in model.Opt[[]string], after *model.Reach, v *model.Violations) (model.Opt[[]model.Scope], error) {
	if !in.Set {
		return model.Opt[[]model.Scope]{}, nil
	}
	scopes, err := grant(c, in.Value, v)
	if err != nil {
		return model.Opt[[]model.Scope]{}, err
	}
	after.Scopes = scopes
	return model.Some(scopes), nil
}

// mayChange reports what is wrong with an update, and refuses one of credentials
// with scopes that the caller lacks, unless it only disables them.
func mayChange(c *caller, v *model.Violations, held []model.Scope, onlyDisables bool) error {
	if err := v.Err(); err != nil || onlyDisables {
		return err
	}
	return holds(c, held)
}
