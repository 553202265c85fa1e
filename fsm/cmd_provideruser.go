package fsm

import (
	"context"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// SyncUser creates or updates the user of a person whom the identity provider has signed in. The
// user belongs to the account default and has no password. It needs feature level five.
type SyncUser struct {
	Header
	Person model.Person `json:"person"`
}

func (SyncUser) tag() tag { return tagSyncUser }

func (c SyncUser) record() (account, action, object string) {
	return model.DefaultAccount, "user.sync", c.Person.Username
}

// INV fsm-sync-keeps-disabled: a sign-in never enables a user, and changes none with a password.
func (c SyncUser) apply(t *txn) (any, error) {
	p := c.Person
	if err := t.account(model.DefaultAccount); err != nil {
		return nil, err
	}
	if !strings.HasPrefix(p.Username, model.ProviderUserPrefix) || p.Issuer == "" {
		return nil, model.Errorf(model.CodeInternal, "a user of the identity provider needs an issuer, and a name that begins with %s", model.ProviderUserPrefix)
	}
	if msg := model.CheckText(p.DisplayName, 1, model.MaxTextLength); msg != "" {
		return nil, model.Invalid("displayName", "%s", msg)
	}
	if err := t.checkScopes(p.Scopes); err != nil {
		return nil, err
	}
	u, found := users.get(t.tx, key(p.Username))
	if found && p.Is(u) { // another node was faster, and its session must not end
		return u, nil
	}
	u.Account, u.Username, u.Issuer, u.DisplayName, u.Scopes = model.DefaultAccount, p.Username, p.Issuer, p.DisplayName, p.Scopes
	if found {
		update(t, users, &u, u.Meta)
		return u, nil
	}
	if err := t.room(u.Account, model.QuotaUsers, "username"); err != nil {
		return nil, err
	}
	insert(t, users, &u)
	return u, nil
}

// changeProviderUser applies a patch to a user of the identity provider. It refuses what the next
// sign-in would undo, and a password, which would bypass the provider.
func (t *txn) changeProviderUser(u model.User, p model.UserPatch) (any, error) {
	was := u.Reach()
	if p.PasswordHash.Set {
		return nil, model.Invalid("password", "cannot be set, because this user signs in through the identity provider")
	}
	if p.Scopes.Set && !slices.Equal(slices.Sorted(slices.Values(p.Scopes.Value)), slices.Sorted(slices.Values(u.Scopes))) {
		return nil, model.Invalid("scopes", "cannot be changed, because each sign-in takes them from the rules of --oidc-rules: change those, or disable the user")
	}
	p.Disabled.ApplyTo(&u.Disabled)
	if err := t.grants(&was, u.Reach()); err != nil {
		return nil, err
	}
	update(t, users, &u, u.Meta)
	return u, nil
}

// displayNameOf returns the display name of an actor who is a user of the identity provider, or "".
func displayNameOf(tx *bbolt.Tx, actor string) string {
	if !strings.HasPrefix(actor, actorUser+model.ProviderUserPrefix) {
		return ""
	}
	u, _ := users.get(tx, key(strings.TrimPrefix(actor, actorUser)))
	return u.DisplayName
}

// SyncUser creates or updates the user of a person whom the identity provider has signed in.
func (w *Writer) SyncUser(ctx context.Context, by model.Actor, p model.Person) (model.User, error) {
	return ask[model.User](ctx, w, SyncUser{Header: w.head(by), Person: p})
}
