package rest

import (
	"context"
	"io"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// Backup writes the configuration as of one index, with secrets as they are
// stored, sealed. An error ends it wherever it is; what was written then is
// recognisable as incomplete when it is restored.
type Backup interface {
	Backup(ctx context.Context, w io.Writer) (index uint64, err error)
	// BackupEvents adds the pending events, dead letters and event ids. It calls current when it has them,
	// before the configuration: that returns when the node has all of it that was acknowledged.
	BackupEvents(ctx context.Context, current func(context.Context) error, w io.Writer) (index uint64, err error)
}

// Cluster is the node's membership, and how current its reads are.
type Cluster interface {
	Members
	// Fresh reports whether local reads of the config show every change that was answered,
	// on any node. It does not wait.
	Fresh() bool
	// Refresh makes them do so, before events are accepted with the context that it returns.
	// CodeUnavailable: it cannot.
	Refresh(ctx context.Context) (context.Context, error)
}

// Members is what the API asks of the node's membership.
type Members interface {
	// Linearize returns once local reads are current. CodeUnavailable when
	// there is no leader or no quorum in time.
	Linearize(ctx context.Context) error
	// StateAge bounds how old local reads of the config are: they show
	// everything that was acknowledged anywhere longer ago than age. Not known:
	// there is no bound, because this node has not caught up with a leader
	// since its start.
	StateAge() (age time.Duration, known bool)
	// AppliedEverywhere reports whether every voter has applied index.
	AppliedEverywhere(index uint64) bool
	Nodes() []client.Node
	Partitions() []client.Partition
	TransferLeadership(ctx context.Context) error
	RemoveNode(ctx context.Context, nodeID string) error
	// SetDraining has a node give its partitions away and be given none, or ends
	// that. It returns when the node has noted it; CodeConflict when the node
	// does not answer or none would be left that delivers.
	SetDraining(ctx context.Context, nodeID string, on bool) error
	// NodeID is this node's id, for the Belfry-Node response header.
	NodeID() string
}

// EventGroups shows the raft groups that store events, and adds more.
type EventGroups interface {
	// EventGroups lists them as this node knows them, in the order of their numbers.
	EventGroups() ([]client.EventGroup, error)
	// SetEventGroups returns when the number is committed; the groups start after that.
	// Errors: CodeInvalid, CodeConflict for a lower number, CodeUnavailable, CodeUnknownOutcome.
	SetEventGroups(ctx context.Context, by model.Actor, count int) error
}

// Fleet asks all nodes of the cluster, and names those that did not answer.
// It works without a quorum.
type Fleet interface {
	// Health says how every node is.
	Health(ctx context.Context) client.ClusterHealth
	// Digests sums up the replicated state of a group (see
	// api.GroupConfig) on every node, or on one; "" is every. Nodes whose rows have
	// an equal index must have an equal digest.
	Digests(ctx context.Context, group, nodeID string) client.Digests
}

// JoinTokens lets nodes into the cluster, and shows the authority that issues their
// certificates.
type JoinTokens interface {
	// CreateJoinToken gives a token for one node. CodeConflict: the nodes of this
	// cluster have certificates of another authority.
	CreateJoinToken(ctx context.Context, by model.Actor) (model.JoinToken, model.Secret, error)
	JoinTokens() ([]model.JoinToken, error)
	// RevokeJoinToken ends a token. CodeNotFound: there is none.
	RevokeJoinToken(ctx context.Context, by model.Actor, id string) error
	// Authority is the certificate of the cluster's authority, in PEM form.
	// CodeNotFound: it has none.
	Authority() (string, error)
}

// MasterKeys looks at the master keys of all nodes, and changes the one in use.
type MasterKeys interface {
	// MasterKeys says which keys the nodes have and which are needed, also
	// without a quorum.
	MasterKeys(ctx context.Context) (client.MasterKeys, error)
	// RotateMasterKey has the cluster use the newest key, when all nodes have it.
	// CodeConflict names a node that has not; CodeUnavailable: there is no quorum.
	RotateMasterKey(ctx context.Context, by model.Actor) error
}
