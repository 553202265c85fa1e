package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"slices"
)

const eventGroupsPath = "/cluster/1/event-groups"

// Node is a member of the cluster, as seen by the node that served the request.
type Node struct {
	// NodeID identifies the node.
	NodeID string `json:"nodeId"`
	// APIAddress is the address of the node's HTTP API.
	APIAddress string `json:"apiAddress"`
	// PeerAddress is the address at which other nodes reach it. It is empty if another node has
	// taken over its former address and the new one is unknown.
	PeerAddress string `json:"peerAddress"`
	// Role is "LEADER" or "FOLLOWER".
	Role string `json:"role"`
	// Voter reports whether the node votes in elections and counts toward the quorum.
	Voter bool `json:"voter"`
	// Live reports whether the node was heard from within the lease time.
	Live bool `json:"live"`
	// Draining reports whether the node is drained or about to shut down.
	Draining bool `json:"draining"`
	// AppliedIndex is the index of the last command of the config group that the node has applied.
	AppliedIndex uint64 `json:"appliedIndex"`
}

// Partition is a share of all destinations. One node at a time, its owner, delivers to them.
type Partition struct {
	// Partition is the number of the partition, starting at 0.
	Partition int `json:"partition"`
	// Owner is the ID of the node that delivers to the partition's destinations, or empty if there
	// is none.
	Owner string `json:"owner"`
	// Epoch increases each time the partition gets a new owner.
	Epoch uint64 `json:"epoch"`
}

// Nodes returns the members of the cluster. It works without a quorum.
//
// It calls GET /cluster/1/nodes and requires the scope admin:cluster.
func (c *Client) Nodes(ctx context.Context) ([]Node, error) {
	out, err := get[struct {
		Nodes []Node `json:"nodes"`
	}](ctx, c, "/cluster/1/nodes", nil)
	return out.Nodes, err
}

// Partitions returns the partitions and their owners. It works without a quorum.
//
// It calls GET /cluster/1/partitions and requires the scope admin:cluster.
func (c *Client) Partitions(ctx context.Context) ([]Partition, error) {
	out, err := get[struct {
		Partitions []Partition `json:"partitions"`
	}](ctx, c, "/cluster/1/partitions", nil)
	return out.Partitions, err
}

// TransferLeadership makes another node the leader of the config group, and returns once that node
// leads.
//
// It calls POST /cluster/1/leader/transfer and requires the scope admin:cluster.
func (c *Client) TransferLeadership(ctx context.Context) error {
	return c.do(ctx, call{method: http.MethodPost, path: "/cluster/1/leader/transfer"})
}

// RemoveNode removes a node from the cluster. A running node finishes its requests in flight and
// shuts down; if that needs more time, the call fails with status 503 and can be repeated. It fails
// with [model.CodeConflict] if the other nodes would have no quorum, or if the node has history
// that no other node has yet.
//
// It calls DELETE /cluster/1/nodes/{nodeId} and requires the scope admin:cluster.
func (c *Client) RemoveNode(ctx context.Context, nodeID string) error {
	return c.del(ctx, path("/cluster/1/nodes", nodeID))
}

// DrainNode prepares a node for maintenance. The node finishes its requests in flight, hands its
// partitions to other nodes and gets none until [Client.UndrainNode], even after a restart. The
// call returns once the drain is recorded; the partitions move within seconds.
//
// It calls POST /cluster/1/nodes/{nodeId}/drain and requires the scope admin:cluster.
func (c *Client) DrainNode(ctx context.Context, nodeID string) error {
	return c.do(ctx, call{method: http.MethodPost, path: path("/cluster/1/nodes", nodeID, "drain"), repeatable: true})
}

// UndrainNode ends the drain of a node, so that it gets partitions again.
//
// It calls DELETE /cluster/1/nodes/{nodeId}/drain and requires the scope admin:cluster.
func (c *Client) UndrainNode(ctx context.Context, nodeID string) error {
	return c.del(ctx, path("/cluster/1/nodes", nodeID, "drain"))
}

// EventGroups describes the cluster's event groups, the Raft groups that store events.
type EventGroups struct {
	// Count is the number of event groups.
	Count int `json:"count"`
	// MaxCount is the highest number that SetEventGroups accepts.
	MaxCount int `json:"maxCount"`
	// Groups lists the event groups.
	Groups []EventGroup `json:"groups"`
}

// Changing reports whether a change in the number of groups is still in progress.
func (g EventGroups) Changing() bool {
	return slices.ContainsFunc(g.Groups, func(x EventGroup) bool { return x.Changing })
}

// Added returns all groups except the first, which [Client.Digests] calls [GroupEvents].
func (g EventGroups) Added() []EventGroup { return g.Groups[min(1, len(g.Groups)):] }

// EventGroup is one Raft group that stores events.
type EventGroup struct {
	// Group is the group's name in node health, digests and metrics.
	Group string `json:"group"`
	// Leader is the ID of the group's leader, or empty if none is known.
	Leader string `json:"leader,omitempty"`
	// Changing reports whether the group has yet to switch to the current number of groups.
	Changing bool `json:"changing"`
	// Pending is the number of pending deliveries in the group.
	Pending int `json:"pending"`
	// DeadLetters is the number of dead letters in the group.
	DeadLetters int `json:"deadLetters"`
}

// EventGroups returns the event groups with their leaders and backlogs. It works without a quorum.
//
// It calls GET /cluster/1/event-groups and requires the scope admin:cluster.
func (c *Client) EventGroups(ctx context.Context) (EventGroups, error) {
	return get[EventGroups](ctx, c, eventGroupsPath, nil)
}

// SetEventGroups raises the number of event groups to count. The number can never be lowered. The
// call returns before the new groups are in use; see [EventGroups.Changing].
//
// It calls PUT /cluster/1/event-groups and requires the scope admin:cluster.
func (c *Client) SetEventGroups(ctx context.Context, count int) (EventGroups, error) {
	return put[EventGroups](ctx, c, eventGroupsPath, map[string]int{"count": count})
}

// Digests is the result of [Client.Digests].
type Digests struct {
	// Digests holds the digests, ordered by node ID.
	Digests []Digest `json:"digests"`
	// Unreachable lists the nodes that did not respond.
	Unreachable []string `json:"unreachableNodes"`
}

// Digest is a checksum of one Raft group's state on one node. Nodes at the same Index have the same
// checksum, unless one of them is damaged.
type Digest struct {
	// NodeID identifies the node.
	NodeID string `json:"nodeId"`
	// Group is the name of the Raft group.
	Group string `json:"group"`
	// Index is the index of the last command applied to the state.
	Index uint64 `json:"index"`
	// SHA256 is the checksum in hex. It covers secrets in their encrypted form.
	SHA256 string `json:"sha256,omitempty"`
	// Error explains why the node could not compute the checksum.
	Error string `json:"error,omitempty"`
}

// The group names for [Client.Digests]: the config group and the first event group.
const (
	GroupConfig = "config"
	GroupEvents = "events"
)

// Digests returns the checksum of a Raft group's state on one node, or on every node if nodeID is
// empty. The group is [GroupConfig], [GroupEvents] or the name of an [EventGroup]. The call is
// expensive, because each node reads the group's whole state.
//
// It calls GET /cluster/1/digests and requires the scope admin:cluster.
func (c *Client) Digests(ctx context.Context, group, nodeID string) (Digests, error) {
	return get[Digests](ctx, c, "/cluster/1/digests", set(url.Values{"group": {group}}, "nodeId", nodeID))
}

// BackupForm is the media type of a backup file.
const BackupForm = "application/octet-stream"

// Backup streams a backup to w, in the format that "belfry backup restore" reads. It has the
// configuration, pending deliveries, dead letters and event IDs. Secrets in it are encrypted, and
// the master key is not included. If stale is true, the node backs up its local copy, which works
// without a quorum.
//
// An interrupted download returns an error. Only ctx limits the duration: the HTTP client's timeout
// does not apply.
//
// It calls GET /cluster/1/backup and requires the scopes admin:cluster, events:read and
// admin:accounts.
func (c *Client) Backup(ctx context.Context, stale bool, w io.Writer) error {
	return c.export(ctx, "/cluster/1/backup", set(Read{Stale: stale}.query(), "events", "true"), BackupForm, w)
}

// BackupEvents is another name for [Client.Backup].
func (c *Client) BackupEvents(ctx context.Context, stale bool, w io.Writer) error {
	return c.Backup(ctx, stale, w)
}

// BackupWithoutEvents is like [Client.Backup], but has only the configuration, and requires only
// the scope admin:cluster.
func (c *Client) BackupWithoutEvents(ctx context.Context, stale bool, w io.Writer) error {
	return c.export(ctx, "/cluster/1/backup", set(Read{Stale: stale}.query(), "events", "false"), BackupForm, w)
}
