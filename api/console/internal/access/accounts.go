package access

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func accountScreens() []web.Screen {
	const admin = model.ScopeAdminAccounts
	return []web.Screen{
		{Path: "/accounts", File: "accounts.html", Title: "Accounts", Scope: admin, Get: listAccounts},
		{Path: "/new-account", File: "account_form.html", Title: "New account", Scope: admin, Get: newAccount, Post: createAccount},
		web.ProposalScreen("/new-account", model.ScopeAdminAccounts, proposeAccount),
		{Path: "/accounts/{account}", File: "account.html", Title: "Account", Get: showAccount},
		{Path: "/accounts/{account}/edit", File: "account_form.html", Title: "Edit account", Scope: admin, Get: editAccount, Post: updateAccount},
		{Path: "/accounts/{account}/delete", File: "confirm.html", Title: "Delete account", Scope: admin, Get: askDeleteAccount, Post: deleteAccount},
	}
}

// owned identifies the account whose keys, users or audit log a page shows. Foreign reports whether
// the URL names an account other than the caller's own.
type owned struct {
	Account string
	Foreign bool
}

func ownedBy(v *web.Visit) owned {
	return owned{Account: v.Caller.AccountID, Foreign: v.Viewing()}
}

// At is like [web.At], but the URL stays in the same account.
func (o owned) At(pattern string, values ...string) string {
	q := url.Values{}
	if o.Foreign {
		q.Set("account", o.Account)
	}
	return web.Address(web.At(pattern, values...), q)
}

// above adds a page's breadcrumbs: the account if it is not the caller's own, then the list unless
// label is empty.
func (o owned) above(a *web.Answer, label, list string) *web.Answer {
	if o.Foreign {
		a = a.Under("Accounts", web.At("/accounts")).Under(o.Account, web.At("/accounts/{}", o.Account))
	}
	if label == "" {
		return a
	}
	return a.Under(label, o.At(list))
}

type accountsView struct {
	Accounts []client.Account
	Pager    web.Pager
}

func listAccounts(v *web.Visit) (*web.Answer, error) {
	p, err := v.API.Accounts(v.Ctx(), v.SortedPage())
	if err != nil {
		return nil, err
	}
	return v.Show(accountsView{p.Results, web.PagerOf(p)}), nil
}

type accountView struct {
	client.Account
	Quotas []quotaRow
	// Keys and Users are the numbers of the account's API keys and users.
	Keys, Users int
	Own         bool
	Signing     SigningCard
}

// readAccount returns the account in the URL path with its quotas and their usage.
func readAccount(v *web.Visit) (a accountView, err error) {
	id := v.Param("account")
	if a.Account, err = v.API.Account(v.Ctx(), id, client.Read{}); err != nil {
		return a, err
	}
	a.Own = id == v.OwnAccount()
	qs, err := v.API.Quotas(v.Ctx(), id, client.Read{})
	a.Quotas, a.Keys, a.Users = quotaRows(model.AccountQuotas(), qs), qs[model.QuotaKeys].Used, qs[model.QuotaUsers].Used
	return a, err
}

// At returns the URL of a page in this account.
func (a accountView) At(pattern string) string {
	return web.InAccount(a.AccountID, web.At(pattern))
}

func showAccount(v *web.Visit) (*web.Answer, error) {
	a, err := readAccount(v)
	if err != nil {
		return nil, err
	}
	a.Signing = accountSigningCard(v, a.AccountID)
	page := v.Show(a).Titled("%s", a.AccountID)
	if v.Can(model.ScopeAdminAccounts) {
		page = page.Under("Accounts", web.At("/accounts"))
	}
	return page, nil
}

// accountForm is the form that edits the account ID, or creates one if ID is empty.
type accountForm struct {
	RoutingField
	Form *web.Form
	ID   string
	Own  bool
}

// RoutingField provides the options of the "routing" field. The forms for an account and for the
// platform's defaults embed it.
type RoutingField struct{}

// Routings returns the options of the field. The empty value stands for routing to all matches.
func (RoutingField) Routings() []web.Option {
	return []web.Option{{Value: "", Label: "All matches"}, {Value: string(model.RoutingBest), Label: "Best match only"}}
}

// FillRouting sets the "routing" field of f to the option for r.
func FillRouting(f *web.Form, r model.Routing) {
	if r == model.RoutingBest {
		f.Set("routing", string(r))
	}
}

// Cancel returns the URL that the Cancel button leads to.
func (a accountForm) Cancel() string {
	if a.ID == "" {
		return web.At("/accounts")
	}
	return web.At("/accounts/{}", a.ID)
}

func newAccountForm(v *web.Visit, f *web.Form) accountForm {
	id := v.Param("account")
	return accountForm{Form: f, ID: id, Own: id == v.OwnAccount()}
}

func newAccount(v *web.Visit) (*web.Answer, error) {
	return v.Show(newAccountForm(v, web.NewForm())).Under("Accounts", web.At("/accounts")), nil
}

func createAccount(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	proposeAccount(v, f)
	a, err := v.API.CreateAccount(v.Ctx(), f.Text("accountId"), f.Text("name"))
	if err != nil {
		return v.Invalid(newAccountForm(v, f), f, err, "accountId", "name")
	}
	return v.Done(web.At("/accounts/{}", a.AccountID), "The account %s was created. Add an API key or a user to start using it.", a.AccountID), nil
}

func fillAccount(f *web.Form, a client.Account) {
	f.Set("name", a.Name)
	FillRouting(f, a.Routing)
	f.Set("disabled", fmt.Sprint(a.Disabled))
	if a.PayloadRetentionSeconds != nil {
		f.Set(retentionField, fmt.Sprint(*a.PayloadRetentionSeconds))
	}
}

func editAccount(v *web.Visit) (*web.Answer, error) {
	f, tag := web.NewForm(), ""
	a, err := v.API.Account(client.KeepETag(v.Ctx(), &tag), v.Param("account"), client.Read{})
	if err != nil {
		return nil, err
	}
	fillAccount(f, a)
	f.Set(web.FieldVersion, tag)
	return v.Show(newAccountForm(v, f)).Titled("Edit").Under("Accounts", web.At("/accounts")).Under(a.AccountID, web.At("/accounts/{}", a.AccountID)), nil
}

func updateAccount(v *web.Visit) (*web.Answer, error) {
	f, id := v.Form(), v.Param("account")
	a, err := v.API.Account(v.Ctx(), id, client.Read{})
	if err != nil {
		return v.Invalid(newAccountForm(v, f), f, err)
	}
	u := web.Edited(f, client.AccountUpdate{}, func(f *web.Form) { fillAccount(f, a) }, func(f *web.Form) client.AccountUpdate {
		return client.AccountUpdate{
			Name: web.OrNull(f.Text("name")), Disabled: model.Some(f.Has("disabled", "true")), PayloadRetentionSeconds: retentionOf(f),
			Routing: model.Some(cmp.Or(model.Routing(f.Text("routing")), model.RoutingAll)),
		}
	})
	err = v.Save(f, func(ctx context.Context) error {
		_, err := v.API.UpdateAccount(ctx, id, u)
		return err
	}, func(ctx context.Context, now *web.Form) error {
		a, err := v.API.Account(ctx, id, client.Read{})
		fillAccount(now, a)
		return err
	})
	if err != nil {
		return v.Invalid(newAccountForm(v, f), f, err, "name", "disabled", retentionField, "routing")
	}
	return v.Done(web.At("/accounts/{}", id), "The account %s was saved.", id), nil
}

func accountRemoval(v *web.Visit) (web.Confirmation, error) {
	a, err := readAccount(v)
	if err != nil {
		return web.Confirmation{}, err
	}
	k := web.Confirmation{
		Question: "Delete account " + a.AccountID + "?", Name: a.AccountID, Verb: "Delete account", Cancel: web.At("/accounts/{}", a.AccountID),
		Effects: []string{
			fmt.Sprintf("%s and %s will also be deleted, and their sessions will end.", format.Plural(a.Keys, "key", "keys"), format.Plural(a.Users, "user", "users")),
			"The payloads of its events will be erased permanently. The operator account lists this under Erasures.",
			"Administrators can read its audit log under Deleted accounts for a limited time.",
			"An account that still has subscriptions, profiles, authentication settings or certificates cannot be deleted.",
		},
	}
	if a.Own {
		k.Refused = "You are signed in with this account."
	}
	return k, nil
}

func askDeleteAccount(v *web.Visit) (*web.Answer, error) {
	k, err := accountRemoval(v)
	if err != nil {
		return nil, err
	}
	return v.Confirm(k).Under("Accounts", web.At("/accounts")).Under(k.Name, k.Cancel), nil
}

func deleteAccount(v *web.Visit) (*web.Answer, error) {
	k, err := accountRemoval(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.Confirmed(k); !yes {
		return again, nil
	}
	if err := v.API.DeleteAccount(v.Ctx(), k.Name); err != nil {
		return v.Refused(k, err)
	}
	to := web.At("/accounts")
	if k.Name == v.Caller.AccountID { // it cannot be viewed any longer
		to = web.InAccount(v.OwnAccount(), to)
	}
	return v.Done(to, "The account %s was deleted.", k.Name), nil
}

func proposeAccount(v *web.Visit, f *web.Form) {
	if name := f.Text("name"); name != "" {
		web.Propose(f, "accountId", cmp.Or(web.Slug(name), "account"), func(id string, r client.Read) (any, error) { return v.API.Account(v.Ctx(), id, r) })
	}
}
