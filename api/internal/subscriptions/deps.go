package subscriptions

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The interfaces of package api document these methods.

// Changes is what this package uses of api.Changes.
type Changes interface {
	Together(ctx context.Context, by model.Actor, changes []model.ObjectChange, agree func([]model.ObjectOutcome) error, dry bool) ([]model.ObjectOutcome, error)
}

// Channels is what this package uses of api.Channels.
type Channels interface {
	Change(ctx context.Context, by model.Actor, c model.ChannelChange) error
	Delete(ctx context.Context, by model.Actor, name string) error
}

// Cluster is what this package uses of api.Cluster.
type Cluster interface {
	AppliedEverywhere(index uint64) bool
}

// ConfigReader is what this package uses of api.ConfigReader.
type ConfigReader interface {
	Subscription(account, channel, id string) (model.Subscription, error)
	ListSubscriptions(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error)
	Profile(account, id string) (model.Profile, error)
	ListProfiles(account string, f model.ProfileFilter, page, size int) (model.Page[model.Profile], error)
	Security(account, id string) (model.Security, error)
	ListSecurity(account string, f model.SecurityFilter, page, size int) (model.Page[model.Security], error)
	Certificate(account, id string) (model.Certificate, error)
	ListCertificates(account string, f model.CertificateFilter, page, size int) (model.Page[model.Certificate], error)
	Account(id string) (model.Account, error)
}

// ConfigWriter is what this package uses of api.ConfigWriter.
type ConfigWriter interface {
	CreateSubscription(ctx context.Context, by model.Actor, d model.SubscriptionDraft) (model.Refs, error)
	ReplaceSubscription(ctx context.Context, by model.Actor, s model.Subscription) (model.Refs, error)
	DeleteSubscription(ctx context.Context, by model.Actor, account, channel, id string) (model.Refs, error)
	CreateProfile(ctx context.Context, by model.Actor, d model.ProfileDraft) (model.Refs, error)
	UpdateProfile(ctx context.Context, by model.Actor, account, id string, p model.ProfilePatch) (model.Refs, error)
	DeleteProfile(ctx context.Context, by model.Actor, account, id string) (model.Refs, error)
	CreateSecurity(ctx context.Context, by model.Actor, d model.SecurityDraft) (model.Refs, error)
	UpdateSecurity(ctx context.Context, by model.Actor, account, id string, p model.SecurityPatch) (model.Refs, error)
	DeleteSecurity(ctx context.Context, by model.Actor, account, id string) (model.Refs, error)
	CreateCertificate(ctx context.Context, by model.Actor, c model.Certificate, key model.Secret) (model.Certificate, error)
	DeleteCertificate(ctx context.Context, by model.Actor, account, id string) error
	AuditReveal(ctx context.Context, by model.Actor, account, authID string) error
}

// ConnectionTester is what this package uses of api.ConnectionTester.
type ConnectionTester interface {
	TestConnection(ctx context.Context, account, certificateID, url string) (ConnectionTest, error)
}

// Defaults is what this package uses of api.Defaults.
type Defaults interface {
	Get() (model.ProfileDefaults, error)
	Set(ctx context.Context, by model.Actor, to model.ProfileDefaults) error
}

// Drops is what this package uses of api.Drops.
type Drops interface {
	Drops(ctx context.Context, account string, changes []model.ObjectOutcome) (each []int, all bool)
}

// MissedEvents is what this package uses of api.MissedEvents.
type MissedEvents interface {
	Missed(account, profileID string, since time.Time) event.Missed
}

// Opener is what this package uses of api.Opener.
type Opener interface {
	Open(account string, kind model.Entity, id string, field model.SecretField, s model.Sealed) (model.Secret, error)
}

// ProfileTester is what this package uses of api.ProfileTester.
type ProfileTester interface {
	ConnectionTester
	TestConnectionAs(ctx context.Context, p model.Profile) (ConnectionTest, error)
}

// Renewals is what this package uses of api.Renewals.
type Renewals interface {
	Renewal(account, oldID, newID string) (model.Renewal, error)
	Renew(ctx context.Context, by model.Actor, r model.Renewal) error
}

// SigningSecrets is what this package uses of api.SigningSecrets.
type SigningSecrets interface {
	SigningSecrets(account, profileID string) (model.SigningSecrets, error)
	AuditSigning(ctx context.Context, by model.Actor, account, profileID string) error
	RotateSigning(ctx context.Context, by model.Actor, account, profileID string, previousUntil time.Time) (model.Signing, error)
}

// SuppliedSigningSecrets is what this package uses of api.SuppliedSigningSecrets.
type SuppliedSigningSecrets interface {
	RotateSigningTo(ctx context.Context, by model.Actor, account, profileID string, next model.SuppliedSecret, previousUntil time.Time) (model.Signing, error)
}

// TokenTester is what this package uses of api.TokenTester.
type TokenTester interface {
	TestTokenAs(ctx context.Context, p model.Profile) (ConnectionTest, error)
}

// URLPolicy is what this package uses of api.URLPolicy.
type URLPolicy interface {
	CheckURL(raw string) error
}
