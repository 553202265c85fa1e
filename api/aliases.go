package api

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/cluster"
	"example.com/belfry/api/internal/rest"
)

// What a node fills in to make a Server. Package rest declares these, since all areas read them.
type (
	// Options says what a Server works with.
	Options = rest.Options
	// Limits bounds what one request and one caller can take.
	Limits = rest.Limits
	// Check is one named readiness check.
	Check = rest.Check
	// MetricsAccess says who may read GET /metrics.
	MetricsAccess = rest.MetricsAccess
	// SingleSignOn lets the operator's staff sign in through an OpenID Connect provider.
	SingleSignOn = rest.SingleSignOn
	// ConnectionTest is the outcome of a connection test.
	ConnectionTest = rest.ConnectionTest
	// Members is what the API asks of the node's membership.
	Members = rest.Members
	// Tracer records posts of events in distributed traces.
	Tracer = rest.Tracer
	// Puller serves the receivers of pull profiles.
	Puller = rest.Puller
	// Cluster is the node's membership, and how current its reads are.
	Cluster = rest.Cluster
	// ConfigWriter proposes changes.
	ConfigWriter = rest.ConfigWriter
	// Events is the event plane as the API sees it.
	Events = rest.Events
	// Erasures starts and reads the jobs that erase events.
	Erasures = rest.Erasures
)

// The types of package client that a node fills in.
type (
	// NodeStatus is a member of the cluster.
	NodeStatus = client.Node
	// PartitionStatus is a group of destinations and the node that delivers to them.
	PartitionStatus = client.Partition
	// EventGroup is one raft group that stores events.
	EventGroup = client.EventGroup
	// ClusterDigests are the state digests of the nodes, ordered by node id.
	ClusterDigests = client.Digests
	// MasterKeyStatus lists the master keys of the nodes, ordered by node id, and the accounts that need them, ordered by key number.
	MasterKeyStatus = client.MasterKeys
	// MasterKeyUse is how many accounts need a key.
	MasterKeyUse = client.MasterKeyUse
	// ClusterHealth is the health of all nodes, ordered by node id.
	ClusterHealth = client.ClusterHealth
)

// HistoryCopied says that any node can be replaced without loss of history.
const HistoryCopied = client.HistoryCopied

// GroupConfig and GroupEvents name what GET /cluster/1/digests sums up: the
// configuration, and pending deliveries with dead letters. GroupEvents is the
// first event group; each also goes by its model.EventGroupName.
const (
	GroupConfig = cluster.GroupConfig
	GroupEvents = cluster.GroupEvents
)
