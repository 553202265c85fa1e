package access

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func keyScreens() []web.Screen {
	const manage = model.ScopeAccountsManage
	return []web.Screen{
		{Path: "/keys", File: "keys.html", Title: "API keys", Scope: manage, Get: listKeys},
		{Path: "/new-key", File: "key_form.html", Title: "New API key", Scope: manage, Get: newKey, Post: createKey},
		{Path: "/keys/{key}", File: "key.html", Title: "API key", Scope: manage, Get: showKey},
		{Path: "/keys/{key}/edit", File: "key_form.html", Title: "Edit API key", Scope: manage, Get: editKey, Post: updateKey},
		{Path: "/keys/{key}/delete", File: "confirm.html", Title: "Delete API key", Scope: manage, Get: askDeleteKey, Post: deleteKey},
	}
}

// grantable returns the scopes that the caller may grant.
func grantable(v *web.Visit) []web.Option { return grantableOf(v, model.AllScopes()) }

func grantableOf(v *web.Visit, scopes []model.Scope) []web.Option {
	var out []web.Option
	for _, s := range scopes {
		if s.MayGrant(v.Caller.Scopes) {
			out = append(out, web.Option{Value: string(s), Label: string(s) + ": " + s.Text()})
		}
	}
	return out
}

// stronger reports whether scopes includes one that the caller may not grant. The caller can only
// disable or delete a key or user with such a scope.
func stronger(v *web.Visit, scopes []model.Scope) bool {
	return slices.ContainsFunc(scopes, func(s model.Scope) bool { return !s.MayGrant(v.Caller.Scopes) })
}

func scopesOf(f *web.Form) []model.Scope {
	out := []model.Scope{}
	for _, s := range f.Values("scopes") {
		out = append(out, model.Scope(s))
	}
	return out
}

func setScopes(f *web.Form, scopes []model.Scope) {
	var names []string
	for _, s := range scopes {
		names = append(names, string(s))
	}
	f.Set("scopes", names...)
}

// keyRow is an API key with its current state.
type keyRow struct {
	client.Key
	State, Tone string
}

// Creator names who created the key, or is empty if that is not known.
func (k keyRow) Creator() string {
	return cmp.Or(k.CreatedByName, strings.TrimPrefix(k.CreatedBy, "user:"))
}

// soon is how long before its expiry a key is shown as about to expire.
const soon = 14 * 24 * time.Hour

func keyRowOf(v *web.Visit, k client.Key) keyRow {
	left := k.ExpiresAt.Sub(v.Now())
	switch {
	case k.Disabled:
		return keyRow{k, "disabled", "warn"}
	case k.ExpiresAt.IsZero():
		return keyRow{k, "active", "ok"}
	case left <= 0:
		return keyRow{k, "expired", "bad"}
	case left < soon:
		return keyRow{k, "expires in " + format.Duration(left), "warn"}
	}
	return keyRow{k, "active", "ok"}
}

type keysView struct {
	owned
	Keys  []keyRow
	Pager web.Pager
}

func listKeys(v *web.Visit) (*web.Answer, error) {
	o := ownedBy(v)
	p, err := v.API.Keys(v.Ctx(), o.Account, v.SortedPage())
	if err != nil {
		return nil, err
	}
	view := keysView{owned: o, Pager: web.PagerOf(p)}
	for _, k := range p.Results {
		view.Keys = append(view.Keys, keyRowOf(v, k))
	}
	return o.above(v.Show(view), "", ""), nil
}

// keyForm is the form that edits the key ID, or creates one if ID is empty.
type keyForm struct {
	owned
	Form   *web.Form
	ID     string
	Scopes []web.Option
	// Stronger reports whether the key has scopes that the caller may not grant.
	Stronger bool
}

// Cancel returns the URL that the Cancel button leads to.
func (k keyForm) Cancel() string {
	if k.ID == "" {
		return k.At("/keys")
	}
	return k.At("/keys/{}", k.ID)
}

var keyFields = []string{"name", "scopes", "expiresAt", "cidrs", "requestRate", "disabled"}

func newKey(v *web.Visit) (*web.Answer, error) {
	o := ownedBy(v)
	return o.above(v.Show(keyForm{owned: o, Form: web.NewForm(), Scopes: grantable(v)}), "API keys", "/keys"), nil
}

// instant reads a datetime-local field as UTC. It returns the zero time if the field is empty or invalid,
// and adds an error to an invalid one.
func instant(f *web.Form, name string) time.Time {
	s := f.Text(name)
	if s == "" {
		return time.Time{}
	}
	for _, layout := range []string{web.TimeLayout, web.TimeLayout + ":05"} {
		if t, err := time.Parse(layout, s); err == nil {
			return t
		}
	}
	f.AddError(name, "Enter a time in UTC, such as 2027-01-31T12:00.")
	return time.Time{}
}

// keyCreated is the only page that shows a key's secret, which is in Clear.
type keyCreated struct {
	client.Key
	owned
	Clear string
}

// createKey shows the secret once, in the response to the POST, so that it is in no URL, cookie or
// other page.
func createKey(v *web.Visit) (*web.Answer, error) {
	o, f := ownedBy(v), v.Form()
	view := keyForm{owned: o, Form: f, Scopes: grantable(v)}
	at := instant(f, "expiresAt")
	rate := f.Number("requestRate")
	if f.Failed() {
		return v.Show(view).With(http.StatusUnprocessableEntity), nil
	}
	k, err := v.API.CreateKey(v.Ctx(), o.Account, client.NewKey{Name: f.Text("name"), Scopes: scopesOf(f), ExpiresAt: at, CIDRs: f.Lines("cidrs"), RequestRate: rate})
	if err != nil {
		return v.Invalid(view, f, err, keyFields...)
	}
	a := v.Show(keyCreated{k, o, k.Secret.Reveal()}).Titled("API key created").With(http.StatusCreated)
	a.File = "key_created.html"
	return o.above(a, "API keys", "/keys"), nil
}

type keyView struct {
	owned
	keyRow
	// Current reports whether the caller is signed in with this key. Stronger is as in keyForm.
	Current, Stronger bool
}

func showKey(v *web.Visit) (*web.Answer, error) {
	o := ownedBy(v)
	k, err := v.API.Key(v.Ctx(), o.Account, v.Param("key"), client.Read{})
	if err != nil {
		return nil, err
	}
	view := keyView{owned: o, keyRow: keyRowOf(v, k), Current: k.KeyID == v.Caller.KeyID, Stronger: stronger(v, k.Scopes)}
	return o.above(v.Show(view).Titled("%s", cmp.Or(k.Name, k.KeyID)), "API keys", "/keys"), nil
}

func editKey(v *web.Visit) (*web.Answer, error) {
	o, f, tag := ownedBy(v), web.NewForm(), ""
	k, err := v.API.Key(client.KeepETag(v.Ctx(), &tag), o.Account, v.Param("key"), client.Read{})
	if err != nil {
		return nil, err
	}
	fillKey(f, k)
	f.Set(web.FieldVersion, tag)
	view := keyForm{owned: o, Form: f, ID: k.KeyID, Scopes: grantable(v), Stronger: stronger(v, k.Scopes)}
	return o.above(v.Show(view).Titled("Edit"), "API keys", "/keys").Under(cmp.Or(k.Name, k.KeyID), o.At("/keys/{}", k.KeyID)), nil
}

func fillKey(f *web.Form, k client.Key) {
	f.Set("name", k.Name)
	setScopes(f, k.Scopes)
	if !k.ExpiresAt.IsZero() {
		f.Set("expiresAt", k.ExpiresAt.UTC().Format(web.TimeLayout))
	}
	f.SetLines("cidrs", k.CIDRs)
	if k.RequestRate > 0 {
		f.Set("requestRate", strconv.Itoa(k.RequestRate))
	}
	f.Set("disabled", fmt.Sprint(k.Disabled))
}

func updateKey(v *web.Visit) (*web.Answer, error) {
	o, f := ownedBy(v), v.Form()
	k, err := v.API.Key(v.Ctx(), o.Account, v.Param("key"), client.Read{})
	if err != nil {
		return nil, err
	}
	view := keyForm{owned: o, Form: f, ID: k.KeyID, Scopes: grantable(v), Stronger: stronger(v, k.Scopes)}
	u := web.Edited(f, client.KeyUpdate{}, func(f *web.Form) { fillKey(f, k) }, view.change)
	if f.Failed() {
		return v.Show(view).With(http.StatusUnprocessableEntity), nil
	}
	err = v.Save(f, func(ctx context.Context) error {
		_, err := v.API.UpdateKey(ctx, o.Account, k.KeyID, u)
		return err
	}, func(ctx context.Context, now *web.Form) error {
		k, err := v.API.Key(ctx, o.Account, k.KeyID, client.Read{})
		fillKey(now, k)
		return err
	})
	if err != nil {
		return v.Invalid(view, f, err, keyFields...)
	}
	return v.Done(o.At("/keys/{}", k.KeyID), "The key %s was saved.", cmp.Or(f.Text("name"), k.KeyID)), nil
}

// change returns the update that gives the key the form's values.
func (k keyForm) change(f *web.Form) client.KeyUpdate {
	u := client.KeyUpdate{Disabled: model.Some(f.Has("disabled", "true"))}
	if !k.Stronger {
		u.Name, u.Scopes, u.CIDRs = web.OrNull(f.Text("name")), model.Some(scopesOf(f)), model.Some(append([]string{}, f.Lines("cidrs")...))
		u.RequestRate, u.ExpiresAt = web.OrNull(f.Number("requestRate")), web.OrNull(instant(f, "expiresAt"))
	}
	return u
}

func keyRemoval(v *web.Visit) (web.Confirmation, error) {
	o := ownedBy(v)
	k, err := v.API.Key(v.Ctx(), o.Account, v.Param("key"), client.Read{})
	if err != nil {
		return web.Confirmation{}, err
	}
	name := cmp.Or(k.Name, k.KeyID)
	c := web.Confirmation{
		Question: "Delete key " + name + "?", Name: name, Verb: "Delete key", Cancel: o.At("/keys/{}", k.KeyID),
		Effects: []string{"The key and all tokens created from it stop working immediately on every node.", "This cannot be undone. To block the key temporarily, disable it instead."},
	}
	if k.KeyID == v.Caller.KeyID {
		c.Effects = append(c.Effects, "You are signed in with this key and will be signed out.")
	}
	return c, nil
}

func askDeleteKey(v *web.Visit) (*web.Answer, error) {
	k, err := keyRemoval(v)
	if err != nil {
		return nil, err
	}
	return ownedBy(v).above(v.Confirm(k), "API keys", "/keys"), nil
}

func deleteKey(v *web.Visit) (*web.Answer, error) {
	k, err := keyRemoval(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.Confirmed(k); !yes {
		return again, nil
	}
	o := ownedBy(v)
	if err := v.API.DeleteKey(v.Ctx(), o.Account, v.Param("key")); err != nil {
		return v.Refused(k, err)
	}
	return v.Done(v.KeepQuery(web.At("/keys")), "The key %s was deleted.", k.Name), nil
}
