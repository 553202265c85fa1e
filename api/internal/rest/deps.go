package rest

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The interfaces of package api document these methods.

// Activities is what this package uses of api.Activities.
type Activities interface {
	Activity(ctx context.Context, account string, profileIDs []string) (latest map[string]event.Activity, unreachable []string)
}

// Batches is what this package uses of api.Batches.
type Batches interface {
	Count(rejected, refused int)
	Rejected(r event.Rejection)
}

// Cluster is what this package uses of api.Cluster.
type Cluster interface {
	Linearize(ctx context.Context) error
	StateAge() (age time.Duration, known bool)
	NodeID() string
}

// ConfigReader is what this package uses of api.ConfigReader.
type ConfigReader interface {
	ListSubscriptions(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error)
	Account(id string) (model.Account, error)
	Key(id string) (model.Key, error)
	User(username string) (model.User, error)
	TokenRevoked(id string) bool
}

// ConfigWriter is what this package uses of api.ConfigWriter.
type ConfigWriter interface {
	RevokeToken(ctx context.Context, by model.Actor, account string, t model.RevokedToken) error
}

// EventHealth is what this package uses of api.EventHealth.
type EventHealth interface {
	Health(account string, limit int) (event.Health, error)
	Refused(account, code, reason string)
}

// Freshness is what this package uses of api.Freshness.
type Freshness interface {
	Fresh() bool
	Refresh(ctx context.Context) (context.Context, error)
}

// OlderLists is what this package uses of api.OlderLists.
type OlderLists interface {
	SubscriptionsBefore(account, channel string, f model.SubscriptionFilter, before uint64, size int) (model.Part[model.Subscription], error)
	ProfilesBefore(account string, f model.ProfileFilter, before uint64, size int) (model.Part[model.Profile], error)
	SecurityBefore(account string, f model.SecurityFilter, before uint64, size int) (model.Part[model.Security], error)
	CertificatesBefore(account string, f model.CertificateFilter, before uint64, size int) (model.Part[model.Certificate], error)
	AccountsBefore(before uint64, size int) (model.Part[model.Account], error)
	KeysBefore(account string, before uint64, size int) (model.Part[model.Key], error)
	UsersBefore(account string, before uint64, size int) (model.Part[model.User], error)
	AuditBefore(account string, before uint64, size int) (model.Part[model.AuditRecord], error)
}

// PortalLinks is what this package uses of api.PortalLinks.
type PortalLinks interface {
	PortalLink(id string, now time.Time) (model.PortalLink, error)
}

// ReplayAudit is what this package uses of api.ReplayAudit.
type ReplayAudit interface {
	AuditReplay(ctx context.Context, by model.Actor, account, action, id string) error
}

// SignOutStore is what this package uses of api.SignOutStore.
type SignOutStore interface {
	Load() ([]SignOut, error)
	Save(all []SignOut) error
}

// SortedLists is what this package uses of api.SortedLists.
type SortedLists interface {
	SortedSubscriptions(account, channel string, f model.SubscriptionFilter, o model.Order) (model.Page[model.Subscription], error)
	SortedProfiles(account string, f model.ProfileFilter, o model.Order) (model.Page[model.Profile], error)
	SortedSecurity(account string, f model.SecurityFilter, o model.Order) (model.Page[model.Security], error)
	SortedAccounts(o model.Order) (model.Page[model.Account], error)
	SortedKeys(account string, o model.Order) (model.Page[model.Key], error)
	SortedUsers(account string, o model.Order) (model.Page[model.User], error)
}
