// Package outbox is the replicated store of pending deliveries, dead letters and event ids.
//
// A [Store] is the Raft state machine of one event group, and a [Set] holds the stores of a
// node. Changes are commands such as [Accept] and [Settle]; [Set.Take] returns the deliveries
// that are due.
//
// The package does not send, match or decide about retries. It reads no clock: every
// timestamp comes from a command's proposer. See DESIGN.md.
package outbox
