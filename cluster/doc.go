// Package cluster runs several raft groups over one set of nodes. It provides proposals and
// linearizable reads from any node, membership changes, leases, and jobs that run on a group's
// leader.
//
// [Open] returns the local [Node], and each [Group] of it proposes and reads. Commands are
// opaque bytes, which the group's state machine interprets. See DESIGN.md.
package cluster
