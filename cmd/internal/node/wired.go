package node

import (
	"github.com/hashicorp/raft"

	"example.com/belfry/api"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/query"
	"example.com/belfry/fsm"
)

// Some options have optional interfaces: their package looks for more methods with a type assertion,
// and does less without them. Released interfaces cannot gain methods, so each type here joins the
// type of an option with its optional interfaces, and the value is converted to it where it is passed:
//
//	Resolver: wiredResolver(n.resolver)
//
// A method that no longer matches, or a wrapper that hides one, then fails to compile.
// TestSource_optionalInterfaces in cmd/internal/layout keeps the list complete.
type (
	// For api.Options.
	wiredArchive interface {
		api.Archive
		api.ReplayCounter
	}
	wiredChanges interface {
		api.Changes
		api.Renewals
	}
	wiredCluster interface {
		api.Cluster
		api.Freshness
	}
	wiredEvents interface {
		api.Events
		api.DatedEvents
		api.RepeatFinder
	}
	wiredResender interface {
		api.Resender
		api.MissedEvents
	}
	wiredSigningSecrets interface {
		api.SigningSecrets
		api.SuppliedSigningSecrets
	}
	wiredTester interface {
		api.ProfileTester
		api.TokenTester
	}
	wiredWatcher interface {
		api.Watcher
		api.Meter
	}

	// For dispatch.DispatcherOptions.
	wiredAttempts interface{ dispatch.BufferedAttempts }
	wiredResolver interface {
		dispatch.AccountReader
		dispatch.DefaultsResolver
		dispatch.SigningResolver
	}
	wiredSubscriptions interface{ dispatch.DatedSubscriptions }

	// For query.Options.
	wiredHistory interface {
		query.Attempts
		query.BodyLog
		query.DatedLog
		query.GapLog
	}
	wiredUnmatched interface {
		query.Unmatched
		query.DatedLog
		query.GapLog
	}

	// For fsm.WriterOptions.
	wiredSealer interface{ fsm.SigningSealer }

	// For cluster.GroupSpec.
	wiredFSM interface{ raft.BatchingFSM }
)
