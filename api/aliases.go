package api

import "example.com/belfry/api/internal/wire"

// These are the responses of /cluster/1, which the dependencies in Options provide.
type (
	NodeStatus        = wire.Node
	PartitionStatus   = wire.Partition
	EventGroup        = wire.EventGroup
	ClusterDigests    = wire.Digests
	NodeDigest        = wire.Digest
	MasterKeyStatus   = wire.MasterKeys
	NodeMasterKeys    = wire.NodeMasterKeys
	MasterKey         = wire.MasterKey
	MasterKeyUse      = wire.MasterKeyUse
	ClusterHealth     = wire.ClusterHealth
	NodeHealth        = wire.NodeHealth
	KeptHealth        = wire.KeptHealth
	CertificateHealth = wire.CertificateHealth
	GroupHealth       = wire.GroupHealth
	DiskHealth        = wire.DiskHealth
)
