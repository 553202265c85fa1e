package api

import (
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
	// Intake decides when a post of events may use the processors.
	Intake = rest.Intake
	// MasterKeys looks at the master keys of all nodes, and changes the one in use.
	MasterKeys = rest.MasterKeys
	// Erasures starts and reads the jobs that erase events.
	Erasures = rest.Erasures
)

// GroupConfig and GroupEvents name what GET /cluster/1/digests sums up: the
// configuration, and pending deliveries with dead letters. GroupEvents is the
// first event group; each also goes by its model.EventGroupName.
const (
	GroupConfig = cluster.GroupConfig
	GroupEvents = cluster.GroupEvents
)
