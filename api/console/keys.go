package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func keyScreens() []screen {
	const manage = model.ScopeAccountsManage
	return []screen{
		{
			path: "/keys", file: "keys.html", title: "API keys", scope: manage, get: listKeys,
			nav: &navItem{group: navAccess, label: "API keys", icon: "key", key: 'k', order: 2},
		},
		{path: "/new-key", file: "key_form.html", title: "New API key", scope: manage, get: newKey, post: createKey},
		{path: "/keys/{key}", file: "key.html", title: "API key", scope: manage, get: showKey},
		{path: "/keys/{key}/edit", file: "key_form.html", title: "Edit API key", scope: manage, get: editKey, post: updateKey},
		{path: "/keys/{key}/delete", file: "confirm.html", title: "Delete API key", scope: manage, get: askDeleteKey, post: deleteKey},
	}
}

// grantable are the scopes that the caller may give to others.
func (v *visit) grantable() []option {
	var out []option
	for _, s := range model.AllScopes() {
		if s.MayGrant(v.caller.Scopes) {
			out = append(out, option{string(s), string(s) + ": " + s.Text()})
		}
	}
	return out
}

// stronger reports whether credentials hold scopes that the caller may not give: such
// credentials can only be disabled and deleted.
func (v *visit) stronger(scopes []model.Scope) bool {
	return slices.ContainsFunc(scopes, func(s model.Scope) bool { return !s.MayGrant(v.caller.Scopes) })
}

func scopesOf(f *form) []model.Scope {
	out := []model.Scope{}
	for _, s := range f.Values("scopes") {
		out = append(out, model.Scope(s))
	}
	return out
}

func setScopes(f *form, scopes []model.Scope) {
	var names []string
	for _, s := range scopes {
		names = append(names, string(s))
	}
	f.set("scopes", names...)
}

// keyRow is a key and whether it works now.
type keyRow struct {
	client.Key
	State, Tone string
}

// soon is how long before its end a key is shown as about to expire.
const soon = 14 * 24 * time.Hour

func (v *visit) keyRow(k client.Key) keyRow {
	left := k.ExpiresAt.Sub(v.c.now())
	switch {
	case k.Disabled:
		return keyRow{k, "disabled", "warn"}
	case k.ExpiresAt.IsZero():
		return keyRow{k, "active", "ok"}
	case left <= 0:
		return keyRow{k, "expired", "bad"}
	case left < soon:
		return keyRow{k, "expires in " + duration(left), "warn"}
	}
	return keyRow{k, "active", "ok"}
}

type keysView struct {
	owned
	Keys  []keyRow
	Pager pager
}

func listKeys(v *visit) (*answer, error) {
	o := v.owned()
	p, err := v.api.Keys(v.ctx(), o.Account, v.sorted())
	if err != nil {
		return nil, err
	}
	view := keysView{owned: o, Pager: pagerOf(p)}
	for _, k := range p.Results {
		view.Keys = append(view.Keys, v.keyRow(k))
	}
	return o.above(v.show(view), "", ""), nil
}

// keyForm is the form of a new key, or of the one with ID.
type keyForm struct {
	owned
	Form   *form
	ID     string
	Scopes []option
	// Stronger: it holds scopes that the caller lacks.
	Stronger bool
}

// Cancel is the way back.
func (k keyForm) Cancel() string {
	if k.ID == "" {
		return k.At("/keys")
	}
	return k.At("/keys/{}", k.ID)
}

var keyFields = []string{"name", "scopes", "expiresAt", "cidrs", "requestRate", "disabled"}

func newKey(v *visit) (*answer, error) {
	o := v.owned()
	return o.above(v.show(keyForm{owned: o, Form: v.blank(), Scopes: v.grantable()}), "API keys", "/keys"), nil
}

// formTime is how a field of the type datetime-local writes an instant; the
// console means UTC by it.
const formTime = "2006-01-02T15:04"

// instant reads such a field; empty is zero, as is what cannot be read.
func instant(f *form, name string) time.Time {
	s := f.Text(name)
	if s == "" {
		return time.Time{}
	}
	for _, layout := range []string{formTime, formTime + ":05"} {
		if t, err := time.Parse(layout, s); err == nil {
			return t
		}
	}
	f.bad(name, "Enter a time in UTC, such as 2027-01-31T12:00.")
	return time.Time{}
}

// keyCreated is the one page that shows a key.
type keyCreated struct {
	client.Key
	owned
	Clear string
}

// createKey answers with the key itself: it is shown once, so that it is in no
// address, no cookie and no second page.
func createKey(v *visit) (*answer, error) {
	o, f := v.owned(), v.form()
	view := keyForm{owned: o, Form: f, Scopes: v.grantable()}
	at := instant(f, "expiresAt")
	rate := f.number("requestRate")
	if f.Failed() {
		return v.show(view).with(http.StatusUnprocessableEntity), nil
	}
	k, err := v.api.CreateKey(v.ctx(), o.Account, client.NewKey{Name: f.Text("name"), Scopes: scopesOf(f), ExpiresAt: at, CIDRs: f.Lines("cidrs"), RequestRate: rate})
	if err != nil {
		return v.invalid(view, f, err, keyFields...)
	}
	a := v.show(keyCreated{k, o, k.Secret.Reveal()}).titled("API key created").with(http.StatusCreated)
	a.file = "key_created.html"
	return o.above(a, "API keys", "/keys"), nil
}

type keyView struct {
	owned
	keyRow
	// Current: the caller is signed in with it.
	Current, Stronger bool
}

func showKey(v *visit) (*answer, error) {
	o := v.owned()
	k, err := v.api.Key(v.ctx(), o.Account, v.param("key"), client.Read{})
	if err != nil {
		return nil, err
	}
	view := keyView{owned: o, keyRow: v.keyRow(k), Current: k.KeyID == v.caller.KeyID, Stronger: v.stronger(k.Scopes)}
	return o.above(v.show(view).titled("%s", titleOf(k.Name, k.KeyID)), "API keys", "/keys"), nil
}

// titleOf is a name, or the id of what has none.
func titleOf(name, id string) string {
	if name == "" {
		return id
	}
	return name
}

func editKey(v *visit) (*answer, error) {
	o, f, tag := v.owned(), v.blank(), ""
	k, err := v.api.Key(client.KeepETag(v.ctx(), &tag), o.Account, v.param("key"), client.Read{})
	if err != nil {
		return nil, err
	}
	fillKey(f, k)
	f.set(fieldVersion, tag)
	view := keyForm{owned: o, Form: f, ID: k.KeyID, Scopes: v.grantable(), Stronger: v.stronger(k.Scopes)}
	return o.above(v.show(view).titled("Edit"), "API keys", "/keys").under(titleOf(k.Name, k.KeyID), o.At("/keys/{}", k.KeyID)), nil
}

func fillKey(f *form, k client.Key) {
	f.set("name", k.Name)
	setScopes(f, k.Scopes)
	if !k.ExpiresAt.IsZero() {
		f.set("expiresAt", k.ExpiresAt.UTC().Format(formTime))
	}
	f.setLines("cidrs", k.CIDRs)
	if k.RequestRate > 0 {
		f.set("requestRate", strconv.Itoa(k.RequestRate))
	}
	f.set("disabled", fmt.Sprint(k.Disabled))
}

func updateKey(v *visit) (*answer, error) {
	o, f := v.owned(), v.form()
	k, err := v.api.Key(v.ctx(), o.Account, v.param("key"), client.Read{})
	if err != nil {
		return nil, err
	}
	view := keyForm{owned: o, Form: f, ID: k.KeyID, Scopes: v.grantable(), Stronger: v.stronger(k.Scopes)}
	u := edited(f, client.KeyUpdate{}, func(f *form) { fillKey(f, k) }, view.change)
	if f.Failed() {
		return v.show(view).with(http.StatusUnprocessableEntity), nil
	}
	err = v.save(f, func(ctx context.Context) error {
		_, err := v.api.UpdateKey(ctx, o.Account, k.KeyID, u)
		return err
	}, func(ctx context.Context, now *form) error {
		k, err := v.api.Key(ctx, o.Account, k.KeyID, client.Read{})
		fillKey(now, k)
		return err
	})
	if err != nil {
		return v.invalid(view, f, err, keyFields...)
	}
	return v.done(o.At("/keys/{}", k.KeyID), "The key %s was saved.", titleOf(f.Text("name"), k.KeyID)), nil
}

// change is an update that makes a key what was typed.
func (k keyForm) change(f *form) client.KeyUpdate {
	u := client.KeyUpdate{Disabled: model.Some(f.Has("disabled", "true"))}
	if !k.Stronger {
		u.Name, u.Scopes, u.CIDRs = optional(f.Text("name")), model.Some(scopesOf(f)), model.Some(append([]string{}, f.Lines("cidrs")...))
		u.RequestRate, u.ExpiresAt = orNull(f.number("requestRate")), orNull(instant(f, "expiresAt"))
	}
	return u
}

func keyRemoval(v *visit) (confirmation, error) {
	o := v.owned()
	k, err := v.api.Key(v.ctx(), o.Account, v.param("key"), client.Read{})
	if err != nil {
		return confirmation{}, err
	}
	name := titleOf(k.Name, k.KeyID)
	c := confirmation{
		Question: "Delete key " + name + "?", Name: name, Verb: "Delete key", Cancel: o.At("/keys/{}", k.KeyID),
		Effects: []string{"The key and all tokens created from it stop working immediately on every node.", "This cannot be undone. To block the key temporarily, disable it instead."},
	}
	if k.KeyID == v.caller.KeyID {
		c.Effects = append(c.Effects, "You are signed in with this key and will be signed out.")
	}
	return c, nil
}

func askDeleteKey(v *visit) (*answer, error) {
	k, err := keyRemoval(v)
	if err != nil {
		return nil, err
	}
	return v.owned().above(v.confirm(k), "API keys", "/keys"), nil
}

func deleteKey(v *visit) (*answer, error) {
	k, err := keyRemoval(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.confirmed(k); !yes {
		return again, nil
	}
	o := v.owned()
	if err := v.api.DeleteKey(v.ctx(), o.Account, v.param("key")); err != nil {
		return v.refused(k, err)
	}
	return v.done(v.keeping(at("/keys")), "The key %s was deleted.", k.Name), nil
}
