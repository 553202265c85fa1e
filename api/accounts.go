package api

import (
	"context"
	"net/netip"
	"time"

	"example.com/belfry/fsm/model"
)

// AuditPeriods reads the audit log as ConfigReader and OlderLists do, within a period.
type AuditPeriods interface {
	ListAuditIn(account string, in model.Period, page, size int) (model.Page[model.AuditRecord], error)
	AuditInBefore(account string, in model.Period, before uint64, size int) (model.Part[model.AuditRecord], error)
}

// DeletedAccounts reads what is kept of deleted accounts: their audit logs.
type DeletedAccounts interface {
	ListDeletedAccounts(page, size int) (model.Page[model.DeletedAccount], error)
	DeletedAccountsBefore(before uint64, size int) (model.Part[model.DeletedAccount], error)
	QueryAudit(q model.AuditQuery, page, size int) (model.Page[model.AuditRecord], error)
	QueryAuditBefore(q model.AuditQuery, before uint64, size int) (model.Part[model.AuditRecord], error)
}

// Remote is the address a request came from, for CIDR checks of keys.
type Remote = netip.Addr

// PortalLinks keeps the links by which customers enter the console of their account.
type PortalLinks interface {
	// PortalLink reads the local state. CodeNotFound: there is no such link; CodeUnauthorized:
	// it has expired, or ended with its account or its creator.
	PortalLink(id string, now time.Time) (model.PortalLink, error)
	// CreatePortalLink gives CodeConflict with the field "scopes" while a node does not know one of them.
	CreatePortalLink(ctx context.Context, by model.Actor, l model.PortalLink) error
	// UsePortalLink succeeds once for a link in the whole cluster; then CodeNotFound.
	UsePortalLink(ctx context.Context, by model.Actor, account, id string) error
	RevokePortalLink(ctx context.Context, by model.Actor, account, id string) error
}

// Quotas looks at quotas and changes them. An empty account stands for the
// cluster: its own quotas, and what accounts have that nothing is set for.
type Quotas interface {
	// Quotas gives all quotas, in the order in which they are shown. Errors:
	// CodeNotFound.
	Quotas(account string) ([]model.QuotaUse, error)
	// SetQuotas changes those that p names and gives all as they are then. Errors:
	// CodeInvalid, CodeNotFound, CodeConflict while a node runs an older version,
	// CodeUnavailable, CodeUnknownOutcome.
	SetQuotas(ctx context.Context, by model.Actor, account string, p model.QuotaPatch) ([]model.QuotaUse, error)
}

// ReplayAudit writes to the audit log of an account what callers of other accounts
// do about its dead letters.
type ReplayAudit interface {
	// AuditReplay returns when the record is committed. id is that of the replay or
	// the delivery.
	AuditReplay(ctx context.Context, by model.Actor, account, action, id string) error
}

// SignOutStore keeps unconfirmed sign-outs for the next start of the node.
type SignOutStore interface {
	Load() ([]SignOut, error)
	// Save replaces what is kept; it returns when that would survive a crash.
	Save(all []SignOut) error
}
