package api

import "example.com/belfry/api/internal/wire"

type (
	// NodeStatus is a member of the cluster.
	NodeStatus = wire.Node
	// PartitionStatus is a group of destinations and the node that delivers to them.
	PartitionStatus = wire.Partition
	// EventGroup is one raft group that stores events.
	EventGroup = wire.EventGroup
	// ClusterDigests are the state digests of the nodes, ordered by node id.
	ClusterDigests = wire.Digests
	// NodeDigest is the SHA-256, in hex, of a group's state after the command at Index, with secrets sealed.
	NodeDigest = wire.Digest
	// MasterKeyStatus lists the master keys of the nodes, ordered by node id, and the accounts that need them, ordered by key number.
	MasterKeyStatus = wire.MasterKeys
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
)

// The states of the history. Only in HistoryCopied can any node be replaced without loss.
const (
	HistoryCopied   = wire.HistoryCopied
	HistoryCopying  = wire.HistoryCopying
	HistoryWaiting  = wire.HistoryWaiting
	HistoryNoCopies = wire.HistoryNoCopies
)
