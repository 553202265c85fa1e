package console

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func accountScreens() []screen {
	const admin = model.ScopeAdminAccounts
	return []screen{
		{
			path: "/accounts", file: "accounts.html", title: "Accounts", scope: admin, get: listAccounts,
			nav: &navItem{group: navAccess, label: "Accounts", icon: "account", order: 1},
		},
		{path: "/new-account", file: "account_form.html", title: "New account", scope: admin, get: newAccount, post: createAccount},
		{path: "/accounts/{account}", file: "account.html", title: "Account", get: showAccount},
		{path: "/accounts/{account}/edit", file: "account_form.html", title: "Edit account", scope: admin, get: editAccount, post: updateAccount},
		{path: "/accounts/{account}/delete", file: "confirm.html", title: "Delete account", scope: admin, get: askDeleteAccount, post: deleteAccount},
	}
}

// owned is the account whose keys, users or audit log a page is about: the
// caller's own, or another one that the address names.
type owned struct {
	Account string
	Foreign bool
}

func (v *visit) owned() owned {
	return owned{Account: v.caller.AccountID, Foreign: v.viewing()}
}

// At is at for a page about the same account.
func (o owned) At(pattern string, values ...string) string {
	q := url.Values{}
	if o.Foreign {
		q.Set("account", o.Account)
	}
	return address(at(pattern, values...), q)
}

// above puts a page below its list, and that below the account if it is
// another one than the caller's.
func (o owned) above(a *answer, label, list string) *answer {
	if o.Foreign {
		a = a.under("Accounts", at("/accounts")).under(o.Account, at("/accounts/{}", o.Account))
	}
	if label == "" {
		return a
	}
	return a.under(label, o.At(list))
}

type accountsView struct {
	Accounts []client.Account
	Pager    pager
}

func listAccounts(v *visit) (*answer, error) {
	p, err := v.api.Accounts(v.ctx(), v.sorted())
	if err != nil {
		return nil, err
	}
	return v.show(accountsView{p.Results, pagerOf(p)}), nil
}

type accountView struct {
	client.Account
	Quotas []quotaRow
	// Keys and Users count what belongs to it.
	Keys, Users int
	Own         bool
	Signing     signingCard
}

// readAccount gives an account with what is counted of it.
func readAccount(v *visit) (a accountView, err error) {
	id := v.param("account")
	if a.Account, err = v.api.Account(v.ctx(), id, client.Read{}); err != nil {
		return a, err
	}
	a.Own = id == v.ownAccount()
	qs, err := v.api.Quotas(v.ctx(), id, client.Read{})
	a.Quotas, a.Keys, a.Users = quotaRows(model.AccountQuotas(), qs), qs[model.QuotaKeys].Used, qs[model.QuotaUsers].Used
	return a, err
}

// At leads to the lists of the account.
func (a accountView) At(pattern string) string {
	return inAccount(a.AccountID, at(pattern))
}

func showAccount(v *visit) (*answer, error) {
	a, err := readAccount(v)
	if err != nil {
		return nil, err
	}
	a.Signing = v.signingCard(at("/accounts/{}", a.AccountID), model.ScopeAccountsManage)
	page := v.show(a).titled("%s", a.AccountID)
	if v.can(model.ScopeAdminAccounts) {
		page = page.under("Accounts", at("/accounts"))
	}
	return page, nil
}

// accountForm is the form of a new account, or of the one with ID.
type accountForm struct {
	routingField
	Form *form
	ID   string
	Own  bool
}

// routingField is the choice of a routing, for an account and for the platform's default.
type routingField struct{}

func (routingField) Routings() []option {
	return []option{{"", "All matches"}, {string(model.RoutingBest), "Best match only"}}
}

func fillRouting(f *form, r model.Routing) {
	if r == model.RoutingBest {
		f.set("routing", string(r))
	}
}

func (a accountForm) Cancel() string {
	if a.ID == "" {
		return at("/accounts")
	}
	return at("/accounts/{}", a.ID)
}

func (v *visit) accountForm(f *form) accountForm {
	id := v.param("account")
	return accountForm{Form: f, ID: id, Own: id == v.ownAccount()}
}

func newAccount(v *visit) (*answer, error) {
	return v.show(v.accountForm(v.blank())).under("Accounts", at("/accounts")), nil
}

func createAccount(v *visit) (*answer, error) {
	f := v.form()
	v.proposeAccount(f)
	a, err := v.api.CreateAccount(v.ctx(), f.Text("accountId"), f.Text("name"))
	if err != nil {
		return v.invalid(v.accountForm(f), f, err, "accountId", "name")
	}
	return v.done(at("/accounts/{}", a.AccountID), "The account %s was created. Add an API key or a user to start using it.", a.AccountID), nil
}

func fillAccount(f *form, a client.Account) {
	f.set("name", a.Name)
	fillRouting(f, a.Routing)
	f.set("disabled", fmt.Sprint(a.Disabled))
	if a.PayloadRetentionSeconds != nil {
		f.set(retentionField, fmt.Sprint(*a.PayloadRetentionSeconds))
	}
}

func editAccount(v *visit) (*answer, error) {
	f, tag := v.blank(), ""
	a, err := v.api.Account(client.KeepETag(v.ctx(), &tag), v.param("account"), client.Read{})
	if err != nil {
		return nil, err
	}
	fillAccount(f, a)
	f.set(fieldVersion, tag)
	return v.show(v.accountForm(f)).titled("Edit").under("Accounts", at("/accounts")).under(a.AccountID, at("/accounts/{}", a.AccountID)), nil
}

func updateAccount(v *visit) (*answer, error) {
	f, id := v.form(), v.param("account")
	a, err := v.api.Account(v.ctx(), id, client.Read{})
	if err != nil {
		return v.invalid(v.accountForm(f), f, err)
	}
	u := edited(f, client.AccountUpdate{}, func(f *form) { fillAccount(f, a) }, func(f *form) client.AccountUpdate {
		return client.AccountUpdate{
			Name: optional(f.Text("name")), Disabled: model.Some(f.Has("disabled", "true")), PayloadRetentionSeconds: retentionOf(f),
			Routing: model.Some(cmp.Or(model.Routing(f.Text("routing")), model.RoutingAll)),
		}
	})
	err = v.save(f, func(ctx context.Context) error {
		_, err := v.api.UpdateAccount(ctx, id, u)
		return err
	}, func(ctx context.Context, now *form) error {
		a, err := v.api.Account(ctx, id, client.Read{})
		fillAccount(now, a)
		return err
	})
	if err != nil {
		return v.invalid(v.accountForm(f), f, err, "name", "disabled", retentionField, "routing")
	}
	return v.done(at("/accounts/{}", id), "The account %s was saved.", id), nil
}

// optional clears a member that is empty.
func optional(s string) model.Opt[string] {
	if s == "" {
		return model.Null[string]()
	}
	return model.Some(s)
}

func accountRemoval(v *visit) (confirmation, error) {
	a, err := readAccount(v)
	if err != nil {
		return confirmation{}, err
	}
	k := confirmation{
		Question: "Delete account " + a.AccountID + "?", Name: a.AccountID, Verb: "Delete account", Cancel: at("/accounts/{}", a.AccountID),
		Effects: []string{
			fmt.Sprintf("%s and %s will also be deleted, and their sessions will end.", plural(a.Keys, "key", "keys"), plural(a.Users, "user", "users")),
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

func askDeleteAccount(v *visit) (*answer, error) {
	k, err := accountRemoval(v)
	if err != nil {
		return nil, err
	}
	return v.confirm(k).under("Accounts", at("/accounts")).under(k.Name, k.Cancel), nil
}

func deleteAccount(v *visit) (*answer, error) {
	k, err := accountRemoval(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.confirmed(k); !yes {
		return again, nil
	}
	if err := v.api.DeleteAccount(v.ctx(), k.Name); err != nil {
		return v.refused(k, err)
	}
	to := at("/accounts")
	if k.Name == v.caller.AccountID { // it cannot be viewed any longer
		to = inAccount(v.ownAccount(), to)
	}
	return v.done(to, "The account %s was deleted.", k.Name), nil
}
