package access

import (
	"cmp"
	"context"
	"fmt"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func userScreens() []web.Screen {
	const manage = model.ScopeAccountsManage
	return []web.Screen{
		{Path: "/users", File: "users.html", Title: "Users", Scope: manage, Get: listUsers},
		{Path: "/new-user", File: "user_form.html", Title: "New user", Scope: manage, Get: newUser, Post: createUser},
		{Path: "/users/{user}", File: "user.html", Title: "User", Scope: manage, Get: showUser},
		{Path: "/users/{user}/edit", File: "user_form.html", Title: "Edit user", Scope: manage, Get: editUser, Post: updateUser},
		{Path: "/users/{user}/password", File: "user_password.html", Title: "Change password", Scope: manage, Get: editPassword, Post: updatePassword},
		{Path: "/users/{user}/delete", File: "confirm.html", Title: "Delete user", Scope: manage, Get: askDeleteUser, Post: deleteUser},
	}
}

type usersView struct {
	owned
	Users []client.User
	Pager web.Pager
}

func listUsers(v *web.Visit) (*web.Answer, error) {
	o := ownedBy(v)
	p, err := v.API.Users(v.Ctx(), o.Account, v.SortedPage())
	if err != nil {
		return nil, err
	}
	return o.above(v.Show(usersView{o, p.Results, web.PagerOf(p)}), "", ""), nil
}

// userForm is the form that edits the user Name, or creates one if Name is empty.
type userForm struct {
	owned
	Form     *web.Form
	Name     string
	Scopes   []web.Option
	Stronger bool
	Current  bool // the caller is signed in as this user
	// Person is the display name of a user of the identity provider, who has no password and gets their scopes from rules.
	Person string
}

// Cancel returns the URL that the Cancel button leads to.
func (u userForm) Cancel() string {
	if u.Name == "" {
		return u.At("/users")
	}
	return u.At("/users/{}", u.Name)
}

var userFields = []string{"username", "password", "scopes", "disabled"}

func newUser(v *web.Visit) (*web.Answer, error) {
	o := ownedBy(v)
	return o.above(v.Show(userForm{owned: o, Form: web.NewForm(), Scopes: grantable(v)}), "Users", "/users"), nil
}

func createUser(v *web.Visit) (*web.Answer, error) {
	o, f := ownedBy(v), v.Form()
	in := client.NewUser{Username: f.Text("username"), Password: f.Value("password"), Scopes: scopesOf(f)}
	f.Forget("password")
	u, err := v.API.CreateUser(v.Ctx(), o.Account, in)
	if err != nil {
		return v.Invalid(userForm{owned: o, Form: f, Scopes: grantable(v)}, f, err, userFields...)
	}
	return v.Done(o.At("/users/{}", u.Username), "The user %s was created.", u.Username), nil
}

type userView struct {
	owned
	client.User
	Current, Stronger bool
	// Keys are the API keys that the user has created. Only the user's own page has them.
	Keys []web.Link
}

// Title is the name that people know the user by.
func (u userView) Title() string { return cmp.Or(u.DisplayName, u.Username) }

// readUser returns the user in the URL path.
func readUser(v *web.Visit) (userView, error) { return userAt(v.Ctx(), v) }

func userAt(ctx context.Context, v *web.Visit) (userView, error) {
	o := ownedBy(v)
	u, err := v.API.User(ctx, o.Account, v.Param("user"), client.Read{})
	return userView{owned: o, User: u, Current: u.Username == v.Caller.Username, Stronger: stronger(v, u.Scopes)}, err
}

func (u userView) form(v *web.Visit, f *web.Form) userForm {
	return userForm{owned: u.owned, Form: f, Name: u.Username, Scopes: grantable(v), Stronger: u.Stronger, Current: u.Current, Person: u.DisplayName}
}

// under adds the breadcrumbs of a page below the user's page.
func (u userView) under(a *web.Answer) *web.Answer {
	return u.above(a, "Users", "/users").Under(u.Title(), u.At("/users/{}", u.Username))
}

func showUser(v *web.Visit) (*web.Answer, error) {
	u, err := readUser(v)
	if err != nil {
		return nil, err
	}
	if u.Keys, err = keysOf(v, u); err != nil {
		return nil, err
	}
	return u.above(v.Show(u).Titled("%s", u.Title()), "Users", "/users"), nil
}

func fillUser(f *web.Form, u client.User) {
	setScopes(f, u.Scopes)
	f.Set("disabled", fmt.Sprint(u.Disabled))
}

func editUser(v *web.Visit) (*web.Answer, error) {
	f, tag := web.NewForm(), ""
	u, err := userAt(client.KeepETag(v.Ctx(), &tag), v)
	if err != nil {
		return nil, err
	}
	fillUser(f, u.User)
	f.Set(web.FieldVersion, tag)
	return u.under(v.Show(u.form(v, f)).Titled("Edit")), nil
}

func updateUser(v *web.Visit) (*web.Answer, error) {
	u, err := readUser(v)
	if err != nil {
		return nil, err
	}
	f := v.Form()
	change := web.Edited(f, client.UserUpdate{}, func(f *web.Form) { fillUser(f, u.User) }, func(f *web.Form) client.UserUpdate {
		change := client.UserUpdate{Disabled: model.Some(f.Has("disabled", "true"))}
		if !u.Stronger && u.Issuer == "" {
			change.Scopes = model.Some(scopesOf(f))
		}
		return change
	})
	err = v.Save(f, func(ctx context.Context) error {
		_, err := v.API.UpdateUser(ctx, u.Account, u.Username, change)
		return err
	}, func(ctx context.Context, now *web.Form) error {
		u, err := userAt(ctx, v)
		fillUser(now, u.User)
		return err
	})
	if err != nil {
		return v.Invalid(u.form(v, f), f, err, userFields...)
	}
	return v.Done(u.At("/users/{}", u.Username), "The user %s was saved.", u.Title()), nil
}

func editPassword(v *web.Visit) (*web.Answer, error) {
	u, err := readUser(v)
	if err != nil {
		return nil, err
	}
	return u.under(v.Show(u.form(v, web.NewForm()))), nil
}

func updatePassword(v *web.Visit) (*web.Answer, error) {
	u, err := readUser(v)
	if err != nil {
		return nil, err
	}
	f := v.Form()
	password, again := f.Value("password"), f.Value("again")
	f.Forget("password", "again")
	view := u.form(v, f)
	if password != again {
		err := &model.Error{Code: model.CodeInvalid, Field: "again", Message: "does not match the new password"}
		return v.Invalid(view, f, err, "again")
	}
	if _, err := v.API.UpdateUser(v.Ctx(), u.Account, u.Username, client.UserUpdate{Password: model.Some(password)}); err != nil {
		return v.Invalid(view, f, err, "password")
	}
	return v.Done(u.At("/users/{}", u.Username), "The password of %s was changed.", u.Username), nil
}

func userRemoval(v *web.Visit) (web.Confirmation, userView, error) {
	u, err := readUser(v)
	if err != nil {
		return web.Confirmation{}, u, err
	}
	k := web.Confirmation{
		Question: "Delete user " + u.Title() + "?", Name: u.Title(), Verb: "Delete user", Cancel: u.At("/users/{}", u.Username),
		Effects: []string{"The user is signed out everywhere and cannot sign in again.", "Objects the user created and audit log entries are kept."},
	}
	if u.Issuer != "" {
		k.Effects[0] = "The user is signed out everywhere, but can sign in again for as long as the identity provider and a rule admit them. To keep them out, disable the user instead."
	}
	if u.Current {
		k.Effects = append(k.Effects, "You are signed in as this user and will be signed out.")
	}
	if k.Remain, err = keysOf(v, u); len(k.Remain) > 0 {
		k.Effects = append(k.Effects, "The user created these API keys, which are not affected. Delete those that are not needed:")
	}
	return k, u, err
}

func askDeleteUser(v *web.Visit) (*web.Answer, error) {
	k, u, err := userRemoval(v)
	if err != nil {
		return nil, err
	}
	return u.under(v.Confirm(k)), nil
}

func deleteUser(v *web.Visit) (*web.Answer, error) {
	k, u, err := userRemoval(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.Confirmed(k); !yes {
		return again, nil
	}
	if err := v.API.DeleteUser(v.Ctx(), u.Account, u.Username); err != nil {
		return v.Refused(k, err)
	}
	return v.Done(v.KeepQuery(web.At("/users")), "The user %s was deleted.", u.Title()), nil
}
