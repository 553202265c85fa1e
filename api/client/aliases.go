package client

import "example.com/belfry/api/internal/wire"

// These types describe the cluster.
type (
	Node           = wire.Node
	Partition      = wire.Partition
	EventGroups    = wire.EventGroups
	EventGroup     = wire.EventGroup
	Digests        = wire.Digests
	Digest         = wire.Digest
	MasterKeys     = wire.MasterKeys
	NodeMasterKeys = wire.NodeMasterKeys
	MasterKey      = wire.MasterKey
	MasterKeyUse   = wire.MasterKeyUse
)

// These types describe the health of nodes.
type (
	ClusterHealth     = wire.ClusterHealth
	NodeHealth        = wire.NodeHealth
	KeptHealth        = wire.KeptHealth
	CertificateHealth = wire.CertificateHealth
	GroupHealth       = wire.GroupHealth
	DiskHealth        = wire.DiskHealth
)

// These types describe events and deliveries.
type (
	EventHealth = wire.EventHealth
	Stats       = wire.Stats
	MatchReport = wire.MatchReport
	Expressions = wire.Expressions
)

// These types describe the configuration of an account.
type (
	Criterion           = wire.Criterion
	Profile             = wire.Profile
	ProfileUpdate       = wire.ProfileUpdate
	Webhook             = wire.Webhook
	RetryPolicy         = wire.RetryPolicy
	Security            = wire.Security
	Credentials         = wire.Credentials
	ConfigurationChange = wire.ConfigurationChange
	MemberChange        = wire.MemberChange
	FoundObject         = wire.FoundObject
)

// These types describe client certificates.
type (
	Certificate       = wire.Certificate
	CertificateStatus = wire.CertificateStatus
	RenewalTest       = wire.RenewalTest
	RenewalConnection = wire.RenewalConnection
	MovedProfiles     = wire.MovedProfiles
)

// These types describe accounts, credentials and the audit log.
type (
	AccountUpdate  = wire.AccountUpdate
	DeletedAccount = wire.DeletedAccount
	Key            = wire.Key
	User           = wire.User
	Caller         = wire.Caller
	PortalSession  = wire.PortalSession
	AuditRecord    = wire.AuditRecord
	AuditChange    = wire.AuditChange
)
