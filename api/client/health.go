package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"
)

// ClusterHealth is the result of [Client.ClusterHealth].
type ClusterHealth struct {
	// At is the time on the node that served the request. Clock offsets are relative to its clock.
	At time.Time `json:"at"`
	// Nodes holds the report of each node that responded, ordered by node ID.
	Nodes []NodeHealth `json:"nodes"`
	// Unreachable lists the nodes that did not respond.
	Unreachable []string `json:"unreachableNodes"`
	// History says whether a node can be replaced without losing history. It has the worst state
	// that any node reports.
	History HistoryHealth `json:"history,omitzero"`
	// Backups is the report with the newest scheduled backup. It is zero if no node has a schedule.
	Backups BackupHealth `json:"backups,omitzero"`
}

// BackupHealth describes the scheduled backups.
type BackupHealth struct {
	// IntervalSeconds is the time between two backups.
	IntervalSeconds float64 `json:"intervalSeconds"`
	// LastAt is when the last backup that was verified and stored began. It is zero if there is none.
	LastAt time.Time `json:"lastAt,omitzero"`
	// Overdue reports whether the next backup is more than an hour late.
	Overdue bool `json:"overdue"`
}

// HistoryState says whether the history, the record of events and attempts, would survive the loss
// of any one node.
type HistoryState string

// The values of [HistoryState]. Only with HistoryCopied can any node be replaced without loss.
const (
	HistoryCopied   HistoryState = "COPIED"    // all history is on two nodes
	HistoryCopying  HistoryState = "COPYING"   // some history is on one node only
	HistoryWaiting  HistoryState = "WAITING"   // a node has not reported which history it holds
	HistoryNoCopies HistoryState = "NO_COPIES" // the cluster has one node
)

// HistoryHealth describes how much of the history has a copy on a second node.
type HistoryHealth struct {
	// State says whether the history would survive the loss of any one node.
	State HistoryState `json:"state"`
	// UncopiedBytes is the size of the history that is on one node only: the node's own in
	// NodeHealth, and that of all nodes in ClusterHealth.
	UncopiedBytes int64 `json:"uncopiedBytes"`
	// WaitingFor lists the nodes that have not reported which history they hold.
	WaitingFor []string `json:"waitingFor,omitempty"`
}

// NodeHealth is one node's report on its own state.
type NodeHealth struct {
	// NodeID identifies the node.
	NodeID string `json:"nodeId"`
	// Version is the version of belfry that the node runs.
	Version string `json:"version"`
	// At is the time of the report, by the node's clock.
	At time.Time `json:"at"`
	// StartedAt is the time at which the node started.
	StartedAt time.Time `json:"startedAt"`
	// UptimeSeconds is the time since the start, measured by the monotonic clock.
	UptimeSeconds float64 `json:"uptimeSeconds"`
	// Ready reports whether the node is ready for requests.
	Ready bool `json:"ready"`
	// NotReady explains why the node is not ready.
	NotReady string `json:"notReady,omitempty"`
	// Warnings lists problems that do not affect readiness, such as a disk that is too full to
	// accept events.
	Warnings []string `json:"warnings,omitempty"`
	// Draining reports whether the node is drained; see Client.DrainNode.
	Draining bool `json:"draining"`
	// Partitions is the number of partitions that the node owns, according to itself.
	Partitions int `json:"partitions"`
	// ClockOffsetMs is the number of milliseconds by which the node's clock is ahead of that of the
	// node that served the request. It is nil for that node itself.
	ClockOffsetMs *float64 `json:"clockOffsetMs,omitempty"`
	// ClockErrorMs is the maximum error of ClockOffsetMs: half the round-trip time.
	ClockErrorMs *float64 `json:"clockErrorMs,omitempty"`
	// Groups holds the node's state in each Raft group.
	Groups []GroupHealth `json:"groups"`
	// Disk describes the disk that holds the node's data directory.
	Disk DiskHealth `json:"disk"`
	// Certificates lists the TLS certificates that the node uses.
	Certificates []CertificateHealth `json:"certificates,omitempty"`
	// Kept lists the retention of each kind of data that expires.
	Kept []KeptHealth `json:"kept,omitempty"`
	// History is the node's view of the history's copies.
	History HistoryHealth `json:"history,omitzero"`
	// Backups is what the node knows of the cluster's scheduled backups. It is zero without a schedule.
	Backups BackupHealth `json:"backups,omitzero"`
}

// KeptHealth compares the configured and the actual retention of one kind of data.
type KeptHealth struct {
	// What is the kind of data: "eventIds" or "attempts", and from a node of release 0.5 also "deadLetters".
	What string `json:"what"`
	// PromisedSeconds is the configured retention.
	PromisedSeconds float64 `json:"promisedSeconds"`
	// Seconds is the current retention. It is below PromisedSeconds while data is removed early for
	// lack of room.
	Seconds float64 `json:"seconds"`
}

// CertificateHealth describes a TLS certificate that a node presents or depends on.
type CertificateHealth struct {
	// Use is "peer" for the certificate presented to other nodes, "peerAuthority" for the CA that
	// signed it, or "api" for the certificate presented to clients.
	Use string `json:"use"`
	// Subject is the subject of the certificate.
	Subject string `json:"subject"`
	// NotAfter is the earliest expiry time in the certificate's chain.
	NotAfter time.Time `json:"notAfter"`
	// EndsSoon reports whether the certificate is due for renewal.
	EndsSoon bool `json:"endsSoon"`
	// Problem explains why others reject the certificate.
	Problem string `json:"problem,omitempty"`
}

// GroupHealth is the state of one Raft group on one node. Its indexes count all entries of the Raft
// log, not only commands.
type GroupHealth struct {
	// Group is the name of the Raft group.
	Group string `json:"group"`
	// Role is "LEADER", "FOLLOWER" or "CANDIDATE".
	Role string `json:"role"`
	// Leader is the ID of the group's leader, or empty if none is known.
	Leader string `json:"leader,omitempty"`
	// Term is the current Raft term.
	Term uint64 `json:"term"`
	// LastIndex is the last entry in the node's log.
	LastIndex uint64 `json:"lastIndex"`
	// CommitIndex is the last entry that the node knows to be committed.
	CommitIndex uint64 `json:"commitIndex"`
	// AppliedIndex is the last entry applied to the node's state.
	AppliedIndex uint64 `json:"appliedIndex"`
	// SnapshotIndex is the last entry in the node's newest snapshot.
	SnapshotIndex uint64 `json:"snapshotIndex"`
	// Lag is the number of entries that the leader has committed and this node has not applied. It
	// is nil if the leader did not respond.
	Lag *uint64 `json:"lag,omitempty"`
	// LeaderContactMs is the number of milliseconds since the last contact with the leader or, on
	// the leader, with a quorum. It is nil if there has been none.
	LeaderContactMs *float64 `json:"leaderContactMs,omitempty"`
}

// DiskHealth describes the file system of a node's data directory, and the node's use of it.
type DiskHealth struct {
	// TotalBytes is the size of the file system.
	TotalBytes int64 `json:"totalBytes"`
	// FreeBytes is the free space available to the node's user.
	FreeBytes int64 `json:"freeBytes"`
	// MinFreeBytes is the free space below which the node accepts no events.
	MinFreeBytes int64 `json:"minFreeBytes"`
	// RaftBytes is the size of the Raft logs and snapshots.
	RaftBytes int64 `json:"raftBytes"`
	// ConfigBytes is the size of the configuration database.
	ConfigBytes int64 `json:"configBytes"`
	// OutboxBytes is the size of the outbox: pending deliveries, dead letters and event IDs.
	OutboxBytes int64 `json:"outboxBytes"`
	// AttemptsBytes is the size of the history.
	AttemptsBytes int64 `json:"attemptsBytes"`
	// OtherBytes is the size of all other files in the data directory.
	OtherBytes int64 `json:"otherBytes"`
	// Error explains why the figures are missing or incomplete.
	Error string `json:"error,omitempty"`
}

// ClusterHealth asks every node for its health. It works without a quorum.
//
// It calls GET /cluster/1/health and requires the scope admin:cluster.
func (c *Client) ClusterHealth(ctx context.Context) (ClusterHealth, error) {
	return get[ClusterHealth](ctx, c, "/cluster/1/health", nil)
}

// Readiness is the result of [Client.Ready].
type Readiness struct {
	// Status is "ok" if the node is ready for requests, and "failed" otherwise.
	Status string `json:"status"`
	// Checks lists each readiness check with its name, whether it passed, and the error if not.
	Checks []struct {
		Name  string `json:"name"`
		OK    bool   `json:"ok"`
		Error string `json:"error"`
	} `json:"checks"`
	// Warnings maps the names of checks to problems that do not affect readiness, such as a disk
	// that is nearly full.
	Warnings map[string]string `json:"-"`
}

// UnmarshalJSON decodes the response of GET /readyz, collecting the checks' warnings in Warnings.
func (r *Readiness) UnmarshalJSON(b []byte) error {
	type plain Readiness
	var more struct {
		Checks []struct{ Name, Warning string }
	}
	if err := errors.Join(json.Unmarshal(b, (*plain)(r)), json.Unmarshal(b, &more)); err != nil {
		return err
	}
	r.Warnings = map[string]string{}
	for _, c := range more.Checks {
		if c.Warning != "" {
			r.Warnings[c.Name] = c.Warning
		}
	}
	return nil
}

// Live returns nil if a node is alive, even if it has no quorum. To check a particular node, use a
// client with only that node's URL.
//
// It calls GET /livez.
func (c *Client) Live(ctx context.Context) error {
	return c.do(ctx, call{method: http.MethodGet, path: "/livez"})
}

// Ready returns the readiness checks of the first node that responds. A node that is not ready is
// reported in the result, not as an error.
//
// It calls GET /readyz.
func (c *Client) Ready(ctx context.Context) (Readiness, error) {
	var out Readiness
	var status int
	err := c.do(ctx, call{method: http.MethodGet, path: "/readyz", out: &out, anyStatus: &status})
	return out, err
}

// Metrics returns the metrics of one node in the Prometheus text format. A node that runs with
// --metrics key requires the scope admin:cluster.
//
// It calls GET /metrics.
func (c *Client) Metrics(ctx context.Context) ([]byte, error) {
	var out []byte
	return out, c.do(ctx, call{method: http.MethodGet, path: "/metrics", out: &out, accept: "text/plain"})
}

// OpenAPI returns the OpenAPI document of the HTTP API as YAML.
//
// It calls GET /openapi.yaml.
func (c *Client) OpenAPI(ctx context.Context) ([]byte, error) {
	var out []byte
	return out, c.do(ctx, call{method: http.MethodGet, path: "/openapi.yaml", out: &out, accept: "application/yaml"})
}
