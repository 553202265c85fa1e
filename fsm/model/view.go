package model

import "iter"

// View is a consistent sight of the config state at one index. It is valid
// only during the call it was passed to: keep no View and no slice from it.
type View interface {
	Index() uint64
	Account(id string) (Account, bool)
	Accounts() iter.Seq[Account]
	Subscription(account, channel, id string) (Subscription, bool)
	// Subscriptions runs over one account, or over all when account is "".
	Subscriptions(account string) iter.Seq[Subscription]
	Profile(account, id string) (Profile, bool)
	Profiles(account string) iter.Seq[Profile]
	Security(account, id string) (Security, bool)
	Certificate(account, id string) (Certificate, bool)
	Partitions() PartitionTable
	// DataKeys runs over the accounts whose ids come after one, in their order, and
	// gives the id and the wrapped data key. It costs a part of what Accounts does.
	DataKeys(after string) iter.Seq2[string, Sealed]
	// Certificates runs over one account, or over all when account is "".
	Certificates(account string) iter.Seq[Certificate]
	// Trusting runs over the profiles with CACertificates. It costs a part of what
	// Profiles does.
	Trusting() iter.Seq[Profile]
	// Temporary runs over the temporary profiles, at the same cost.
	Temporary() iter.Seq[Profile]
	// EventGroups are those of the cluster.
	EventGroups() EventGroups
}

// Entity names a kind of stored object.
type Entity string

// The kinds of stored objects.
const (
	EntityAccount      Entity = "account"
	EntityKey          Entity = "key"
	EntityUser         Entity = "user"
	EntityToken        Entity = "token"
	EntitySecurity     Entity = "security"
	EntityCertificate  Entity = "certificate"
	EntityProfile      Entity = "profile"
	EntitySubscription Entity = "subscription"
	EntityPartitions   Entity = "partitions"
	EntityFeature      Entity = "feature"
	EntityAuthority    Entity = "authority"
	// EntityChannel is a channel of the catalogue with its event types.
	EntityChannel  Entity = "channel"
	EntityDefaults Entity = "defaults"
)

// Change is one object that a command created, changed or deleted.
type Change struct {
	Entity  Entity
	Account string
	Channel string // subscriptions only
	ID      string
	Deleted bool
}

// ChangeSet is what one committed batch changed, in log order.
type ChangeSet struct {
	Index   uint64
	Changes []Change
	// Audit has the records that the batch added to audit logs.
	Audit []AuditRecord
}

// Page is one page of a list. Page numbers start at 0.
type Page[T any] struct {
	Items []T
	Page  int
	Size  int
	Total int
}

// Part is a part of a list that runs from the newest object to the oldest. An object
// has one place in it from its creation to its end, whatever else is made,
// changed or deleted, so the parts of a list add up to all of it.
type Part[T any] struct {
	Items []T
	// Next is the log index that the next part is before; 0: the list ends here.
	Next uint64
	// Total is how many objects the list had. It is counted with the first part only.
	Total int
}

// Limits of lists on the wire.
const (
	DefaultPageSize = 20
	MaxPageSize     = 100
)
