package rest

import (
	"time"

	"example.com/belfry/dispatch/event"
)

// Limits bounds what one request and one caller can take. A zero member means
// its default.
type Limits struct {
	// EventBody is the size of a body with events, in bytes. Default 4 MiB.
	EventBody int64
	// CertificateRequests is how many requests a minute an account may make
	// to the seven certificate operations. Default 100, as published.
	CertificateRequests int
	// KeyRequests is how many requests a second one caller may make to all
	// surfaces together. Default DefaultKeyRequests.
	KeyRequests int
	// TestEvents is how many test events a minute an account may have sent to
	// its profiles. Default 60.
	TestEvents int
	// AccountTails and Tails are how many live tails may be open on this node
	// at a time, for one account and for all. When all are, who has less than
	// another gets one of theirs. Defaults 16, 256.
	AccountTails, Tails int
	// AccountPolls is the same for the polls of one account. Default 256.
	AccountPolls int
	// ExportRows is how many events, dead letters or records of the audit log
	// one export holds. Default 10,000.
	ExportRows int
	// Exports is how many exports of an account may run on this node at a time, and
	// how many of all accounts look into their lists at once, by turns: that keeps the store
	// of every node busy. Default 4.
	Exports int
	// EventBytes is the size of one event, in bytes. Default 256 KiB.
	EventBytes int
	// BatchEvents is how many events one request may hold. Default and most
	// 1000.
	BatchEvents int
	// CatalogueBytes bounds the responses of the catalogue that are in flight. One account gets half at most. Default 512 MiB.
	CatalogueBytes int64
	// BackupBytes is how large a backup may be, in bytes. Default 16 GiB.
	BackupBytes int64
}

// DefaultKeyRequests is more than a node answers: a service that posts events
// with one key does not meet it.
const DefaultKeyRequests = 100_000

// Limits that cannot be configured.
const (
	// maxConfigBody is the size of a body on every route that does not name its own, in bytes.
	maxConfigBody = 256 << 10
	// maxBodyBytes is the size of all bodies under way on this node, or that of four posts of events
	// if that is more. An account has half of it at most.
	maxBodyBytes = 256 << 20
	// maxPolls is how many polls may be open on this node; see Limits.Tails.
	maxPolls = 1024
	// maxRateBuckets bounds the rate limiters kept in memory.
	maxRateBuckets = 20_000
	// maxFailedLogins is how many wrong passwords for one name a remote network may send in
	// failedLoginWindow; ten times as many for all names together, and for a name that has signed in from there.
	maxFailedLogins   = 10
	failedLoginWindow = 5 * time.Minute
	// maxPasswordHashes is how many argon2id computations run at once.
	maxPasswordHashes = 2
	// linearizeTimeout is how long a read waits for a current state.
	linearizeTimeout = 5 * time.Second
	// writeTimeout is how long a change may take.
	writeTimeout = 10 * time.Second
)

func (l *Limits) fill() {
	def(&l.EventBody, 4<<20)
	def(&l.CertificateRequests, 100)
	def(&l.KeyRequests, DefaultKeyRequests)
	def(&l.TestEvents, 60)
	def(&l.AccountTails, 16)
	def(&l.Tails, 256)
	def(&l.AccountPolls, 256)
	def(&l.ExportRows, 10_000)
	def(&l.Exports, 4)
	def(&l.EventBytes, event.DefaultMaxEventBytes)
	def(&l.BatchEvents, event.MaxBatchEvents)
	l.BatchEvents = min(l.BatchEvents, event.MaxBatchEvents)
	def(&l.CatalogueBytes, 512<<20)
	def(&l.BackupBytes, 16<<30)
}

func def[T comparable](v *T, d T) {
	var zero T
	if *v == zero {
		*v = d
	}
}
