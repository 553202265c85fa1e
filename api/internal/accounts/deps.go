package accounts

import (
	"context"

	"example.com/belfry/fsm/model"
)

// The interfaces of package api document these methods.

// AuditPeriods is what this package uses of api.AuditPeriods.
type AuditPeriods interface {
	ListAuditIn(account string, in model.Period, page, size int) (model.Page[model.AuditRecord], error)
	AuditInBefore(account string, in model.Period, before uint64, size int) (model.Part[model.AuditRecord], error)
}

// ConfigReader is what this package uses of api.ConfigReader.
type ConfigReader interface {
	Account(id string) (model.Account, error)
	ListAccounts(page, size int) (model.Page[model.Account], error)
	Key(id string) (model.Key, error)
	ListKeys(account string, page, size int) (model.Page[model.Key], error)
	User(username string) (model.User, error)
	ListUsers(account string, page, size int) (model.Page[model.User], error)
	ListAudit(account string, page, size int) (model.Page[model.AuditRecord], error)
}

// ConfigWriter is what this package uses of api.ConfigWriter.
type ConfigWriter interface {
	CreateAccount(ctx context.Context, by model.Actor, a model.Account) (model.Account, error)
	UpdateAccount(ctx context.Context, by model.Actor, id string, p model.AccountPatch) (model.Account, error)
	DeleteAccount(ctx context.Context, by model.Actor, id string) error
	CreateKey(ctx context.Context, by model.Actor, k model.Key) (model.Key, error)
	UpdateKey(ctx context.Context, by model.Actor, account, id string, p model.KeyPatch) (model.Key, error)
	DeleteKey(ctx context.Context, by model.Actor, account, id string) error
	CreateUser(ctx context.Context, by model.Actor, u model.User) (model.User, error)
	UpdateUser(ctx context.Context, by model.Actor, account, username string, p model.UserPatch) (model.User, error)
	DeleteUser(ctx context.Context, by model.Actor, account, username string) error
}

// DeletedAccounts is what this package uses of api.DeletedAccounts.
type DeletedAccounts interface {
	ListDeletedAccounts(page, size int) (model.Page[model.DeletedAccount], error)
	DeletedAccountsBefore(before uint64, size int) (model.Part[model.DeletedAccount], error)
	QueryAudit(q model.AuditQuery, page, size int) (model.Page[model.AuditRecord], error)
	QueryAuditBefore(q model.AuditQuery, before uint64, size int) (model.Part[model.AuditRecord], error)
}

// IdentityProvider is what this package uses of api.IdentityProvider.
type IdentityProvider interface {
	SignInURL(ctx context.Context, state, nonce, verifier string) (string, error)
	Identify(ctx context.Context, code model.Secret, nonce, verifier string) (model.Person, error)
}

// KeyCreators is what this package uses of api.KeyCreators.
type KeyCreators interface {
	KeysCreatedBy(username, account string, page, size int) (model.Page[model.Key], error)
}

// ProviderUsers is what this package uses of api.ProviderUsers.
type ProviderUsers interface {
	SyncUser(ctx context.Context, by model.Actor, p model.Person) (model.User, error)
}

// PortalLinks is what this package uses of api.PortalLinks.
type PortalLinks interface {
	CreatePortalLink(ctx context.Context, by model.Actor, l model.PortalLink) error
	UsePortalLink(ctx context.Context, by model.Actor, account, id string) error
	RevokePortalLink(ctx context.Context, by model.Actor, account, id string) error
}

// Quotas is what this package uses of api.Quotas.
type Quotas interface {
	Quotas(account string) ([]model.QuotaUse, error)
	SetQuotas(ctx context.Context, by model.Actor, account string, p model.QuotaPatch) ([]model.QuotaUse, error)
}
