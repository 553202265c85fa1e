package client

import "example.com/belfry/api/internal/wire"

type (
	// Node is a member of the cluster.
	Node = wire.Node
	// Partition is a group of destinations and the node that delivers to them.
	Partition = wire.Partition
	// EventGroups are the raft groups that store events.
	EventGroups = wire.EventGroups
	// EventGroup is one raft group that stores events.
	EventGroup = wire.EventGroup
	// Digests are the state digests of the nodes, ordered by node id.
	Digests = wire.Digests
	// Digest is the SHA-256, in hex, of a group's state after the command at Index, with secrets sealed.
	Digest = wire.Digest
	// MasterKeys lists the master keys of the nodes, ordered by node id, and the accounts that need them, ordered by key number.
	MasterKeys = wire.MasterKeys
	// NodeMasterKeys are the master keys of one node.
	NodeMasterKeys = wire.NodeMasterKeys
	// MasterKey identifies a key.
	MasterKey = wire.MasterKey
	// MasterKeyUse is how many accounts need a key.
	MasterKeyUse = wire.MasterKeyUse
	// ClusterHealth is the health of all nodes, ordered by node id.
	ClusterHealth = wire.ClusterHealth
	// NodeHealth is what a node reports about itself, with its clock offset as measured by the node that served the request.
	NodeHealth = wire.NodeHealth
	// KeptHealth is the configured and the actual retention of one kind of data.
	KeptHealth = wire.KeptHealth
	// HistoryHealth is the state of the history's copies.
	HistoryHealth = wire.HistoryHealth
	// HistoryState says whether the history survives the loss of any one node.
	HistoryState = wire.HistoryState
	// CertificateHealth is a certificate that a node presents, or the authority that it depends on.
	CertificateHealth = wire.CertificateHealth
	// GroupHealth is one raft group on one node.
	GroupHealth = wire.GroupHealth
	// DiskHealth is the size of the file system of a node's data directory and how much of it the node uses, in bytes.
	DiskHealth = wire.DiskHealth
	// EventHealth lists the delivery problems that need attention.
	EventHealth = wire.EventHealth
	// Stats are delivery statistics.
	Stats = wire.Stats
	// MatchReport says which subscriptions match an event, and why the others do not.
	MatchReport = wire.MatchReport
	// Expressions are a filter and a transform to preview; one of them may be empty.
	Expressions = wire.Expressions
	// Criterion narrows a subscription.
	Criterion = wire.Criterion
	// Profile is a notification profile.
	Profile = wire.Profile
	// ProfileUpdate changes a profile: zero fields stay, model.Null clears.
	ProfileUpdate = wire.ProfileUpdate
	// Webhook is where a profile delivers to.
	Webhook = wire.Webhook
	// RetryPolicy is the retry policy of a profile.
	RetryPolicy = wire.RetryPolicy
	// Security is a set of authentication settings.
	Security = wire.Security
	// Credentials belong to authentication settings, whose type says which fields apply.
	Credentials = wire.Credentials
	// ConfigurationChange is an object that a configuration creates, updates or deletes.
	ConfigurationChange = wire.ConfigurationChange
	// MemberChange is one changed field of an object.
	MemberChange = wire.MemberChange
	// FoundObject is a search result other than an event.
	FoundObject = wire.FoundObject
	// Certificate is a client certificate.
	Certificate = wire.Certificate
	// CertificateStatus is the short form of a certificate.
	CertificateStatus = wire.CertificateStatus
	// RenewalTest is the result of testing a new client certificate against the endpoints that use the old one.
	RenewalTest = wire.RenewalTest
	// RenewalConnection is one connection test.
	RenewalConnection = wire.RenewalConnection
	// MovedProfiles are the profiles that were given another client certificate.
	MovedProfiles = wire.MovedProfiles
	// AccountUpdate changes an account: zero fields stay, model.Null clears.
	AccountUpdate = wire.AccountUpdate
	// DeletedAccount is an account that was deleted and whose audit log is still kept.
	DeletedAccount = wire.DeletedAccount
	// Key is an API key.
	Key = wire.Key
	// User signs in by name and password.
	User = wire.User
	// Caller is the API key, user or portal session that made a request.
	Caller = wire.Caller
	// PortalSession describes the portal link that opened a session.
	PortalSession = wire.PortalSession
	// AuditRecord says who changed what.
	AuditRecord = wire.AuditRecord
	// AuditChange is the old and new value of a field; empty means that it had none.
	AuditChange = wire.AuditChange
)

// The states of the history. Only in HistoryCopied can any node be replaced without loss.
const (
	HistoryCopied   = wire.HistoryCopied
	HistoryCopying  = wire.HistoryCopying
	HistoryWaiting  = wire.HistoryWaiting
	HistoryNoCopies = wire.HistoryNoCopies
)
