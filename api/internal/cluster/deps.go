package cluster

import (
	"context"
	"io"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// The interfaces of package api document these methods.

// Backup is what this package uses of api.Backup.
type Backup interface {
	Backup(ctx context.Context, w io.Writer) (index uint64, err error)
}

// Cluster is what this package uses of api.Cluster.
type Cluster interface {
	Nodes() []client.Node
	Partitions() []client.Partition
	TransferLeadership(ctx context.Context) error
	RemoveNode(ctx context.Context, nodeID string) error
	SetDraining(ctx context.Context, nodeID string, on bool) error
}

// EventGroups is what this package uses of api.EventGroups.
type EventGroups interface {
	EventGroups() ([]client.EventGroup, error)
	SetEventGroups(ctx context.Context, by model.Actor, count int) error
}

// EventsBackup is what this package uses of api.EventsBackup.
type EventsBackup interface {
	BackupEvents(ctx context.Context, current func(context.Context) error, w io.Writer) (index uint64, err error)
}

// Fleet is what this package uses of api.Fleet.
type Fleet interface {
	Health(ctx context.Context) client.ClusterHealth
	Digests(ctx context.Context, group, nodeID string) client.Digests
}

// JoinTokens is what this package uses of api.JoinTokens.
type JoinTokens interface {
	CreateJoinToken(ctx context.Context, by model.Actor) (model.JoinToken, model.Secret, error)
	JoinTokens() ([]model.JoinToken, error)
	RevokeJoinToken(ctx context.Context, by model.Actor, id string) error
	Authority() (string, error)
}

// MasterKeys is what this package uses of api.MasterKeys.
type MasterKeys interface {
	MasterKeys(ctx context.Context) (client.MasterKeys, error)
	RotateMasterKey(ctx context.Context, by model.Actor) error
}
