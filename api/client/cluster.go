package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"slices"
)

const eventGroupsPath = "/cluster/1/event-groups"

// Node is a member of the cluster.
type Node struct {
	NodeID       string `json:"nodeId"`
	APIAddress   string `json:"apiAddress"`
	PeerAddress  string `json:"peerAddress"`
	Role         string `json:"role"` // LEADER or FOLLOWER
	Voter        bool   `json:"voter"`
	Live         bool   `json:"live"`
	Draining     bool   `json:"draining"` // or about to stop
	AppliedIndex uint64 `json:"appliedIndex"`
}

// Partition is a group of destinations and the node that delivers to them.
type Partition struct {
	Partition int    `json:"partition"`
	Owner     string `json:"owner"`
	Epoch     uint64 `json:"epoch"`
}

// Nodes lists the members of the cluster.
func (c *Client) Nodes(ctx context.Context) ([]Node, error) {
	out, err := get[struct {
		Nodes []Node `json:"nodes"`
	}](ctx, c, "/cluster/1/nodes", nil)
	return out.Nodes, err
}

// Partitions lists the partitions of the event plane.
func (c *Client) Partitions(ctx context.Context) ([]Partition, error) {
	out, err := get[struct {
		Partitions []Partition `json:"partitions"`
	}](ctx, c, "/cluster/1/partitions", nil)
	return out.Partitions, err
}

// TransferLeadership returns when another node leads.
func (c *Client) TransferLeadership(ctx context.Context) error {
	return c.do(ctx, call{method: http.MethodPost, path: "/cluster/1/leader/transfer"})
}

// RemoveNode takes a node out of the cluster; one that runs ends by itself.
func (c *Client) RemoveNode(ctx context.Context, nodeID string) error {
	return c.del(ctx, path("/cluster/1/nodes", nodeID))
}

// DrainNode has a node end what is in flight, give its partitions away and be
// given none, until UndrainNode. It returns when the node has noted it.
func (c *Client) DrainNode(ctx context.Context, nodeID string) error {
	return c.do(ctx, call{method: http.MethodPost, path: path("/cluster/1/nodes", nodeID, "drain"), repeatable: true})
}

// UndrainNode ends the drain of a node.
func (c *Client) UndrainNode(ctx context.Context, nodeID string) error {
	return c.del(ctx, path("/cluster/1/nodes", nodeID, "drain"))
}

// EventGroups are the raft groups that store events.
type EventGroups struct {
	Count    int          `json:"count"`
	MaxCount int          `json:"maxCount"`
	Groups   []EventGroup `json:"groups"`
}

// Changing reports whether a change of the number is still under way.
func (g EventGroups) Changing() bool {
	return slices.ContainsFunc(g.Groups, func(x EventGroup) bool { return x.Changing })
}

// Added returns the groups after the first, which Digests knows as GroupEvents.
func (g EventGroups) Added() []EventGroup { return g.Groups[min(1, len(g.Groups)):] }

// EventGroup is one raft group that stores events.
type EventGroup struct {
	Group  string `json:"group"`
	Leader string `json:"leader,omitempty"` // empty: none is known
	// Changing: it has not switched to the current number of groups yet.
	Changing    bool `json:"changing"`
	Pending     int  `json:"pending"`
	DeadLetters int  `json:"deadLetters"`
}

// EventGroups lists the event groups with their leaders and backlogs.
func (c *Client) EventGroups(ctx context.Context) (EventGroups, error) {
	return get[EventGroups](ctx, c, eventGroupsPath, nil)
}

// SetEventGroups raises the number of event groups, which cannot be undone. It returns
// before the new ones are in use.
func (c *Client) SetEventGroups(ctx context.Context, count int) (EventGroups, error) {
	return put[EventGroups](ctx, c, eventGroupsPath, map[string]int{"count": count})
}

// Digests are the state digests of the nodes, ordered by node id.
type Digests struct {
	Digests     []Digest `json:"digests"`
	Unreachable []string `json:"unreachableNodes"`
}

// Digest is the SHA-256, in hex, of a group's state after the command at Index, with
// secrets sealed. It is equal on all nodes at the same index.
type Digest struct {
	NodeID string `json:"nodeId"`
	Group  string `json:"group"`
	Index  uint64 `json:"index"`
	SHA256 string `json:"sha256,omitempty"`
	// Error is why there is no digest.
	Error string `json:"error,omitempty"`
}

// GroupConfig and GroupEvents are what Digests sums up.
const (
	GroupConfig = "config"
	GroupEvents = "events"
)

// Digests sums up the state of a group, GroupConfig, GroupEvents or an EventGroup,
// on every node, or on one; "" is every. It reads the whole state of each.
func (c *Client) Digests(ctx context.Context, group, nodeID string) (Digests, error) {
	return get[Digests](ctx, c, "/cluster/1/digests", set(url.Values{"group": {group}}, "nodeId", nodeID))
}

// BackupForm is the media type of a backup.
const BackupForm = "application/octet-stream"

// Backup writes a backup of the configuration to w, as a file for "belfry backup
// restore". stale: as the node has it, also without a quorum. An answer that
// breaks off is an error. Only ctx bounds the time for it.
func (c *Client) Backup(ctx context.Context, stale bool, w io.Writer) error {
	return c.export(ctx, "/cluster/1/backup", Read{Stale: stale}.query(), BackupForm, w)
}

// BackupEvents is Backup with pending events, dead letters and event ids.
func (c *Client) BackupEvents(ctx context.Context, stale bool, w io.Writer) error {
	return c.export(ctx, "/cluster/1/backup", set(Read{Stale: stale}.query(), "events", "true"), BackupForm, w)
}
