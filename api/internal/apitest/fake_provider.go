package apitest

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/fsm/model"
)

// Issuer is that of FakeProvider.
const Issuer = "https://id.example.com"

// SamplePerson is somebody whom a rule lets read events.
func SamplePerson() model.Person {
	return model.Person{Username: "oidc:0123", Issuer: Issuer, DisplayName: "ana@example.com", Scopes: []model.Scope{model.ScopeEventsRead}}
}

// FakeProvider is an rest.IdentityProvider that signs the same person in for every code.
type FakeProvider struct {
	Person model.Person
	// Err is returned beside Person.
	Err error
	// Down is the error of SignInURL.
	Down error
}

// WithProvider sets up single sign-on, with sessions of eight hours.
func WithProvider(p *FakeProvider) func(*api.Options) {
	return func(o *api.Options) {
		o.SingleSignOn = api.SingleSignOn{Provider: p, Issuer: Issuer, SessionLimit: 8 * time.Hour}
	}
}

// SignInURL implements rest.IdentityProvider.
func (p *FakeProvider) SignInURL(_ context.Context, state, _, _ string) (string, error) {
	return Issuer + "/auth?state=" + url.QueryEscape(state), p.Down
}

// Identify implements rest.IdentityProvider.
func (p *FakeProvider) Identify(context.Context, model.Secret, string, string) (model.Person, error) {
	return p.Person, p.Err
}

// sampleCode is a request that finishes a sign-in on a harness with default options.
func sampleCode() string {
	signer := credential.Signer{
		Keys: tokenKeys,
		Now:  func() time.Time { return time.Date(2026, 11, 23, 10, 0, 0, 0, time.UTC) },
	}
	a, signed := signer.BeginAttempt("")
	return string(Must(json.Marshal(map[string]string{"attempt": signed, "state": a.State, "code": Canary + "-code"})))
}

// SyncUser implements rest.ConfigWriter.
func (f *FakeConfig) SyncUser(_ context.Context, by model.Actor, p model.Person) (u model.User, err error) {
	err = f.change(by, model.DefaultAccount, "user.sync", p.Username, func(m model.Meta) error {
		u = f.Users[p.Username]
		u.Account, u.Username, u.Issuer, u.DisplayName, u.Scopes = model.DefaultAccount, p.Username, p.Issuer, p.DisplayName, p.Scopes
		u.CreatedAt, u.CreatedIndex = cmp.Or(u.CreatedAt, m.CreatedAt), cmp.Or(u.CreatedIndex, m.CreatedIndex)
		u.UpdatedAt, u.UpdatedIndex = m.UpdatedAt, m.UpdatedIndex
		f.Users[p.Username] = u
		return nil
	})
	return u, err
}

// KeysCreatedBy implements rest.ConfigReader.
func (f *FakeConfig) KeysCreatedBy(username, account string, page, size int) (model.Page[model.Key], error) {
	return list(f, f.Keys, func(k model.Key) bool {
		return k.CreatedBy == "user:"+username && (account == "" || k.Account == account)
	}, func(k model.Key) uint64 { return k.CreatedIndex }, page, size)
}
