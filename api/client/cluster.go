package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
)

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

// ClusterHealth shows how every node is, as the nodes say.
func (c *Client) ClusterHealth(ctx context.Context) (ClusterHealth, error) {
	return get[ClusterHealth](ctx, c, "/cluster/1/health", nil)
}

// Digests sums up the state of a group, GroupConfig, GroupEvents or an EventGroup,
// on every node, or on one; "" is every. It reads the whole state of each.
func (c *Client) Digests(ctx context.Context, group, nodeID string) (Digests, error) {
	return get[Digests](ctx, c, "/cluster/1/digests", set(url.Values{"group": {group}}, "nodeId", nodeID))
}

// GroupConfig and GroupEvents are what Digests sums up.
const (
	GroupConfig = "config"
	GroupEvents = "events"
)
