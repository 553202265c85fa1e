package api

import (
	"time"

	"example.com/belfry/api/internal/events"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/subscriptions"
	"example.com/belfry/dispatch/event"
)

// Limits bounds what one request and one caller can take. A zero member means
// its default.
type Limits struct {
	// ConfigBody is the size of a body on every surface that does not name
	// its own, in bytes. Default 256 KiB.
	ConfigBody int64
	// EventBody is the size of a body with events, in bytes. Default 4 MiB.
	EventBody int64
	// BodyBytes is the size of all bodies under way on this node, in bytes. An account
	// has half of it at most. Default 256 MiB.
	BodyBytes int64
	// CertificateRequests is how many requests a minute an account may make
	// to the seven certificate operations. Default 100, as published.
	CertificateRequests int
	// KeyRequests is how many requests a second one caller may make to all
	// surfaces together. Default DefaultKeyRequests.
	KeyRequests int
	// RateBuckets bounds the rate limiters kept in memory. Default 20,000.
	RateBuckets int
	// TestEvents is how many test events a minute an account may have sent to
	// its profiles. Default 60.
	TestEvents int
	// AccountTails and Tails are how many live tails may be open on this node
	// at a time, for one account and for all. When all are, who has less than
	// another gets one of theirs. Defaults 16, 256.
	AccountTails, Tails int
	// AccountPolls and Polls are the same for polls. Defaults 256, 1024.
	AccountPolls, Polls int
	// ExportRows is how many events, dead letters or records of the audit log
	// one export holds. Default 10,000.
	ExportRows int
	// Exports is how many exports of an account may run on this node at a time, and
	// how many of all accounts look into their lists at once. Default 4.
	Exports int
	// EventBytes is the size of one event, in bytes. Default 256 KiB.
	EventBytes int
	// BatchEvents is how many events one request may hold. Default and most
	// 1000.
	BatchEvents int
	// FailedLogins is how many wrong passwords for one name a remote network
	// may send in FailedLoginWindow; ten times as many for all names
	// together, and for a name that has signed in from there. Defaults 10, 5 min.
	FailedLogins      int
	FailedLoginWindow time.Duration
	// CatalogueBytes bounds the responses of the catalogue that are in flight. One account gets half at most. Default 512 MiB.
	CatalogueBytes int64
	// SessionLifetime and BearerLifetime are those of tokens. Default 1 h.
	SessionLifetime, BearerLifetime time.Duration
	// SessionLimit is how long after the sign-in the tokens of a session can be
	// renewed to last. Default 12 h.
	SessionLimit time.Duration
	// PasswordHashes is how many argon2id computations run at once. Default 2.
	PasswordHashes int
	// LinearizeTimeout is how long a read waits for a current state.
	// Default 5 s.
	LinearizeTimeout time.Duration
	// WriteTimeout is how long a change may take. Default 10 s.
	WriteTimeout time.Duration
	// BackupBytes is how large a backup may be, in bytes. Default 16 GiB.
	BackupBytes int64
	// HeaderTimeout, ReadTimeout, SendTimeout and IdleTimeout are those of
	// our own http.Server. Defaults 5 s, 30 s, 60 s, 120 s.
	HeaderTimeout, ReadTimeout, SendTimeout, IdleTimeout time.Duration
}

const (
	defaultConfigBody          = 256 << 10
	defaultEventBody           = 4 << 20
	defaultCertificateRequests = 100
	defaultTestEvents          = 60
	// DefaultKeyRequests is more than a node answers: a service that posts events
	// with one key does not meet it.
	DefaultKeyRequests  = 100_000
	defaultAccountTails = 16
	defaultTails        = 256
	defaultAccountPolls = 256
	defaultPolls        = 1024
	defaultBackupBytes  = 16 << 30
	// defaultBodyBytes is 64 of the largest requests with events.
	defaultBodyBytes      = 256 << 20
	defaultRateBuckets    = 20_000
	defaultPasswordHashes = 2
	defaultFailedLogins   = 10
	// DefaultSessionLimit is about a working day.
	DefaultSessionLimit = 12 * time.Hour
	// DefaultExportRows is how many rows of a list one export holds, if
	// Limits.ExportRows does not say otherwise.
	DefaultExportRows = 10_000
	// DefaultExports is how many exports of an account run on a node at a time, if
	// Limits.Exports does not say otherwise. As many of all accounts look into their
	// lists at once, by turns: that keeps the store of every node busy.
	DefaultExports     = 4
	defaultBatchEvents = event.MaxBatchEvents
	maxHeaderBytes     = 32 << 10
	minTokenKey        = 32
)

func (l *Limits) fill() {
	def(&l.ConfigBody, defaultConfigBody)
	def(&l.EventBody, defaultEventBody)
	def(&l.BodyBytes, defaultBodyBytes)
	l.BodyBytes = max(l.BodyBytes, 4*l.EventBody) // so that one always fits
	def(&l.CertificateRequests, defaultCertificateRequests)
	def(&l.KeyRequests, DefaultKeyRequests)
	def(&l.TestEvents, defaultTestEvents)
	def(&l.AccountTails, defaultAccountTails)
	def(&l.Tails, defaultTails)
	def(&l.AccountPolls, defaultAccountPolls)
	def(&l.Polls, defaultPolls)
	def(&l.ExportRows, DefaultExportRows)
	def(&l.Exports, DefaultExports)
	def(&l.RateBuckets, defaultRateBuckets)
	def(&l.PasswordHashes, defaultPasswordHashes)
	def(&l.EventBytes, event.DefaultMaxEventBytes)
	def(&l.BatchEvents, defaultBatchEvents)
	l.BatchEvents = min(l.BatchEvents, event.MaxBatchEvents)
	def(&l.BackupBytes, defaultBackupBytes)
	def(&l.FailedLogins, defaultFailedLogins)
	def(&l.FailedLoginWindow, 5*time.Minute)
	def(&l.SessionLifetime, time.Hour)
	def(&l.CatalogueBytes, 512<<20)
	def(&l.BearerLifetime, time.Hour)
	def(&l.SessionLimit, DefaultSessionLimit)
	def(&l.LinearizeTimeout, 5*time.Second)
	def(&l.WriteTimeout, 10*time.Second)
	def(&l.HeaderTimeout, 5*time.Second)
	def(&l.ReadTimeout, 30*time.Second)
	def(&l.SendTimeout, 60*time.Second)
	def(&l.IdleTimeout, 120*time.Second)
}

func def[T comparable](v *T, d T) {
	var zero T
	if *v == zero {
		*v = d
	}
}

// Limits that cannot be configured.
const (
	// MaxConfiguration is the largest configuration that is applied at once, in bytes.
	MaxConfiguration = subscriptions.MaxConfiguration
	// MaxSearch is how many rows one answer of a search holds.
	MaxSearch = rest.MaxSearch
	// MaxSearchText is the length of what a list is searched for, in characters.
	MaxSearchText = rest.MaxSearchText
	// MaxFound is how many results of each kind a search has at most.
	MaxFound = events.MaxFound
)
