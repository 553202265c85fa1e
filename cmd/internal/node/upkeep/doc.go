// Package upkeep provides the background jobs of a node. Those with a Name method implement
// cluster.Duty and run on the leader of a raft group; the others run on every node. See
// DESIGN.md.
package upkeep
