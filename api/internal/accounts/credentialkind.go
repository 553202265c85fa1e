package accounts

import (
	"context"
	"net/http"
	"net/url"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// credentialKind is what API keys and users have in common: credentials of type T
// that belong to an account, at /accounts/1/accounts/{accountId}/{path}.
type credentialKind[T rest.Versioned, Out any] struct {
	path, param string // "keys", "keyId"
	missing     string // answer for one that does not exist or belongs to another account
	lists       *rest.Lister
	account     func(T) string
	read        func(id string) (T, error)
	page        func(account string, page, size int) (model.Page[T], error)
	older       func(account string, before uint64, size int) (model.Part[T], error)
	sorted      func(account string, o model.Order) (model.Page[T], error)
	remove      func(ctx context.Context, by model.Actor, account, id string) error
	removed     func(*rest.Request) // adds warnings; may be nil
	wire        func(T) Out
}

// routes need the caller's present rights to create or change credentials, so
// updating is a read too.
func (k credentialKind[T, Out]) routes(create, update func(*rest.Request) error) []rest.Route {
	const manage = model.ScopeAccountsManage
	all := accountPath + "/" + k.path
	one := all + "/{" + k.param + "}"
	return []rest.Route{
		{Method: http.MethodGet, Path: all, Scope: manage, Linearize: true, Handle: k.list},
		{Method: http.MethodPost, Path: all, Scope: manage, Handle: create},
		{Method: http.MethodGet, Path: one, Scope: manage, Linearize: true, Handle: k.get},
		{Method: http.MethodPut, Path: one, Scope: manage, Linearize: true, Handle: update},
		{Method: http.MethodDelete, Path: one, Scope: manage, Handle: k.delete},
	}
}

func (k credentialKind[T, Out]) errMissing() error {
	return model.Errorf(model.CodeNotFound, "%s", k.missing)
}

// find returns the credentials of the path if they belong to the account of the path.
func (k credentialKind[T, Out]) find(r *rest.Request) (T, error) {
	var none T
	found, err := k.read(r.Param(k.param))
	if model.CodeOf(err) == model.CodeNotFound || err == nil && k.account(found) != r.Caller.Account {
		return none, k.errMissing()
	}
	return found, err
}

func (k credentialKind[T, Out]) list(r *rest.Request) error {
	account := r.Caller.Account
	l, err := k.lists.Listing(r)
	if err != nil {
		return err
	}
	if r.Sorts() {
		return rest.RespondSorted(r, l, k.wire, func(o model.Order) (model.Page[T], error) {
			return k.sorted(account, o)
		})
	}
	return rest.RespondList(r, l, k.wire, func(page, size int) (model.Page[T], error) { return k.page(account, page, size) },
		func(before uint64, size int) (model.Part[T], error) {
			return k.older(account, before, size)
		})
}

func (k credentialKind[T, Out]) get(r *rest.Request) error {
	found, err := k.find(r)
	if err != nil {
		return err
	}
	return r.Object(found, k.wire(found))
}

func (k credentialKind[T, Out]) delete(r *rest.Request) error {
	ctx, cancel, err := rest.EditContext(r, func() (T, error) { return k.find(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := k.remove(ctx, r.Caller.Actor, r.Caller.Account, r.Param(k.param)); err != nil {
		return rest.NotFoundAs(err, k.errMissing())
	}
	if k.removed != nil {
		k.removed(r)
	}
	return r.NoContent()
}

// created answers with out and the address of the new credentials.
func (k credentialKind[T, Out]) created(r *rest.Request, account, id string, out any) error {
	r.Header().Set("Location", accountsPath+"/"+url.PathEscape(account)+"/"+k.path+"/"+url.PathEscape(id))
	return r.JSON(http.StatusCreated, out)
}

// decodeCredentials reads the body, then what the caller may give away.
func decodeCredentials(r *rest.Request, config rest.ConfigReader, in any) (by model.Reach, err error) {
	if err := r.Decode(in); err != nil {
		return model.Reach{}, err
	}
	return reachOf(&r.Caller, config)
}

// grantChange is grant for an update: scopes that are absent stay as they are.
func grantChange(c *rest.Caller, in model.Opt[[]string], after *model.Reach, v *model.Violations) (model.Opt[[]model.Scope], error) {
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
func mayChange(c *rest.Caller, v *model.Violations, held []model.Scope, onlyDisables bool) error {
	if err := v.Err(); err != nil || onlyDisables {
		return err
	}
	return holds(c, held)
}
