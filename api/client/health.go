package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"
)

// ClusterHealth is the health of all nodes, ordered by node id.
type ClusterHealth struct {
	At          time.Time    `json:"at"` // of the clock that offsets refer to
	Nodes       []NodeHealth `json:"nodes"`
	Unreachable []string     `json:"unreachableNodes"`
	// History says whether a node can be replaced without losing history.
	History HistoryHealth `json:"history,omitzero"`
}

// HistoryState says whether the history survives the loss of any one node.
type HistoryState string

// The states of the history. Only in HistoryCopied can any node be replaced without loss.
const (
	HistoryCopied   HistoryState = "COPIED"    // all of it is on two nodes
	HistoryCopying  HistoryState = "COPYING"   // some is on one node only
	HistoryWaiting  HistoryState = "WAITING"   // a member has not reported what it has
	HistoryNoCopies HistoryState = "NO_COPIES" // the cluster has one node, or a node of an earlier version
)

// HistoryHealth is the state of the history's copies.
type HistoryHealth struct {
	State HistoryState `json:"state"`
	// UncopiedBytes are on one node only. A node counts its own, the cluster those of all nodes.
	UncopiedBytes int64 `json:"uncopiedBytes"`
	// WaitingFor names the members that have not reported.
	WaitingFor []string `json:"waitingFor,omitempty"`
}

// NodeHealth is what a node reports about itself, with its clock offset as measured
// by the node that served the request.
type NodeHealth struct {
	NodeID    string    `json:"nodeId"`
	Version   string    `json:"version"`
	At        time.Time `json:"at"`
	StartedAt time.Time `json:"startedAt"`
	// UptimeSeconds is of the monotonic clock.
	UptimeSeconds float64 `json:"uptimeSeconds"`
	Ready         bool    `json:"ready"`
	// NotReady is why not.
	NotReady string `json:"notReady,omitempty"`
	// Warnings are what it cannot do although it is ready: take events on a disk
	// that is nearly full.
	Warnings []string `json:"warnings,omitempty"`
	Draining bool     `json:"draining"`
	// Partitions is how many it owns, as it knows the table.
	Partitions int `json:"partitions"`
	// ClockOffsetMs is how far its clock is ahead, and ClockErrorMs by how
	// much that may be wrong: half the time that the answer took. Absent: it
	// is the clock of the node that asked.
	ClockOffsetMs *float64      `json:"clockOffsetMs,omitempty"`
	ClockErrorMs  *float64      `json:"clockErrorMs,omitempty"`
	Groups        []GroupHealth `json:"groups"`
	Disk          DiskHealth    `json:"disk"`
	// Certificates are those that the node works with. Nodes of earlier versions
	// say nothing of them.
	Certificates []CertificateHealth `json:"certificates,omitempty"`
	// Kept is for how long things are kept that go after a time, or earlier when
	// there is no room. Nodes of earlier versions say nothing of it.
	Kept []KeptHealth `json:"kept,omitempty"`
	// History is the state of the history's copies as the node knows it. Nodes of
	// earlier versions say nothing of it.
	History HistoryHealth `json:"history,omitzero"`
}

// KeptHealth is the configured and the actual retention of one kind of data.
type KeptHealth struct {
	What string `json:"what"` // eventIds, deadLetters or attempts
	// PromisedSeconds is what was configured. Seconds is less while things go
	// earlier because there is no room for all.
	PromisedSeconds float64 `json:"promisedSeconds"`
	Seconds         float64 `json:"seconds"`
}

// CertificateHealth is a certificate that a node presents, or the authority that it
// depends on.
type CertificateHealth struct {
	Use     string `json:"use"` // peer, peerAuthority or api
	Subject string `json:"subject"`
	// NotAfter is when it ends, or the first of its chain.
	NotAfter time.Time `json:"notAfter"`
	// EndsSoon says that it is time to renew it.
	EndsSoon bool `json:"endsSoon"`
	// Problem is why others refuse it.
	Problem string `json:"problem,omitempty"`
}

// GroupHealth is one raft group on one node. Indices count all entries of
// the log.
type GroupHealth struct {
	Group         string `json:"group"`
	Role          string `json:"role"` // LEADER, FOLLOWER or CANDIDATE
	Leader        string `json:"leader,omitempty"`
	Term          uint64 `json:"term"`
	LastIndex     uint64 `json:"lastIndex"`
	CommitIndex   uint64 `json:"commitIndex"`
	AppliedIndex  uint64 `json:"appliedIndex"`
	SnapshotIndex uint64 `json:"snapshotIndex"`
	// Lag is how many committed entries it has not applied, as the leader
	// counts. Absent: the leader did not answer.
	Lag *uint64 `json:"lag,omitempty"`
	// LeaderContactMs is how long ago it heard from the leader or, as the
	// leader, from a quorum. Absent: never.
	LeaderContactMs *float64 `json:"leaderContactMs,omitempty"`
}

// DiskHealth is the size of the file system of a node's data directory and how much
// of it the node uses, in bytes.
type DiskHealth struct {
	TotalBytes int64 `json:"totalBytes"`
	FreeBytes  int64 `json:"freeBytes"` // for the node's user
	// MinFreeBytes is the free space below which it takes no events.
	MinFreeBytes  int64 `json:"minFreeBytes"`
	RaftBytes     int64 `json:"raftBytes"` // logs and snapshots
	ConfigBytes   int64 `json:"configBytes"`
	OutboxBytes   int64 `json:"outboxBytes"`
	AttemptsBytes int64 `json:"attemptsBytes"`
	OtherBytes    int64 `json:"otherBytes"`
	// Error is why the disk could not be looked at, or not all of it.
	Error string `json:"error,omitempty"`
}

// ClusterHealth shows how every node is, as the nodes say.
func (c *Client) ClusterHealth(ctx context.Context) (ClusterHealth, error) {
	return get[ClusterHealth](ctx, c, "/cluster/1/health", nil)
}

// Readiness is what GET /readyz says.
type Readiness struct {
	Status string `json:"status"` // ok or failed
	Checks []struct {
		Name  string `json:"name"`
		OK    bool   `json:"ok"`
		Error string `json:"error"`
	} `json:"checks"`
	// Warnings are what the node cannot do although it serves, by check.
	Warnings map[string]string `json:"-"`
}

// UnmarshalJSON reads the answer of GET /readyz.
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

// Live returns nil when a node answers at all.
func (c *Client) Live(ctx context.Context) error {
	return c.do(ctx, call{method: http.MethodGet, path: "/livez"})
}

// Ready tells whether a node can serve, and why not. The error is that of the
// connection only.
func (c *Client) Ready(ctx context.Context) (Readiness, error) {
	var out Readiness
	var status int
	err := c.do(ctx, call{method: http.MethodGet, path: "/readyz", out: &out, anyStatus: &status})
	return out, err
}

// Metrics returns the metrics of a node in the Prometheus text format.
func (c *Client) Metrics(ctx context.Context) ([]byte, error) {
	var out []byte
	return out, c.do(ctx, call{method: http.MethodGet, path: "/metrics", out: &out, accept: "text/plain"})
}

// OpenAPI returns the OpenAPI document of a node.
func (c *Client) OpenAPI(ctx context.Context) ([]byte, error) {
	var out []byte
	return out, c.do(ctx, call{method: http.MethodGet, path: "/openapi.yaml", out: &out, accept: "application/yaml"})
}
