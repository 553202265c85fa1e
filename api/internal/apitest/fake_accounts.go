package apitest

import (
	"context"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

func exists(what, id string) error {
	return model.Errorf(model.CodeExists, "there is a %s %s already", what, id)
}

// CreateAccount implements rest.ConfigWriter.
func (f *FakeConfig) CreateAccount(_ context.Context, by model.Actor, a model.Account) (model.Account, error) {
	err := f.change(by, a.ID, "account.create", a.ID, func(m model.Meta) error {
		if _, ok := f.Accounts[a.ID]; ok {
			return exists("account", a.ID)
		}
		a.Meta = m
		f.Accounts[a.ID] = a
		return nil
	})
	return a, err
}

// UpdateAccount implements rest.ConfigWriter.
func (f *FakeConfig) UpdateAccount(_ context.Context, by model.Actor, id string, p model.AccountPatch) (a model.Account, err error) {
	err = f.change(by, id, "account.update", id, func(m model.Meta) error {
		var ok bool
		if a, ok = f.Accounts[id]; !ok {
			return model.Errorf(model.CodeNotFound, "there is no account %s", id)
		}
		p.Name.ApplyTo(&a.Name)
		if p.PayloadRetention.Set {
			a.PayloadRetention = p.PayloadRetention.Pointer()
		}
		p.Disabled.ApplyTo(&a.Disabled)
		if a.Disabled {
			a.TokensEnded = m.UpdatedIndex
		}
		a.UpdatedAt, a.UpdatedIndex = m.UpdatedAt, m.UpdatedIndex
		f.Accounts[id] = a
		return nil
	})
	return a, err
}

// DeleteAccount implements rest.ConfigWriter.
func (f *FakeConfig) DeleteAccount(_ context.Context, by model.Actor, id string) error {
	return f.change(by, id, "account.delete", id, func(model.Meta) error {
		if _, ok := f.Accounts[id]; !ok {
			return model.Errorf(model.CodeNotFound, "there is no account %s", id)
		}
		for _, p := range f.Profiles {
			if p.Account == id {
				return model.Errorf(model.CodeInUse, "account %s still owns profile %s", id, p.ID)
			}
		}
		delete(f.Accounts, id)
		return nil
	})
}

// CreateKey implements rest.ConfigWriter.
func (f *FakeConfig) CreateKey(_ context.Context, by model.Actor, k model.Key) (model.Key, error) {
	err := f.change(by, k.Account, "key.create", k.ID, func(m model.Meta) error {
		if _, ok := f.Keys[k.ID]; ok {
			return exists("key", k.ID)
		}
		k.Meta, k.CreatedBy = m, by.Name
		f.Keys[k.ID] = k
		return nil
	})
	return k, err
}

// UpdateKey implements rest.ConfigWriter.
func (f *FakeConfig) UpdateKey(_ context.Context, by model.Actor, account, id string, p model.KeyPatch) (k model.Key, err error) {
	err = f.change(by, account, "key.update", id, func(m model.Meta) error {
		var ok bool
		if k, ok = f.Keys[id]; !ok || k.Account != account {
			return model.Errorf(model.CodeNotFound, "there is no key %s", id)
		}
		before := k.Reach()
		p.Name.ApplyTo(&k.Name)
		p.Scopes.ApplyTo(&k.Scopes)
		p.Disabled.ApplyTo(&k.Disabled)
		granted := k.Rate().Granted
		p.RequestRate.ApplyTo(&k.RequestRate)
		k.GrantedRate = &granted
		if p.RequestRate.Set && model.ScopeAdminAccounts.Allows(f.Keys[strings.TrimPrefix(by.Name, "key:")].Scopes) {
			k.GrantedRate = nil
		}
		if p.ExpiresMs.Set {
			k.ExpiresAt = time.Time{}
			if !p.ExpiresMs.Null {
				k.ExpiresAt = time.UnixMilli(p.ExpiresMs.Value)
			}
		}
		if p.CIDRs.Set {
			k.CIDRs = MustPrefixes(p.CIDRs.Value...)
		}
		if expired := !before.ExpiresAt.IsZero() && !before.ExpiresAt.After(m.UpdatedAt); expired || k.Disabled && !before.Disabled {
			k.TokensEnded = m.UpdatedIndex
		}
		k.History.Note(before, k.Reach(), m.UpdatedIndex)
		k.UpdatedAt, k.UpdatedIndex = m.UpdatedAt, m.UpdatedIndex
		f.Keys[id] = k
		return nil
	})
	return k, err
}

// DeleteKey implements rest.ConfigWriter.
func (f *FakeConfig) DeleteKey(_ context.Context, by model.Actor, account, id string) error {
	return f.change(by, account, "key.delete", id, func(model.Meta) error {
		if k, ok := f.Keys[id]; !ok || k.Account != account {
			return model.Errorf(model.CodeNotFound, "there is no key %s", id)
		}
		delete(f.Keys, id)
		return nil
	})
}

// CreateUser implements rest.ConfigWriter.
func (f *FakeConfig) CreateUser(_ context.Context, by model.Actor, u model.User) (model.User, error) {
	err := f.change(by, u.Account, "user.create", u.Username, func(m model.Meta) error {
		if _, ok := f.Users[u.Username]; ok {
			return exists("user", u.Username)
		}
		u.Meta = m
		f.Users[u.Username] = u
		return nil
	})
	return u, err
}

// UpdateUser implements rest.ConfigWriter.
func (f *FakeConfig) UpdateUser(_ context.Context, by model.Actor, account, name string, p model.UserPatch) (u model.User, err error) {
	err = f.change(by, account, "user.update", name, func(m model.Meta) error {
		var ok bool
		if u, ok = f.Users[name]; !ok || u.Account != account {
			return model.Errorf(model.CodeNotFound, "there is no user %s", name)
		}
		p.PasswordHash.ApplyTo(&u.PasswordHash)
		p.Scopes.ApplyTo(&u.Scopes)
		p.Disabled.ApplyTo(&u.Disabled)
		u.UpdatedAt, u.UpdatedIndex = m.UpdatedAt, m.UpdatedIndex
		f.Users[name] = u
		return nil
	})
	return u, err
}

// DeleteUser implements rest.ConfigWriter.
func (f *FakeConfig) DeleteUser(_ context.Context, by model.Actor, account, name string) error {
	return f.change(by, account, "user.delete", name, func(model.Meta) error {
		if u, ok := f.Users[name]; !ok || u.Account != account {
			return model.Errorf(model.CodeNotFound, "there is no user %s", name)
		}
		delete(f.Users, name)
		return nil
	})
}

// RevokeToken implements rest.ConfigWriter.
func (f *FakeConfig) RevokeToken(_ context.Context, by model.Actor, account string, t model.RevokedToken) error {
	return f.change(by, account, "token.revoke", t.ID, func(model.Meta) error {
		f.Revoked[t.ID] = t.Until
		return nil
	})
}
