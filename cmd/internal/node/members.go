package node

import (
	"context"
	"math"
	"slices"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/history/copies"
	"example.com/belfry/dispatch/observe"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/model"
)

// members shows the cluster as the API and the duty of the partitions declare
// it.
type members struct {
	cluster *cluster.Node
	table   *observe.Ownership
	copies  *copies.Copies
}

var (
	_ api.Members       = members{}
	_ partition.Members = candidates{}
)

// Linearize returns once local reads of the config are current.
func (m members) Linearize(ctx context.Context) error {
	return m.cluster.Group(groupConfig).Linearize(ctx)
}

// StateAge bounds how old this node's config is.
func (m members) StateAge() (age time.Duration, known bool) {
	age = m.cluster.StateAge()
	return age, age != math.MaxInt64
}

// AppliedEverywhere reports whether every live voter has applied index.
func (m members) AppliedEverywhere(index uint64) bool { return m.cluster.AppliedEverywhere(index) }

// NodeID is this node's id.
func (m members) NodeID() string { return m.cluster.NodeID() }

// Nodes lists the members.
func (m members) Nodes() []client.Node {
	ms := m.cluster.Members()
	out := make([]client.Node, len(ms))
	for i, x := range ms {
		role := cluster.RoleFollower
		if x.Leader {
			role = cluster.RoleLeader
		}
		out[i] = client.Node{
			NodeID: x.NodeID, APIAddress: x.APIAddress, PeerAddress: x.PeerAddress, Role: role,
			Voter: x.Voter, Live: x.Live, Draining: x.Draining || x.Drained, AppliedIndex: x.Commands,
		}
	}
	return out
}

// Partitions lists who owns what.
func (m members) Partitions() []client.Partition {
	t := m.table.Holders()
	out := make([]client.Partition, len(t.Slots))
	for i, s := range t.Slots {
		out[i] = client.Partition{Partition: i, Owner: s.Owner, Epoch: s.Epoch}
	}
	return out
}

// TransferLeadership transfers the leadership of the cluster.
func (m members) TransferLeadership(ctx context.Context) error {
	return m.cluster.TransferLeadership(ctx, groupConfig)
}

// RemoveNode removes a node from the cluster.
func (m members) RemoveNode(ctx context.Context, nodeID string) error {
	if err := m.copies.CheckRemoval(ctx, nodeID); err != nil {
		return err
	}
	return m.cluster.RemoveNode(ctx, nodeID)
}

// SetDraining drains a node, or ends its drain.
func (m members) SetDraining(ctx context.Context, nodeID string, on bool) error {
	return m.cluster.SetDrained(ctx, nodeID, on)
}

// others returns the ids of the other members.
func (m members) others() []string {
	var ids []string
	for _, x := range m.cluster.Members() {
		if x.NodeID != m.cluster.NodeID() {
			ids = append(ids, x.NodeID)
		}
	}
	return ids
}

// down returns the ids of the members that the leader does not hear from. Without a leader nobody knows.
func (m members) down() []string {
	var ids []string
	for _, x := range m.cluster.Members() {
		if x.Down() {
			ids = append(ids, x.NodeID)
		}
	}
	return ids
}

// notDown returns the ids of the other members, without those that are known to be down.
func (m members) notDown() []string {
	down := m.down()
	return slices.DeleteFunc(m.others(), func(id string) bool { return slices.Contains(down, id) })
}

// catchUpEvents returns once local reads of an event group are current.
func (m members) catchUpEvents(ctx context.Context, group int) error {
	g, err := m.cluster.AwaitGroup(ctx, model.EventGroupName(group))
	if err != nil {
		return err
	}
	return g.Linearize(ctx)
}

// hasSuccessor reports whether another node could take this node's work.
func (m members) hasSuccessor() bool {
	return slices.ContainsFunc(m.cluster.Members(), func(x cluster.Member) bool {
		return x.NodeID != m.cluster.NodeID() && x.Voter && x.Live && !x.Draining && !x.Drained
	})
}

// advertised are the addresses of every member, both listeners, as host:port.
func (m members) advertised() []string {
	var out []string
	for _, x := range m.cluster.Members() {
		out = append(out, x.PeerAddress, x.APIAddress)
	}
	return out
}

// candidates are the nodes that may hold a lease, for the duty.
type candidates struct{ cluster *cluster.Node }

// Members lists them.
func (c candidates) Members() []partition.Member {
	cs := c.cluster.Candidates()
	out := make([]partition.Member, len(cs))
	for i, x := range cs {
		out[i] = partition.Member(x)
	}
	return out
}
