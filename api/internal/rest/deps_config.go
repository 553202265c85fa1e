package rest

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// Channels changes the catalogue. Errors are those of ConfigWriter.
type Channels interface {
	// Change declares a channel or changes a part of it.
	Change(ctx context.Context, by model.Actor, c model.ChannelChange) error
	// Delete deletes an own channel, or all that was declared of a built-in one.
	Delete(ctx context.Context, by model.Actor, name string) error
}

// Drops says what changes of the configuration cost.
type Drops interface {
	// Drops counts, for each change that is about to be made, the pending deliveries that it
	// would drop or make dead letters. all is false if deleted subscriptions may have more.
	Drops(ctx context.Context, account string, changes []model.ObjectOutcome) (each []int, all bool)
}

// Defaults reads and changes the platform's defaults for new profiles.
type Defaults interface {
	Get() (model.ProfileDefaults, error)
	// Set replaces them. Errors are those of ConfigWriter.
	Set(ctx context.Context, by model.Actor, to model.ProfileDefaults) error
}

// ConfigReader reads the local config state. It never asks other nodes: the
// router calls Cluster.Linearize first where a current answer is owed. A
// missing object is a *model.Error with CodeNotFound.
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
	ListAccounts(page, size int) (model.Page[model.Account], error)
	Key(id string) (model.Key, error)
	ListKeys(account string, page, size int) (model.Page[model.Key], error)
	User(username string) (model.User, error)
	ListUsers(account string, page, size int) (model.Page[model.User], error)
	TokenRevoked(id string) bool
	// KeysCreatedBy lists the keys that a user has created in an account, or with "" in all accounts, newest first.
	KeysCreatedBy(username, account string, page, size int) (model.Page[model.Key], error)
	// Quotas gives all quotas, in the order in which they are shown. An empty account stands for the
	// cluster: its own quotas, and what accounts have that nothing is set for.
	Quotas(account string) ([]model.QuotaUse, error)
	// QueryAudit runs from the newest record to the oldest.
	QueryAudit(q model.AuditQuery, page, size int) (model.Page[model.AuditRecord], error)
	// ListDeletedAccounts lists those whose audit logs are kept.
	ListDeletedAccounts(page, size int) (model.Page[model.DeletedAccount], error)

	// These read the lists part by part, from what was created before a log index; 0 is the beginning.
	SubscriptionsBefore(account, channel string, f model.SubscriptionFilter, before uint64, size int) (model.Part[model.Subscription], error)
	ProfilesBefore(account string, f model.ProfileFilter, before uint64, size int) (model.Part[model.Profile], error)
	SecurityBefore(account string, f model.SecurityFilter, before uint64, size int) (model.Part[model.Security], error)
	CertificatesBefore(account string, f model.CertificateFilter, before uint64, size int) (model.Part[model.Certificate], error)
	AccountsBefore(before uint64, size int) (model.Part[model.Account], error)
	KeysBefore(account string, before uint64, size int) (model.Part[model.Key], error)
	UsersBefore(account string, before uint64, size int) (model.Part[model.User], error)
	QueryAuditBefore(q model.AuditQuery, before uint64, size int) (model.Part[model.AuditRecord], error)
	DeletedAccountsBefore(before uint64, size int) (model.Part[model.DeletedAccount], error)

	// These read the lists in other orders. They refuse more than model.MaxSorted objects with CodeInvalid.
	SortedSubscriptions(account, channel string, f model.SubscriptionFilter, o model.Order) (model.Page[model.Subscription], error)
	SortedProfiles(account string, f model.ProfileFilter, o model.Order) (model.Page[model.Profile], error)
	SortedSecurity(account string, f model.SecurityFilter, o model.Order) (model.Page[model.Security], error)
	SortedAccounts(o model.Order) (model.Page[model.Account], error)
	SortedKeys(account string, o model.Order) (model.Page[model.Key], error)
	SortedUsers(account string, o model.Order) (model.Page[model.User], error)
}

// ConfigWriter proposes changes. Every method returns after the change is
// committed and applied on this node; rules of the hierarchy are checked in
// Apply and come back as *model.Error. Errors: CodeInvalid, CodeExists,
// CodeInUse, CodeNotFound, CodeQuota, CodeUnavailable, CodeUnknownOutcome.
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
	// CreateCertificate seals key (PKCS#8 DER) before proposing.
	CreateCertificate(ctx context.Context, by model.Actor, c model.Certificate, key model.Secret) (model.Certificate, error)
	DeleteCertificate(ctx context.Context, by model.Actor, account, id string) error
	// Renewal reads the profiles that would move from one client certificate to another.
	// CodeNotFound: there is no old certificate.
	Renewal(account, oldID, newID string) (model.Renewal, error)
	// Renew moves all or none. CodeChanged: r is out of date.
	Renew(ctx context.Context, by model.Actor, r model.Renewal) error
	// Together makes all changes or none, and returns those that were needed. Before that,
	// agree (nil: nobody) sees them, and can refuse. With dry they are only tried. Errors have
	// the place of the object before their fields; CodeChanged: somebody else has changed one of them.
	Together(ctx context.Context, by model.Actor, changes []model.ObjectChange, agree func([]model.ObjectOutcome) error, dry bool) ([]model.ObjectOutcome, error)

	CreateAccount(ctx context.Context, by model.Actor, a model.Account) (model.Account, error)
	UpdateAccount(ctx context.Context, by model.Actor, id string, p model.AccountPatch) (model.Account, error)
	DeleteAccount(ctx context.Context, by model.Actor, id string) error
	CreateKey(ctx context.Context, by model.Actor, k model.Key) (model.Key, error)
	UpdateKey(ctx context.Context, by model.Actor, account, id string, p model.KeyPatch) (model.Key, error)
	DeleteKey(ctx context.Context, by model.Actor, account, id string) error
	CreateUser(ctx context.Context, by model.Actor, u model.User) (model.User, error)
	UpdateUser(ctx context.Context, by model.Actor, account, username string, p model.UserPatch) (model.User, error)
	DeleteUser(ctx context.Context, by model.Actor, account, username string) error
	// SyncUser creates or updates the user of the identity provider's person p. A disabled user stays disabled.
	SyncUser(ctx context.Context, by model.Actor, p model.Person) (model.User, error)
	// SetQuotas changes those that p names, and gives all as ConfigReader.Quotas does then.
	SetQuotas(ctx context.Context, by model.Actor, account string, p model.QuotaPatch) ([]model.QuotaUse, error)
	RevokeToken(ctx context.Context, by model.Actor, account string, t model.RevokedToken) error
	// AuditReveal records that by saw the clear text of a security setting.
	AuditReveal(ctx context.Context, by model.Actor, account, authID string) error
	// AuditReplay records a sign-in, or what a caller of another account does in this one.
	AuditReplay(ctx context.Context, by model.Actor, account, action, id string) error
}

// Opener opens sealed secrets of a security setting, for ?reveal=true.
type Opener interface {
	Open(account string, kind model.Entity, id string, field model.SecretField, s model.Sealed) (model.Secret, error)
}

// ConnectionTester tests connections through the guarded dialer, within a time limit of its own. It
// does not send an event.
type ConnectionTester interface {
	TestConnection(ctx context.Context, account, certificateID, url string) (ConnectionTest, error)
	// TestConnectionAs connects as a delivery of p does, to its URL and with its
	// certificate. p need not be stored like this.
	TestConnectionAs(ctx context.Context, p model.Profile) (ConnectionTest, error)
	// TestTokenAs asks for the access token that a delivery of p would need, if any. p need
	// not be stored like this.
	TestTokenAs(ctx context.Context, p model.Profile) (ConnectionTest, error)
}

// ConnectionTest is the outcome of a connection test.
type ConnectionTest struct {
	Success     bool
	FailReasons []string
	Hint        string
}

// URLPolicy says whether a webhook or token URL may be saved. The dialer
// checks again, after DNS, whenever it is used.
type URLPolicy interface {
	CheckURL(raw string) error // *model.Error without Field, or nil
}

// SigningSecrets derives the secrets that sign deliveries, and replaces them. An
// empty profileID stands for the account, whose secret signs what goes to the
// webhook.url of events.
type SigningSecrets interface {
	// SigningSecrets gives them in the clear; CodeNotFound.
	SigningSecrets(account, profileID string) (model.SigningSecrets, error)
	// AuditSigning returns when the record that by saw them is committed.
	AuditSigning(ctx context.Context, by model.Actor, account, profileID string) error
	// AuditSignings is AuditSigning for several profiles, in one commit. CodeConflict: the cluster
	// has nodes of the previous release.
	AuditSignings(ctx context.Context, by model.Actor, account string, profileIDs []string) error
	// RotateSigning replaces the secret with next, or with a derived one if that is zero. The one
	// before signs too until then; the zero time: not at all. CodeConflict: that is the case already.
	RotateSigning(ctx context.Context, by model.Actor, account, profileID string, next model.SuppliedSecret, previousUntil time.Time) (model.Signing, error)
}
